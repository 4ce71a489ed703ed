/** A fragment is the part of a query that runs in one vnode. Package query plans and runs it. */
import {
  advisory,
  bool,
  count,
  f64,
  list,
  maybe,
  oneOf,
  optional,
  since,
  string,
  struct,
  transient,
  union,
  variant,
  type Member,
  type TypeOf,
} from '@tdnode/codec';
import { Level } from '../levels.ts';
import { feedHistory } from '../services/feed-position.ts';
import { rollupBase } from '../services/rollups.ts';
import { precision, sqlType, tagValue } from '../values.ts';
import { condition } from './condition.ts';
import { aggregateName } from './function-names.ts';
import { program } from './program.ts';
import { intervalWindow, window } from './window.ts';

/** An inclusive range of stored timestamps; empty if `from > to`. */
export const bounds = { from: f64, to: f64 };
/** A range of time. */
export const timeRange = struct(bounds);
export type TimeRange = TypeOf<typeof timeRange>;

const tables = union({
  one: variant(0, { uid: f64 }),
  children: variant(1, { stableUid: f64 }),
});
export type TableSelector = TypeOf<typeof tables>;

const scanColumn = struct({
  /** Negative for a column that `program` computes. */
  colId: f64,
  type: sqlType,
  program: optional(program),
});
export type ScanColumn = TypeOf<typeof scanColumn>;

/** What a fragment reads of each table. */
const scan = struct({
  ...bounds,
  /**
   * The columns other than the timestamp. An `index` elsewhere in the fragment refers to this list.
   */
  columns: list(scanColumn),
});
export type ScanPart = TypeOf<typeof scan>;

const tableKeys = {
  tag: variant(0, { colId: f64, type: sqlType }),
  tbname: variant(1, {}),
};
const tagOutputs = {
  ...tableKeys,
  constant: variant(2, { value: tagValue, type: sqlType }),
  computed: variant(3, { program, type: sqlType }),
};
const rowOutputs = { ...tagOutputs, time: variant(4, {}), column: variant(5, { index: count }) };

const tagOutput = union(tagOutputs);
export type TagOutput = TypeOf<typeof tagOutput>;

const rowOutput = union(rowOutputs);
export type RowOutput = TypeOf<typeof rowOutput>;

const groupKey = union({ ...tableKeys, column: variant(2, { index: count, type: sqlType }) });
export type GroupKey = TypeOf<typeof groupKey>;

/** `FunctionCall.input` of a function of the row's time. */
export const TIME_INPUT = -1;
/** `FunctionCall.input` of `count(*)`. */
export const NO_INPUT = -2;

const functionCall = struct({
  name: aggregateName,
  /** An index in `scan.columns`, TIME_INPUT or NO_INPUT. */
  input: f64,
  type: sqlType,
  /** Constant arguments after the column, such as k of `top`. */
  parameters: list(f64),
  ticksPerSecond: f64,
  /** All rows are in this fragment, so the partial state may be the final result. */
  isWhole: bool,
  /** Whether the timestamp or the table of the selected row is needed. */
  tracksRow: bool,
  /** A window in which a table has no value takes its last known one. */
  carries: bool,
  /** The state of a sum of doubles says whether it has values, and that of `spread` has unrounded integers. */
  hasExactState: since(39, bool),
  /** The state of a distinct aggregate is binary, and that of an exact percentile may count its values. */
  hasTypedState: since(40, bool),
  /** The state of a rate or a variance has further columns, for the digits of 64-bit integers that a double lacks. */
  hasWideState: since(Level.wideStates, bool),
});
export type FunctionCall = TypeOf<typeof functionCall>;

/** What a fill clause puts into a column. */
export type FilledValue = NonNullable<TypeOf<typeof tagValue>>;

const fillMode = oneOf('none', 'null', 'value', 'prev', 'next', 'linear');
export type FillMode = TypeOf<typeof fillMode>;

/** How `interp` finds the value at a time that has no row. */
const interpolation = struct({
  /** The points, `step` ticks apart. If undefined, the start of each window. */
  points: maybe(struct({ ...bounds, step: f64 })),
  /** Points before the first row and after the last have values too, if the mode needs no row on that side. */
  extends: bool,
  mode: fillMode,
  /** For the mode `value`: the value of each function. */
  values: list(tagValue),
  /** The points are this many months and days apart on the zone's clock, instead of `step`. */
  clock: since(36, struct({ months: f64, days: f64, zone: string })),
  /** For the mode `prev`: the next row is taken if it is nearer, or the only one. */
  takesNearer: since(36, bool),
  /** For the modes `prev` and `next`: a row that is more ticks away gives `values` instead of its own. */
  within: since(38, f64),
});
export type Interpolation = TypeOf<typeof interpolation>;

/** How far values are carried beyond the rows of a scan. */
const lookBack = struct({
  /** No earlier row is read. */
  from: f64,
  /** The last value holds up to and including this time. If undefined, it ends with its row. */
  heldTo: maybe(f64),
});
export type LookBackRange = TypeOf<typeof lookBack>;

/**
 * The first `count` windows with a result, in ascending or descending time order. `count` is at
 * least 1.
 */
const windowLimit = struct({ count: f64, descending: bool });
export type WindowLimit = TypeOf<typeof windowLimit>;

/**
 * The first `count` rows of a stable sort by some outputs. NULL is less than all values, or with
 * `nullsHigh` greater.
 */
const topRows = struct({
  count: f64,
  keys: list(struct({ column: count, descending: bool, nullsHigh: bool })),
});
export type TopRows = TypeOf<typeof topRows>;

/** The rows of a scan that the other side of an asof or window join can match. */
const nearRows = struct({
  keys: list(union(tableKeys)),
  /**
   * For the tables with these values of the keys: the inclusive ranges `[from[i], to[i]]`, whose
   * starts and ends both ascend. Other tables have no match.
   */
  groups: list(struct({ key: list(tagValue), from: list(f64), to: list(f64) })),
  /** Only the first or the last rows of each range that pass the filter. */
  nearest: maybe(struct({ count: f64, isLast: bool })),
});
export type NearRows = TypeOf<typeof nearRows>;

/**
 * How an aggregate sends its states when they outgrow its memory. Windows that depend on the rows
 * may then be split, and have the start of their first piece and the end of their last.
 */
const pieces = struct({
  /** The memory at which it sends a piece. */
  bytes: f64,
  /**
   * Set if the groups are needed in this order of their keys, and either each is one table or there
   * are no windows. A stream that starts with an empty batch has that order, with ascending windows.
   */
  order: maybe(oneOf('ascending', 'descending')),
});

const stateColumn = struct({
  colId: f64,
  type: sqlType,
  /** Windows that begin before this time have no state in this column. */
  from: advisory(38, f64),
  /**
   * For a sum, the column that counts its values. A NULL beside a count above 0 is an overflow of
   * integers or, for a call that `hasExactState`, a sum of opposite infinities.
   */
  countColId: advisory(38, f64),
  /** It stores another function than the call's, as a mean does for a sum. */
  isSubstitute: since(38, bool),
});

/** A rollup whose stored states an aggregate may merge in place of raw rows. */
const rollupRead = struct({
  name: string,
  /** The supertable of the states. Its tag `sourceTagId` is the uid of a table of the source. */
  uid: f64,
  sourceUid: f64,
  sourceTagId: f64,
  /** Earlier states came from a dump, without their raw rows. */
  sourceFrom: maybe(f64),
  window: intervalWindow,
  /** For each function of the aggregate, the columns that it is computed from. */
  states: list(list(stateColumn)),
  /** The states of the windows before this time reflect all records before this feed position. */
  computed: maybe(struct({ before: f64, offset: f64, history: maybe(feedHistory) })),
  /** Set if the fragment also names the base of this recursive rollup. */
  base: advisory(38, rollupBase),
});
export type RollupRead = TypeOf<typeof rollupRead>;

/** The conversion of a database's times to the finer precision of another one in the same statement. */
const rescaling = struct({
  stored: precision,
  wanted: precision,
  /** The ids of the tags of type TIMESTAMP. */
  timeTags: list(f64),
});
/** In a fragment with a `Rescaling`, all times are in the precision `wanted`. */
export type Rescaling = TypeOf<typeof rescaling>;

const rescaled = { rescaling: since(38, rescaling) };

const common = {
  tables,
  /**
   * The predicate on tags, names and columns; the time range is in `scan`. If undefined, all rows
   * pass.
   */
  filter: maybe(condition),
  /** Memory budget of the fragment. Exceeding it fails the query. */
  memoryBudgetBytes: f64,
  /** The same object in fragments of one cached plan, which differ only in `tables`, `filter` and the time range. */
  shape: transient<object>(),
};

const aggregated = {
  functions: list(functionCall),
  groupBy: list(groupKey),
  window: maybe(window),
  /** Values returned from the row that a selector picks. */
  companions: list(groupKey),
  /** The index of that selector; -1 without companions. */
  companionOf: f64,
};
/** What the fragments of an aggregate have in common. */
export const aggregateShape = struct(aggregated);
export type AggregateShape = TypeOf<typeof aggregateShape>;

/** The kinds of fragments. */
export const fragments = {
  /** Projected rows. Without an order they come table by table; with one, the last output is the key. */
  rows: variant(0, {
    ...common,
    scan,
    outputs: list(rowOutput),
    /** `time`: the rows of all tables in time order; `name`: tables in name order. */
    order: oneOf('none', 'time', 'name'),
    descending: bool,
    /** Maximum number of rows needed from this fragment. */
    limit: maybe(f64),
    /** Maximum number of rows needed per table. */
    tableLimit: maybe(f64),
    /** Only these rows are needed. More may be returned, and only ties keep their order. */
    top: since(36, topRows),
    /** Only these rows are needed, though more may be returned. */
    near: advisory(38, nearRows),
    ...rescaled,
  }),
  /** Functions of consecutive rows, computed per table, with other outputs of the same rows. */
  series: variant(1, {
    ...common,
    scan,
    functions: list(functionCall),
    /** The result type of each function. */
    types: list(sqlType),
    outputs: list(union({ ...rowOutputs, series: variant(6, { index: count }) })),
    /** Maximum number of rows needed per table. */
    limit: maybe(f64),
    /** From this position in each table on, rows without a result are returned too. 0 or 1. */
    keepsFrom: since(36, count),
    ...rescaled,
  }),
  /** One row per table, of tags and names only. */
  tags: variant(2, {
    ...common,
    outputs: list(tagOutput),
    /** Whether duplicates of the single output, a tag, may be omitted. */
    distinct: bool,
    /** `name`: by table name, which is then the last output. */
    order: oneOf('none', 'name'),
    descending: bool,
    limit: maybe(f64),
    ...rescaled,
  }),
  /** The number of tables, as the partial state of `functions` calls of `count`. */
  'count-tables': variant(3, { ...common, functions: count, ...rescaled }),
  /**
   * Partial aggregation. Its batches have the group keys, the window's start (for windows that
   * depend on the rows: number, start and end), the state columns of each function, and the
   * companions. There is a row per group and window, or per entry of `top` and `bottom`.
   */
  aggregate: variant(4, {
    ...common,
    scan,
    ...aggregated,
    /** Set if the functions are `interp`, which take values at points in time. */
    interp: maybe(interpolation),
    /** Calls continue from each table's last value before the scanned range. */
    lookBack: maybe(lookBack),
    /** Only these windows of each group are needed, though more may be returned. */
    windowLimit: maybe(windowLimit),
    pieces: advisory(36, pieces),
    /** The coarsest first. */
    rollups: since(37, list(rollupRead)),
    ...rescaled,
    /** The order in which groups by a column appear does not matter, so tables may be read in any order. */
    ignoresAppearance: advisory(40, bool),
  }),
};

/** A fragment that is known to be an aggregate. */
export const aggregateFragment = union({ aggregate: fragments.aggregate });

/** A leaf of a plan, which reads the tables of one vnode. */
export const fragment = union(fragments);
export type Fragment = TypeOf<typeof fragment>;

export type RowsFragment = Member<Fragment, 'rows'>;
export type SeriesFragment = Member<Fragment, 'series'>;
export type TagsFragment = Member<Fragment, 'tags'>;
export type CountTablesFragment = Member<Fragment, 'count-tables'>;
export type AggregateFragment = Member<Fragment, 'aggregate'>;
