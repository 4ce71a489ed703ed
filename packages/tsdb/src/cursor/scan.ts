/**
 * The store's read interface.
 *
 * All calls are synchronous. A cursor returns a table's rows in time order, one per timestamp (as
 * resolved by `update`), in blocks of at most `MAX_BATCH_ROWS` rows. With `descending`, the blocks
 * come in reverse order, but rows within a block always ascend. A block and its vectors are valid
 * until the cursor's next step. A cursor sees the store as it was when the cursor was opened.
 */
import type * as common from '@tdnode/common';

export type { BatchRuns, ColumnStats, LatestRows } from '@tdnode/common';

/** The columns, time range and direction of a table scan. */
export interface CursorSpec {
  /**
   * The columns to read besides the timestamp, by colId. A column that a row lacks reads as NULL.
   */
  readonly colIds: readonly number[];
  /** The types of `colIds`. They determine the vector kind of a column that no row has. */
  readonly types: readonly common.SqlType[];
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
  /** Default: every block is decoded. */
  readonly needsRows?: common.NeedsRows | undefined;
}

/** A block of the store has the optional members too. */
export type ScanBlock = common.ScanBlock &
  Required<Pick<common.ScanBlock, 'stride' | 'coded' | 'test' | 'sums'>>;

/** A cursor over such blocks. */
export type BlockCursor = common.BlockCursor<ScanBlock>;

/** Rows of many tables in such a block. */
export type RunBatch = common.RunBatch<ScanBlock>;

/** The columns and the time range of which the latest values are wanted. */
export interface LatestSpec extends Pick<CursorSpec, 'colIds' | 'types' | 'from' | 'to'> {
  /** By position in `colIds`: whether the newest value that is not NULL is wanted, instead of the newest row's. */
  readonly skipsNulls: readonly boolean[];
}
