/** `to_timestamp`: reads times by a format, as leniently as TDengine 3 does, or from seconds since 1970. */
import { daysFromCivil, isNullString, isTextType, localToUtcMs, MS_PER_DAY } from '@tdnode/common';
import type { FormatItem, TimeZone, Vector } from '@tdnode/common';
import { asNumbers } from '../functions/ranges.ts';
import { firstDayOfMonth } from './calendar.ts';
import { ticksPerMs, timestampsOf } from './instants.ts';
import { badArgument, literalOf, literalText } from './literals.ts';
import type { Argument, Evaluation, Failure, ScalarFunction } from './scalar-function.ts';
import { timeOfEpochShape } from './shape-arithmetic.ts';
import { formatMisuse, parseFormat } from './time-format.ts';
import { isNumber, isText, TIMESTAMP } from './value-types.ts';

const [SPACE, PLUS, MINUS, ZERO, COLON] = [32, 43, 45, 48, 58];

function isDigit(byte: number): boolean {
  return byte >= ZERO && byte <= ZERO + 9;
}

function startsWithDigit(item: FormatItem | undefined): boolean {
  if (item?.kind === 'text') return isDigit(item.bytes[0]!);
  return item?.kind === 'number' && item.field !== 'zoneHour';
}

/** The year with these last digits that is nearest to 2020. */
function fullYear(year: number): number {
  if (year < 70) return year + 2000;
  if (year < 100) return year + 1900;
  if (year < 520) return year + 2000;
  return year < 1000 ? year + 1000 : year;
}

/** Reads one string after another without allocating. */
class TimeReader {
  readonly #items: readonly FormatItem[];
  readonly #hasZoneMinute: boolean;
  #bytes: Uint8Array = new Uint8Array(0);
  #start = 0;
  #at = 0;
  #end = 0;
  #year = 0;
  #month = 0;
  #day = 0;
  #dayOfYear = 0;
  #hour = 0;
  #isTwelveHour = false;
  #isAfternoon = false;
  #minute = 0;
  #second = 0;
  /** 0 if the string has no zone. */
  #zoneSign = 0;
  #zoneHour = 0;
  #zoneMinute = 0;
  /** The fraction of the second of the last string. */
  nanosecond = 0;
  /** Why the last string is not a time; undefined if it is one. */
  failure: Failure | undefined;

  constructor(items: readonly FormatItem[]) {
    this.#items = items;
    this.#hasZoneMinute = items.some((item) => item.kind !== 'text' && item.field === 'zoneMinute');
  }

  /** Milliseconds since 1970 of the whole seconds. NaN if the string does not match or names no valid time. */
  read(bytes: Uint8Array, start: number, end: number, zone: TimeZone): number {
    this.failure = undefined;
    this.#bytes = bytes;
    this.#at = this.#start = start;
    this.#end = end;
    this.#year = 1970;
    this.#month = this.#day = 1;
    this.#dayOfYear = -1;
    this.#hour = this.#minute = this.#second = this.nanosecond = 0;
    this.#zoneSign = this.#zoneHour = this.#zoneMinute = 0;
    this.#isTwelveHour = this.#isAfternoon = false;
    const items = this.#items;
    for (let i = 0; i < items.length && this.failure === undefined; i++) {
      const item = items[i]!;
      this.#skipSpaces();
      // Fields after the end of the string keep their defaults, but an empty string is invalid.
      if (this.#at === end && i > 0) break;
      if (item.kind === 'text') this.#skipText(item.bytes, items[i + 1]);
      else if (item.kind === 'name') this.#readName(item);
      else this.#readNumber(item, startsWithDigit(items[i + 1]));
    }
    const local = this.#localMs();
    if (this.failure !== undefined) return NaN;
    if (this.#zoneSign === 0) return localToUtcMs(zone, local);
    return local - this.#zoneSign * (this.#zoneHour * 60 + this.#zoneMinute) * 60_000;
  }

  #peek(): number {
    return this.#at < this.#end ? this.#bytes[this.#at]! : -1;
  }

  #skipSpaces(): void {
    while (this.#at < this.#end && this.#peek() <= SPACE) this.#at++;
  }

  /** Literal text matches any characters, except that only a digit takes a digit and the zone keeps its sign. */
  #skipText(text: Uint8Array, next: FormatItem | undefined): void {
    const isBeforeZone = next?.kind === 'number' && next.field === 'zoneHour';
    for (let i = 0; i < text.length; i++) {
      const expected = text[i]!;
      if (expected <= SPACE) continue;
      this.#skipSpaces();
      const byte = this.#peek();
      const isSign = isBeforeZone && (byte === PLUS || byte === MINUS);
      const isName = next?.kind === 'name' && byte >= 65 && expected < 65;
      const belongsToField = isSign || isName || (isDigit(byte) && !isDigit(expected));
      if (byte === expected || (byte >= 0 && !belongsToField)) this.#at++;
    }
  }

  #readName({ pattern, field, names }: Extract<FormatItem, { kind: 'name' }>): void {
    let index = 0;
    while (index < names.length && !this.#startsWith(names[index]!)) index++;
    if (index === names.length) return this.#refuse(`it has no match for ${pattern}`);
    this.#at += names[index]!.length;
    if (field === 'month') this.#month = index + 1;
    else if (field === 'meridiem') {
      this.#isTwelveHour = true;
      this.#isAfternoon = index === 1;
    }
  }

  #startsWith(name: Uint8Array): boolean {
    if (this.#at + name.length > this.#end) return false;
    for (let i = 0; i < name.length; i++)
      if ((this.#bytes[this.#at + i]! | 32) !== (name[i]! | 32)) return false;
    return true;
  }

  #readDigits(pattern: string, most: number): number {
    const start = this.#at;
    let value = 0;
    while (this.#at - start < most && isDigit(this.#peek()))
      value = value * 10 + this.#bytes[this.#at++]! - ZERO;
    if (this.#at === start) this.#refuse(`it has no digits for ${pattern}`);
    return value;
  }

  /** `isFixedWidth`: digits follow, so the field ends after its own number of them. */
  #readNumber(item: Extract<FormatItem, { kind: 'number' }>, isFixedWidth: boolean): void {
    const { pattern, field, digits } = item;
    if (field === 'zoneHour') return this.#readZone(pattern);
    const start = this.#at;
    const value = this.#readDigits(pattern, isFixedWidth ? digits : 9);
    switch (field) {
      case 'year':
        this.#year = digits === 4 ? value : fullYear(value);
        break;
      case 'month':
        this.#month = value;
        break;
      case 'day':
        this.#day = value;
        break;
      case 'dayOfYear':
        this.#dayOfYear = value;
        break;
      case 'dayOfWeek':
        break;
      case 'hour':
      case 'hour12':
        this.#hour = value;
        this.#isTwelveHour ||= field === 'hour12';
        break;
      case 'minute':
        this.#minute = value;
        break;
      case 'second':
        this.#second = value;
        break;
      case 'fraction':
        this.nanosecond += value * 10 ** (9 - (this.#at - start));
        break;
      case 'zoneMinute':
        this.#zoneMinute = value;
        break;
    }
  }

  /** `Z`, `+08`, and without a `TZM` in the format also `+0530` and `+05:30`. */
  #readZone(pattern: string): void {
    const first = this.#peek();
    const isUtc = (first | 32) === 122;
    this.#zoneSign = first === MINUS ? -1 : 1;
    if (isUtc || first === MINUS || first === PLUS) this.#at++;
    if (isUtc) return;
    this.#zoneHour = this.#readDigits(pattern, 2);
    if (this.#hasZoneMinute) return;
    if (this.#peek() === COLON) this.#at++;
    if (isDigit(this.#peek())) this.#zoneMinute = this.#readDigits(pattern, 2);
  }

  #localMs(): number {
    const year = this.#year;
    this.#check('month', this.#month, 1, 12);
    const month = year * 12 + this.#month - 1;
    const first = firstDayOfMonth(month);
    this.#check('day', this.#day, 1, firstDayOfMonth(month + 1) - first);
    let day = first + this.#day - 1;
    if (this.#dayOfYear >= 0) {
      const newYear = daysFromCivil(year, 1, 1);
      this.#check('day of the year', this.#dayOfYear, 1, daysFromCivil(year + 1, 1, 1) - newYear);
      day = newYear + this.#dayOfYear - 1;
    }
    let hour = this.#hour;
    this.#check('hour', hour, 0, this.#isTwelveHour ? 12 : 23);
    if (this.#isTwelveHour) hour = (hour % 12) + (this.#isAfternoon ? 12 : 0);
    this.#check('minute', this.#minute, 0, 59);
    this.#check('second', this.#second, 0, 60);
    this.#check('zone hour', this.#zoneHour, 0, 15);
    this.#check('zone minute', this.#zoneMinute, 0, 59);
    return day * MS_PER_DAY + ((hour * 60 + this.#minute) * 60 + this.#second) * 1000;
  }

  #check(field: string, value: number, min: number, max: number): void {
    if (value < min || value > max) this.#refuse(`${field} ${value} is not from ${min} to ${max}`);
  }

  #refuse(reason: string): void {
    const [bytes, start, end] = [this.#bytes, this.#start, this.#end];
    this.failure ??= () =>
      badArgument(
        `to_timestamp cannot read '${literalText(bytes.subarray(start, end))}': ${reason}`,
      );
  }
}

function fromStrings({ vector }: Argument, format: Argument, evaluation: Evaluation): Vector {
  const { from, to, zone, compiled } = evaluation;
  const items = compiled(() => parseFormat(literalOf(format, 'the format of to_timestamp')));
  const reader = new TimeReader(items);
  const tickNs = 1e6 / ticksPerMs(evaluation);
  const ms = new Float64Array(to).fill(NaN);
  const ticks = new Float64Array(to);
  for (let i = from; i < to; i++) {
    if (vector.kind !== 'str' || isNullString(vector, i)) continue;
    const whole = reader.read(vector.bytes, vector.offsets[i]!, vector.offsets[i + 1]!, zone);
    if (reader.failure !== undefined) evaluation.fail(i, reader.failure);
    ms[i] = whole + Math.floor(reader.nanosecond / 1e6);
    ticks[i] = Math.floor((reader.nanosecond % 1e6) / tickNs);
  }
  return timestampsOf('to_timestamp', { ms, ticks }, evaluation);
}

function fromSeconds({ vector }: Argument, evaluation: Evaluation): Vector {
  const { from, to } = evaluation;
  const perMs = ticksPerMs(evaluation);
  const seconds = asNumbers(vector, from, to);
  const ms = new Float64Array(to);
  const ticks = new Float64Array(to);
  for (let i = from; i < to; i++) {
    const whole = Math.floor(seconds[i]!);
    // A double has six exact decimals for present-day times in seconds.
    const us = Math.round((seconds[i]! - whole) * 1e6);
    ms[i] = whole * 1000 + Math.floor(us / 1000);
    ticks[i] = Math.floor(((us % 1000) * perMs) / 1000);
  }
  return timestampsOf('to_timestamp', { ms, ticks }, evaluation);
}

export const toTimestamp: ScalarFunction = {
  name: 'to_timestamp',
  doc: {
    usage: "to_timestamp(text, 'format'), to_timestamp(seconds)",
    description:
      'Parses a string with the patterns of `to_char`, or converts seconds since 1970. Spaces, separators and leading zeros need not match, and text after the last pattern is ignored. Missing fields are those of 1970-01-01 00:00:00. A string that does not match, or names an impossible date, is an error.',
    example:
      "select to_timestamp('1.3.2024 6:30 pm +01', 'dd.mm.yyyy hh:mi am tzh'), to_timestamp(1700000000.5) from t1 limit 1",
  },
  arity: [1, 2],
  roles: ['value'],
  strictIn: 'first',
  trend: 'none',
  overTime: timeOfEpochShape,
  literalsFrom: 1,
  misuse: formatMisuse,
  result([value, format]) {
    if (format === undefined) return isNumber(value!) ? TIMESTAMP : undefined;
    if (!isText(value!) || !isTextType(format.type)) return undefined;
    if (format.value !== undefined) parseFormat(format.value);
    return TIMESTAMP;
  },
  evaluate: ([value, format], evaluation) =>
    format === undefined
      ? fromSeconds(value!, evaluation)
      : fromStrings(value!, format, evaluation),
};
