import { clockShiftMs, localToUtcMs, type Precision } from '@tdnode/common';
import { shown } from '../import-error.ts';
import type { TimeUnit } from '../options.ts';
import { NULL, type BadValue, type Converter } from '../values/converters.ts';
import {
  NOW,
  evidentOrder,
  msOfDay,
  needsOrder,
  parseDate,
  type DateOrder,
  type DateTime,
} from '../values/dates.ts';
import { SQL_NUMBER, isMissing } from '../values/numbers.ts';
import { excelMs } from '../values/time-fields.ts';
import type { TimePattern } from '../values/time-pattern.ts';
import { ambiguousDateReason, type FORMAT_NAMES, type TimeReading } from './time-reading.ts';

const DIGITS = { s: 0, ms: 3, us: 6, ns: 9 } as const;

/** Converts the fields of a TIMESTAMP column. A local time at a change of clocks is read as in SQL, and reported in `shiftMs`. */
export class TimeConverter implements Converter {
  reduced = 0;
  missing = 0;
  atClockChange = 0;
  /** The time converted last: milliseconds (NaN for `now`), nanoseconds within them, and its `clockShiftMs`. */
  ms = NaN;
  nanos = 0;
  shiftMs = 0;
  /** The first valid value. */
  example: { readonly text: string; readonly format: keyof typeof FORMAT_NAMES } | undefined;
  hasUsedZone = false;
  readonly reading: TimeReading;
  readonly #precision: Precision;

  constructor(reading: TimeReading, precision: Precision) {
    this.reading = reading;
    this.#precision = precision;
  }

  convert(field: string): string | BadValue {
    const text = field.trim();
    const { unit, orders, hasPeriods, pattern } = this.reading;
    this.shiftMs = 0;
    if (pattern !== undefined) return this.#fromPattern(text, pattern);
    if (unit !== 'date' && /^[+-]?\d+(?:[.,]\d+)?$/.test(text)) {
      const literal = this.#fromNumber(text, unit);
      if (typeof literal === 'string') this.example ??= { text, format: unit };
      return literal;
    }
    const isOrdered = needsOrder(text);
    const date = isOrdered ? dateUnder(orders, text) : parseDate(text, 'ymd');
    if (date === undefined) return this.#fromWord(text);
    if ('reason' in date) return date;
    if (date.mayBePeriod === true && date.offsetMs === undefined && !hasPeriods)
      return { reason: `${shown(text)} is a period; set periods='yes' to store its start` };
    this.example ??= { text, format: isOrdered ? orders[0]! : evidentOrder(text) };
    return this.#fromDate(date);
  }

  /** The literal of an instant, in the database's precision. */
  literalAt(ms: number, nanos: number): string {
    if (this.#precision === 'ms') return String(ms);
    const ticks = BigInt(ms) * 1_000_000n + BigInt(nanos);
    return String(this.#precision === 'ns' ? ticks : ticks / 1000n);
  }

  #fromPattern(text: string, pattern: TimePattern): string | BadValue {
    const date = parseDate(pattern.rewrite(text) ?? '', 'ymd');
    if (date === undefined)
      return {
        reason: `${shown(text)} is not a valid timestamp with time_format='${pattern.format}'`,
      };
    this.example ??= { text, format: 'pattern' };
    return this.#fromDate(date);
  }

  #fromWord(text: string): string | BadValue {
    this.ms = NaN;
    if (NOW.test(text)) {
      this.example ??= { text, format: 'now' };
      return text;
    }
    if (!isMissing(text)) return { reason: notATime(text) };
    if (text !== '') this.missing++;
    return NULL;
  }

  #fromNumber(text: string, unit: TimeUnit): string | BadValue {
    const [whole = '', fraction = ''] = text.split(/[.,]/);
    if (unit === 'excel') {
      const ms = excelMs(Number(`${whole}.${fraction}`), this.reading.countsFrom1904);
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

  #fromDate({ localMs, fraction, offsetMs, mayBePeriod }: DateTime): string {
    const { zone, hasPeriods, isDaily } = this.reading;
    const digits = DIGITS[this.#precision];
    if (fraction.length > digits && /[1-9]/.test(fraction.slice(digits))) this.reduced++;
    const kept = fraction.slice(0, digits).padEnd(digits, '0');
    let secondMs: number;
    if (offsetMs !== undefined && !(hasPeriods && mayBePeriod === true))
      secondMs = localMs - offsetMs;
    else if (zone === undefined)
      return `'${new Date(localMs).toISOString().slice(0, 19).replace('T', ' ')}.${kept}'`;
    else {
      secondMs = localToUtcMs(zone, localMs);
      this.hasUsedZone = true;
      if (!isDaily || msOfDay(localMs) !== 0) this.shiftMs = clockShiftMs(zone, localMs);
      if (this.shiftMs !== 0) this.atClockChange++;
    }
    this.ms = secondMs + Number(kept.slice(0, 3));
    this.nanos = digits === 3 ? 0 : Number(kept.slice(3).padEnd(6, '0'));
    return this.literalAt(this.ms, this.nanos);
  }
}

function dateUnder(orders: readonly DateOrder[], text: string): DateTime | BadValue {
  const dates = orders.flatMap((order) => parseDate(text, order) ?? []);
  if (dates.some(({ localMs }) => localMs !== dates[0]!.localMs))
    return { reason: ambiguousDateReason(text, orders) };
  return (
    dates[0] ?? { reason: `${shown(text)} is not a valid timestamp with date_order='${orders[0]}'` }
  );
}

function notATime(text: string): string {
  if (SQL_NUMBER.test(text) && /e/i.test(text))
    return `${shown(text)} is not an exact timestamp: a spreadsheet has rounded it; format that column as integers and save the file again`;
  if (/:\d\d/.test(text) && / [a-z]{3,5}$/i.test(text))
    return `${shown(text)} is not a valid timestamp: a zone must be UTC or an offset such as +08:00`;
  return `${shown(text)} is not a valid timestamp such as 2024-01-31 08:00:00; time_format reads other forms`;
}
