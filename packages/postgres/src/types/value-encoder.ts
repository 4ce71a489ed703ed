/** Converts the values of a result to PostgreSQL's formats. */
import { isUtf8 } from 'node:buffer';
import {
  MAX_TIMESTAMP_BYTES,
  SqlType,
  TimestampFormatter,
  assert,
  exactText,
  f64Vector,
  isNullString,
  postgresTypeOf,
  postgresTypes,
  postgresTypmod,
  vectorValue,
  type PostgresType,
  type Precision,
  type StrVector,
  type TimeZone,
  type Vector,
} from '@tdnode/common';
import { Interval, US_PER_DAY, isTemporal, postgresTexts } from '@tdnode/query';
import type { ShapeColumn } from '../statements/statement.ts';
import { PostgresError, SqlState } from '../wire/errors.ts';
import { putBinaryArray } from './arrays.ts';
import { putFloatText } from './floats.ts';
import { TWO_32, putInt16, putInt32, putIntegerText, putNumeric } from './integers.ts';

/** How a value is written in a message. */
export type Format = 'text' | 'binary';

/** What `put` returns for NULL. It is also the length with which NULL is sent. */
export const NULL_VALUE = -1;
/** Binary times count from 2000-01-01, this many microseconds after 1970. */
export const EPOCH_US = 946_684_800_000_000;

/** Beyond this, milliseconds are not exact. */
const MAX_TIME_US = Number.MAX_SAFE_INTEGER * 1000;
/** The longest number, and also the header of a binary array or the `\x` of a `bytea`. */
const MAX_NUMBER_BYTES = 24;
/** Longer strings are faster to copy with one call. */
const SHORT_BYTES = 48;
const HEX = Buffer.from('0123456789abcdef');
const NO_VECTOR = f64Vector(new Float64Array(0));
const NO_HALVES = new Int32Array(0);

const interval = new Interval();
const double = new Float64Array(1);
const single = new Float32Array(double.buffer);
const bits = new Int32Array(double.buffer);

/** The type of a column, as a RowDescription gives it. */
export function announcedType(column: ShapeColumn): {
  oid: number;
  length: number;
  typmod: number;
} {
  const { oid, arrayOid, length } = typeOf(column);
  return column.isArray === undefined
    ? { oid, length, typmod: postgresTypmod(column.type, column.bytes) }
    : { oid: arrayOid, length: -1, typmod: -1 };
}

/** Throws PostgresError if a column would be sent in another `IntervalStyle` than the client has set. */
export function requireIntervalStyle(
  { name, logical }: ShapeColumn,
  format: Format,
  style: string,
): void {
  if (logical === 'interval' && format === 'text' && style !== 'postgres')
    throw new PostgresError(
      SqlState.featureNotSupported,
      `the interval "${name}" cannot be sent in the style ${style}: set IntervalStyle = postgres`,
    );
}

/** The type of a column, or of its arrays' items. */
function typeOf({ type, logical, isArray }: ShapeColumn): PostgresType {
  return isArray ? postgresTypes.text : postgresTypeOf(type, logical);
}

/** Writes the values of one column. Call `bind` for each batch, and then `put` for its rows. */
export class ValueEncoder {
  readonly #columnName: string;
  readonly #type: PostgresType;
  readonly #isBinary: boolean;
  readonly #isArray: boolean;
  readonly #precision: Precision;
  /** Set for timestamps in text. */
  readonly #formatter: TimestampFormatter | undefined;
  /** Set for dates, local times and intervals in text, which are converted a batch at a time. */
  readonly #toTexts: ((vector: Vector, rows: number) => Vector) | undefined;
  #vector: Vector = NO_VECTOR;
  /** The low and the high half of each value of an `i64` vector. */
  #halves: Int32Array = NO_HALVES;
  /** Whether the strings of the vector are sent as they are. */
  #isVerbatim = false;

  /** `precision` is that of the result. */
  constructor(column: ShapeColumn, precision: Precision, zone: TimeZone, format: Format) {
    this.#columnName = column.name;
    this.#type = typeOf(column);
    this.#isBinary = format === 'binary';
    this.#isArray = column.isArray === true;
    this.#precision = column.precision ?? precision;
    if (isTemporal(column) && format === 'text')
      this.#toTexts = (vector, to) =>
        postgresTexts(vector, column, { from: 0, to, precision: this.#precision, zone });
    else if (column.type === SqlType.TIMESTAMP && format === 'text')
      this.#formatter = new TimestampFormatter(
        zone,
        this.#precision === 'ms' ? 'ms' : 'us',
        'postgres',
      );
  }

  /** Selects a vector, and returns the space that `put` needs for all its rows together. */
  bind(values: Vector, rows: number): number {
    const vector = this.#toTexts?.(values, rows) ?? values;
    this.#vector = vector;
    if (vector.kind === 'i64')
      this.#halves = new Int32Array(vector.data.buffer, vector.data.byteOffset, rows * 2);
    if (vector.kind !== 'str')
      return rows * (this.#formatter === undefined ? MAX_NUMBER_BYTES : MAX_TIMESTAMP_BYTES);
    const isPacked = this.#isBinary && (this.#isArray || this.#type.name === 'interval');
    this.#isVerbatim =
      this.#type.name === 'bytea' ? this.#isBinary : !isPacked && isValidText(vector, rows);
    const bytes = vector.offsets[rows]! - vector.offsets[0]!;
    return this.#isVerbatim ? bytes : bytes * 4 + rows * MAX_NUMBER_BYTES;
  }

  /** Writes a value at `at`, without its length. Returns its end, or `NULL_VALUE`. */
  put(out: Buffer, at: number, row: number): number {
    const vector = this.#vector;
    if (vector.kind === 'f64') return this.#putNumber(out, at, vector.data, row);
    if (vector.kind === 'str')
      return isNullString(vector, row) ? NULL_VALUE : this.#putString(out, at, vector, row);
    const low = this.#halves[row * 2]!;
    const high = this.#halves[row * 2 + 1]!;
    const isNull = vector.unsigned ? (high & low) === -1 : high === -(2 ** 31) && low === 0;
    return isNull ? NULL_VALUE : this.#putInteger(out, at, high, low, row);
  }

  #putNumber(out: Buffer, at: number, values: Float64Array, row: number): number {
    const value = values[row]!;
    if (value !== value) return NULL_VALUE;
    const { name } = this.#type;
    if (name === 'float4') {
      if (!this.#isBinary) return putFloatText(out, at, values, row, true);
      single[0] = value;
      return putInt32(out, at, bits[0]!);
    }
    if (name === 'float8') {
      if (!this.#isBinary) return putFloatText(out, at, values, row, false);
      double[0] = value;
      return putInt32(out, putInt32(out, at, bits[1]!), bits[0]!);
    }
    const fits = name === 'numeric' ? value >= 0 && value < 2 ** 64 : Math.abs(value) < 2 ** 63;
    if (!fits) throw this.#outOfRange(row);
    return this.#putInteger(out, at, Math.floor(Math.trunc(value) / TWO_32) | 0, value | 0, row);
  }

  #putInteger(out: Buffer, at: number, high: number, low: number, row: number): number {
    const { name } = this.#type;
    if (name === 'timestamptz' || name === 'timestamp' || name === 'date')
      return this.#putTime(out, at, high, low, row);
    if (name === 'bool') {
      out[at] = (this.#isBinary ? '\0\x01' : 'ft').charCodeAt(low === 0 ? 0 : 1);
      return at + 1;
    }
    if (!this.#isBinary) return putIntegerText(out, at, high, low, name === 'numeric');
    if (name === 'numeric') return putNumeric(out, at, high, low);
    if (name === 'int8' || name === 'time') return putInt32(out, putInt32(out, at, high), low);
    if (name === 'oid') {
      if (high !== 0) throw this.#outOfRange(row);
      return putInt32(out, at, low);
    }
    assert(name === 'int4' || name === 'int2', "a vector has its column's type");
    if (high !== low >> 31 || (name === 'int2' && high !== low >> 15)) throw this.#outOfRange(row);
    return name === 'int4' ? putInt32(out, at, low) : putInt16(out, at, low);
  }

  #putTime(out: Buffer, at: number, high: number, low: number, row: number): number {
    let upper = high;
    let lower = low >>> 0;
    if (this.#precision === 'ns') {
      upper = Math.floor(high / 1000);
      lower = Math.floor(((high - upper * 1000) * TWO_32 + lower) / 1000);
    }
    const ticks = upper * TWO_32 + lower;
    const scale = this.#precision === 'ms' ? 1000 : 1;
    if (Math.abs(ticks) * scale > MAX_TIME_US) throw this.#outOfRange(row);
    if (this.#formatter !== undefined)
      return Number.isSafeInteger(ticks)
        ? this.#formatter.write(out, at, ticks)
        : this.#formatter.writeWide(out, at, (BigInt(upper) << 32n) + BigInt(lower));
    if (this.#type.name === 'date')
      return putInt32(out, at, Math.round((ticks * scale - EPOCH_US) / US_PER_DAY));
    const micros = lower * scale - EPOCH_US;
    at = putInt32(out, at, (upper * scale + Math.floor(micros / TWO_32)) | 0);
    return putInt32(out, at, micros | 0);
  }

  #putString(out: Buffer, at: number, { bytes, offsets }: StrVector, row: number): number {
    const from = offsets[row]!;
    const to = offsets[row + 1]!;
    if (this.#isVerbatim) {
      if (to - from > SHORT_BYTES) out.set(bytes.subarray(from, to), at);
      else for (let i = from, p = at; i < to; i++) out[p++] = bytes[i]!;
      return at + to - from;
    }
    if (this.#type.name === 'bytea') return putHex(out, at, bytes, from, to);
    if (this.#type.name === 'interval') return putInterval(out, at, interval.unpack(bytes, from));
    const text = exactText(bytes.subarray(from, to)).replaceAll('\0', '\ufffd');
    return this.#isArray && this.#isBinary
      ? putBinaryArray(out, at, text)
      : at + out.write(text, at);
  }

  #outOfRange(row: number): PostgresError {
    return new PostgresError(
      SqlState.numericValueOutOfRange,
      `${String(vectorValue(this.#vector, row))} in column "${this.#columnName}" is out of range for type ${this.#type.sqlName}`,
    );
  }
}

function putInterval(out: Buffer, at: number, { months, days, micros }: Interval): number {
  at = putInt32(out, putInt32(out, at, Math.floor(micros / TWO_32)), micros | 0);
  return putInt32(out, putInt32(out, at, days), months);
}

function putHex(out: Buffer, at: number, bytes: Uint8Array, from: number, to: number): number {
  at = putInt16(out, at, 0x5c78); // \x
  for (let i = from; i < to; i++) {
    out[at++] = HEX[bytes[i]! >> 4]!;
    out[at++] = HEX[bytes[i]! & 15]!;
  }
  return at;
}

/** Whether every string is UTF-8 without NUL, as clients require of text. */
function isValidText({ bytes, offsets }: StrVector, rows: number): boolean {
  const end = offsets[rows]!;
  const all = Buffer.from(bytes.buffer, bytes.byteOffset + offsets[0]!, end - offsets[0]!);
  if (all.includes(0) || !isUtf8(all)) return false;
  // A character may still be split between two rows.
  for (let row = 1; row < rows && offsets[row]! < end; row++)
    if ((bytes[offsets[row]!]! & 0xc0) === 0x80) return false;
  return true;
}
