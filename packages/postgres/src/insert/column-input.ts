import { isUtf8 } from 'node:buffer';
import {
  SqlType,
  cutText,
  formatTimestamp,
  isStringType,
  parseTimestampBytes,
  readDecimal,
  sqlTypes,
  ticksPerSecond,
  timeZone,
  typeName,
  type Column,
  type Precision,
  type TagValue,
} from '@tdnode/common';
import { convertInserted, isValidQuotedName, type ValueContext } from '@tdnode/sql';
import { literalOfValue, type Source, type TimeLimits } from '@tdnode/coordinator';
import { PostgresError, SqlState } from '../wire/errors.ts';
import { NULL, constantOfText, type Constant } from './input-forms.ts';
import { TBNAME } from './target.ts';

/** The value of an expression, and its type. */
export interface Computed extends Source {
  readonly value: TagValue;
}

const MINUS = 45;
const POINT = 46;
const LETTER_F = 102;
const LETTER_T = 116;
/** A decimal of up to this many characters is within the range of FLOAT. */
const PLAIN_LENGTH = 32;

/**
 * Converts what a client sends for one column or tag, as any insert converts its literals. Each
 * method throws PostgresError, with the column and the value, for what the column cannot hold.
 */
export class ColumnInput {
  readonly column: Column;
  readonly context: ValueContext;
  readonly #limits: TimeLimits | undefined;
  readonly #family: (typeof sqlTypes)[SqlType]['family'];
  /** The integers that need no exact check. */
  readonly #min: number;
  readonly #max: number;
  readonly #range = { from: 0, to: 0 };

  /** `limits` is given for a table's first column. */
  constructor(column: Column, context: ValueContext, limits?: TimeLimits) {
    const { family, range = [0n, 0n] } = sqlTypes[column.type];
    this.column = column;
    this.context = context;
    this.#limits = limits;
    this.#family = family;
    this.#min = Math.max(Number(range[0]), Number.MIN_SAFE_INTEGER);
    this.#max = Math.min(Number(range[1]), Number.MAX_SAFE_INTEGER);
  }

  /** Converts a literal. A string may have any form that PostgreSQL reads for the type. */
  ofConstant(written: Constant): TagValue {
    const { column, context } = this;
    const { form, text } = written;
    if (form === 'null') {
      if (this.#limits === undefined && column !== TBNAME) return null;
      throw new PostgresError(SqlState.notNullViolation, `column "${column.name}" cannot be NULL`);
    }
    const constant =
      form === 'string' ? constantOfText(text, column.type, context.precision) : written;
    if (constant === undefined)
      throw this.#misfit(text, `invalid ${typeName(column.type).toLowerCase()} data`);
    const converted = convertInserted(constant, column, context);
    if (converted.reason !== undefined) throw this.#misfit(text, converted.reason);
    const { value } = converted;
    if (column === TBNAME && !isValidQuotedName(value as Uint8Array))
      throw this.#misfit(text, 'a name cannot be empty or have control characters');
    if (this.#family === 'timestamp' && !isExactTime(value, context.precision))
      throw this.#misfit(
        text,
        `outside the range of precision '${context.precision}'`,
        SqlState.datetimeFieldOverflow,
      );
    if (this.#limits?.allows(this.#seconds(value)) === false)
      throw this.#misfit(
        text,
        this.#limits.reason(this.#seconds(value)),
        SqlState.datetimeFieldOverflow,
      );
    return value;
  }

  /** Converts a result. A time is cut to the database's precision, like a literal. */
  ofComputed({ value, type, precision }: Computed): TagValue {
    if (value === null) return this.ofConstant(NULL);
    if (type === SqlType.BINARY && !isUtf8(value as Uint8Array))
      throw this.#misfit(
        Buffer.from(value as Uint8Array).toString(),
        'invalid UTF-8',
        SqlState.characterNotInRepertoire,
      );
    if (type !== SqlType.TIMESTAMP)
      return this.ofConstant(literalOfValue(value, type, this.column.type));
    const text = `${formatTimestamp(value as number | bigint, precision, timeZone('UTC'))}+00`;
    if (this.#family !== 'timestamp') throw this.#misfit(text, 'a time needs a cast or to_char');
    return this.ofConstant({ form: 'string', text });
  }

  /** Like `ofConstant`, for the string `bytes[from, to)`. The result may be a view of it. */
  ofBytes(bytes: Buffer, from: number, to: number): TagValue {
    if (this.#family === 'string') {
      const fits = to > from && to - from <= this.column.bytes;
      if (fits && isPrintableAscii(bytes, from, to))
        return new Uint8Array(bytes.buffer, bytes.byteOffset + from, to - from);
    } else {
      const number = this.#plainNumber(bytes, from, to);
      if (!Number.isNaN(number)) return number;
    }
    const text = bytes.toString('utf8', from, to);
    if (text.includes('\uFFFD') && !isUtf8(bytes.subarray(from, to)))
      throw this.#misfit(text, 'invalid UTF-8', SqlState.characterNotInRepertoire);
    return this.ofConstant({ form: 'string', text });
  }

  #misfit(text: string, reason: string, state = stateOf(reason)): PostgresError {
    const { name, type, bytes } = this.column;
    const declared = isStringType(type) ? `${typeName(type)}(${bytes})` : typeName(type);
    const shown = JSON.stringify(cutText(text, 64, 0)).replaceAll('\uFEFF', '\\ufeff');
    return new PostgresError(
      state,
      `column "${name}" is ${declared} and cannot hold ${shown}: ${reason}`,
    );
  }

  /** Reads the usual forms without making a string. NaN leaves the value to `ofConstant`. */
  #plainNumber(bytes: Uint8Array, from: number, to: number): number {
    switch (this.#family) {
      case 'float': {
        const value = plainDecimal(bytes, from, to, 1);
        return this.column.type === SqlType.FLOAT ? Math.fround(value) : value;
      }
      case 'signed':
      case 'unsigned': {
        const value = plainDecimal(bytes, from, to, 0);
        return value >= this.#min && value <= this.#max ? value + 0 : NaN;
      }
      case 'bool':
        if (to - from !== 1) return NaN;
        return bytes[from] === LETTER_T ? 1 : bytes[from] === LETTER_F ? 0 : NaN;
      case 'timestamp': {
        if (bytes[from + 4] !== MINUS) return NaN;
        this.#range.from = from;
        this.#range.to = to;
        const ticks = parseTimestampBytes(
          bytes,
          this.#range,
          this.context.precision,
          this.context.zone,
        );
        const isAllowed = this.#limits?.allows(this.#seconds(ticks)) ?? true;
        return isAllowed && Number.isSafeInteger(ticks) ? ticks : NaN;
      }
      case 'string':
      case 'bytes':
      case 'json':
        return NaN;
    }
  }

  #seconds(ticks: TagValue): number {
    return Number(ticks) / ticksPerSecond(this.context.precision);
  }
}

/** Whether the ticks were read without rounding, and fit in 64 bits. */
function isExactTime(ticks: TagValue, precision: Precision): boolean {
  if (typeof ticks !== 'bigint') return Number.isSafeInteger(ticks);
  return precision === 'ns' && ticks > -(2n ** 63n) && ticks < 2n ** 63n;
}

/** The reasons are TDengine's texts. */
function stateOf(reason: string): SqlState {
  if (reason === 'string data overflow') return SqlState.stringDataRightTruncation;
  if (reason.startsWith('invalid timestamp')) return SqlState.invalidDatetimeFormat;
  return reason.endsWith('overflow')
    ? SqlState.numericValueOutOfRange
    : SqlState.invalidTextRepresentation;
}

/** Reads a number such as `-12.5`; NaN for any other text. */
function plainDecimal(bytes: Uint8Array, from: number, to: number, maxPoints: number): number {
  const first = bytes[from] === MINUS ? from + 1 : from;
  let points = 0;
  for (let at = first; at < to; at++) {
    if (bytes[at] === POINT) points++;
    else if ((bytes[at]! - 48) >>> 0 > 9) return NaN;
  }
  if (points > maxPoints || to - first <= points || to - first > PLAIN_LENGTH) return NaN;
  const value = readDecimal(bytes, first, to);
  return first > from ? -value : value;
}

function isPrintableAscii(bytes: Uint8Array, from: number, to: number): boolean {
  for (let at = from; at < to; at++) if (bytes[at]! < 32 || bytes[at]! > 126) return false;
  return true;
}
