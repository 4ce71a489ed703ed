import type { Batch, CodedColumn, SqlType, TagValue, Vector } from '@tdnode/common';
import type { FeedPosition, TimeRange } from '@tdnode/contracts';

export interface ScanTable {
  readonly uid: number;
  readonly tid: number;
  readonly name: string;
  /** The name as UTF-8, if the table has it in that form already. */
  nameBytes?(): Uint8Array;
  /** The value of the supertable's tag with this colId; NULL if the table predates the tag. */
  tag(colId: number): TagValue;
}

/** A pseudo colId for the table's name, usable in place of a tag's. */
export const TABLE_NAME = -1;

/** A filter's test on one tag, or on the table name. */
export interface TagTest {
  readonly colId: number;
  readonly passes: (value: TagValue) => boolean;
  /** The values that pass, if the filter lists them. */
  readonly equal?: readonly TagValue[];
}

export interface ScanSpec {
  /** The columns to read besides the time column. A column that a block lacks reads as all NULL. */
  readonly colIds: readonly number[];
  /** The planned type of each, since a vnode may not know of a column yet, or any longer. */
  readonly columns: readonly { readonly type: SqlType }[];
  /** The inclusive range of stored times to read. */
  readonly from: number;
  readonly to: number;
  readonly descending: boolean;
  /**
   * For each of `colIds`, whether only its NULL flags are needed, so that its strings may be
   * returned empty. If omitted, all columns are read in full.
   */
  readonly nullsOnly?: readonly boolean[] | undefined;
  /** Whether the rows before the cut-off are returned too; see `Scan.retention`. */
  readonly readsExpired?: boolean;
}

/**
 * Statistics of one column of a block, available without decoding. They exist only for numeric
 * columns whose values and sum are exact doubles. `first` and `last` are the values of the first
 * and last row, valid only if `nullCount` is 0. `min`, `max` and `sum` ignore NULL, and are
 * meaningless if all rows are NULL.
 */
export interface ColumnStats {
  readonly nullCount: number;
  readonly sum: number;
  readonly min: number;
  readonly max: number;
  readonly first: number;
  readonly last: number;
}

/** A closed range of values; its ends may be infinite. */
export interface ValueRange {
  readonly low: number;
  readonly high: number;
}

/** A predicate on the string `bytes[from, to)`. It must be deterministic. */
export type TextTest = (bytes: Uint8Array, from: number, to: number) => boolean;

export interface ScanBlock {
  readonly rows: number;
  /** Time of the first and the last row. */
  readonly tsFirst: number;
  readonly tsLast: number;
  /**
   * Ticks between consecutive rows, if constant throughout the block. 0 or absent if irregular or
   * unknown.
   */
  readonly stride?: number;
  /** Times of the rows, ascending, at least `rows` long; decoded on demand. */
  ts(): Float64Array;
  /** Column `colIds[i]` of the spec, decoded on demand. */
  column(i: number): Vector;
  /** Column `colIds[i]` as a dictionary and codes, if that is cheaper than `column`. */
  coded?(i: number): CodedColumn | undefined;
  /**
   * Tests numeric column `colIds[i]` against the inclusive `range` without decoding it: sets bit
   * `row & 31` of `bits[row >> 5]` for rows in the range, and clears it for the others. Returns
   * false if that is not cheaper than decoding.
   */
  test?(i: number, range: ValueRange, bits: Int32Array): boolean;
  /**
   * Returns true only if no row of column `colIds[i]` equals `text`. It searches the encoded bytes,
   * which is faster than comparing values.
   */
  lacks?(i: number, text: Uint8Array): boolean;
  /**
   * Sets `mask[row]` to 1 for rows whose string in column `colIds[i]` passes `isWanted`, and to 0
   * for the others and NULL. Returns false if that is not cheaper than decoding.
   */
  mark?(i: number, isWanted: TextTest, mask: Uint8Array): boolean;
  /**
   * Sums column `colIds[i]`, which must have only non-NULL integers: `into[k]` gets the sum of rows
   * `[bounds[k], bounds[k + 1])`, for each k below `count`. Returns false if that is not possible
   * or not cheaper than decoding.
   */
  sums?(i: number, bounds: Int32Array, count: number, into: Float64Array): boolean;
  /** Statistics of column `colIds[i]` over all rows of the block, or undefined where they don't exist. */
  stats(i: number): ColumnStats | undefined;
}

export interface BlockCursor {
  next(): ScanBlock | undefined;
  close(): void;
}

/**
 * Runs of a batch, ascending by row. A run is rows of one table, ascending in time. Only the first
 * `count` entries are valid.
 */
export interface BatchRuns {
  readonly count: number;
  /** The table's position in the list that the scan was given. */
  readonly table: readonly number[];
  /** Rows `[from, to)` of the block, and the times of the first and the last. */
  readonly from: readonly number[];
  readonly to: readonly number[];
  readonly tsFirst: readonly number[];
  readonly tsLast: readonly number[];
  /** The whole number of ticks between a run's rows. 0 if it varies or is unknown. */
  readonly stride: readonly number[];
}

/** Rows of many tables in one block. */
export interface RunBatch {
  /**
   * Its times ascend only within a run, `tsFirst` and `tsLast` are the extremes, and its
   * statistics' `first` and `last` mean nothing.
   */
  readonly block: ScanBlock;
  /** Whether the runs cover all rows of the block. */
  readonly isWhole: boolean;
  /** The runs of the requested rows. Call it at most once. */
  runs(): BatchRuns;
}

/** The columns and the time range of which the latest values are wanted. */
export interface LatestSpec extends Pick<ScanSpec, 'colIds' | 'columns' | 'from' | 'to'> {
  /** For each of `colIds`, whether the newest value that is not NULL is wanted, instead of the newest row's. */
  readonly skipsNulls: readonly boolean[];
}

/** The latest values of some tables, one row each. */
export interface LatestRows {
  /** The time of the newest row in the range. -Infinity if there is none, and NaN if the table must be read. */
  readonly times: Float64Array;
  /** Each value with its time, which is NaN for NULL. */
  readonly columns: readonly { readonly times: Float64Array; readonly values: Vector }[];
}

/** Tables that all differ in some keys, in the order of those. */
export interface KeyOrder {
  /** Ascending. */
  readonly tids: Uint32Array;
  /** The positions in `tids`, in the order of the keys. */
  readonly positions: Uint32Array;
  /** The keys, in that order. */
  readonly keys: readonly Batch[];
  readonly bytes: number;
}

/** Keeps orders of a supertable's tables for later queries, until a name or a tag changes. It may drop them at any time. */
export interface KeyOrderCache {
  get(name: string): KeyOrder | undefined;
  set(name: string, order: KeyOrder): void;
}

/** Reads many tables of one schema at a time. A set of tables is an array of ascending tids, and is not empty. */
export interface TableSets {
  /** The tables of `Scan.childTables`, a few thousand at a time. Some arrays may be empty. */
  childTids(supertableUid: number, tests: readonly TagTest[]): Iterable<Uint32Array>;
  tableAt(tid: number): ScanTable;
  /** One tag of each table, or with `TABLE_NAME` its name. */
  tags(tids: Uint32Array, colId: number, type: SqlType): Vector;
  keyOrders(supertableUid: number): KeyOrderCache | undefined;
  /**
   * Reads rows in no particular order. It yields undefined at yield points, and a batch is valid
   * until the next step. Returns undefined if reading table by table is as fast.
   */
  openBatches(tids: Uint32Array, spec: ScanSpec): Iterable<RunBatch | undefined> | undefined;
  /** Gets the latest values without a cursor, and yields at yield points. Undefined if the tables must be read. */
  latest(tids: Uint32Array, spec: LatestSpec): Generator<undefined, LatestRows> | undefined;
}

/**
 * The interface through which a fragment reads rows. The vnode implements it over memtables and
 * segment files, and tests over plain arrays.
 *
 * All calls are synchronous. Tables come in ascending tid. A cursor returns a table's rows in time
 * order, each once (duplicates are already resolved according to `update`), in blocks of at most
 * `maxRows` rows. With `descending` the blocks come in reverse order, but rows within a block
 * always ascend. A block and everything that it returns are valid until the cursor's next step. The
 * caller that opens a cursor must close it.
 *
 * Times are stored times (`@tdnode/common`): ticks, or in nanosecond databases doubles that sort
 * like the ticks.
 */
export interface Scan {
  /** The table with this uid, or undefined if this vnode does not have it. */
  table(uid: number): ScanTable | undefined;
  /**
   * The child tables of a supertable, ascending by tid. Those that fail one of the tests may be
   * omitted.
   */
  childTables(supertableUid: number, tests?: readonly TagTest[]): Iterable<ScanTable>;
  /** The number of child tables that a supertable has in this vnode. */
  childTableCount(supertableUid: number): number;
  /**
   * Reads hide a schema's rows before `cutoff`, and `keep` has removed none from `removedBefore` on.
   * Either may be -Infinity, or the later one. Only `removedBefore` may change during a scan.
   */
  retention?(schemaUid: number): { readonly cutoff: number; readonly removedBefore: number };
  open(table: ScanTable, spec: ScanSpec): BlockCursor;
  /** Omitted by a scan that can only go table by table. */
  readonly sets?: TableSets | undefined;
  /**
   * Ranges that cover the times of a schema's rows that were written or deleted from a position of
   * the change feed on. Undefined if they are not known.
   */
  changedSince?(
    schemaUid: number,
    position: FeedPosition | undefined,
  ): readonly TimeRange[] | undefined;
  /** The number of a table's rows in `[from, to]`; undefined if that takes a scan. */
  countRows(table: ScanTable, from: number, to: number): number | undefined;
}
