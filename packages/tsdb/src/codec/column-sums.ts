/**
 * Sums row ranges of an encoded integer column without decoding it, for queries such as an hourly
 * average. Supports the PACKED and LINEAR encodings without NULLs.
 *
 * As in `packed-integers.ts`, a distance is a value minus the block's minimum. Order 0 packs the
 * distances, order 1 their deltas, and order 2 (not supported here) the deltas of the deltas.
 */
import { isFloatType, isStringType } from '@tdnode/common';
import type { AlignedBytes } from './aligned-bytes.ts';
import { MINI_BLOCK, miniBlocks } from './bit-packing.ts';
import type { ColumnShape } from './column-decoder.ts';
import { COLUMN_HEADER, Encoding } from './column-format.ts';
import { readPackedHeader, type PackedHeader } from './packed-integers.ts';
import { addRounds, isSummable } from './packed-summers.ts';

/** Consecutive row ranges. Range k is `[bounds[k], bounds[k + 1])`, relative to row `offset`. */
export interface RowRanges {
  readonly bounds: Int32Array;
  readonly count: number;
  readonly offset: number;
}

/** A column of integers whose sum is exactly representable as a double. */
export interface IntegerColumnShape extends ColumnShape {
  readonly min: number;
  readonly max: number;
}

/** Deltas are stored modulo 2³². In a value range narrower than this, they cannot wrap around. */
const MAX_RANGE = 2 ** 31;

/** Scratch space, valid within one call. */
const total = new Float64Array(1);

/**
 * Writes one sum per range to `sums`. Returns false if the caller must decode the column instead.
 */
export function sumColumn(
  source: AlignedBytes,
  at: number,
  shape: IntegerColumnShape,
  ranges: RowRanges,
  sums: Float64Array,
): boolean {
  const { type, rows, min, max } = shape;
  // Any header flag (NULLs, deflated, 64-bit integers) requires a full decode.
  if (isStringType(type) || isFloatType(type) || source.bytes[at + 1] !== 0) return false;
  const bodyAt = at + COLUMN_HEADER;
  if (source.bytes[at] === Encoding.LINEAR) {
    const first = source.doubles[bodyAt >> 3]!;
    const step = source.doubles[(bodyAt >> 3) + 1]!;
    sumRegular(first, step, ranges, sums);
    return true;
  }
  if (source.bytes[at] !== Encoding.PACKED || max - min >= MAX_RANGE) return false;
  const header = readPackedHeader(source, bodyAt, rows);
  if (!hasSums(source, header, rows)) return false;
  sumPacked(source, header, rows, ranges, sums);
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

function hasSums(source: AlignedBytes, header: PackedHeader, rows: number): boolean {
  const { order, widthsAt } = header;
  if (order === 2) return false;
  const end = widthsAt + miniBlocks(rows);
  for (let at = widthsAt; at < end; at++)
    if (!isSummable(order === 0 ? 0 : 1, source.bytes[at]!)) return false;
  return true;
}

function sumPacked(
  source: AlignedBytes,
  header: PackedHeader,
  rows: number,
  { bounds, count, offset }: RowRanges,
  sums: Float64Array,
): void {
  const { words, bytes } = source;
  const order = header.order === 0 ? 0 : 1;
  let distance = order === 0 ? 0 : header.first;
  let wordAt = header.wordsAt;
  // Rows before the first range are processed too, because the deltas build on them.
  let range = -1;
  let from = 0;
  let stop = offset + bounds[0]!;
  total[0] = 0;
  for (let block = 0, end = 0, w = header.widthsAt; block < rows; block = end) {
    const packed = { words, order, width: bytes[w]! } as const;
    // A full mini-block has no padding, so those of one width are read as one.
    while (end < rows && bytes[w] === packed.width) {
      end = Math.min(end + MINI_BLOCK, rows);
      w++;
    }
    for (let row = block; row < end;) {
      const to = Math.min(end, stop);
      distance = addRows(packed, wordAt, row - block, to - block, distance);
      row = to;
      while (row === stop) {
        if (range >= 0) sums[range] = (stop - from) * header.origin + total[0]!;
        if (++range === count) return;
        total[0] = 0;
        from = stop;
        stop = offset + bounds[range + 1]!;
      }
    }
    wordAt += ((end - block) * packed.width + 31) >>> 5;
  }
}

interface Packed {
  readonly words: Int32Array;
  readonly order: 0 | 1;
  readonly width: number;
}

/** Adds values `[from, to)` of mini-blocks that begin at `words[at]` to the total; returns the last distance. */
function addRows(packed: Packed, at: number, from: number, to: number, distance: number): number {
  const { order, width } = packed;
  if (width === 0) {
    if (order === 1) total[0]! += (to - from) * (distance >>> 0);
    return distance;
  }
  const first = (from + 31) >>> 5;
  const last = to >>> 5;
  if (first >= last) return addFew(packed, at, from, to, distance);
  let now = addFew(packed, at, from, first << 5, distance);
  now = addRounds(packed, at + first * width, at + last * width, now, total);
  return addFew(packed, at, last << 5, to, now);
}

function addFew(
  { words, order, width }: Packed,
  at: number,
  from: number,
  to: number,
  distance: number,
): number {
  const mask = (1 << width) - 1;
  let sum = 0;
  for (let i = from, bit = (at << 5) + from * width; i < to; i++, bit += width) {
    const w = bit >>> 5;
    const x = ((words[w]! >>> bit) | ((words[w + 1]! << 1) << ~bit)) & mask;
    if (order === 0) sum += x;
    else {
      distance = (distance + ((x >>> 1) ^ -(x & 1))) | 0;
      sum += distance >>> 0;
    }
  }
  total[0]! += sum;
  return distance;
}
