/** Parses decimal numbers from bytes to the nearest double, usually without creating a string. */

const ZERO = 48;
const POINT = 46;

/** A double represents every integer with this many digits exactly. */
export const SAFE_DIGITS = 15;
/** 10⁰ to 10²², the powers of ten that a double represents exactly. */
export const POWERS_OF_TEN = Float64Array.from({ length: 23 }, (_, i) => Number(`1e${i}`));

const decoder = new TextDecoder('latin1');

/** Mantissa digits that `nearestQuotient` accepts beyond the first `SAFE_DIGITS`. */
const MORE_DIGITS = 4;
/** Veltkamp's constant, which splits a double into halves whose products are exact. */
const SPLITTER = 2 ** 27 + 1;

/**
 * Returns the double nearest to (head · 10^more + tail) / 10^fraction, for up to 15 digits in
 * `head`, `more` ≤ 4 digits in `tail` and a `fraction` of up to 22. The remainder of the rounded
 * division is computed exactly (Dekker's product), divided again and added as a correction. Returns
 * NaN if the result is too close to a tie between two doubles to decide.
 */
function nearestQuotient(head: number, tail: number, more: number, fraction: number): number {
  const scale = POWERS_OF_TEN[more]!;
  const divisor = POWERS_OF_TEN[fraction]!;
  const upper = Math.floor(head / 2 ** 26) * 2 ** 26;
  const high = upper * scale;
  const low = (head - upper) * scale + tail;
  const mantissa = high + low;
  const lost = low - (mantissa - high);
  const quotient = mantissa / divisor;
  const product = quotient * divisor;
  const split = SPLITTER * quotient;
  const q1 = split - (split - quotient);
  const q0 = quotient - q1;
  const splitDivisor = SPLITTER * divisor;
  const d1 = splitDivisor - (splitDivisor - divisor);
  const d0 = divisor - d1;
  const excess = q1 * d1 - product + q1 * d0 + q0 * d1 + q0 * d0;
  const rest = (mantissa - product - excess + lost) / divisor;
  const slack = Math.abs(rest) * 1e-13;
  const nearest = quotient + rest;
  return quotient + (rest - slack) === nearest && quotient + (rest + slack) === nearest
    ? nearest
    : NaN;
}

/**
 * Returns the number in `bytes[from, to)` times 10^exponent, correctly rounded. The range must
 * consist of digits (at least one) and at most one decimal point. `end` is the end of the whole
 * literal, including the text of its exponent: if exact arithmetic on doubles is not possible,
 * `bytes[from, end)` is parsed as a string.
 */
export function readDecimal(
  bytes: Uint8Array,
  from: number,
  to: number,
  exponent = 0,
  end = to,
): number {
  let head = 0;
  let tail = 0;
  let digits = 0;
  let fraction = 0;
  for (let at = from; at < to; at++) {
    const digit = bytes[at]! - ZERO;
    if (digit === POINT - ZERO) fraction = to - at - 1;
    else if (digits < SAFE_DIGITS) {
      head = head * 10 + digit;
      if (head > 0) digits++;
    } else {
      tail = tail * 10 + digit;
      digits++;
    }
  }
  fraction -= exponent;
  if (fraction < 0 && fraction > -POWERS_OF_TEN.length && digits <= SAFE_DIGITS)
    return head * POWERS_OF_TEN[-fraction]!;
  if (digits <= SAFE_DIGITS + MORE_DIGITS && fraction >= 0 && fraction < POWERS_OF_TEN.length) {
    const value = nearestQuotient(head, tail, Math.max(0, digits - SAFE_DIGITS), fraction);
    if (value === value) return value;
  }
  return Number(decoder.decode(bytes.subarray(from, end)));
}
