/**
 * Encodes lengths of up to 65,535, such as those of a dictionary's values. They are packed integers,
 * unless they are so few that the header of those would take more: then each is a u16, padded to 8.
 */
import { align8, type AlignedBytes } from './aligned-bytes.ts';
import { readPacked } from './distances.ts';
import { appendPacked } from './packed-integers.ts';

/**
 * Up to this many lengths are stored as u16, which takes no more bytes than the smallest packed
 * integers with a width above 0.
 */
const MAX_UNPACKED = 16;

/** Appends `count` lengths at a multiple of 8. */
export function appendLengths(out: AlignedBytes, lengths: Float64Array, count: number): void {
  if (count > MAX_UNPACKED) return appendPacked(out, lengths, count, 0);
  out.reserve(2 * count);
  for (let i = 0; i < count; i++) {
    out.bytes[out.size++] = lengths[i]! & 0xff;
    out.bytes[out.size++] = lengths[i]! >> 8;
  }
  out.align();
}

/** Reads the lengths at `at` into `out`, and returns the offset after them. */
export function readLengths(
  source: AlignedBytes,
  at: number,
  out: Int32Array,
  count: number,
): number {
  if (count > MAX_UNPACKED) return readPacked(source, at, out, count);
  const { bytes } = source;
  for (let i = 0; i < count; i++) out[i] = bytes[at + 2 * i]! | (bytes[at + 2 * i + 1]! << 8);
  return align8(at + 2 * count);
}
