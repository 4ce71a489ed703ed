/**
 * Encodes integers within ±2⁵³ whose range is 2³² or more, such as timestamps with gaps or byte
 * counters. It works like `packed-integers.ts`, but computes on doubles. The residuals are the
 * values (order 0), their deltas (order 1) or the deltas of the deltas (order 2). They have up to
 * 53 bits, and are split into a plane of the low 32 bits and a plane of the rest. Residuals are
 * made non-negative by subtracting their minimum, because zigzag would need one more bit than a
 * double has.
 *
 *   0   f64  first (order 1, 2), else 0
 *   8   f64  firstDelta (order 2), else 0
 *   16  f64  minimum residual
 *   24  u8   order
 *   25  u8   mini-block widths: low plane (0 to 32), then high plane (0 to 21); padded to 8
 *   …   u32  packed words of the low plane, then of the high plane; padded to 8
 */
import { align8 } from './aligned-bytes.ts';
import type { AlignedBytes } from './aligned-bytes.ts';
import { MINI_BLOCK, bitWidth, miniBlocks, pack, unpack } from './bit-packing.ts';

const TWO_32 = 2 ** 32;
const WIDTHS_AT = 25;

/**
 * The widest range of values that is written. Up to it, the range itself and the residuals of every
 * order are exact doubles. Stored blocks may have twice that range.
 */
export const MAX_SPREAD = 2 ** 52;

/** Working memory with at least one entry per row. */
export interface WideScratch {
  readonly low: Int32Array;
  readonly high: Int32Array;
}

/** An upper bound of the bytes that `appendWide` writes. */
function wideBound(rows: number): number {
  return 48 + 10 * miniBlocks(rows) + 8 * rows;
}

/** Appends integers with max - min ≤ `MAX_SPREAD` at a multiple of 8. Overwrites `values`. */
export function appendWide(
  out: AlignedBytes,
  values: Float64Array,
  rows: number,
  scratch: WideScratch,
): void {
  out.reserve(wideBound(rows));
  const start = out.size;
  const first = values[0]!;
  const firstDelta = rows > 1 ? values[1]! - first : 0;
  const { order, least } = toResiduals(values, rows);
  const blocks = miniBlocks(rows);
  const widthsAt = start + WIDTHS_AT;
  splitPlanes(values, rows, { ...scratch, widths: out.bytes, widthsAt });
  const wordsAt = align8(widthsAt + 2 * blocks);
  out.bytes.fill(0, widthsAt + 2 * blocks, wordsAt);
  out.doubles[start >> 3] = order === 0 ? 0 : first;
  out.doubles[(start >> 3) + 1] = order === 2 ? firstDelta : 0;
  out.doubles[(start >> 3) + 2] = least;
  out.bytes[start + 24] = order;
  const low = { words: out.words, at: wordsAt >> 2, widths: out.bytes, widthsAt };
  const high = { ...low, at: pack(low, scratch.low, rows), widthsAt: widthsAt + blocks };
  out.size = pack(high, scratch.high, rows) << 2;
  out.align();
}

/** Reads `rows` integers into `out`; returns the offset after the body. */
export function readWide(
  source: AlignedBytes,
  at: number,
  out: Float64Array,
  shape: WideScratch & { readonly rows: number },
): number {
  const { rows, low, high } = shape;
  const blocks = miniBlocks(rows);
  const widthsAt = at + WIDTHS_AT;
  const words = { words: source.words, widths: source.bytes };
  const lowAt = align8(widthsAt + 2 * blocks) >> 2;
  const highAt = unpack({ ...words, at: lowAt, widthsAt }, low, rows);
  const end = unpack({ ...words, at: highAt, widthsAt: widthsAt + blocks }, high, rows);
  const first = source.doubles[at >> 3]!;
  const firstDelta = source.doubles[(at >> 3) + 1]!;
  const least = source.doubles[(at >> 3) + 2]!;
  const order = source.bytes[at + 24]!;
  if (highAt === end) for (let i = 0; i < rows; i++) out[i] = least + (low[i]! >>> 0);
  else for (let i = 0; i < rows; i++) out[i] = least + (high[i]! * TWO_32 + (low[i]! >>> 0));
  if (order === 1) sumResiduals(out, rows, first);
  if (order === 2) {
    // Recover the first-order deltas, then the values.
    sumResiduals(out.subarray(1), rows - 1, firstDelta);
    sumResiduals(out, rows, first);
  }
  return align8(end << 2);
}

/** Replaces deltas, in place, with their prefix sums. Entry 0 becomes `first`. */
function sumResiduals(out: Float64Array, rows: number, first: number): void {
  let value = first;
  out[0] = value;
  for (let i = 1; i < rows; i++) {
    value += out[i]!;
    out[i] = value;
  }
}

/**
 * Picks the order whose residuals have the narrowest range, and replaces the values with those
 * residuals minus their minimum.
 */
function toResiduals(values: Float64Array, rows: number): { order: 0 | 1 | 2; least: number } {
  const least = [Infinity, Infinity, Infinity];
  const most = [-Infinity, -Infinity, -Infinity];
  for (let i = 0; i < rows; i++) {
    for (let order = 0; order <= Math.min(i, 2); order++) {
      const r = residual(values, i, order);
      if (r < least[order]!) least[order] = r;
      if (r > most[order]!) most[order] = r;
    }
  }
  let order: 0 | 1 | 2 = 0;
  let spread = most[0]! - least[0]!;
  for (const candidate of [1, 2] as const) {
    const s = most[candidate]! - least[candidate]!;
    if (rows > candidate && s < spread) [order, spread] = [candidate, s];
  }
  // Iterate backwards, because a residual depends on the values before it.
  for (let i = rows - 1; i >= order; i--) values[i] = residual(values, i, order) - least[order]!;
  values.fill(0, 0, order);
  return { order, least: least[order]! };
}

function residual(values: Float64Array, i: number, order: number): number {
  const value = values[i]!;
  if (order === 0) return value;
  const delta = value - values[i - 1]!;
  return order === 1 ? delta : delta - (values[i - 1]! - values[i - 2]!);
}

function splitPlanes(
  values: Float64Array,
  rows: number,
  to: WideScratch & { readonly widths: Uint8Array; readonly widthsAt: number },
): void {
  const blocks = miniBlocks(rows);
  for (let block = 0, from = 0; block < blocks; block++, from += MINI_BLOCK) {
    let lowBits = 0;
    let highBits = 0;
    for (let i = from; i < Math.min(from + MINI_BLOCK, rows); i++) {
      const high = Math.floor(values[i]! / TWO_32);
      const low = (values[i]! - high * TWO_32) | 0;
      lowBits |= to.low[i] = low;
      highBits |= to.high[i] = high;
    }
    to.widths[to.widthsAt + block] = bitWidth(lowBits);
    to.widths[to.widthsAt + blocks + block] = bitWidth(highBits);
  }
}
