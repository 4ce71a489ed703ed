/**
 * Writes integers in PostgreSQL's formats. Each function writes at `at` and returns the end. A
 * 64-bit integer is given as its two 32-bit halves, which avoids a bigint.
 */
export const TWO_32 = 2 ** 32;

const ZERO = 48;
const MINUS = 45;
/** The two digits of 0 to 99. */
const PAIRS = Uint16Array.from(
  { length: 100 },
  (_, n) => ((ZERO + n / 10) << 8) | (ZERO + (n % 10)),
);
/** The base of the digits of a binary `numeric`. */
const BASE = 10_000;
/** A 64-bit integer in that base, least significant first. */
const groups = new Uint16Array(5);

/** Big-endian. */
export function putInt16(out: Uint8Array, at: number, value: number): number {
  out[at] = value >> 8;
  out[at + 1] = value;
  return at + 2;
}

/** Big-endian. */
export function putInt32(out: Uint8Array, at: number, value: number): number {
  out[at] = value >> 24;
  out[at + 1] = value >> 16;
  out[at + 2] = value >> 8;
  out[at + 3] = value;
  return at + 4;
}

/** Writes 0 ≤ `value` < 2³¹ with exactly `count` digits. */
export function putDigits(out: Uint8Array, at: number, value: number, count: number): number {
  let rest = value | 0;
  let i = at + count - 1;
  for (; i > at; i -= 2) {
    const hundredth = (rest / 100) | 0;
    const pair = PAIRS[(rest - hundredth * 100) | 0]!;
    out[i - 1] = pair >> 8;
    out[i] = pair;
    rest = hundredth;
  }
  if (i === at) out[at] = ZERO + rest;
  return at + count;
}

/** Writes the decimal text of a 64-bit integer. */
export function putIntegerText(
  out: Uint8Array,
  at: number,
  high: number,
  low: number,
  isUnsigned: boolean,
): number {
  if (high < 0 && !isUnsigned) {
    out[at++] = MINUS;
    high = (~high + (low === 0 ? 1 : 0)) | 0;
    low = (0 - low) | 0;
  }
  if (high === 0 && low >= 0) return putDigits(out, at, low, digitCount(low));
  let group = splitIntoGroups(high, low) - 1;
  at = putDigits(out, at, groups[group]!, digitCount(groups[group]!));
  while (--group >= 0) at = putDigits(out, at, groups[group]!, 4);
  return at;
}

/** Writes an unsigned 64-bit integer as a binary `numeric`. */
export function putNumeric(out: Uint8Array, at: number, high: number, low: number): number {
  const count = splitIntoGroups(high, low);
  let zeros = 0;
  while (zeros < count && groups[zeros] === 0) zeros++;
  at = putInt16(out, at, count - zeros);
  at = putInt16(out, at, Math.max(0, count - 1)); // the weight of the first digit
  at = putInt32(out, at, 0); // sign and scale
  for (let group = count - 1; group >= zeros; group--) at = putInt16(out, at, groups[group]!);
  return at;
}

function digitCount(n: number): number {
  if (n < 1e5) return n < 10 ? 1 : n < 100 ? 2 : n < 1000 ? 3 : n < 1e4 ? 4 : 5;
  return n < 1e6 ? 6 : n < 1e7 ? 7 : n < 1e8 ? 8 : n < 1e9 ? 9 : 10;
}

/** Fills `groups` by long division, and returns how many it used. */
function splitIntoGroups(high: number, low: number): number {
  let upper = high >>> 0;
  let lower = low >>> 0;
  let count = 0;
  while (upper > 0 || lower > 0) {
    const quotient = Math.floor(upper / BASE);
    const rest = (upper - quotient * BASE) * TWO_32 + lower;
    upper = quotient;
    lower = Math.floor(rest / BASE);
    groups[count++] = rest - lower * BASE;
  }
  return count;
}
