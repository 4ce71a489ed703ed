import {
  SqlType,
  clockShiftMs,
  durationTicks,
  holdsNumber,
  localToUtcMs,
  type Precision,
} from '@tdnode/common';
import { shown } from '../import-error.ts';
import type { TimeUnit } from '../options.ts';
import {
  isBad,
  narrowed,
  type BadValue,
  type Converter,
  type Value,
} from '../values/converters.ts';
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
import { KnownHour } from './known-hour.ts';
import { ambiguousDateReason, type FORMAT_NAMES, type TimeReading } from './time-reading.ts';

const DIGITS = { s: 0, ms: 3, us: 6, ns: 9 } as const;

/**
 * Converts the fields of a TIMESTAMP column to ticks, or to SQL if the zone or `now` is left to the
 * server. A local time at a change of clocks is read as in SQL, and reported in `shiftMs`.
 */
export class TimeConverter implements Converter {
  reduced = 0;
  missing = 0;
  atClockChange = 0;
  /** The time converted last: milliseconds, nanoseconds within them, and its `clockShiftMs`. */
  ms = NaN;
  nanos = 0;
  shiftMs = 0;
  /** The digits that the time converted last had beyond the precision, without trailing zeros. */
  cutDigits = '';
  /** The first valid value. */
  example: { readonly text: string; readonly format: keyof typeof FORMAT_NAMES } | undefined;
  hasUsedZone = false;
  readonly reading: TimeReading;
  readonly #precision: Precision;
  readonly #nowMs: number | undefined;
  readonly #hour = new KnownHour();

  constructor(reading: TimeReading, precision: Precision, nowMs?: number) {
    this.reading = reading;
    this.#precision = precision;
    this.#nowMs = nowMs;
  }

  get reduction(): string {
    return `cut to the database's precision, ${this.#precision}`;
  }

  convert(field: string): Value | BadValue {
    this.cutDigits = '';
    const ms = this.#hour.read(field);
    if (!Number.isNaN(ms)) {
      this.ms = ms;
      this.nanos = 0;
      this.shiftMs = 0;
      return this.#inRange(this.ticksAt(ms, 0), field);
    }
    const ticks = this.#read(field);
    if (typeof ticks !== 'string' && this.reading.pattern === undefined)
      this.#hour.learn(field, this.#plainMs);
    return this.#inRange(ticks, field);
  }

  /** Reads a time in ISO 8601 without counting it; NaN if it is invalid, or at a change of clocks. */
  readonly #plainMs = (text: string): number => {
    const date = parseDate(text, 'ymd');
    const { zone } = this.reading;
    if (date === undefined) return NaN;
    if (date.offsetMs !== undefined) return date.localMs - date.offsetMs;
    const isPlain = zone !== undefined && clockShiftMs(zone, date.localMs) === 0;
    return isPlain ? localToUtcMs(zone, date.localMs) : NaN;
  };

  #inRange(ticks: Value | BadValue, field: string): Value | BadValue {
    if (typeof ticks !== 'bigint' || holdsNumber(SqlType.TIMESTAMP, ticks, 'identical'))
      return ticks;
    return { reason: `${shown(field)} is outside the range of precision '${this.#precision}'` };
  }

  /** Moves the time that was converted last, and returns its ticks. */
  addMs(ms: number): number | bigint {
    this.ms += ms;
    return this.ticksAt(this.ms, this.nanos);
  }

  /** An instant in the database's precision. */
  ticksAt(ms: number, nanos: number): number | bigint {
    if (this.#precision === 'ms') return ms;
    const ticks = BigInt(ms) * 1_000_000n + BigInt(nanos);
    return narrowed(this.#precision === 'ns' ? ticks : ticks / 1000n);
  }

  #read(field: string): Value | BadValue {
    const text = field.trim();
    const { unit, orders, hasPeriods, pattern } = this.reading;
    this.shiftMs = 0;
    if (pattern !== undefined) return this.#fromPattern(text, pattern);
    if (unit !== 'date' && /^[+-]?\d+(?:[.,]\d+)?$/.test(text)) {
      const ticks = this.#fromNumber(text, unit);
      if (!isBad(ticks)) this.example ??= { text, format: unit };
      return ticks;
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

  #fromPattern(text: string, pattern: TimePattern): Value | BadValue {
    const date = parseDate(pattern.rewrite(text) ?? '', 'ymd');
    if (date === undefined)
      return {
        reason: `${shown(text)} is not a valid timestamp with time_format='${pattern.format}'`,
      };
    this.example ??= { text, format: 'pattern' };
    return this.#fromDate(date);
  }

  #fromWord(text: string): Value | BadValue {
    if (NOW.test(text)) {
      this.example ??= { text, format: 'now' };
      return this.#nowMs === undefined ? text : this.#fromNow(text, this.#nowMs);
    }
    if (!isMissing(text)) return { reason: notATime(text) };
    if (text !== '') this.missing++;
    return null;
  }

  #fromNow(text: string, nowMs: number): Value | BadValue {
    const [, sign, amount = '0', unit = 'a'] = /([+-])\s*(\d+)([a-z])$/i.exec(text) ?? [];
    const length = durationTicks(1, unit.toLowerCase(), 'ns');
    if (Number.isNaN(length))
      return { reason: `${shown(text)} needs one of the units b, u, a, s, m, h, d and w` };
    const offset = BigInt(amount) * BigInt(length);
    const nanoseconds = BigInt(Math.floor(nowMs)) * 1_000_000n + (sign === '-' ? -offset : offset);
    return this.#fromNumber(String(nanoseconds), 'ns');
  }

  #fromNumber(text: string, unit: TimeUnit): Value | BadValue {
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
      return this.ms + 0;
    }
    if (fraction !== '' && unit !== 's' && whole.replace('-', '').length < 9)
      return {
        reason: `${shown(text)} has no known unit; set time_unit='s', or time_unit='excel' for Excel's day numbers`,
      };
    const shift = DIGITS[this.#precision] - DIGITS[unit];
    const digits = BigInt(whole + fraction);
    const scale = shift - fraction.length;
    const ticks = scale >= 0 ? digits * 10n ** BigInt(scale) : digits / 10n ** BigInt(-scale);
    if (scale < 0)
      this.#noteCut(String(digits).replace('-', '').padStart(-scale, '0').slice(scale));
    const perMs = 10n ** BigInt(DIGITS[this.#precision] - 3);
    const rest = ((ticks % perMs) + perMs) % perMs;
    this.ms = Number((ticks - rest) / perMs);
    this.nanos = Number(rest) * 10 ** (9 - DIGITS[this.#precision]);
    return narrowed(ticks);
  }

  #noteCut(digits: string): void {
    this.cutDigits = digits.replace(/(?<!0)0+$/, '');
    if (this.cutDigits !== '') this.reduced++;
  }

  #fromDate({ localMs, fraction, offsetMs, mayBePeriod }: DateTime): Value {
    const { zone, hasPeriods, isDaily } = this.reading;
    const digits = DIGITS[this.#precision];
    if (fraction.length > digits) this.#noteCut(fraction.slice(digits));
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
    return this.ticksAt(this.ms, this.nanos);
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
