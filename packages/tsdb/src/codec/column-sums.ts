/**
 * Sums row ranges of an encoded integer column without decoding it, for queries such as an hourly
 * average. Supports the PACKED and LINEAR encodings without NULLs.
 */
import { isFloatType, isStringType } from '@tdnode/common';
import { ownChunk } from '@tdnode/kernels';
import type { AlignedBytes } from './aligned-bytes.ts';
import type { ColumnShape } from './column-decoder.ts';
import { COLUMN_HEADER, Encoding } from './column-format.ts';
import { Distances } from './distances.ts';

/** Consecutive row ranges. Range k is `[bounds[k], bounds[k + 1])`, relative to row `offset`. */
export interface RowRanges {
  readonly bounds: Int32Array;
  readonly count: number;
  readonly offset: number;
}

/**
 * Writes one sum per range to `sums`, for a column whose sum is exact as a double. Returns false if
 * the caller must decode the column instead.
 */
export function sumColumn(
  source: AlignedBytes,
  at: number,
  shape: ColumnShape,
  ranges: RowRanges,
  sums: Float64Array,
): boolean {
  const { type, rows } = shape;
  // Any header flag (NULLs, deflated, 64-bit integers) requires a full decode.
  if (isStringType(type) || isFloatType(type) || source.bytes[at + 1] !== 0) return false;
  const bodyAt = at + COLUMN_HEADER;
  if (source.bytes[at] === Encoding.LINEAR) {
    const first = source.doubles[bodyAt >> 3]!;
    const step = source.doubles[(bodyAt >> 3) + 1]!;
    sumRegular(first, step, ranges, sums);
    return true;
  }
  if (source.bytes[at] !== Encoding.PACKED) return false;
  sumPacked(new Distances(source, bodyAt, rows, ranges.offset + ranges.bounds[0]!), ranges, sums);
  return true;
}

function sumRegular(
  first: number,
  step: number,
  { bounds, count, offset }: RowRanges,
  sums: Float64Array,
): void {
  for (let k = 0; k < count; k++) {
    const from = offset + bounds[k]!;
    const to = offset + bounds[k + 1]!;
    // Adding to 0 avoids a result of -0.
    sums[k] = 0 + (to - from) * first + step * (((from + to - 1) * (to - from)) / 2);
  }
}

function sumPacked(
  distances: Distances,
  { bounds, count, offset }: RowRanges,
  sums: Float64Array,
): void {
  const chunk = ownChunk();
  const wanted = offset + bounds[count]!;
  for (let k = 0; k < count; k++) {
    const from = offset + bounds[k]!;
    const to = offset + bounds[k + 1]!;
    let sum = 0;
    for (let row = from; row < to;) {
      while (distances.to <= row) distances.next(wanted);
      const end = Math.min(to, distances.to);
      sum += chunk.sum(row - distances.from, end - distances.from);
      row = end;
    }
    sums[k] = (to - from) * distances.origin + sum;
  }
}
