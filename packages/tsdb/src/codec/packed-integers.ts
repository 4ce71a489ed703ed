/**
 * Encodes integers whose range is below 2³². Each value is first reduced to its distance from
 * `origin`, the block's minimum. Order 0 stores these distances, order 1 their deltas, and order 2
 * the deltas of the deltas. Orders 1 and 2 are zigzag-encoded, and the result is bit-packed in
 * mini-blocks.
 *
 * Arithmetic on distances is modulo 2³², so no delta overflows and the range may lie anywhere
 * within ±2⁵³. For millisecond timestamps it spans 49 days.
 *
 *   0   f64  origin
 *   8   i32  first: distance of value 0 (orders 1, 2)
 *   12  i32  firstDelta: value 1 - value 0 (order 2)
 *   16  u8   order
 *   17  u8   width of each mini-block of 128 values; zero-padded to a multiple of 8
 *   …   u32  packed words; zero-padded to a multiple of 8
 */
import { align8 } from './aligned-bytes.ts';
import type { AlignedBytes } from './aligned-bytes.ts';
import { miniBlocks, pack } from './bit-packing.ts';
import { smallestResiduals } from './residuals.ts';

const WIDTHS_AT = 17;

/** An upper bound of the bytes that `appendPacked` writes. */
function packedBound(rows: number): number {
  return 32 + miniBlocks(rows) + 4 * rows + 8 + 4 * miniBlocks(rows);
}

/** Appends integers from `origin` to below `origin` + 2³², at a multiple of 8. */
export function appendPacked(
  out: AlignedBytes,
  values: Float64Array,
  rows: number,
  origin: number,
): void {
  out.reserve(packedBound(rows));
  const start = out.size;
  const blocks = miniBlocks(rows);
  const { bytes, words } = out;
  const { order, residuals, widths } = smallestResiduals(values, rows, origin);
  const widthsAt = start + WIDTHS_AT;
  const wordsAt = align8(widthsAt + blocks);
  for (let i = 0; widthsAt + i < wordsAt; i++) bytes[widthsAt + i] = i < blocks ? widths[i]! : 0;
  out.doubles[start >> 3] = origin;
  words[(start >> 2) + 2] = order === 0 ? 0 : values[0]! - origin;
  words[(start >> 2) + 3] = order === 2 ? values[1]! - values[0]! : 0;
  bytes[start + 16] = order;
  out.size = pack({ words, at: wordsAt >> 2, widths: bytes, widthsAt }, residuals, rows) << 2;
  out.align();
}

/** The fields that precede the packed words. */
export interface PackedHeader {
  readonly origin: number;
  readonly first: number;
  readonly firstDelta: number;
  readonly order: number;
  /** Offset of the widths, and index of the first word. */
  readonly widthsAt: number;
  readonly wordsAt: number;
}

/** Reads the header of the packed integers at `at`, a multiple of 8. */
export function readPackedHeader(source: AlignedBytes, at: number, rows: number): PackedHeader {
  return {
    origin: source.doubles[at >> 3]!,
    first: source.words[(at >> 2) + 2]!,
    firstDelta: source.words[(at >> 2) + 3]!,
    order: source.bytes[at + 16]!,
    widthsAt: at + WIDTHS_AT,
    wordsAt: align8(at + WIDTHS_AT + miniBlocks(rows)) >> 2,
  };
}
