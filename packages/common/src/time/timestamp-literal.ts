/**
 * Parses timestamp literals from bytes:
 *
 *   literal  := YYYY-M-D (' ' | 'T') h:m:s [ fraction ] [ spaces ] [ zone ]
 *             | YYYY-M-D                  midnight; the year must have four digits
 *   fraction := ('.' | ':') digits
 *   zone     := 'Z' | 'z' | ('+' | '-') hh [':'] [mm]
 *
 * A literal without a zone is in the session's zone. Fields need no leading zeros
 * (`2021-1-3 1:2:3`), seconds 60 and 61 overflow into the next minute, and digits beyond the
 * precision are truncated. Surrounding spaces and trailing quotes are ignored. Anything else gives
 * NaN.
 */
import type { Precision } from '../types/schema.ts';
import { daysFromCivil, lastDayOf, MS_PER_DAY } from './civil.ts';
import type { TimeZone } from './time-zone.ts';
import { localToUtcMs } from './zone.ts';

const ZERO = 48;
const TAB = 9;
const SPACE = 32;
const DASH = 45;
const PLUS = 43;
const COLON = 58;
const DOT = 46;
const UPPER_T = 84;

/**
 * Returns the time of the literal in `bytes[from, to)` in ticks (units of `precision` since 1970),
 * or NaN if it is invalid. The result is rounded beyond ±2⁵³; use `parseNanosecondsBytes` for exact
 * nanoseconds.
 */
export function parseTimestampBytes(
  bytes: Uint8Array,
  range: { readonly from: number; readonly to: number },
  precision: Precision,
  zone: TimeZone,
): number {
  cursor.bytes = bytes;
  cursor.at = range.from;
  cursor.end = range.to;
  return readTimestamp(cursor, precision, zone);
}

/** Like `parseTimestampBytes`, for a string. */
export function parseTimestamp(text: string, precision: Precision, zone: TimeZone): number {
  const bytes = encoder.encode(text);
  return parseTimestampBytes(bytes, { from: 0, to: bytes.length }, precision, zone);
}

/**
 * Returns the exact nanoseconds of the literal in `bytes[from, to)`, or undefined if it is invalid.
 */
export function parseNanosecondsBytes(
  bytes: Uint8Array,
  range: { readonly from: number; readonly to: number },
  zone: TimeZone,
): bigint | undefined {
  const rounded = parseTimestampBytes(bytes, range, 'ns', zone);
  return rounded === rounded ? BigInt(wholeMs) * 1_000_000n + BigInt(fractionTicks) : undefined;
}

/** Like `parseNanosecondsBytes`, for a string. */
export function parseNanoseconds(text: string, zone: TimeZone): bigint | undefined {
  const bytes = encoder.encode(text);
  return parseNanosecondsBytes(bytes, { from: 0, to: bytes.length }, zone);
}

const encoder = new TextEncoder();

/** The parts of the last literal: its whole seconds in epoch ms, and its fraction in ticks. */
let wholeMs = 0;
let fractionTicks = 0;
let cutNanoseconds = 0;

/** The nanoseconds that the last valid literal had beyond the precision. */
export function cutNanosecondsOfLiteral(): number {
  return cutNanoseconds;
}

/** The read position. One object is reused, since parsing never suspends. */
interface Cursor {
  bytes: Uint8Array;
  at: number;
  end: number;
}
const cursor: Cursor = { bytes: new Uint8Array(0), at: 0, end: 0 };

function readTimestamp(c: Cursor, precision: Precision, zone: TimeZone): number {
  const local = readCivil(c);
  if (local !== local) return NaN;
  const digits = precision === 'ms' ? 3 : precision === 'us' ? 6 : 9;
  let fraction = 0;
  cutNanoseconds = 0;
  if (peek(c) === DOT || peek(c) === COLON) {
    c.at++;
    fraction = readFraction(c, digits);
    if (fraction !== fraction) return NaN;
  }
  const perMs = precision === 'ms' ? 1 : precision === 'us' ? 1e3 : 1e6;
  while (peek(c) === SPACE || peek(c) === TAB) c.at++;
  const offset = readOffset(c);
  if (offset !== offset || !restIsBlank(c)) return NaN;
  isLocalIso = isIso && offset === LOCAL;
  wholeMs = offset === LOCAL ? localToUtcMs(zone, local) : local - offset;
  fractionTicks = fraction;
  return wholeMs * perMs + fraction;
}

/** Whether the last `readCivil` found a `T` between date and time. */
let isIso = false;
let isLocalIso = false;

/** Whether the last valid literal had a `T` but no zone, which an insert of dialect 2 refuses. */
export function wasLocalIso(): boolean {
  return isLocalIso;
}

/**
 * Reads the date and the time up to the seconds. Returns them as ms, as if they were UTC, or NaN.
 */
function readCivil(c: Cursor): number {
  while (peek(c) === SPACE) c.at++;
  const year = readField(c, 4);
  if (!take(c, DASH)) return NaN;
  const month = readField(c, 2);
  if (!take(c, DASH)) return NaN;
  const day = readField(c, 2);
  const isDay = year >= 0 && month >= 1 && month <= 12 && day >= 1 && day <= lastDayOf(year, month);
  if (!isDay) return NaN;
  const midnight = daysFromCivil(year, month, day) * MS_PER_DAY;
  isIso = take(c, UPPER_T);
  if (!isIso) {
    const dateEnd = c.at;
    while (peek(c) === SPACE) c.at++;
    if (c.at === c.end) return year < 1000 ? NaN : midnight;
    if (c.at === dateEnd) return NaN;
  }
  const hour = readField(c, 2);
  if (!take(c, COLON)) return NaN;
  const minute = readField(c, 2);
  if (!take(c, COLON)) return NaN;
  // Three digits are accepted, because users write `00:12:000`.
  const second = readField(c, 3);
  if (!(hour < 24 && minute < 60 && second <= 61)) return NaN;
  return midnight + ((hour * 60 + minute) * 60 + second) * 1000;
}

/** An unsigned number of 1 to `most` digits, or NaN. */
function readField(c: Cursor, most: number): number {
  let value = 0;
  const stop = Math.min(c.end, c.at + most);
  const start = c.at;
  while (c.at < stop) {
    const digit = c.bytes[c.at]! - ZERO;
    if (digit < 0 || digit > 9) break;
    value = value * 10 + digit;
    c.at++;
  }
  return c.at === start ? NaN : value;
}

/** What each digit of a fraction is worth. */
const DIGIT_NANOSECONDS = [1e8, 1e7, 1e6, 1e5, 1e4, 1e3, 100, 10, 1];

/**
 * Reads one or more digits, truncated or padded to `digits` places. Returns NaN if there is none.
 */
function readFraction(c: Cursor, digits: number): number {
  let value = 0;
  let count = 0;
  for (; c.at < c.end; c.at++) {
    const digit = c.bytes[c.at]! - ZERO;
    if (digit < 0 || digit > 9) break;
    if (count < digits) value = value * 10 + digit;
    else if (count < 9) cutNanoseconds += digit * DIGIT_NANOSECONDS[count]!;
    count++;
  }
  if (count === 0) return NaN;
  for (; count < digits; count++) value *= 10;
  return value;
}

const LOCAL = Infinity;

/**
 * Returns the zone's offset in ms east of UTC, `LOCAL` if there is no zone, or NaN if it is
 * invalid.
 */
function readOffset(c: Cursor): number {
  const sign = peek(c);
  if (sign === 90 || sign === 122) {
    c.at++;
    return 0;
  }
  if (sign !== PLUS && sign !== DASH) return LOCAL;
  c.at++;
  const hours = readField(c, 2);
  let minutes = 0;
  const next = peek(c);
  if (next === COLON) c.at++;
  if (next === COLON || (next >= ZERO && next <= ZERO + 9)) minutes = readField(c, 2);
  if (!(hours <= 24 && minutes <= 59)) return NaN;
  const ms = (hours * 60 + minutes) * 60_000;
  return sign === PLUS ? ms : -ms;
}

function restIsBlank(c: Cursor): boolean {
  for (; c.at < c.end; c.at++) {
    const byte = c.bytes[c.at]!;
    if (byte !== SPACE && byte !== TAB && byte !== 34 && byte !== 39) return false;
  }
  return true;
}

/** Returns the byte at the cursor, or 0 at the end. */
function peek(c: Cursor): number {
  return c.at < c.end ? c.bytes[c.at]! : 0;
}

function take(c: Cursor, byte: number): boolean {
  if (peek(c) !== byte) return false;
  c.at++;
  return true;
}
