/**
 * Hashes, compares and copies short strings four bytes at a time. The last word of a string may
 * overlap the one before it, so that no byte outside the string is touched.
 */

const WORD = 4;

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** The hash of `source[from, to)`, with all its bits mixed. */
export function hashBytes(source: DataView, from: number, to: number): number {
  let hash = (to - from) | 0;
  if (hash < WORD) for (let at = from; at < to; at++) hash = (hash << 8) | source.getUint8(at);
  else {
    const last = to - WORD;
    for (let at = from; at < last; at += WORD) {
      hash = Math.imul(hash ^ source.getInt32(at, true), 0x9e3779b1);
      hash ^= hash >>> 15;
    }
    hash = Math.imul(hash, 0x2c1b3c6d) ^ source.getInt32(last, true);
  }
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}

/** Compares all bytes without a branch, so it suits strings that are probably equal. */
export function haveSameBytes(
  a: DataView,
  aFrom: number,
  b: DataView,
  bFrom: number,
  length: number,
): boolean {
  let difference = 0;
  if (length < WORD)
    for (let i = 0; i < length; i++) difference |= a.getUint8(aFrom + i) ^ b.getUint8(bFrom + i);
  else {
    const last = length - WORD;
    for (let i = 0; i < last; i += WORD)
      difference |= a.getInt32(aFrom + i, true) ^ b.getInt32(bFrom + i, true);
    difference |= a.getInt32(aFrom + last, true) ^ b.getInt32(bFrom + last, true);
  }
  return difference === 0;
}

/** Copies `length` bytes. The two ranges must not overlap, unless they are identical. */
export function copyBytes(
  source: DataView,
  from: number,
  target: DataView,
  at: number,
  length: number,
): void {
  if (length < WORD) {
    for (let i = 0; i < length; i++) target.setUint8(at + i, source.getUint8(from + i));
    return;
  }
  const last = length - WORD;
  for (let i = 0; i < last; i += WORD)
    target.setInt32(at + i, source.getInt32(from + i, true), true);
  target.setInt32(at + last, source.getInt32(from + last, true), true);
}
