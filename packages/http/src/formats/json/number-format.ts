/**
 * Formats numbers into a byte buffer. Integers are printed in full. FLOAT and DOUBLE use C's `%.5f`
 * and `%.9f` (`e` instead of `f` if |x| > 1e10) when that text parses back to the same value, and
 * otherwise the shortest text that does. Tie-breaking in the last digit is irrelevant, because such
 * a text never round-trips.
 *
 * Every function writes at `p`, needs MAX_NUMBER_BYTES of space, and returns the end position.
 */
import { shortestFloat } from '@tdnode/common';

/**
 * Upper bound on a formatted number: a sign, 17 digits before the point and 9 after, plus slack.
 */
export const MAX_NUMBER_BYTES = 32;

const ZERO = 48;
const MINUS = 45;
const POINT = 46;
/** Larger magnitudes are printed with an exponent. */
const FIXED_LIMIT = 1e10;
/** Below this, nine decimals would keep fewer than six significant digits. */
const MIN_ROUNDED = 1e-4;
/** Below this, a number times 1e9 is an exact double. */
const MAX_EXACT_INTEGER_PART = 9_007_199;

/** Non-negative integers below this are written with one store from a lookup table. */
export const SHORT_INTEGERS = 1000;
/** For each short integer, a comma and its digits as a little-endian word. */
export const shortTexts = new Uint32Array(SHORT_INTEGERS);
/** The byte length of each entry of `shortTexts`. */
export const shortLengths = new Uint8Array(SHORT_INTEGERS);
for (let n = 0; n < SHORT_INTEGERS; n++) {
  const text = `,${n}`;
  shortLengths[n] = text.length;
  for (let i = text.length - 1; i >= 0; i--)
    shortTexts[n] = (shortTexts[n]! << 8) | text.charCodeAt(i);
}

/** Writes `null`. */
export function putNull(out: Uint8Array, p: number): number {
  out[p] = 110;
  out[p + 1] = 117;
  out[p + 2] = 108;
  out[p + 3] = 108;
  return p + 4;
}

/** Writes an integer. Beyond ±2⁵³ it may be inexact, so it is formatted as a DOUBLE. */
export function putInteger(out: Uint8Array, p: number, value: number): number {
  if (value > Number.MAX_SAFE_INTEGER || value < -Number.MAX_SAFE_INTEGER)
    return putDouble(out, p, value);
  if (value < 0) {
    out[p++] = MINUS;
    value = -value;
  }
  if (value < 1e9) return putSmall(out, p, value | 0);
  const high = Math.floor(value / 1e9);
  return putDigits(out, putSmall(out, p, high), value - high * 1e9, 9);
}

/** Writes a 64-bit integer. */
export function putBigInteger(out: Uint8Array, p: number, value: bigint): number {
  return putAscii(out, p, value.toString());
}

/** Writes a FLOAT; NaN and infinities become `null`. */
export function putFloat(out: Uint8Array, p: number, value: number): number {
  const x = Math.fround(value);
  if (x - x !== 0) return putNull(out, p);
  const size = Math.abs(x);
  if (x < 0 || (x === 0 && 1 / x < 0)) out[p++] = MINUS;
  if (size > FIXED_LIMIT) {
    const text = size.toExponential(5);
    return putAscii(out, p, Math.fround(Number(text)) === size ? text : shortestFloat(size));
  }
  const whole = Math.floor(size);
  const fraction = Math.round((size - whole) * 1e5);
  if (fraction === 1e5 || Math.fround(whole + fraction / 1e5) !== size)
    return putAscii(out, p, shortestFloat(size));
  p = putInteger(out, p, whole);
  out[p] = POINT;
  return putDigits(out, p + 1, fraction, 5);
}

/** Writes a DOUBLE; NaN and infinities become `null`. */
export function putDouble(out: Uint8Array, p: number, x: number): number {
  if (x - x !== 0) return putNull(out, p);
  const size = Math.abs(x);
  if (x < 0 || (x === 0 && 1 / x < 0)) out[p++] = MINUS;
  if (size > FIXED_LIMIT) {
    const text = size.toExponential(9);
    return putAscii(out, p, Number(text) === size ? text : String(size));
  }
  const whole = Math.floor(size);
  const fraction = Math.round((size - whole) * 1e9);
  if (fraction === 1e9 || !roundTrips(whole, fraction, size)) return putAscii(out, p, String(size));
  p = putInteger(out, p, whole);
  out[p] = POINT;
  return putDigits(out, p + 1, fraction, 9);
}

/**
 * Writes a computed DOUBLE, rounded to nine decimals. Very small and very large values fall back to
 * `putDouble`.
 */
export function putComputed(out: Uint8Array, p: number, x: number): number {
  const size = Math.abs(x);
  if (!(size >= MIN_ROUNDED && size <= FIXED_LIMIT)) return putDouble(out, p, x);
  if (x < 0) out[p++] = MINUS;
  let whole = Math.floor(size);
  let fraction = Math.round((size - whole) * 1e9);
  if (fraction === 1e9) {
    fraction = 0;
    whole++;
  }
  p = putInteger(out, p, whole);
  out[p] = POINT;
  return putDigits(out, p + 1, fraction, 9);
}

/** Whether the decimal `whole.fraction` (nine digits) parses back to `size`. */
function roundTrips(whole: number, fraction: number, size: number): boolean {
  // Dividing two exact doubles rounds the same way as parsing the decimal.
  if (whole < MAX_EXACT_INTEGER_PART) return (whole * 1e9 + fraction) / 1e9 === size;
  return Number(`${whole}.${String(fraction).padStart(9, '0')}`) === size;
}

/** Writes 0 ≤ n < 1e9 without leading zeros. */
function putSmall(out: Uint8Array, p: number, n: number): number {
  if (n < 10) {
    out[p] = ZERO + n;
    return p + 1;
  }
  let digits = 2;
  if (n >= 100) digits = 3;
  if (n >= 1000) digits = 4;
  if (n >= 10_000) digits = n < 100_000 ? 5 : n < 1e6 ? 6 : n < 1e7 ? 7 : n < 1e8 ? 8 : 9;
  return putDigits(out, p, n, digits);
}

/** Writes 0 ≤ n < 1e9, zero-padded to `digits` digits. */
function putDigits(out: Uint8Array, p: number, n: number, digits: number): number {
  let rest = n | 0;
  for (let i = p + digits - 1; i >= p; i--) {
    const tenth = (rest / 10) | 0;
    out[i] = ZERO + rest - tenth * 10;
    rest = tenth;
  }
  return p + digits;
}

/** Writes a short ASCII string. */
export function putAscii(out: Uint8Array, p: number, text: string): number {
  for (let i = 0; i < text.length; i++) out[p + i] = text.charCodeAt(i);
  return p + text.length;
}
