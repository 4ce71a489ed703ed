/**
 * How a fragment reads rows: implemented by the vnode over memory and files, and by plain arrays in tests.
 *
 * Contract: everything is synchronous. Tables come in ascending tid. A cursor gives a table's rows in time
 * order, each row once (duplicates already resolved as `update` says), as blocks of at most `maxRows` rows;
 * with `descending` the blocks come in reverse order, but rows inside a block always ascend. A block and
 * all it hands out hold until the cursor's next step. Whoever opens a cursor closes it.
 * Times are stored times (`@tdnode/common`): ticks, but in nanoseconds doubles that order as the ticks do.
 */
import type { TagValue, Vector } from '@tdnode/common';

export interface ScanTable {
  readonly uid: number;
  readonly tid: number;
  readonly name: string;
  /** The name as UTF-8, where that saves encoding it. */
  nameBytes?(): Uint8Array;
  /** The value of the stable's tag with this colId; NULL where the table predates the tag. */
  tag(colId: number): TagValue;
}

/** Stands for the table's name where a tag's colId could. */
export const TABLE_NAME = -1;

/** What a filter asks of one tag, or of the name. */
export interface TagTest {
  readonly colId: number;
  readonly passes: (value: TagValue) => boolean;
  /** The values that pass, where they are few and known. */
  readonly equal?: readonly TagValue[];
}

export interface ScanSpec {
  /** Columns wanted besides the time column, by colId. A column a block does not have reads as all NULL. */
  readonly colIds: readonly number[];
  /** Times wanted, as they are stored, both ends included. */
  readonly from: number;
  readonly to: number;
  readonly descending: boolean;
  /** By place in `colIds`, true: it is only asked where this column is NULL, and its texts may come empty. Left out: all are read. */
  readonly nullsOnly?: readonly boolean[] | undefined;
}

/**
 * What is known of one column of a block without decoding it. Numeric columns whose values and sum are exact
 * doubles only; `first` and `last` are the values of the first and last row and are meant only when
 * `nullCount` is 0; `min`, `max`, `sum` ignore NULL and mean nothing when all rows are NULL.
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

/** Whether the text `bytes[from, to)` is wanted; the same for the same text. */
export type TextTest = (bytes: Uint8Array, from: number, to: number) => boolean;

export interface ScanBlock {
  readonly rows: number;
  /** Time of the first and the last row. */
  readonly tsFirst: number;
  readonly tsLast: number;
  /** Ticks from row to row where they are the same throughout the block; else 0, or not known. */
  readonly stride?: number;
  /** Times of the rows, ascending, at least `rows` long; decoded on demand. */
  ts(): Float64Array;
  /** Column `colIds[i]` of the spec, decoded on demand. */
  column(i: number): Vector;
  /**
   * Sets bit `row & 31` of `bits[row >> 5]` for the rows where column `colIds[i]` of the spec, a number, lies in
   * `range` (ends included), and clears it for the others; false where that is not cheaper than decoding.
   */
  test?(i: number, range: ValueRange, bits: Int32Array): boolean;
  /** Whether surely no row has a text in column `colIds[i]` of the spec: told from its bytes, faster than by its values. */
  lacks?(i: number, text: Uint8Array): boolean;
  /**
   * Sets `mask[row]` for every row to 1 where the text in column `colIds[i]` of the spec is wanted, else (and for NULL) to 0; false where that
   * is not cheaper than decoding.
   */
  mark?(i: number, isWanted: TextTest, mask: Uint8Array): boolean;
  /**
   * Sums of column `colIds[i]` of the spec, whole numbers without NULL: `into[k]` of rows `[bounds[k], bounds[k + 1])`, for each k below
   * `count`; false where that is not cheaper than decoding.
   */
  sums?(i: number, bounds: Int32Array, count: number, into: Float64Array): boolean;
  /** Statistics of column `colIds[i]` over all rows of the block, or undefined where they don't exist. */
  stats(i: number): ColumnStats | undefined;
}

export interface BlockCursor {
  next(): ScanBlock | undefined;
  close(): void;
}

/** Runs of a batch, ascending by row. A run is rows of one table, ascending in time. Only the first `count` entries are valid. */
export interface BatchRuns {
  readonly count: number;
  /** The table's position in the list that the scan was given. */
  readonly table: readonly number[];
  /** Rows `[from, to)` of the block, and the times of the first and the last. */
  readonly from: readonly number[];
  readonly to: readonly number[];
  readonly tsFirst: readonly number[];
  readonly tsLast: readonly number[];
}

/** Rows of many tables in one block. */
export interface RunBatch {
  /** Its times ascend only within a run, `tsFirst` and `tsLast` are the extremes, and its statistics' `first` and `last` mean nothing. */
  readonly block: ScanBlock;
  /** Whether the runs cover all rows of the block. */
  readonly isWhole: boolean;
  /** The wanted rows. Call it at most once. */
  runs(): BatchRuns;
}

export interface Scan {
  /** The table with this uid, or undefined when this vnode has none such. */
  table(uid: number): ScanTable | undefined;
  /** Child tables of a stable, ascending tid. Those that fail one of the tests may be left out. */
  childTables(stableUid: number, tests?: readonly TagTest[]): Iterable<ScanTable>;
  /** How many child tables a stable has here. */
  childTableCount(stableUid: number): number;
  open(table: ScanTable, spec: ScanSpec): BlockCursor;
  /**
   * Reads child tables of one supertable together and in no particular order; `tids` ascend. It yields undefined where other work may
   * run, and a batch is valid until the next step. Undefined or omitted: reading table by table is as fast.
   */
  openBatches?(tids: readonly number[], spec: ScanSpec): Iterable<RunBatch | undefined> | undefined;
  /** How many rows a table has in `[from, to]`; undefined: only reading tells. */
  countRows(table: ScanTable, from: number, to: number): number | undefined;
  /**
   * The table's newest row, without a scan, as one-row vectors of the spec's columns, or undefined when the
   * vnode does not keep it; `null` when the table is known to be empty. The vectors hold until the next call.
   */
  lastRow(
    table: ScanTable,
    colIds: readonly number[],
  ): { ts: number; columns: Vector[] } | null | undefined;
}
