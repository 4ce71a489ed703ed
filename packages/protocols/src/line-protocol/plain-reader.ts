/**
 * Fast paths for the common case: a field with the same name and type as in the previous line, and
 * a timestamp. The readers return -1 for anything else, and `LineParser` falls back to its general
 * path.
 *
 * The last byte must be a newline, so that no scan runs past the end.
 */
import { POWERS_OF_TEN, SAFE_DIGITS, readDecimal } from '@tdnode/common';
import type { FieldColumn, MeasurementRows } from '@tdnode/coordinator';
import { MINUS, POINT, ZERO } from './number-reader.ts';

const NEWLINE = 10;
const RETURN = 13;
const BLANK = 32;
const QUOTE = 34;
const COMMA = 44;
const BACKSLASH = 92;
const LETTER_I = 105;

/** Digits that always fit in a 32-bit integer. */
const SMALL_DIGITS = 9;
/** Digits of Unix seconds between 2001 and 2286. */
const SECONDS_DIGITS = 10;

/**
 * Whether the `length` bytes at `at` equal those at `from`. Always false for fewer than four bytes.
 */
export function isRepeated(view: DataView, from: number, at: number, length: number): boolean {
  const last = length - 4;
  if (last < 0 || at + length > view.byteLength) return false;
  // Keys tend to differ near the end, so that is compared first.
  if (view.getInt32(from + last, true) !== view.getInt32(at + last, true)) return false;
  for (let i = 0; i < last; i += 4)
    if (view.getInt32(from + i, true) !== view.getInt32(at + i, true)) return false;
  return true;
}

/** Parses the field at `start` into its column. Returns the position after it, or -1. */
export function readPlainField(
  field: FieldColumn,
  row: number,
  bytes: Buffer,
  view: DataView,
  start: number,
): number {
  if (field.sent === undefined) return -1;
  const { length, words, lastMask } = field.sent;
  const lastAt = start + ((length - 1) & ~3);
  if (lastAt + 4 > bytes.length) return -1;
  let word = 0;
  for (let at = start; at < lastAt; at += 4)
    if (view.getInt32(at, true) !== words[word++]) return -1;
  if ((view.getInt32(lastAt, true) & lastMask) !== words[word]) return -1;
  let at = start + length;
  if (field.kind === 'string') return readPlainText(field, row, bytes, at);
  if (field.kind === 'boolean') return readPlainBoolean(field, row, bytes, at);
  const isNegative = bytes[at] === MINUS;
  if (isNegative) at++;
  const first = at;
  let pointAt = 0;
  let small = 0;
  let smallEnd = first + SMALL_DIGITS;
  let digit = bytes[at]! - ZERO;
  for (; digit >>> 0 < 10 && at < smallEnd; digit = bytes[++at]! - ZERO)
    small = (Math.imul(small, 10) + digit) | 0;
  if (digit === POINT - ZERO && at > first) {
    pointAt = at;
    smallEnd++;
    digit = bytes[++at]! - ZERO;
    for (; digit >>> 0 < 10 && at < smallEnd; digit = bytes[++at]! - ZERO)
      small = (Math.imul(small, 10) + digit) | 0;
  }
  let value = small;
  if (digit >>> 0 < 10)
    for (; ; digit = bytes[++at]! - ZERO) {
      if (digit >>> 0 < 10) value = value * 10 + digit;
      else if (digit === POINT - ZERO && pointAt === 0) pointAt = at;
      else break;
    }
  const digits = at - first - (pointAt > 0 ? 1 : 0);
  if (digits === 0) return -1;
  const isInteger = bytes[at] === LETTER_I;
  if (isInteger) {
    if (field.kind !== 'integer' || pointAt > 0 || digits > SAFE_DIGITS) return -1;
    at++;
  } else if (field.kind !== 'float') return -1;
  else if (digits > SAFE_DIGITS) value = readDecimal(bytes, first, at);
  else if (pointAt > 0) value /= POWERS_OF_TEN[at - pointAt - 1]!;
  if (value === Infinity) return -1;
  if (!isEndOfValue(bytes[at]!)) return -1;
  field.setNumber(row, isNegative ? -value : value);
  return at;
}

/** Parses a quoted string without backslashes or newlines. */
function readPlainText(field: FieldColumn, row: number, bytes: Buffer, start: number): number {
  if (bytes[start] !== QUOTE) return -1;
  let end = start + 1;
  for (let byte = bytes[end]!; byte !== QUOTE; byte = bytes[++end]!)
    if (byte === BACKSLASH || byte === NEWLINE) return -1;
  if (!isEndOfValue(bytes[end + 1]!)) return -1;
  field.setText(row, bytes, start + 1, end);
  return end + 1;
}

const TRUE = [...Buffer.from('true')];
const FALSE = [...Buffer.from('false')];

/** Parses `true`, `false`, or their first letter in either case. */
function readPlainBoolean(field: FieldColumn, row: number, bytes: Buffer, start: number): number {
  const letter = bytes[start]! | 0x20;
  const word = letter === TRUE[0] ? TRUE : FALSE;
  if (letter !== word[0]) return -1;
  let end = start + 1;
  if (!isEndOfValue(bytes[end]!)) {
    if (bytes[start] !== letter) return -1;
    for (let i = 1; i < word.length; i++) if (bytes[end++] !== word[i]) return -1;
    if (!isEndOfValue(bytes[end]!)) return -1;
  }
  field.setNumber(row, word === TRUE ? 1 : 0);
  return end;
}

function isEndOfValue(byte: number): boolean {
  return byte === COMMA || byte === BLANK || byte === NEWLINE || byte === RETURN;
}

/**
 * Parses a timestamp of ten digits of seconds plus `digits` fractional digits, which must end the
 * line. Returns the position of the newline, or -1.
 */
export function readPlainTime(
  rows: MeasurementRows,
  row: number,
  view: DataView,
  start: number,
  digits: number,
): number {
  const end = start + SECONDS_DIGITS + digits;
  if (end >= view.byteLength || view.getUint8(end) !== NEWLINE) return -1;
  const first = fourDigits(view.getInt32(start, true));
  const second = fourDigits(view.getInt32(start + 4, true));
  const third = twoDigits(view.getUint16(start + 8, true));
  let invalid = first | second | third;
  let part = 0;
  let at = start + SECONDS_DIGITS;
  for (; at + 4 <= end; at += 4) {
    const next = fourDigits(view.getInt32(at, true));
    invalid |= next;
    part = part * 10_000 + next;
  }
  for (; at < end; at++) {
    const digit = view.getUint8(at) - ZERO;
    invalid |= digit >>> 0 < 10 ? 0 : -1;
    part = part * 10 + digit;
  }
  if (invalid < 0) return -1;
  rows.seconds[row] = (first * 10_000 + second) * 100 + third;
  rows.nanoseconds[row] = part * POWERS_OF_TEN[SMALL_DIGITS - digits]!;
  return end;
}

/** Converts four ASCII digits in a little-endian word to their value; -1 if any is not a digit. */
function fourDigits(word: number): number {
  const digits = word ^ 0x30303030;
  // The high bit ends up set in every byte above 9.
  if (((digits | (digits + 0x76767676)) & 0x80808080) !== 0) return -1;
  const pairs = Math.imul(digits, 10) + (digits >>> 8);
  return (pairs & 0xff) * 100 + ((pairs >>> 16) & 0xff);
}

/** Like `fourDigits`, for two digits. */
function twoDigits(word: number): number {
  const first = (word & 0xff) - ZERO;
  const second = (word >>> 8) - ZERO;
  return first >>> 0 < 10 && second >>> 0 < 10 ? first * 10 + second : -1;
}
