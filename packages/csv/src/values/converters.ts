/** Converts fields to SQL literals by the type of their column. Ranges are left to the server. */
import {
  MS_PER_DAY,
  localToUtcMs,
  INVALID_HEX,
  jsonTagOf,
  varbinaryOf,
  varbinaryText,
  type Precision,
  type TimeZone,
} from '@tdnode/common';
import { shown } from '../import-error.ts';
import type { Decimal, TimeUnit } from '../options.ts';
import { ambiguousDateReason, ambiguousNumberReason, type TimeFormat } from './column-format.ts';
import { utf8Length } from './column-profile.ts';
import { NOW, needsOrder, parseDate, type DateTime } from './dates.ts';
import { SQL_NUMBER, infinityLiteral, isMissing, numberLiteral } from './numbers.ts';

/** A field cannot be converted. Returned rather than thrown: a file may have millions. */
export interface BadValue {
  readonly reason: string;
}

/** The converter of one column. */
export interface Converter {
  /** Returns an SQL literal. */
  convert(field: string): string | BadValue;
  /** Values that were stored with less detail than the file has. */
  readonly reduced?: number;
  /** Words such as `n/a` that became NULL. */
  readonly missing?: number;
}

/** The literal of a missing value. */
export const NULL = 'NULL';

const DIGITS = { s: 0, ms: 3, us: 6, ns: 9 } as const;
const EXCEL_EPOCH_MS = -25_569 * MS_PER_DAY;

/** Text as an SQL literal. */
export function stringLiteral(text: string): string {
  return `'${/['\\]/.test(text) ? text.replaceAll(/['\\]/g, '\\$&') : text}'`;
}

/** For BINARY, whose width is in bytes, and NCHAR, whose width is in characters. */
export function stringConverter(type: 'binary' | 'nchar', width: number): Converter {
  return {
    convert(field) {
      if (field.length * 3 > width) {
        const length = type === 'binary' ? utf8Length(field) : Array.from(field).length;
        const unit = type === 'binary' ? 'bytes' : 'characters';
        if (length > width)
          return {
            reason: `${shown(field)} has ${length} ${unit}, too many for ${type}(${width})`,
          };
      }
      return stringLiteral(field);
    },
  };
}

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** For VARBINARY: `\x` and hexadecimal digits, or text. Equal bytes give equal literals, which name child tables. */
export function varbinaryConverter(width: number): Converter {
  return {
    convert(field) {
      const bytes = varbinaryOf(encoder.encode(field));
      if (bytes === undefined) return { reason: `${shown(field)} is ${INVALID_HEX}` };
      if (bytes.length <= width) return stringLiteral(varbinaryText(bytes));
      return {
        reason: `${shown(field)} has ${bytes.length} bytes, too many for varbinary(${width})`,
      };
    },
  };
}

/** For a JSON tag. Equal objects give equal literals, which name child tables. */
export const jsonConverter: Converter = {
  convert(field) {
    const json = jsonTagOf(encoder.encode(field));
    if (json.reason !== undefined) return { reason: `${shown(field)}: ${json.reason}` };
    return json.value === null ? NULL : stringLiteral(decoder.decode(json.value));
  },
};

/** For numeric columns and BOOL. As in SQL, an integer column rounds fractions. */
export class NumberConverter implements Converter {
  reduced = 0;
  missing = 0;
  readonly #isBool: boolean;
  readonly #isInteger: boolean;
  readonly #decimal: Decimal | undefined;

  constructor(type: string, decimal: Decimal | undefined) {
    this.#isBool = type === 'bool';
    this.#isInteger = type.includes('int');
    this.#decimal = decimal;
  }

  convert(field: string): string | BadValue {
    const isPlain = SQL_NUMBER.test(field) && (this.#decimal !== ',' || !field.includes('.'));
    const literal = isPlain ? field : this.#convertOther(field.trim());
    if (this.#isInteger && typeof literal === 'string' && literal.includes('.')) {
      if (/^[+-]?\d+\.0+$/.test(literal)) return literal.slice(0, literal.indexOf('.'));
      if (!Number.isInteger(Number(literal))) this.reduced++;
    }
    return literal;
  }

  #convertOther(text: string): string | BadValue {
    if (isMissing(text)) {
      if (text !== '') this.missing++;
      return NULL;
    }
    if (this.#isBool && /^(?:true|t|yes|y|on)$/i.test(text)) return 'true';
    if (this.#isBool && /^(?:false|f|no|n|off)$/i.test(text)) return 'false';
    if (/^0x[\da-f]+$/i.test(text)) return text;
    const infinity = this.#isBool || this.#isInteger ? undefined : infinityLiteral(text);
    if (infinity !== undefined) return infinity;
    const point = numberLiteral(text, '.');
    const comma = numberLiteral(text, ',');
    if (
      this.#decimal === undefined &&
      text.includes(',') &&
      point !== undefined &&
      comma !== undefined
    )
      return { reason: ambiguousNumberReason(text) };
    const literal =
      this.#decimal === '.' ? point : this.#decimal === ',' ? comma : (point ?? comma);
    if (literal !== undefined) return literal;
    if ((point ?? comma) === undefined)
      return { reason: `${shown(text)} is not ${this.#isBool ? 'true or false' : 'a number'}` };
    return {
      reason: `${shown(text)} does not have the column's decimal mark, decimal='${this.#decimal}'`,
    };
  }
}

/** For TIMESTAMP columns. */
export class TimeConverter implements Converter {
  reduced = 0;
  missing = 0;
  /** The time converted last, for finding repeats: milliseconds (NaN for `now`), and nanoseconds within them. */
  ms = NaN;
  nanos = 0;
  readonly #format: TimeFormat;
  readonly #precision: Precision;
  readonly #zone: TimeZone | undefined;

  /** Without `zone`, times that name no zone are left to the server. */
  constructor(format: TimeFormat, precision: Precision, zone: TimeZone | undefined) {
    this.#format = format;
    this.#precision = precision;
    this.#zone = zone;
  }

  convert(field: string): string | BadValue {
    const text = field.trim();
    const { unit, orders } = this.#format;
    if (unit !== 'date' && /^[+-]?\d+(?:[.,]\d+)?$/.test(text)) return this.#fromNumber(text, unit);
    if (needsOrder(text)) {
      const dates = orders.flatMap((order) => parseDate(text, order) ?? []);
      if (dates.some(({ localMs }) => localMs !== dates[0]!.localMs))
        return { reason: ambiguousDateReason(text, orders) };
      if (dates[0] !== undefined) return this.#fromDate(dates[0]);
      return { reason: `${shown(text)} is not a valid timestamp with date_order='${orders[0]}'` };
    }
    const date = parseDate(text, 'ymd');
    if (date !== undefined) return this.#fromDate(date);
    this.ms = NaN;
    if (NOW.test(text)) return text;
    if (!isMissing(text)) return { reason: notATime(text) };
    if (text !== '') this.missing++;
    return NULL;
  }

  /** Formats the most recently returned literal for display. */
  describe(literal: string): string {
    const date = new Date(this.ms);
    if (literal.startsWith("'") || Number.isNaN(date.getTime())) return literal.replaceAll("'", '');
    const finer = String(this.nanos)
      .padStart(6, '0')
      .slice(0, DIGITS[this.#precision] - 3);
    return `${date.toISOString().slice(0, -1).replace('T', ' ')}${finer} UTC`;
  }

  #fromNumber(text: string, unit: TimeUnit): string | BadValue {
    const [whole = '', fraction = ''] = text.split(/[.,]/);
    if (unit === 'excel') {
      const ms = Math.round(Number(`${whole}.${fraction}`) * MS_PER_DAY) + EXCEL_EPOCH_MS;
      if (!(Math.abs(ms) < 2.5e14)) return { reason: `${shown(text)} is not an Excel date` };
      const part = ((ms % 1000) + 1000) % 1000;
      return this.#fromDate({
        localMs: ms - part,
        fraction: String(part).padStart(3, '0'),
        offsetMs: undefined,
      });
    }
    if (unit === 'ms' && this.#precision === 'ms' && fraction === '' && whole.length < 16) {
      this.ms = Number(whole);
      this.nanos = 0;
      return whole;
    }
    if (fraction !== '' && unit !== 's' && whole.replace('-', '').length < 9)
      return {
        reason: `${shown(text)} has no known unit; set time_unit='s', or time_unit='excel' for Excel's day numbers`,
      };
    const shift = DIGITS[this.#precision] - DIGITS[unit];
    const digits = BigInt(whole + fraction);
    const scale = shift - fraction.length;
    const ticks = scale >= 0 ? digits * 10n ** BigInt(scale) : digits / 10n ** BigInt(-scale);
    if (scale < 0 && ticks * 10n ** BigInt(-scale) !== digits) this.reduced++;
    const perMs = 10n ** BigInt(DIGITS[this.#precision] - 3);
    const rest = ((ticks % perMs) + perMs) % perMs;
    this.ms = Number((ticks - rest) / perMs);
    this.nanos = Number(rest) * 10 ** (9 - DIGITS[this.#precision]);
    return String(ticks);
  }

  #fromDate({ localMs, fraction, offsetMs }: DateTime): string {
    const digits = DIGITS[this.#precision];
    if (fraction.length > digits && /[1-9]/.test(fraction.slice(digits))) this.reduced++;
    const kept = fraction.slice(0, digits).padEnd(digits, '0');
    let secondMs = localMs;
    if (offsetMs !== undefined) secondMs -= offsetMs;
    else if (this.#zone !== undefined) secondMs = localToUtcMs(this.#zone, localMs);
    this.ms = secondMs + Number(kept.slice(0, 3));
    this.nanos = digits === 3 ? 0 : Number(kept.slice(3).padEnd(6, '0'));
    if (offsetMs === undefined && this.#zone === undefined)
      return `'${new Date(localMs).toISOString().slice(0, 19).replace('T', ' ')}.${kept}'`;
    if (digits === 3) return String(this.ms);
    return String(BigInt(secondMs / 1000) * 10n ** BigInt(digits) + BigInt(kept));
  }
}

function notATime(text: string): string {
  if (SQL_NUMBER.test(text) && /e/i.test(text))
    return `${shown(text)} is not an exact timestamp: a spreadsheet has rounded it; format that column as integers and save the file again`;
  if (/:\d\d/.test(text) && / [a-z]{3,5}$/i.test(text))
    return `${shown(text)} is not a valid timestamp: a zone must be UTC or an offset such as +08:00`;
  return `${shown(text)} is not a valid timestamp such as 2024-01-31 08:00:00`;
}
