/**
 * Parses numbers from bytes without creating strings, falling back to text for values that a double
 * cannot hold exactly.
 */
import { POWERS_OF_TEN, SAFE_DIGITS, readDecimal } from '@tdnode/common';

/** ASCII `0`. */
export const ZERO = 48;
/** ASCII `.`. */
export const POINT = 46;
/** ASCII `-`. */
export const MINUS = 45;
const PLUS = 43;

const decoder = new TextDecoder('latin1');

/** Parses the decimal number in `[from, to)` as InfluxDB does. Returns NaN if it is invalid. */
export function readFloat(bytes: Uint8Array, from: number, to: number): number {
  const first = bytes[from]!;
  const isNegative = first === MINUS;
  const start = isNegative || first === PLUS ? from + 1 : from;
  let digits = 0;
  let fraction = 0;
  let seen = 0;
  for (let at = start; at < to; at++) {
    const digit = bytes[at]! - ZERO;
    if (digit >= 0 && digit <= 9) {
      digits = digits * 10 + digit;
      seen++;
    } else if (digit === POINT - ZERO && fraction === 0 && seen > 0) fraction = at + 1;
    else return readByText(bytes, from, to);
  }
  if (seen === 0) return readByText(bytes, from, to);
  let value = fraction === 0 ? digits : digits / POWERS_OF_TEN[to - fraction]!;
  if (seen > SAFE_DIGITS) value = readDecimal(bytes, start, to);
  return isNegative ? -value : value;
}

const FLOAT = /^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/iu;

function readByText(bytes: Uint8Array, from: number, to: number): number {
  const text = decoder.decode(bytes.subarray(from, to));
  const value = FLOAT.test(text) ? Number(text) : NaN;
  return Number.isFinite(value) ? value : NaN;
}

/**
 * Parses the integer in `[from, to)`, as a bigint if a double might round it. Returns undefined if
 * it is invalid.
 */
export function readInteger(
  bytes: Uint8Array,
  from: number,
  to: number,
): number | bigint | undefined {
  const isNegative = bytes[from] === MINUS;
  const start = isNegative ? from + 1 : from;
  if (start === to) return undefined;
  let value = 0;
  for (let at = start; at < to; at++) {
    const digit = bytes[at]! - ZERO;
    if (!(digit >= 0 && digit <= 9)) return undefined;
    value = value * 10 + digit;
  }
  if (to - start <= SAFE_DIGITS) return isNegative ? -value : value;
  // Converting and printing millions of digits would take seconds.
  return value === Infinity ? undefined : BigInt(decoder.decode(bytes.subarray(from, to)));
}
