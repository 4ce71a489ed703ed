/**
 * Formats result values and computes column widths as 2.1.2 does: each type has a fixed width, a
 * long column name widens it, and strings are capped at `max_binary_display_width`.
 */
import {
  MAX_TIMESTAMP_BYTES,
  SqlType,
  TimestampFormatter,
  isNullString,
  isStringType,
  sqlTypes,
  varbinaryText,
  type Precision,
  type TimeZone,
  type Vector,
} from '@tdnode/common';
import type { ResultColumn } from '@tdnode/contracts';
import { displayWidth } from './display-width.ts';
import { exact, fixed, fixedWithin } from './number.ts';

/** The value of `set max_binary_display_width default`. */
export const DEFAULT_STRING_WIDTH = 30;
/** How NULL is printed. */
export const NULL_TEXT = 'NULL';

/** Decimal places. */
const FLOAT_DIGITS = 5;
const DOUBLE_DIGITS = 9;
const FLOAT_WIDTH = 20;
const DOUBLE_WIDTH = 25;
/** An NCHAR character takes up to four bytes. */
const NCHAR_BYTES = 4;

const widths: { readonly [T in SqlType]: number } = {
  [SqlType.BOOL]: 5,
  [SqlType.TINYINT]: 4,
  [SqlType.SMALLINT]: 6,
  [SqlType.INT]: 11,
  [SqlType.BIGINT]: 21,
  [SqlType.FLOAT]: FLOAT_WIDTH,
  [SqlType.DOUBLE]: DOUBLE_WIDTH,
  [SqlType.BINARY]: 0,
  [SqlType.TIMESTAMP]: 23,
  [SqlType.NCHAR]: 0,
  [SqlType.UTINYINT]: 4,
  [SqlType.USMALLINT]: 6,
  [SqlType.UINT]: 11,
  [SqlType.UBIGINT]: 21,
  [SqlType.JSON]: 0,
  [SqlType.VARBINARY]: 0,
};

const timestampWidths: { readonly [P in Precision]: number } = { ms: 23, us: 26, ns: 29 };
const RAW_TIME_WIDTHS: { readonly [P in Precision]: number } = { ms: 14, us: 17, ns: 20 };

/** Display settings for values. */
export interface Style {
  readonly zone: TimeZone;
  /** `-r`: print timestamps as integers since the Unix epoch. */
  readonly isRawTime: boolean;
  /** Maximum display width of a string. */
  readonly stringWidth: number;
}

/** Returns the display width of a result column, which is at least that of its name. */
export function columnWidth(column: ResultColumn, precision: Precision, style: Style): number {
  return Math.max(valueWidth(column, precision, style), displayWidth(column.name));
}

function valueWidth(
  { type, bytes, precision: own }: ResultColumn,
  precision: Precision,
  style: Style,
): number {
  if (type === SqlType.BINARY || type === SqlType.JSON) return Math.min(bytes, style.stringWidth);
  if (type === SqlType.VARBINARY) return Math.min(bytes * 2 + 2, style.stringWidth);
  if (type === SqlType.NCHAR) return Math.min(bytes * NCHAR_BYTES, style.stringWidth);
  if (type !== SqlType.TIMESTAMP) return widths[type];
  return (style.isRawTime ? RAW_TIME_WIDTHS : timestampWidths)[own ?? precision];
}

/** Whether a value is right-aligned. 2.1.2 left-aligns NULL for some right-aligned types. */
export function isRightAligned(type: SqlType, isNull: boolean): boolean {
  switch (sqlTypes[type].family) {
    case 'string':
    case 'bytes':
    case 'json':
    case 'timestamp':
      return false;
    case 'bool':
    case 'unsigned':
      return !isNull;
    case 'signed':
    case 'float':
      return true;
  }
}

/**
 * Where a value is printed: a table that scripts may parse, one on a terminal, the lines of `\G`, or
 * a file that may be imported again.
 */
export type Purpose = 'table' | 'terminal' | 'line' | 'file';

/** Formats one value of a result column; returns undefined for NULL. */
export type CellReader = (vector: Vector, row: number) => string | undefined;

/** Returns the formatter for a column. It caches timestamp state, so it must not be shared. */
export function cellReader(
  column: ResultColumn,
  precision: Precision,
  style: Style,
  purpose: Purpose,
): CellReader {
  const { type } = column;
  if (type === SqlType.VARBINARY) return varbinaryAt;
  if (isStringType(type)) return stringAt;
  if (type === SqlType.TIMESTAMP && !style.isRawTime)
    return timeReader(style.zone, column.precision ?? precision, 'local');
  const textOf = numberText(type, purpose);
  return (vector, row) => {
    if (vector.kind === 'f64') {
      const value = vector.data[row]!;
      return value !== value ? undefined : textOf(value);
    }
    if (vector.kind === 'i64') return wideText(vector.data[row]!, vector.unsigned);
    return stringAt(vector, row);
  };
}

function numberText(type: SqlType, purpose: Purpose): (value: number) => string {
  switch (sqlTypes[type].family) {
    case 'bool':
      // Files get 0 and 1, which every version can insert.
      return (value) => (purpose === 'file' ? String(value) : value === 0 ? 'false' : 'true');
    case 'float':
      if (type === SqlType.FLOAT) return (value) => floatText(Math.fround(value), true, purpose);
      return (value) => floatText(value, false, purpose);
    case 'signed':
    case 'unsigned':
    case 'timestamp':
    case 'string':
    case 'bytes':
    case 'json':
      return String;
  }
}

/** Whether so many decimal places show fewer than three of a number's digits. */
function isTiny(value: number, digits: number): boolean {
  return Math.abs(value) < 10 ** (2 - digits);
}

function floatText(value: number, isSingle: boolean, purpose: Purpose): string {
  const digits = isSingle ? FLOAT_DIGITS : DOUBLE_DIGITS;
  const isExact = purpose === 'file' || (purpose === 'terminal' && isTiny(value, digits));
  if (isExact) return exact(value, digits, isSingle);
  if (purpose === 'line') return fixed(value, digits);
  return fixedWithin(value, digits, isSingle ? FLOAT_WIDTH : DOUBLE_WIDTH);
}

/** Formats a 64-bit value; the reserved sentinels are NULL. */
function wideText(value: bigint, isUnsigned: boolean): string | undefined {
  if (isUnsigned) return value === -1n ? undefined : BigInt.asUintN(64, value).toString();
  return value === -(2n ** 63n) ? undefined : value.toString();
}

/** Returns a formatter for timestamps. The form `utc` appends the zone's offset. */
export function timeReader(
  zone: TimeZone,
  precision: Precision,
  form: 'local' | 'utc',
): CellReader {
  const formatter = new TimestampFormatter(zone, precision, form);
  const target = new Uint8Array(MAX_TIMESTAMP_BYTES);
  return (vector, row) => {
    if (vector.kind === 'str') return stringAt(vector, row);
    const value = vector.data[row]!;
    if (value !== value || value === -(2n ** 63n)) return undefined;
    const end =
      typeof value === 'bigint'
        ? formatter.writeWide(target, 0, value)
        : formatter.write(target, 0, value);
    return String.fromCharCode(...target.subarray(0, end));
  };
}

/** Invalid bytes are shown as U+FFFD. */
const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });

function stringAt(vector: Vector, row: number): string | undefined {
  if (vector.kind !== 'str') return String(vector.data[row]!);
  if (isNullString(vector, row)) return undefined;
  return utf8.decode(vector.bytes.subarray(vector.offsets[row], vector.offsets[row + 1]));
}

function varbinaryAt(vector: Vector, row: number): string | undefined {
  if (vector.kind !== 'str' || isNullString(vector, row)) return undefined;
  return varbinaryText(vector.bytes.subarray(vector.offsets[row], vector.offsets[row + 1]));
}
