/**
 * The inputs of a table's merge.
 *
 * A piece is a range of rows from one source: the table's rows in one block of a file, or up to a
 * block's worth of rows in a memtable. A lane is a sequence of pieces that do not overlap in time,
 * in scan direction. A table's lanes are ordered oldest first, and that order resolves duplicate
 * timestamps.
 */
import type { CodedColumn, Vector, ValueRange } from '@tdnode/common';
import type { BlockScratch } from './scratch.ts';
import type { RowRanges } from '../codec/column-sums.ts';
import type { TimeRange } from '../manifest/manifest.ts';
import type { ColumnStats } from './scan.ts';

/**
 * Rows from one source, strictly ascending in time. A merge may still read a piece after its lane
 * has advanced. In a batch scan, a piece may hold several tables, and ascends only within each.
 */
export interface Piece {
  readonly rows: number;
  readonly tsFirst: number;
  readonly tsLast: number;
  /** The constant interval between rows, in ticks. 0 if it varies or is unknown. */
  readonly stride: number;
  /** The timestamps, backed by `scratch`. */
  ts(scratch: BlockScratch): Float64Array;
  /** Column i of the cursor's spec, backed by `scratch`. Rows outside `[from, to)` are unspecified. */
  column(i: number, scratch: BlockScratch, from?: number, to?: number): Vector;
  /** As in `ScanBlock`, backed by `scratch`. */
  coded?(i: number, scratch: BlockScratch): CodedColumn | undefined;
  /** As in `ScanBlock`. */
  test(i: number, range: ValueRange, bits: Int32Array): boolean;
  /** As in `ScanBlock`, but the ranges may start at an offset. */
  sums(i: number, ranges: RowRanges, into: Float64Array): boolean;
  stats(i: number): ColumnStats | undefined;
}

/** The base of pieces that can do nothing without decoding: no filters, sums or statistics. */
export abstract class DecodedPiece {
  test(): boolean {
    return false;
  }

  sums(): boolean {
    return false;
  }

  stats(): undefined {
    return undefined;
  }
}

/** An iterator over pieces that do not overlap in time. */
export interface Lane {
  /**
   * The ascending ranges to read of the piece that `next` has returned last. They lie within the
   * cursor's time range, which is the default.
   */
  readonly visible?: readonly TimeRange[] | undefined;
  /**
   * The next piece that overlaps the cursor's time range, or undefined at the end. The piece is not
   * clipped.
   */
  next(): Piece | undefined;
}
