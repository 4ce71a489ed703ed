/**
 * Every size at which the planner or an operator changes its method. None may change a result, so
 * the comparison with DuckDB also runs with each at its least and at its greatest value.
 *
 * The arguments are the usual value, the least and the greatest. Limits that refuse a statement, and
 * estimates of bytes and work, are declared where they are used.
 */
import { Threshold } from './threshold.ts';

const KIB = 1024;
const MIB = 1024 * KIB;
/** Less than a byte of any budget. A share of 0 would leave pieces without rows. */
const TINY_SHARE = 2 ** -40;

// Subqueries and joins

/** A subquery of `in` with more rows becomes a join instead of a list. */
export const MAX_SUBQUERY_ROWS = new Threshold(1024, 0, 1_000_000);
/** The most values of a subquery that are compared one by one, where `in` does not apply. */
export const MAX_COMPARED_VALUES = new Threshold(8, 0, Infinity);
/** A lateral subquery for the rows nearest to a time becomes an asof join up to this limit. */
export const MAX_NEAREST_ROWS = new Threshold(1024, 0, 65_536);
/** Joins of smaller inputs are fast enough without being arranged by size. */
export const LARGE_JOIN_ROWS = new Threshold(32_768, 0, Infinity);
/** With little memory, an input is large from one row per this many bytes of the budget. */
export const BUDGET_PER_JOIN_ROW = new Threshold(32_768, 1, Infinity);
/** The most values of a join's input that are read during planning. */
export const MAX_KNOWN_VALUES = new Threshold(131_072, 0, 10_000_000);
/** A plan with more scans is not worth a request to count the rows of each. */
export const MAX_COUNTED_SCANS = new Threshold(64, 0, Infinity);
/** One input is far smaller than another if it has this share of its rows. */
export const SMALL_INPUT_SHARE = new Threshold(1 / 8, 0, 1);
/** The share of rows that is assumed to pass a condition on their values. */
export const ASSUMED_SELECTIVITY = new Threshold(1 / 4, 0, 1);
/** The rows that a group is assumed to have. */
export const ASSUMED_GROUP_ROWS = new Threshold(10, 1, 1_000_000);
/** The rows that a group of whole tables is assumed to have. */
export const ASSUMED_TABLE_ROWS = new Threshold(1000, 1, 1_000_000);
/** The inputs of a join change places only if one has this many times the rows of the other. */
export const LARGER_INPUT_FACTOR = new Threshold(2, 1, Infinity);
/**
 * With more keys or periods than this, a known input filters the other input only by their range.
 */
export const MAX_FILTER_KEYS = new Threshold(1024, 0, Infinity);
/** The most bytes of keys and times that an asof join sends to a scan: half of a small message. */
export const MAX_NEAR_BYTES = new Threshold(2 * MIB, 0, 2 * MIB);
/** All pairs of a join's inequalities are tried as periods, so only this many per direction count. */
export const MAX_INEQUALITIES = new Threshold(16, 0, Infinity);
/**
 * Up to this many left rows, testing each right row against all of them is cheaper than sorting the
 * right rows.
 */
export const FEW_LEFT_ROWS = new Threshold(4, 0, Infinity);

// Other choices of the planner

/** Expressions are walked recursively, so inlining stops before they get this deep. */
export const MAX_INLINED_HEIGHT = new Threshold(256, 0, 1024);
/** From this many values on, a group for each costs less than filtered aggregates. */
export const MANY_PIVOT_VALUES = new Threshold(8, 0, Infinity);
/** The same if keys come from the rows, which makes each group cost more. */
export const MANY_PIVOT_VALUES_BY_ROWS = new Threshold(16, 0, Infinity);
/** The most sets of values that have different aggregates. Each set takes a scan. */
export const MAX_PIVOT_SCANS = new Threshold(8, 0, Infinity);
/** With fewer values than this, a tag is compared with each in turn, which needs no program. */
export const MIN_LISTED_TAG_VALUES = new Threshold(64, 2, Infinity);
/** The same for a computed value. It is lower, because each comparison then is a program. */
export const MIN_LISTED_COMPUTED_VALUES = new Threshold(4, 2, Infinity);
/** The tag values that are looked up to choose vgroups. More are in nearly every vgroup anyway. */
export const MAX_VGROUP_LOOKUPS = new Threshold(2048, 0, Infinity);
/** With a greater limit on a sort, vnodes would hold many rows and discard few. */
export const MAX_TOP_ROWS = new Threshold(131_072, 0, 1_000_000_000);
/** A `values` list of rows up to this width is one batch, not one for each row. */
export const MAX_NARROW_ROW_BYTES = new Threshold(1024, 0, Infinity);
/**
 * The largest result of a query that the planner runs for itself. It plans without a larger one,
 * unless the statement needs it.
 */
export const MAX_PLANNER_RESULT_BYTES = new Threshold(4 * MIB, 0, Infinity);

// Where a plan runs

/** The most bytes of a join's small input that are sent to the vgroups. */
export const MAX_SENT_INPUT_BYTES = new Threshold(4 * MIB, 0, 4 * MIB);
/**
 * The most windows of a group that a vnode fills. It cannot pause within a group, so writes would
 * wait for a longer one.
 */
export const MAX_FILLED_WINDOWS = new Threshold(131_072, 0, Infinity);
/**
 * The sorts of a plan's parts divide the memory into at most this many shares, so that each gets
 * enough.
 */
export const MAX_MEMORY_SHARES = new Threshold(8, 1, Infinity);
/** A sort whose limit is at most this needs little memory. */
export const FEW_TOP_ROWS = new Threshold(32_768, 0, Infinity);
/** Up to this many tables, the span of their tags is looked up however few rows they have. */
export const FEW_COMPARED_TABLES = new Threshold(256, 0, Infinity);
/** With more tables than this, the span of their tags is never looked up. */
export const MAX_COMPARED_TABLES = new Threshold(32_768, 0, 1_000_000);
/** Comparing the tags of a table costs about as much as gathering this many rows. */
export const ROWS_PER_COMPARED_TABLE = new Threshold(32, 0, Infinity);
/**
 * A part whose fragment returns at most this many bytes is not worthwhile: sending and starting it
 * costs as much as its operators do.
 */
export const SMALL_SOURCE_BYTES = new Threshold(64 * KIB, 0, Infinity);
/** The same limit, as a share of the query's budget. */
export const SMALL_SOURCE_SHARE = new Threshold(1 / 512, 0, 1);
/** The input that the fast path merges: a few ms of work, even before V8 has optimized the code. */
export const MAX_SYNCHRONOUS_BYTES = new Threshold(64 * KIB, 0, Infinity);
/** The most filled windows or literal rows of the fast path. */
export const MAX_SYNCHRONOUS_ROWS = new Threshold(2048, 0, Infinity);
/** The most work that the expressions of the fast path may count. */
export const MAX_SYNCHRONOUS_UNITS = new Threshold(500_000, 0, Infinity);
/** The most groups of a single batch that are sorted without a pause. */
export const MAX_SYNCHRONOUS_GROUPS = new Threshold(1024, 0, Infinity);
/** A larger step of planning, about 500 selects or 5,000 columns, moves it to a merge thread. */
export const MAX_LOCAL_PLANNING_UNITS = new Threshold(4_000_000, 1, 1_000_000_000);
/** A merge of more input, a few ms of work, moves to a merge thread. */
export const MAX_LOCAL_BYTES = new Threshold(MIB, 0, Infinity);
/** A merge also moves there if an operator, such as a join, produces more rows than this. */
export const MAX_LOCAL_ROWS = new Threshold(32_768, 0, Infinity);
/** A merge also moves there if it has more inputs than this. */
export const MAX_LOCAL_INPUTS = new Threshold(256, 0, Infinity);

// Scans and filters

/** A set of tables is scanned at this size, which pays for the setup and takes little memory. */
export const SET_TABLES = new Threshold(16_384, 1, Infinity);
/** The tables whose tags are read in one step. A table's tags may take 16 KB. */
export const STEP_TABLES = new Threshold(256, 1, 1024);
/** With more time ranges, a table is first asked for its number of rows. */
export const FEW_RANGES = new Threshold(64, 0, Infinity);
/** After this many ranges, one cursor that skips blocks is cheaper than a cursor for each. */
export const MAX_RANGE_CURSORS = new Threshold(8, 0, Infinity);
/** The longest `like` pattern that counts as one pass over the string. */
export const SHORT_PATTERN_BYTES = new Threshold(64, 0, Infinity);
/** The cursors of a scan in time order may hold this many rows even if memory is short. */
export const FEW_CURSOR_ROWS = new Threshold(16_384, 0, Infinity);
/** With at most this many rows per table, sorting them costs less than a cursor for each table. */
export const FEW_ROWS_PER_TABLE = new Threshold(256, 0, 1_000_000);
/** A vnode sends its best rows at this size, and the coordinator discards the excess. */
export const MAX_TOP_BYTES = new Threshold(32 * MIB, 0, Infinity);
/** From this many tests of one column on, a lookup in a list is cheaper. */
export const MIN_LIST_LENGTH = new Threshold(16, 2, 1_000_000);
/** Expressions and filters ask blocks with at least this many rows for dictionaries. */
export const MIN_CODED_ROWS = new Threshold(32, 1, Infinity);
/** A computed dictionary of at least this many strings is searched for runs of equal ones. */
export const MIN_MERGED_VALUES = new Threshold(256, 1, Infinity);
/** The average length from which it pays to merge those runs. */
export const MIN_RUN_VALUES = new Threshold(16, 0, 1_000_000);
/** Up to this many strings of an `in` list, a search for each is faster than a lookup for each row. */
export const MAX_SEARCHED_ITEMS = new Threshold(32, 0, 1024);
/** With fewer rows than this, each row is looked up in the `in` list, however short that is. */
export const MIN_SEARCHED_ROWS = new Threshold(64, 1, Infinity);
/** For fewer rows, a computed vector is a new array, and not one that is borrowed from the kernels. */
export const MIN_BORROWED_ROWS = new Threshold(16, 1, Infinity);
/** If a block has this many rows for each one that is returned, strings are taken from their dictionary. */
export const ROWS_PER_PICKED_STRING = new Threshold(4, 0, Infinity);
/** An `or` with fewer parts tests each table against all of them. */
export const MIN_ALTERNATIVES = new Threshold(32, 2, Infinity);
/** The most rows that are appended at a time if any column is a string, since strings may be long. */
export const TEXT_ROWS = new Threshold(256, 1, 65_536);
/** From this many consecutive rows on, one copy is faster than a loop. */
export const MIN_COPIED_ROWS = new Threshold(64, 1, 1_000_000);
/** From this many equal strings on, one call for all their bytes is cheaper than a loop. */
export const MIN_REPEATED_STRINGS = new Threshold(64, 1, 1_000_000);

// Aggregates

/** The tables that are listed before the scan is asked how their rows are stored. */
export const SAMPLE_TABLES = new Threshold(1024, 1, Infinity);
/** Fewer tables are read quickly in any order. */
export const FEW_ORDERED_TABLES = new Threshold(16, 1, Infinity);
/** The tables whose first block is looked at, to tell whether blocks are long. */
export const PROBED_TABLES = new Threshold(4, 1, 1024);
/** The average rows from which those blocks count as long. */
export const LONG_BLOCK_ROWS = new Threshold(256, 0, Infinity);
/** Fewer tables do not pay for the setup of a scan in batches. */
export const MIN_BATCH_TABLES = new Threshold(16, 1, Infinity);
/** The coordinator orders this many groups as quickly as the vnodes would. */
export const FEW_GROUPS = new Threshold(1024, 0, Infinity);
/** The retained values at which the states of finished tables are sent. */
export const WHOLE_TABLES_BYTES = new Threshold(512 * KIB, 0, Infinity);
/** The average length of stretches from which it pays to let the block compute their sums. */
export const MIN_SUMMED_ROWS = new Threshold(16, 0, Infinity);
/** States are sent at this many slots, if later rows rarely hit them or they hold lists of values. */
export const MAX_OWN_SLOTS = new Threshold(32_768, 1, Infinity);
/** Otherwise memory is the limit, and is checked each time this many slots have been added. */
export const SLOTS_PER_CHECK = new Threshold(256, 1, 65_536);
/** The bytes of retained values at which states are sent. */
export const MAX_HELD_BYTES = new Threshold(4 * MIB, 1, Infinity);
/** The most windows of a rollup that are remembered from one table for the next. */
export const MAX_KNOWN_WINDOWS = new Threshold(100_000, 1, Infinity);
/** The tables whose stored states are looked up together. */
export const ROLLUP_CHUNK_TABLES = new Threshold(1024, 1, Infinity);
/** A run of this many equal keys is looked up once. */
export const MIN_KEY_RUN_ROWS = new Threshold(16, 1, Infinity);
/** Slots are hashed if fewer windows of one group follow each other on average. */
export const MIN_GROUP_WINDOWS = new Threshold(2, 0, 1_000_000);
/** From this many groups on, integer keys that fill much of their range index an array instead of a hash table. */
export const MIN_DENSE_ENTRIES = new Threshold(1024, 0, Infinity);
/** Keys with at most this many combinations in a block are told apart without hashing. */
export const MAX_KEY_COMBINATIONS = new Threshold(65_536, 0, 4 * MIB);
/** If times ascend for fewer rows on average, sorting a batch is cheaper than taking each run. */
export const MIN_ASCENDING_ROWS = new Threshold(8, 0, 1_000_000);
/** A fragment sends its states at this many slots if nearly every row has made one. */
export const MAX_SPARSE_SLOTS = new Threshold(60_000, 1, Infinity);
/** The slots per row from which that counts as nearly every row. */
export const SPARSE_SLOT_SHARE = new Threshold(3 / 4, 0, 1);
/** It stops sending early when a greater share of the groups that it sent first has come again. */
export const MAX_RECURRING_SHARE = new Threshold(1 / 3, 0, 1);
/** With more slots, states whose order is free are merged by partitions, even if they fit in memory. */
export const MAX_UNPARTITIONED_SLOTS = new Threshold(500_000, 1, Infinity);
/** A partition that is still too large is divided again, by further bits of the hash, up to this depth. */
export const MAX_PARTITION_DEPTH = new Threshold(3, 0, 6);
/** If fewer slots exceed the memory, their states are large, and partitions would not divide them evenly. */
export const MIN_PARTITIONED_SLOTS = new Threshold(64, 2, Infinity);
/** Ordered states are turned into results at this many slots. */
export const SLOTS_AT_ONCE = new Threshold(8192, 1, Infinity);
/** They are also turned into results at this size. */
export const STATE_BYTES_AT_ONCE = new Threshold(4 * MIB, 0, Infinity);
/** A batch cannot spill while it is merged, so it has one row per this many bytes of the budget. */
export const BUDGET_PER_MERGED_ROW = new Threshold(2048, 1, 1024 * MIB);
/** A smaller set of distinct values is not worth a write of its own. It spills with its slot. */
export const MIN_SPILLED_VALUES = new Threshold(32, 1, Infinity);
/** From this many candidates on, a percentile chooses its pivot from a sample. */
export const MIN_SAMPLED_VALUES = new Threshold(256, 1, Infinity);
/** From this many values of a slot on, a percentile tries to count them instead of listing them. */
export const MIN_COUNTED_VALUES = new Threshold(1024, 1, Infinity);
/** It may then use this many counters for each value that the slot has had. */
export const COUNTERS_PER_VALUE = new Threshold(4, 0, 4096);
/** More counters for one slot would not stay in the processor's cache. */
export const MAX_COUNTERS = new Threshold(524_288, 0, MIB);
/** A shorter list of distinct values grows without being searched for repeats. */
export const MIN_DEDUPLICATED_VALUES = new Threshold(256, 1, Infinity);
/** Up to this many values are searched for repeats by comparing all pairs. */
export const MAX_PAIRED_VALUES = new Threshold(16, 0, 1024);
/** Repeated integers are found with a bitmap if it needs at most this many bits per value. */
export const BITMAP_BITS_PER_VALUE = new Threshold(512, 0, 65_536);
/** The distinct values that are merged, or searched for repeats, between two pauses. */
export const DEDUPLICATED_PER_STEP = new Threshold(32_768, 1, Infinity);
/** `MAX_HELD_BYTES` for typed sets. They are quick to send, and the larger they are, the fewer repeats are sent. */
export const MAX_HELD_SET_BYTES = new Threshold(16 * MIB, 1, Infinity);

// Other operators

/** The rows of partitions that are arranged together, and processed between two pauses. */
export const PIECE_ROWS = new Threshold(32_768, 2, 16 * MIB);
/** A longer partition of a window function is taken in overlapping pieces, if that needs no sort. */
export const MAX_WHOLE_PARTITION_ROWS = new Threshold(131_072, 0, Infinity);
/** The pages of a partition on disk that stay in memory: two each for the row and the frame's edges. */
export const CACHED_PAGES = new Threshold(6, 1, 16);
/** A tree of states is cheaper if the distinct frames cover each row more often than this. */
export const MIN_TREE_OVERLAP = new Threshold(64, 0, Infinity);
/** The most frames that have a state at once. */
export const FRAMES_PER_STEP = new Threshold(1024, 1, 65_536);
/** The size of a part of left rows in time order. Larger ones would only delay the result. */
export const NEARBY_PART_BYTES = new Threshold(MIB, 1, Infinity);
/** Right rows are sorted out at this size, or at that of the left rows, which that passes over. */
export const PENDING_JOIN_BYTES = new Threshold(8 * MIB, 0, Infinity);
/** The left rows of `except` or `intersect` that are not worth another thread. */
export const FEW_SET_ROWS = new Threshold(16_384, 0, Infinity);
/** With more cells per row, even a small input could give a large pivot. */
export const FEW_PIVOT_CELLS = new Threshold(32, 0, Infinity);
/** Groups are filled once they have this size, since they are copied without a pause. */
export const MAX_FILL_PIECE_BYTES = new Threshold(4 * MIB, 0, Infinity);
/** Keeps a batch of a sequence within a time slice if each of its values needs a program. */
export const MAX_SEQUENCE_ROWS = new Threshold(1024, 1, 4096);
/** The most values of a sequence whose successor is remembered. */
export const MAX_KNOWN_STEPS = new Threshold(16_384, 0, Infinity);
/** A smaller batch of a part, as a filter leaves it, waits for more rows. */
export const MIN_SENT_BYTES = new Threshold(16 * KIB, 0, Infinity);
/** The bytes of input, or of results, after which a fragment and its part take turns. */
export const TURN_BYTES = new Threshold(256 * KIB, 1, Infinity);
/** Comparing fewer rows costs less than counting their bytes. */
export const MIN_RADIX_ROWS = new Threshold(64, 1, Infinity);
/** The rows that are sorted or merged between two pauses. */
export const SORT_STEP_ROWS = new Threshold(8192, 1, 16 * MIB);
/** A merge copies runs up to this length row by row. */
export const SHORT_RUN_ROWS = new Threshold(8, 0, Infinity);
/** The rows that a Top-N keeps beyond twice its count before it discards the excess. */
export const SPARE_TOP_ROWS = new Threshold(16, 0, 1_000_000);
/** The most runs on disk that are merged at once. */
export const MAX_FAN_IN = new Threshold(48, 2, 1024);
/** The approximate size of a batch on disk. It is smaller if memory is scarce. */
export const MAX_SPILL_BATCH_BYTES = new Threshold(64 * KIB, 1, Infinity);
/** A structure of at most this size waits for memory: spilling smaller pieces would cost more. */
export const MIN_SPILL_BYTES = new Threshold(4 * MIB, 0, Infinity);

// The shares of a query's memory budget at which operators spill or pass on their rows

/** The states of an aggregate. */
export const SHARE_OF_SLOTS = new Threshold(3 / 4, TINY_SHARE, 1);
/** States that wait in partitions. The operators that make and merge them need the rest. */
export const SHARE_OF_PARTITIONED_STATES = new Threshold(1 / 2, TINY_SHARE, 1);
/** Ordered states, before they are turned into results. */
export const SHARE_OF_ORDERED_SLOTS = new Threshold(1 / 8, TINY_SHARE, 1);
/** The rows that wait for an aggregate. The merge of their states needs the rest. */
export const SHARE_OF_WAITING_ROWS = new Threshold(1 / 8, TINY_SHARE, 1);
/** Rows that are arranged in partitions. Their results need memory too. */
export const SHARE_OF_ARRANGED_ROWS = new Threshold(3 / 4, TINY_SHARE, 1);
/** One run of a sort. More gains little. */
export const SHARE_OF_SORTED_RUN = new Threshold(1 / 4, TINY_SHARE, 1);
/** One partition of a window function, beside the sort that delivers it. */
export const SHARE_OF_PARTITION = new Threshold(1 / 2, TINY_SHARE, 1);
/** The same, once there was no memory for the results. */
export const SHARE_OF_SMALL_PARTITION = new Threshold(1 / 32, TINY_SHARE, 1);
/** One page of a partition on disk. */
export const SHARE_OF_PAGE = new Threshold(1 / 64, TINY_SHARE, 1 / 8);
/** One of the overlapping pieces of a long partition. */
export const SHARE_OF_WINDOW_PIECE = new Threshold(1 / 8, TINY_SHARE, 1);
/** All right rows of a join. */
export const SHARE_OF_RIGHT_ROWS = new Threshold(1 / 2, TINY_SHARE, 1);
/** A part of the left rows of a join. */
export const SHARE_OF_LEFT_ROWS = new Threshold(1 / 8, TINY_SHARE, 1);
/** The right rows that are not yet sorted out for such a part. */
export const SHARE_OF_PENDING_ROWS = new Threshold(1 / 8, TINY_SHARE, 1);
/** The right rows that are kept for it. */
export const SHARE_OF_KEPT_ROWS = new Threshold(1 / 16, TINY_SHARE, 1);
/** The values of `except` or `intersect`, with room to double. */
export const SHARE_OF_SET_VALUES = new Threshold(3 / 4, TINY_SHARE, 1);
/** The rows of a pivot. The merges below it need memory too. */
export const SHARE_OF_PIVOT_ROWS = new Threshold(1 / 4, TINY_SHARE, 1);
/** The groups that are filled without waiting for the others. */
export const SHARE_OF_FILL_PIECE = new Threshold(1 / 16, TINY_SHARE, 1);
