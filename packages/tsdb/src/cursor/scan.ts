/**
 * The store's read interface. These types mirror the scan contract of `query` and match it
 * structurally, because tsdb does not depend on that package.
 *
 * All calls are synchronous. A cursor returns a table's rows in time order, one per timestamp (as
 * resolved by `update`), in blocks of at most `MAX_BATCH_ROWS` rows. With `descending`, the blocks
 * come in reverse order, but rows within a block always ascend. A block and its vectors are valid
 * until the cursor's next step. A cursor sees the store as it was when the cursor was opened.
 */
import type { CodedColumn, SqlType, Vector } from '@tdnode/common';
import type { ValueRange } from '../codec/column-range.ts';
import type { StringPredicate } from '../codec/string-filter.ts';

/** The columns, time range and direction of a table scan. */
export interface CursorSpec {
  /**
   * The columns to read besides the timestamp, by colId. A column that a row lacks reads as NULL.
   */
  readonly colIds: readonly number[];
  /** The types of `colIds`. They determine the vector kind of a column that no row has. */
  readonly types: readonly SqlType[];
  /**
   * The time range, inclusive, in ticks of the database's precision. Nanoseconds are in their
   * stored form (docs/internals/decisions/0003-nanoseconds.md).
   */
  readonly from: number;
  readonly to: number;
  readonly descending: boolean;
  /**
   * By position in `colIds`: true if only the column's NULLs are needed, so its strings may be
   * returned empty. Default: all false.
   */
  readonly nullsOnly?: readonly boolean[] | undefined;
}

/**
 * The statistics of one column of a block. `first` and `last` are the values of the first and last
 * row, and are valid only if `nullCount` is 0. `min`, `max` and `sum` ignore NULLs.
 */
export interface ColumnStats {
  readonly nullCount: number;
  readonly sum: number;
  readonly min: number;
  readonly max: number;
  readonly first: number;
  readonly last: number;
}

/** A block of one table's rows. Its vectors are valid until the next block. */
export interface ScanBlock {
  readonly rows: number;
  /** The timestamps of the first and last row. */
  readonly tsFirst: number;
  readonly tsLast: number;
  /** The constant interval between rows, in ticks. 0 if it varies or is unknown. */
  readonly stride: number;
  /** The timestamps, ascending, decoded on demand. The array may be longer than `rows`. */
  ts(): Float64Array;
  /** Column `colIds[i]` of the spec, decoded on demand. */
  column(i: number): Vector;
  /** Column `colIds[i]` as a dictionary and codes, if it is stored as such. */
  coded(i: number): CodedColumn | undefined;
  /**
   * Sets bit `row & 31` of `bits[row >> 5]` for rows whose value in the numeric column `colIds[i]`
   * is in `range` (inclusive), and clears it for the others. Returns false if that is not cheaper
   * than decoding.
   */
  test(i: number, range: ValueRange, bits: Int32Array): boolean;
  /**
   * Returns true if a search of the raw bytes proves that no value of column `colIds[i]` contains
   * `text`.
   */
  lacks(i: number, text: Uint8Array): boolean;
  /**
   * Sets `mask[row]` to 1 if the string in column `colIds[i]` matches, and to 0 if it does not or
   * is NULL. Returns false if that is not cheaper than decoding.
   */
  mark(i: number, isWanted: StringPredicate, mask: Uint8Array): boolean;
  /**
   * For each k below `count`, sets `into[k]` to the sum of column `colIds[i]` over rows
   * `[bounds[k], bounds[k + 1])`. Returns false unless the column has only non-NULL integers and
   * this is cheaper than decoding.
   */
  sums(i: number, bounds: Int32Array, count: number, into: Float64Array): boolean;
  /** The statistics of column `colIds[i]` over the whole block, or undefined if there are none. */
  stats(i: number): ColumnStats | undefined;
}

/** Iterates over a table's blocks in scan direction. The caller must close it. */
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
  /** Each run's table, as a position in the scan's list of tids. */
  readonly table: readonly number[];
  /** Rows `[from, to)` of the block, and their first and last timestamp. */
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
   * The block's timestamps ascend only within a run. `tsFirst` and `tsLast` are the minimum and
   * maximum, and `first` and `last` in its statistics are meaningless.
   */
  readonly block: ScanBlock;
  /** Whether the runs cover all rows of the block. */
  readonly isWhole: boolean;
  /** Returns the selected rows. Call it at most once. */
  runs(): BatchRuns;
}

/** The columns and the time range of which the latest values are wanted. */
export interface LatestSpec extends Pick<CursorSpec, 'colIds' | 'types' | 'from' | 'to'> {
  /** By position in `colIds`: whether the newest value that is not NULL is wanted, instead of the newest row's. */
  readonly skipsNulls: readonly boolean[];
}

/** The latest values of some tables, one row each. */
export interface LatestRows {
  /** The time of the newest row in the range. -Infinity if there is none, and NaN if only a cursor can tell. */
  readonly times: Float64Array;
  /** Each value with its time, which is NaN for NULL. */
  readonly columns: readonly { readonly times: Float64Array; readonly values: Vector }[];
}
