/**
 * The tag of ChaCha20-Poly1305 (RFC 8439, 2.8) for associated data without plaintext. Node.js needs
 * a new cipher object for each tag, which costs many times the arithmetic of a short message.
 *
 * No branch or index depends on a key or on the message's content.
 */

/** The size of a Poly1305 tag, and of its blocks. */
export const TAG_BYTES = 16;
/** From about this length on, OpenSSL's faster arithmetic makes up for its setup. */
export const MAX_SHORT_BYTES = 1024;

const CHACHA_CONSTANT = new TextEncoder().encode('expand 32-byte k');
/** Offsets in ChaCha20's state. The block counter between them stays 0. */
const KEY_AT = 16;
const NONCE_AT = 52;
const STATE_WORDS = 16;
const DOUBLE_ROUNDS = 10;

/**
 * A number modulo 2¹³⁰ − 5 is six limbs of 22 bits, in doubles. A limb of a product is below
 * 6 × 2²³ × 20 × 2²² < 2⁵², and so exact.
 */
const LIMBS = 6;
const LIMB = 2 ** 22;
const LIMB_MASK = LIMB - 1;
/** 2¹³² modulo 2¹³⁰ − 5: what a carry out of the last limb is worth. */
const WRAP = 20;
/** 2¹²⁸ and 2¹³⁰ in the last limb. */
const BIT_128 = 2 ** 18;
const BIT_130 = 2 ** 20;

const input = new Uint8Array(STATE_WORDS * 4);
const inputView = new DataView(input.buffer);
const state = new Int32Array(STATE_WORDS);
const padded = new Uint8Array(MAX_SHORT_BYTES + TAG_BYTES);
const paddedView = new DataView(padded.buffer);
const r = new Float64Array(LIMBS);
const sum = new Float64Array(LIMBS);
input.set(CHACHA_CONSTANT);

/** Returns the tag of the concatenation of `parts`, which has at most `MAX_SHORT_BYTES`. */
export function shortTag(
  key: Uint8Array,
  nonce: Uint8Array,
  parts: readonly Uint8Array[],
): Uint8Array {
  let length = 0;
  for (const part of parts) {
    padded.set(part, length);
    length += part.length;
  }
  // Zeros fill the last block, and one more has the lengths of the data and the plaintext.
  const lengthsAt = Math.ceil(length / TAG_BYTES) * TAG_BYTES;
  const end = lengthsAt + TAG_BYTES;
  for (let at = length; at < end; at++) padded[at] = 0;
  paddedView.setUint32(lengthsAt, length, true);
  return poly1305(oneTimeKey(key, nonce), paddedView, end);
}

/** Returns ChaCha20's block 0 (RFC 8439, 2.6), which is valid until the next call. */
function oneTimeKey(key: Uint8Array, nonce: Uint8Array): Int32Array {
  input.set(key, KEY_AT);
  input.set(nonce, NONCE_AT);
  for (let i = 0; i < STATE_WORDS; i++) state[i] = inputView.getInt32(4 * i, true);
  for (let round = 0; round < DOUBLE_ROUNDS; round++) {
    // The columns, and then the diagonals.
    for (let i = 0; i < 4; i++) quarterRound(i, 4 + i, 8 + i, 12 + i);
    for (let i = 0; i < 4; i++)
      quarterRound(i, 4 + ((i + 1) & 3), 8 + ((i + 2) & 3), 12 + ((i + 3) & 3));
  }
  for (let i = 0; i < STATE_WORDS; i++) state[i]! += inputView.getInt32(4 * i, true);
  return state;
}

function quarterRound(atA: number, atB: number, atC: number, atD: number): void {
  let a = (state[atA]! + state[atB]!) | 0;
  let d = rotateLeft(state[atD]! ^ a, 16);
  let c = (state[atC]! + d) | 0;
  const b = rotateLeft(state[atB]! ^ c, 12);
  a = (a + b) | 0;
  d = rotateLeft(d ^ a, 8);
  c = (c + d) | 0;
  state[atA] = a;
  state[atB] = rotateLeft(b ^ c, 7);
  state[atC] = c;
  state[atD] = d;
}

function rotateLeft(word: number, bits: number): number {
  return (word << bits) | (word >>> (32 - bits));
}

/** Poly1305 (RFC 8439, 2.5) of whole blocks up to `end`. The key is four words of r, and four of s. */
export function poly1305(key: Int32Array, blocks: DataView, end: number): Uint8Array {
  for (let i = 0; i < LIMBS; i++) {
    r[i] = 0;
    sum[i] = 0;
  }
  addWords(
    r,
    key[0]! & 0x0fffffff,
    key[1]! & 0x0ffffffc,
    key[2]! & 0x0ffffffc,
    key[3]! & 0x0ffffffc,
  );
  for (let at = 0; at < end; at += TAG_BYTES) {
    addWords(
      sum,
      blocks.getInt32(at, true),
      blocks.getInt32(at + 4, true),
      blocks.getInt32(at + 8, true),
      blocks.getInt32(at + 12, true),
    );
    sum[5]! += BIT_128;
    multiplyByR();
  }
  // The sum is below twice the modulus. If it has reached the modulus, adding 5 carries into bit 130,
  // and modulo 2¹²⁸ that addition equals the modulus' subtraction.
  sum[0]! += 5;
  carry();
  sum[0]! += 5 * Math.floor(sum[5]! / BIT_130) - 5;
  addWords(sum, key[4]!, key[5]!, key[6]!, key[7]!);
  carry();
  return lowBytesOfSum();
}

/** Adds a number of 128 bits, whose lowest word is `a`. */
function addWords(limbs: Float64Array, a: number, b: number, c: number, d: number): void {
  limbs[0]! += a & LIMB_MASK;
  limbs[1]! += ((a >>> 22) | (b << 10)) & LIMB_MASK;
  limbs[2]! += ((b >>> 12) | (c << 20)) & LIMB_MASK;
  limbs[3]! += (c >>> 2) & LIMB_MASK;
  limbs[4]! += ((c >>> 24) | (d << 8)) & LIMB_MASK;
  limbs[5]! += d >>> 14;
}

/** Leaves the sum below 2¹³⁰ + 2⁴⁵, and each limb below 2²² + 2¹³. */
function multiplyByR(): void {
  const a = sum[0]!;
  const b = sum[1]!;
  const c = sum[2]!;
  const d = sum[3]!;
  const e = sum[4]!;
  const f = sum[5]!;
  const r0 = r[0]!;
  const r1 = r[1]!;
  const r2 = r[2]!;
  const r3 = r[3]!;
  const r4 = r[4]!;
  const r5 = r[5]!;
  sum[0] = a * r0 + WRAP * (b * r5 + c * r4 + d * r3 + e * r2 + f * r1);
  sum[1] = a * r1 + b * r0 + WRAP * (c * r5 + d * r4 + e * r3 + f * r2);
  sum[2] = a * r2 + b * r1 + c * r0 + WRAP * (d * r5 + e * r4 + f * r3);
  sum[3] = a * r3 + b * r2 + c * r1 + d * r0 + WRAP * (e * r5 + f * r4);
  sum[4] = a * r4 + b * r3 + c * r2 + d * r1 + e * r0 + WRAP * f * r5;
  sum[5] = a * r5 + b * r4 + c * r3 + d * r2 + e * r1 + f * r0;
  carry();
  const excess = Math.floor(sum[5] / BIT_130);
  sum[5] -= excess * BIT_130;
  sum[0] += 5 * excess;
  carryFrom(0);
}

/** Brings each limb of the sum, except the last, into its 22 bits. */
function carry(): void {
  for (let limb = 0; limb < LIMBS - 1; limb++) carryFrom(limb);
}

function carryFrom(limb: number): void {
  const excess = Math.floor(sum[limb]! / LIMB);
  sum[limb]! -= excess * LIMB;
  sum[limb + 1]! += excess;
}

function lowBytesOfSum(): Uint8Array {
  const bytes = new Uint8Array(TAG_BYTES);
  let pending = 0;
  let pendingBits = 0;
  for (let at = 0, limb = 0; at < TAG_BYTES; at++) {
    if (pendingBits < 8) {
      pending |= sum[limb++]! << pendingBits;
      pendingBits += 22;
    }
    bytes[at] = pending;
    pending >>>= 8;
    pendingBits -= 8;
  }
  return bytes;
}
