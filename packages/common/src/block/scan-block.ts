/** The rows that a scan yields. Package tsdb produces them, and package query reads them. */
import type { CodedColumn, Vector } from './vector.ts';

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

/**
 * A block of one table's rows, valid until the scan's next step. `colIds` are the columns that the
 * scan was opened with.
 */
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
  /** Column `colIds[i]`, decoded on demand. */
  column(i: number): Vector;
  /** Column `colIds[i]` as a dictionary and codes, if that is cheaper than `column`. */
  coded?(i: number): CodedColumn | undefined;
  /**
   * Tests numeric column `colIds[i]` against the inclusive `range` without decoding it: sets bit
   * `row & 31` of `bits[row >> 5]` for rows in the range, and clears it for the others. Bits
   * after the last row may have any value. Returns false if that is not cheaper than decoding.
   */
  test?(i: number, range: ValueRange, bits: Int32Array): boolean;
  /**
   * Sums column `colIds[i]`, which must have only non-NULL integers: `into[k]` gets the sum of rows
   * `[bounds[k], bounds[k + 1])`, for each k below `count`. Returns false if that is not possible
   * or not cheaper than decoding.
   */
  sums?(i: number, bounds: Int32Array, count: number, into: Float64Array): boolean;
  /** Statistics of column `colIds[i]` over all rows of the block, or undefined where they don't exist. */
  stats(i: number): ColumnStats | undefined;
}

/** Iterates over a table's blocks in scan direction. The caller must close it. */
export interface BlockCursor<Block = ScanBlock> {
  next(): Block | undefined;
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
export interface RunBatch<Block = ScanBlock> {
  /**
   * Its times ascend only within a run, `tsFirst` and `tsLast` are the extremes, and its
   * statistics' `first` and `last` mean nothing.
   */
  readonly block: Block;
  /** Whether the runs cover all rows of the block. */
  readonly isWhole: boolean;
  /** The runs of the requested rows. Call it at most once. */
  runs(): BatchRuns;
}

/** The latest values of some tables, one row each. */
export interface LatestRows {
  /** The time of the newest row in the range. -Infinity if there is none, and NaN if the table must be read. */
  readonly times: Float64Array;
  /** Each value with its time, which is NaN for NULL. */
  readonly columns: readonly { readonly times: Float64Array; readonly values: Vector }[];
}

/** What is known of a block without reading it. */
export type BlockSummary = Pick<ScanBlock, 'rows' | 'tsFirst' | 'tsLast' | 'stats'>;

/**
 * Guesses whether a reader will decode a block whose rows are all in its range. `isShared` says
 * that several tables have rows in it. A scan loads from disk only the blocks that are needed.
 */
export type NeedsRows = (block: BlockSummary, isShared: boolean) => boolean;
