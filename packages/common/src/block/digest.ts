/**
 * 32-bit digests, by which a writer tells a repeated row from another one without keeping its values.
 * Each function adds one value to `digest`. They are not for storing or sending.
 */

const double = new Float64Array(1);
const halves = new Int32Array(double.buffer);

/** Adds a 32-bit integer, by a round of MurmurHash3. */
export function digestWord(digest: number, word: number): number {
  const scrambled = Math.imul(word, 0xcc9e2d51);
  const mixed = digest ^ Math.imul((scrambled << 15) | (scrambled >>> 17), 0x1b873593);
  return (Math.imul((mixed << 13) | (mixed >>> 19), 5) + 0xe6546b64) | 0;
}

/** Adds a number. The bits of NaN vary, so the caller leaves it out. */
export function digestNumber(digest: number, value: number): number {
  double[0] = value;
  return digestWord(digestWord(digest, halves[0]!), halves[1]!);
}

/** Adds the bytes `[from, to)`. */
export function digestBytes(digest: number, bytes: Uint8Array, from: number, to: number): number {
  let result = digestWord(digest, to - from);
  let at = from;
  for (; at + 4 <= to; at += 4) {
    const word = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16);
    result = digestWord(result, word | (bytes[at + 3]! << 24));
  }
  for (; at < to; at++) result = digestWord(result, bytes[at]!);
  return result;
}

/** Adds a string. */
export function digestText(digest: number, text: string): number {
  let result = digestWord(digest, text.length);
  for (let at = 0; at < text.length; at++) result = digestWord(result, text.charCodeAt(at));
  return result;
}
