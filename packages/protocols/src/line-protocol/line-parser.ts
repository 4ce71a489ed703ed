/**
 * A parser from line protocol bytes to columns:
 *
 *   line := series ' '+ field (',' field)* [' '+ time]        '#' opens a comment
 *   field := name '=' (float | integer 'i' | integer 'u' | boolean | '"' string '"')
 *
 * TDengine's clients also send `3i64`, `5u8`, `1.5f32` and `L"text"`; new columns get the
 * widest type of their kind, unless the naming `keepsSentTypes`. A refused line does not affect other lines. The parser accepts
 * what InfluxDB 1.6.7 was observed to accept and uses its error messages. It also accepts CRLF line
 * ends and unsigned integers.
 */
import { isUtf8 } from 'node:buffer';
import { SqlType, invalidOperation } from '@tdnode/common';
import type { FieldColumn, MeasurementRows, PointBatch } from '@tdnode/coordinator';
import { NOT_UTF8 } from '../body-text.ts';
import { BACKSLASH, BLANK, COMMA, EQUALS, readSeriesKey, unescaped } from './key-reader.ts';
import type { KeyRewrite } from './key-rewrite.ts';
import { readFloat, readInteger } from './number-reader.ts';
import { isRepeated, readPlainField, readPlainTime } from './plain-reader.ts';
import type { TimeUnit } from './time-unit.ts';

const NEWLINE = 10;
const RETURN = 13;
const QUOTE = 34;
const HASH = 35;
const LETTER_I = 105;
const LETTER_U = 117;
const LETTER_L = 76;

/**
 * How to split a timestamp: its last `digits` digits are the fraction, in units of `nanoseconds`,
 * and the rest is in units of `seconds`.
 */
interface Unit {
  readonly digits: number;
  readonly nanoseconds: number;
  readonly seconds: number;
}

const UNITS: { readonly [U in TimeUnit]: Unit } = {
  ns: { digits: 9, nanoseconds: 1, seconds: 1 },
  us: { digits: 6, nanoseconds: 1e3, seconds: 1 },
  ms: { digits: 3, nanoseconds: 1e6, seconds: 1 },
  s: { digits: 0, nanoseconds: 0, seconds: 1 },
  m: { digits: 0, nanoseconds: 0, seconds: 60 },
  h: { digits: 0, nanoseconds: 0, seconds: 3600 },
};

/** The type that each suffix of a number names. */
const SIZED_TYPES: ReadonlyMap<string, SqlType> = new Map([
  ['i8', SqlType.TINYINT],
  ['i16', SqlType.SMALLINT],
  ['i32', SqlType.INT],
  ['i64', SqlType.BIGINT],
  ['u8', SqlType.UTINYINT],
  ['u16', SqlType.USMALLINT],
  ['u32', SqlType.UINT],
  ['u64', SqlType.UBIGINT],
  ['f32', SqlType.FLOAT],
  ['f64', SqlType.DOUBLE],
]);

/** An upper bound on the timestamps of any database, in seconds. */
const SECONDS_END = 2 ** 43;

/** The largest copy buffer retained between requests. */
const MAX_RETAINED_BYTES = 1024 * 1024;

/**
 * A refused line may have continued, through strings and escaped line breaks, over lines that are
 * then read again. A request may cause this many such bytes, in addition to its own length.
 */
const MAX_REREAD_BYTES = 1024 * 1024;

const decoder = new TextDecoder();

/** Parses line protocol requests. Only a scratch buffer is carried from one request to the next. */
export class LineParser {
  /** The request body; always ends with a newline. */
  #bytes: Buffer = Buffer.alloc(0);
  #view: DataView = new DataView(new ArrayBuffer(0));
  /** Scratch buffer for requests that do not end with a newline. */
  #copy: Buffer = Buffer.alloc(0);
  #unit: Unit = UNITS.ns;
  #nowSeconds = 0;
  #nowNanoseconds = 0;
  /**
   * The previous line's series, and the position and length of its key, including the space after
   * it.
   */
  #series = -1;
  #keyAt = 0;
  #keyLength = 0;
  /** The position of the current field's name. */
  #nameFrom = 0;
  #nameTo = 0;
  #nameHasEscape = false;
  /** How far keys and fields have been searched in the current line. */
  #reached = 0;
  /** Newlines within strings. */
  #innerLines = 0;
  /** Why the current line is refused. If it is malformed, the message quotes it. */
  #reason = '';
  #isMalformed = false;
  /** Whether the whole request is UTF-8, so that no line needs checking. */
  #isUtf8 = true;
  #rewrite: KeyRewrite | undefined;
  #keepsSentTypes = false;

  /** Parses its part of the body into `batch`. `nowMs` is the time of lines without a timestamp. */
  parse(
    body: Uint8Array,
    unit: TimeUnit,
    nowMs: number,
    batch: PointBatch,
    rewrite?: KeyRewrite,
  ): void {
    const bytes = this.#withNewline(body);
    this.#isUtf8 = isUtf8(bytes);
    this.#rewrite = rewrite;
    this.#keepsSentTypes = batch.naming.keepsSentTypes;
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#unit = UNITS[unit];
    this.#nowSeconds = Math.floor(nowMs / 1000);
    this.#nowNanoseconds = Math.floor((nowMs % 1000) * 1e6);
    this.#series = -1;
    this.#keyLength = 0;
    const { part } = batch;
    let { line } = part.start;
    let rereadBytes = 0;
    for (let at = part.start.offset; at < bytes.length && !part.endsAt(at, line);) {
      line++;
      while (at < bytes.length && isBlank(bytes[at]!)) at++;
      const byte = bytes[at];
      if (byte === NEWLINE || byte === HASH || byte === undefined) {
        at = this.#endOfLine(at) + 1;
        continue;
      }
      const start = (this.#reached = at);
      this.#innerLines = 0;
      const end = this.#readLine(at, line, batch);
      if (end >= 0) {
        line += this.#innerLines;
        at = end + 1;
        continue;
      }
      const text = (): string =>
        decoder.decode(bytes.subarray(start, this.#endOfLine(start))).trimEnd();
      batch.refuse(
        line,
        this.#isMalformed ? `unable to parse '${text()}': ${this.#reason}` : this.#reason,
      );
      at = this.#endOfRefused(start) + 1;
      rereadBytes += Math.max(0, this.#reached - at);
      if (rereadBytes > bytes.length + MAX_REREAD_BYTES)
        throw invalidOperation(
          'invalid line protocol',
          `line ${line}: too many invalid lines continue after a backslash or in an open string`,
        );
      line += this.#innerLines;
    }
  }

  /**
   * Returns the end of a refused line. It skips line breaks inside well-formed strings, so that
   * string content is never parsed as a point.
   */
  #endOfRefused(start: number): number {
    const bytes = this.#bytes;
    this.#innerLines = 0;
    let at = start;
    for (; bytes[at] !== NEWLINE; at++) {
      const before = bytes[at - 1] === LETTER_L ? at - 2 : at - 1;
      if (bytes[at] !== QUOTE || bytes[before] !== EQUALS) continue;
      const lines = this.#innerLines;
      const end = this.#endOfString(at + 1);
      if (end < bytes.length && (bytes[end + 1] === COMMA || isEnd(bytes[end + 1]!))) at = end;
      else this.#innerLines = lines;
    }
    return at;
  }

  /** Returns the position of a string's closing quote, or the end of the request. */
  #endOfString(start: number): number {
    const bytes = this.#bytes;
    let at = start;
    for (; at < bytes.length && bytes[at] !== QUOTE; at++) {
      if (bytes[at] === BACKSLASH) at++;
      if (bytes[at] === NEWLINE) this.#innerLines++;
    }
    return at;
  }

  /** Parses one line into the batch. Returns its end, or -1 after setting `#reason`. */
  #readLine(start: number, line: number, batch: PointBatch): number {
    const bytes = this.#bytes;
    const length = this.#keyLength;
    let at = start + length;
    if (!isRepeated(this.#view, this.#keyAt, start, length)) {
      at = this.#readKey(start, batch);
      if (at < 0) return at;
      this.#keyAt = start;
      this.#keyLength = ++at - start;
    }
    const series = this.#series;
    while (bytes[at] === BLANK) at++;
    const rows = batch.rowsOf(series);
    const row = rows.add(series, line);
    at = this.#readFields(rows, row, at);
    if (at >= 0) at = this.#readTime(rows, row, (this.#reached = at));
    if (at >= 0 && !this.#isUtf8 && !isUtf8(bytes.subarray(start, at))) at = this.#refuse(NOT_UTF8);
    if (at < 0) rows.removeLast();
    return at;
  }

  /**
   * Resolves the series whose key is at `start`. Returns the position of the space after the key,
   * or -1.
   */
  #readKey(start: number, batch: PointBatch): number {
    const rewrite = this.#rewrite;
    const known = rewrite === undefined ? this.#endOfPredictedKey(start, batch) : -1;
    if (known >= 0) return known;
    const bytes = this.#bytes;
    let at = start;
    while (at < bytes.length) {
      const byte = bytes[at]!;
      if (byte === BLANK || byte === NEWLINE) break;
      at += byte === BACKSLASH ? 2 : 1;
    }
    this.#reached = at;
    if (at >= bytes.length || bytes[at] === NEWLINE) return this.#refuse('missing fields');
    const key = rewrite && Buffer.concat([rewrite.prefix, bytes.subarray(start, at)]);
    const { replacesDots } = batch.naming;
    const series =
      key === undefined
        ? batch.seriesOf(bytes, start, at, readSeriesKey, replacesDots)
        : batch.seriesOf(key, 0, key.length, rewrite!.readKey, replacesDots);
    if (typeof series === 'string') return this.#refuse(series);
    this.#series = series;
    return at;
  }

  /**
   * Returns the end of the key at `start` if it matches the predicted series and that series' table
   * is known; otherwise -1.
   */
  #endOfPredictedKey(start: number, { series }: PointBatch): number {
    const at = series.matchPredicted(this.#bytes, start);
    if (at < 0 || this.#bytes[at] !== BLANK) return -1;
    const { last } = series;
    if (series.uids[last] === 0) return -1;
    this.#series = last;
    return at;
  }

  /** Parses the fields at `start`. Returns the position after them, or -1. */
  #readFields(rows: MeasurementRows, row: number, start: number): number {
    const bytes = this.#bytes;
    const view = this.#view;
    let at = start;
    for (let guess = 0; ; guess++) {
      const likely = rows.fields[guess];
      if (likely !== undefined) {
        const end = readPlainField(likely, row, bytes, view, at);
        if (end >= 0) {
          if (bytes[end] !== COMMA) return end;
          at = end + 1;
          continue;
        }
      }
      const nameAt = at;
      this.#nameHasEscape = false;
      for (; at < bytes.length && bytes[at] !== EQUALS; at++) {
        const byte = bytes[at]!;
        if (byte === BACKSLASH) {
          this.#nameHasEscape = true;
          at++;
        } else if (byte === BLANK || byte === NEWLINE || byte === COMMA) break;
      }
      this.#reached = at;
      if (at === nameAt) return this.#refuse(guess === 0 ? 'missing fields' : 'missing field key');
      if (bytes[at] !== EQUALS) return this.#refuse('missing field value');
      this.#nameFrom = nameAt;
      this.#nameTo = at;
      at = this.#readValue(rows, row, guess, at + 1);
      if (at < 0 || bytes[at] !== COMMA) return at;
      at++;
    }
  }

  /** Parses one value. Returns the position after it, or -1. */
  #readValue(rows: MeasurementRows, row: number, guess: number, start: number): number {
    const bytes = this.#bytes;
    if (bytes[start] === QUOTE) return this.#readString(rows, row, guess, start + 1);
    if (bytes[start] === LETTER_L && bytes[start + 1] === QUOTE) {
      this.#declare(rows, guess, 'string', SqlType.NCHAR);
      return this.#readString(rows, row, guess, start + 2);
    }
    let at = start;
    while (at < bytes.length && bytes[at] !== COMMA && !isEnd(bytes[at]!)) at++;
    if (at === start) return this.#refuse('missing field value');
    const last = bytes[at - 1]!;
    if (last === LETTER_I || last === LETTER_U) {
      const isSigned = last === LETTER_I;
      const value = this.#integerOf(start, at - 1, isSigned, 64);
      if (value === undefined) return -1;
      return this.#putInteger(rows, row, guess, value, isSigned) ? at : -1;
    }
    if (last > 57) return this.#readBoolean(rows, row, guess, start, at);
    const value = readFloat(bytes, start, at);
    if (value !== value) return this.#readSized(rows, row, guess, start, at);
    return this.#putFloat(rows, row, guess, value) ? at : -1;
  }

  #putFloat(rows: MeasurementRows, row: number, guess: number, value: number): boolean {
    const field = this.#fieldOf(rows, guess, 'float');
    field?.setNumber(row, value);
    return field !== undefined;
  }

  #putInteger(
    rows: MeasurementRows,
    row: number,
    guess: number,
    value: number | bigint,
    isSigned: boolean,
  ): boolean {
    const field = this.#fieldOf(rows, guess, isSigned ? 'integer' : 'unsigned');
    if (typeof value === 'bigint') field?.setExact(row, value);
    else field?.setNumber(row, value);
    return field !== undefined;
  }

  /**
   * Parses the integer in `[start, end)`. Returns undefined after setting `#reason` if it is
   * invalid or does not fit in `bits` bits.
   */
  #integerOf(
    start: number,
    end: number,
    isSigned: boolean,
    bits: number,
  ): number | bigint | undefined {
    const value = readInteger(this.#bytes, start, end);
    if (value !== undefined && fits(value, isSigned, bits)) return value;
    this.#refuse(
      value === undefined
        ? 'invalid number'
        : `unable to parse ${isSigned ? 'integer' : 'unsigned'} ${value}: value out of range`,
    );
    return undefined;
  }

  /** Parses TDengine's numbers with a width suffix: `3i64`, `5u8`, `1.5f32`. */
  #readSized(
    rows: MeasurementRows,
    row: number,
    guess: number,
    start: number,
    after: number,
  ): number {
    const word = decoder.decode(this.#bytes.subarray(start, after));
    const [, digits = '', letter, bits] = /^([^fiu]+)([fiu])(8|16|32|64)$/u.exec(word) ?? [];
    if (letter === undefined) return this.#refuse('invalid number');
    const end = start + digits.length;
    const type = SIZED_TYPES.get(letter + bits);
    if (type === undefined) return this.#refuse('invalid number');
    if (letter === 'f') {
      const value = readFloat(this.#bytes, start, end);
      if (value !== value) return this.#refuse('invalid number');
      this.#declare(rows, guess, 'float', type);
      return this.#putFloat(rows, row, guess, value) ? after : -1;
    }
    const isSigned = letter === 'i';
    const value = this.#integerOf(start, end, isSigned, Number(bits));
    if (value === undefined) return -1;
    this.#declare(rows, guess, isSigned ? 'integer' : 'unsigned', type);
    return this.#putInteger(rows, row, guess, value, isSigned) ? after : -1;
  }

  /**
   * Tells the field's column which type the value's suffix names, as in `3i64`. An invalid field is
   * ignored here, and reported when the value is stored.
   */
  #declare(rows: MeasurementRows, guess: number, kind: FieldColumn['kind'], type: SqlType): void {
    if (this.#keepsSentTypes) this.#fieldOf(rows, guess, kind)?.declare(type);
  }

  #readBoolean(
    rows: MeasurementRows,
    row: number,
    guess: number,
    from: number,
    to: number,
  ): number {
    const word = decoder.decode(this.#bytes.subarray(from, to));
    const isTrue = /^(t|T|true|True|TRUE)$/u.test(word);
    if (!isTrue && !/^(f|F|false|False|FALSE)$/u.test(word))
      return this.#refuse(/^[+-]?[\d.]/u.test(word) ? 'invalid number' : 'invalid boolean');
    const field = this.#fieldOf(rows, guess, 'boolean');
    if (field === undefined) return -1;
    field.setNumber(row, isTrue ? 1 : 0);
    return to;
  }

  /** Parses a string up to the next unescaped quote; it may contain newlines. */
  #readString(rows: MeasurementRows, row: number, guess: number, start: number): number {
    const bytes = this.#bytes;
    const at = this.#endOfString(start);
    if (at >= bytes.length) return this.#refuse('unbalanced quotes');
    const after = bytes[at + 1];
    if (after !== undefined && after !== COMMA && !isEnd(after))
      return this.#refuse('invalid field format');
    const field = this.#fieldOf(rows, guess, 'string');
    if (field === undefined) return -1;
    if (bytes.subarray(start, at).includes(BACKSLASH)) {
      const text = bytes.toString('utf8', start, at).replaceAll(/\\(["\\])/gu, '$1');
      const plain = Buffer.from(text);
      field.setText(row, plain, 0, plain.length);
    } else field.setText(row, bytes, start, at);
    return at + 1;
  }

  /**
   * Returns the current field's column, or undefined after setting `#reason` if the name is invalid
   * or the column has another type.
   */
  #fieldOf(
    rows: MeasurementRows,
    guess: number,
    kind: FieldColumn['kind'],
  ): FieldColumn | undefined {
    const bytes = this.#bytes;
    const field = this.#nameHasEscape
      ? rows.named(unescaped(bytes, this.#nameFrom, this.#nameTo), kind)
      : rows.field(guess, bytes, this.#nameFrom, this.#nameTo, kind);
    if (typeof field !== 'string' && field.accepts(kind)) return field;
    this.#isMalformed = false;
    this.#reason =
      typeof field === 'string'
        ? field
        : `field type conflict: input field "${field.name}" on measurement "${rows.name}" is type ${kind}, already exists as type ${field.kind}`;
    return undefined;
  }

  /** Parses the timestamp, which defaults to now. Returns the end of the line, or -1. */
  #readTime(rows: MeasurementRows, row: number, start: number): number {
    const bytes = this.#bytes;
    let at = start;
    while (bytes[at] === BLANK) at++;
    const { digits, nanoseconds, seconds } = this.#unit;
    const plain = seconds === 1 ? readPlainTime(rows, row, this.#view, at, digits) : -1;
    if (plain >= 0) return plain;
    const from = at;
    const isNegative = bytes[at] === 45;
    if (isNegative) at++;
    const digitsAt = at;
    let end = at;
    while (end < bytes.length && bytes[end]! >= 48 && bytes[end]! <= 57) end++;
    const split = Math.max(digitsAt, end - digits);
    let whole = 0;
    let part = 0;
    for (; at < split; at++) whole = whole * 10 + bytes[at]! - 48;
    for (; at < end; at++) part = part * 10 + bytes[at]! - 48;
    const after = this.#endOfTime(end);
    if (after < 0) return this.#refuse('bad timestamp');
    if (end === digitsAt) {
      if (from !== end) return this.#refuse('bad timestamp');
      rows.seconds[row] = this.#nowSeconds;
      rows.nanoseconds[row] = this.#nowNanoseconds;
      return after;
    }
    whole *= seconds;
    if (whole > SECONDS_END) return this.#refuse('time outside range');
    part *= nanoseconds;
    const isBorrowed = isNegative && part > 0;
    rows.seconds[row] = isNegative ? -whole - (isBorrowed ? 1 : 0) : whole;
    rows.nanoseconds[row] = isBorrowed ? 1e9 - part : part;
    return after;
  }

  /** Returns the end of the line if only white space precedes it; otherwise -1. */
  #endOfTime(start: number): number {
    const bytes = this.#bytes;
    let at = start;
    while (at < bytes.length && isBlank(bytes[at]!)) at++;
    return at >= bytes.length || bytes[at] === NEWLINE ? at : -1;
  }

  #endOfLine(start: number): number {
    const end = this.#bytes.indexOf(NEWLINE, start);
    return end < 0 ? this.#bytes.length : end;
  }

  /** Returns the body with a trailing newline, the sentinel that stops every scan. */
  #withNewline(body: Uint8Array): Buffer {
    const { buffer, byteOffset, length } = body;
    if (body[length - 1] === NEWLINE) return Buffer.from(buffer, byteOffset, length);
    const copy = length < this.#copy.length ? this.#copy : Buffer.allocUnsafeSlow(length * 2 + 1);
    if (copy.length <= MAX_RETAINED_BYTES) this.#copy = copy;
    copy.set(body);
    copy[length] = NEWLINE;
    return copy.subarray(0, length + 1);
  }

  #refuse(reason: string): -1 {
    this.#reason = reason;
    this.#isMalformed = true;
    return -1;
  }
}

function fits(value: number | bigint, isSigned: boolean, bits: number): boolean {
  if (typeof value === 'number' && bits === 64) return isSigned || value >= 0; // a `number` is a safe integer
  if (!isSigned) return value >= 0 && value < 2 ** bits;
  return value >= -(2 ** (bits - 1)) && value < 2 ** (bits - 1);
}

function isBlank(byte: number): boolean {
  return byte === BLANK || byte === RETURN || byte === 9;
}

function isEnd(byte: number): boolean {
  return byte === BLANK || byte === NEWLINE || byte === RETURN;
}
