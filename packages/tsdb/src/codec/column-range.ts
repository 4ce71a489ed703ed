/**
 * Evaluates a range filter on an encoded column without decoding it to doubles. Supports packed
 * integers and scaled decimals that have no exceptions (values stored unscaled).
 *
 * Unscaling is monotonic, so a range of values maps to a range of stored integers. Each bound is
 * estimated, then corrected by unscaling the neighbouring integers.
 */
import { SqlType, isStringType, type ValueRange } from '@tdnode/common';
import { ownChunk } from '@tdnode/kernels';
import type { AlignedBytes } from './aligned-bytes.ts';
import type { ColumnShape } from './column-decoder.ts';
import { COLUMN_HEADER, Encoding, FLAG_DEFLATED, FLAG_INT64, FLAG_NULLS } from './column-format.ts';
import { unscaler } from './decimals.ts';
import { Distances } from './distances.ts';
import { bitmapBytes } from './nulls.ts';

/**
 * Larger bounds fall back to decoding, because many adjacent integers may unscale to the same
 * FLOAT.
 */
const MAX_BOUND = 2 ** 31;
const MAX_DISTANCE = 2 ** 32 - 1;

/**
 * Sets bit `row & 31` of `bits[row >> 5]` for rows in the range and clears it for the others and
 * NULL. Returns false if the caller must decode the column instead.
 */
export function testColumn(
  source: AlignedBytes,
  at: number,
  shape: ColumnShape,
  range: ValueRange,
  bits: Int32Array,
): boolean {
  const { bytes, words } = source;
  const flags = bytes[at + 1]!;
  if (isStringType(shape.type) || (flags & (FLAG_DEFLATED | FLAG_INT64)) !== 0) {
    return false;
  }
  const encoding = bytes[at];
  const isScaled = encoding === Encoding.SCALED && words[(at >> 2) + 1] === 0;
  if (!isScaled && encoding !== Encoding.PACKED) return false;
  const hasNulls = (flags & FLAG_NULLS) !== 0;
  const nullsAt = at + COLUMN_HEADER;
  const bodyAt = hasNulls ? nullsAt + bitmapBytes(shape.rows) : nullsAt;
  const distances = new Distances(source, bodyAt, shape.rows);
  const isFloat = isScaled && shape.type === SqlType.FLOAT;
  const by = isScaled ? unscaler(bytes[at + 2]!, isFloat) : 1;
  const valueOf = isFloat ? (q: number) => Math.fround(q * by) : (q: number) => q / by;
  const estimate = isFloat ? 1 / by : by;
  const low = integerFrom(range.low, estimate, valueOf) - distances.origin;
  const high = -integerFrom(-range.high, estimate, (q) => -valueOf(-q)) - distances.origin;
  if (low !== low || high !== high) return false;
  const least = Math.max(0, low);
  const span = Math.min(MAX_DISTANCE, high) - least;
  if (span < 0) bits.fill(0, 0, (shape.rows + 31) >> 5);
  else
    while (distances.next(shape.rows))
      ownChunk().testRange(distances.to - distances.from, least, span, bits, distances.from >> 5);
  if (hasNulls)
    for (let word = 0; 32 * word < shape.rows; word++)
      bits[word]! &= ~words[(nullsAt >> 2) + word]!;
  return true;
}

/**
 * The smallest integer that unscales to at least `low`, or NaN if it is too large to search for. An
 * infinite `low` is returned unchanged.
 */
function integerFrom(low: number, estimate: number, valueOf: (q: number) => number): number {
  if (low - low !== 0) return low;
  let q = Math.ceil(low * estimate);
  if (!(Math.abs(q) <= MAX_BOUND)) return NaN;
  while (valueOf(q - 1) >= low) q--;
  while (valueOf(q) < low) q++;
  return q;
}
