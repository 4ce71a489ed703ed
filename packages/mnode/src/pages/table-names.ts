/** Table names as the keys of a hash table. */

/** Holds the name that `encodeName` has last encoded. Table names are shorter, so a truncated one matches nothing. */
export const nameBytes = new Uint8Array(1024);

const encoder = new TextEncoder();

/**
 * Encodes a name into `nameBytes` and returns its length. ASCII is copied in a loop, which is much
 * faster for short strings.
 */
export function encodeName(name: string): number {
  const { length } = name;
  if (length > nameBytes.length) return encoder.encodeInto(name, nameBytes).written;
  for (let i = 0; i < length; i++) {
    const code = name.charCodeAt(i);
    if (code > 127) return encoder.encodeInto(name, nameBytes).written;
    nameBytes[i] = code;
  }
  return length;
}

/** Hashes `bytes[from, to)` to a signed 32-bit integer. No file stores the result. */
export function hashName(bytes: Uint8Array, from: number, to: number): number {
  let hash = to - from;
  let at = from;
  for (; at + 4 <= to; at += 4) {
    const word =
      bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
    hash = Math.imul(hash ^ word, 0x9e3779b1);
    hash ^= hash >>> 15;
  }
  let rest = 0;
  for (; at < to; at++) rest = (rest << 8) | bytes[at]!;
  return mixed(hash ^ rest);
}

/** MurmurHash3's finalizer: each bit of the input changes about half the bits of the result. */
export function mixed(value: number): number {
  let hash = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}
