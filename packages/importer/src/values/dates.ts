/** The usual spellings of dates and times of day. SQL accepts only a few of them, so the importer converts them. */
import { MS_PER_DAY, daysFromCivil, isCivilDate, scanIsoTime } from '@tdnode/common';

/** The order of day, month and year in dates such as 01/02/2024. */
export type DateOrder = 'dmy' | 'mdy' | 'ymd';

/** A date and time as written. */
export interface DateTime {
  /** Whole seconds of the wall clock, as milliseconds since 1970. */
  readonly localMs: number;
  /** The digits after the second. */
  readonly fraction: string;
  /** East of UTC; undefined if no zone is written. */
  readonly offsetMs: number | undefined;
  /** It is the start of a period. With `offsetMs` that is one of two readings, as for `05:00-06:00`. */
  readonly mayBePeriod?: boolean;
}

/** All orders of a numeric date. */
export const DATE_ORDERS: readonly DateOrder[] = ['dmy', 'mdy', 'ymd'];
/** SQL's `now`, with an optional offset. */
export const NOW = /^now(?:\(\))?(?:\s*[+-]\s*\d+[a-z])?$/i;
/** `20240131`, optionally with hour, minute and second. */
export const COMPACT_DATE = /^(?:19|20)\d\d(?:0[1-9]|1[0-2])(?:[0-2]\d|3[01])(?:\d\d){0,3}$/;

const MONTHS =
  'january february march april may june july august september october november december'.split(
    ' ',
  );
const WEEKDAY = /^(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*\.?,?\s+/i;
const YEAR = /^\d{4}/;
const YEAR_FIRST = /^(\d{4})\s?[-/.年]\s?(\d\d?|[a-z]{3,9})\s?[-/.月]\s?(\d\d?)(?!\d)[日.]?/i;
const NUMERIC = /^(\d\d?)([-/.]) ?(\d\d?)\2 ?(\d{4}|\d\d?)(?!\d)/;
const DAY_FIRST = /^(\d\d?)(?:st|nd|rd|th|\.)?[-/ ]?([a-z]{3,9})\.?,?[-/ ]?(\d{4}|\d\d)(?!\d)/i;
const MONTH_FIRST = /^([a-z]{3,9})\.?[- ]+(\d\d?)(?:st|nd|rd|th)?,?[- ]+(\d{4})(?!\d)/i;
/** As the `date` command prints it: the year follows the time. */
const YEAR_LAST = /^([a-z]{3} +\d\d?) (\d\d:\d\d:\d\d(?: (?:UTC|GMT|[+-]\d{4}))?) (\d{4})$/i;
/** The time precedes the date, as in `08:30:00 13/May/2024`. */
const CLOCK_FIRST = /^(\d\d?:\d\d(?::\d\d(?:\.\d+)?)?(?: ?[ap]m)?),? ([^:]{6,20})$/i;
/** As cameras write it: `2024:05:13 08:30:00`. */
const COLON_DATE = /^(\d{4}):(\d\d):(\d\d)(?=[ T]\d)/;
const COMPACT = /^(\d{4})(\d\d)(\d\d)(?:[T _-]?(\d\d)(\d\d)?(\d\d)?(?![\d:]))?/;
const CLOCK =
  /^(?:T|_|:|,?\s*(?:at )?)(?:(上午|下午)\s*)?(\d\d?)([:.时])(\d\d?)(?:(?:\3|分)(\d{1,3})(?:[.,:](\d+))?秒?|分)?\s*(?:([ap]\.?m\.?|上午|下午)\s*)?(.*)/is;
const OFFSET =
  /^(?:UTC|GMT)?\s?([+-])(\d\d?)(?::?(\d\d)|:(\d))?(?:\s+[a-z]{2,5}|\s*\(.*\)|\[.*\])?$/i;
/** What follows the start of a period: its end, with or without a date. */
const PERIOD_END =
  /^(?:[-–—~～/至]|to|bis) ?(?:\d[\d./-]{5,9}[ T])?\d\d?[:.]\d\d(?::\d\d(?:\.\d+)?)?( ?[ap]m)?$/i;
/** The offsets in use west of UTC, which look like the end of a period. */
const WESTERN_OFFSET = /^-(?:(?:0?\d|1[0-2]):00|0?[2349]:30)$/;

/** Whether the meaning of a date depends on the order of day, month and year. */
export function needsOrder(text: string): boolean {
  return !YEAR.test(text) && NUMERIC.test(dateFirst(text));
}

/** The order of a date that does not need one to be read. */
export function evidentOrder(text: string): DateOrder {
  const date = dateFirst(text);
  return YEAR.test(date) ? 'ymd' : /^\d/.test(date) ? 'dmy' : 'mdy';
}

/** The milliseconds since midnight. */
export function msOfDay(localMs: number): number {
  return localMs - Math.floor(localMs / MS_PER_DAY) * MS_PER_DAY;
}

/** Parses a time of day without a date; undefined if the text is not one. */
export function parseTimeOfDay(text: string): DateTime | undefined {
  return text.includes(':') ? withClock(0, text) : undefined;
}

/** Parses a date with an optional time and zone; undefined if the text is not one. */
export function parseDate(text: string, order: DateOrder): DateTime | undefined {
  // Nearly all rows have this form, which needs one match instead of three.
  const iso = scanIsoTime(text, 'plain');
  if (iso !== undefined) return Number.isNaN(iso.localMs) ? undefined : iso;
  const date = dateFirst(text).replace(YEAR_LAST, '$1 $3 $2');
  const rest = (match: RegExpExecArray): string => date.slice(match[0].length);
  let m = YEAR_FIRST.exec(date) ?? COLON_DATE.exec(date);
  if (m !== null) return withClock(midnight(m[1]!, m[2]!, m[3]!), rest(m));
  m = NUMERIC.exec(date);
  if (m !== null) {
    const [a, b, c] = [m[1]!, m[3]!, m[4]!];
    if (order === 'ymd') return c.length > 2 ? undefined : withClock(midnight(a, b, c), rest(m));
    return withClock(order === 'dmy' ? midnight(c, b, a) : midnight(c, a, b), rest(m));
  }
  m = DAY_FIRST.exec(date);
  if (m !== null) return withClock(midnight(m[3]!, m[2]!, m[1]!), rest(m));
  m = MONTH_FIRST.exec(date);
  if (m !== null) return withClock(midnight(m[3]!, m[1]!, m[2]!), rest(m));
  m = COMPACT.exec(date);
  if (m === null) return undefined;
  const clock = m[4] === undefined ? '' : ` ${m[4]}:${m[5] ?? '00'}:${m[6] ?? '00'}`;
  return withClock(midnight(m[1]!, m[2]!, m[3]!), clock + rest(m));
}

/** Two-digit years are 1970 to 2069. */
export function fullYear(digits: string): number {
  const year = Number(digits);
  return digits.length > 2 ? year : year + (year < 70 ? 2000 : 1900);
}

/** Removes a weekday, and moves a leading time of day behind the date. */
function dateFirst(text: string): string {
  const hasClockFirst = text[1] === ':' || text[2] === ':';
  return (hasClockFirst ? text.replace(CLOCK_FIRST, '$2 $1') : text).replace(WEEKDAY, '');
}

/** Milliseconds since 1970, or NaN. */
function midnight(yearText: string, monthText: string, dayText: string): number {
  if (yearText.length < 2) return NaN;
  const year = fullYear(yearText);
  let month = Number(monthText);
  if (Number.isNaN(month))
    month = MONTHS.findIndex((name) => name.startsWith(monthText.toLowerCase())) + 1;
  const day = Number(dayText);
  return isCivilDate(year, month, day) ? daysFromCivil(year, month, day) * MS_PER_DAY : NaN;
}

function withClock(dayMs: number, text: string): DateTime | undefined {
  if (Number.isNaN(dayMs)) return undefined;
  if (text === '') return { localMs: dayMs, fraction: '', offsetMs: undefined };
  const match = CLOCK.exec(text);
  if (match === null) return undefined;
  const [
    ,
    leadingHalf,
    hourText,
    ,
    minuteText,
    secondText,
    fraction = '',
    half = leadingHalf,
    rest = '',
  ] = match;
  let hour = Number(hourText);
  const [minute, second] = [Number(minuteText), Number(secondText ?? 0)];
  if (half !== undefined) {
    const isAfternoon = /^[p下]/i.test(half);
    if (hour > (isAfternoon ? 23 : 12)) return undefined;
    hour = (hour % 12) + (isAfternoon ? 12 : 0);
  }
  const isEndOfDay = hour === 24 && minute === 0 && second === 0;
  if ((hour > 23 && !isEndOfDay) || minute > 59 || second > 61) return undefined;
  const localMs = dayMs + (hour * 3600 + minute * 60 + second) * 1000;
  const offsetMs = zoneOffset(rest);
  const end = PERIOD_END.exec(rest);
  // Both ends of a period are written alike, so `05:00:00-06:00` has an offset.
  const mayBePeriod =
    end !== null &&
    (end[1] === undefined) === (half === undefined) &&
    (secondText === undefined || Number.isNaN(offsetMs));
  if (mayBePeriod && !WESTERN_OFFSET.test(rest))
    return { localMs, fraction, offsetMs: undefined, mayBePeriod };
  return Number.isNaN(offsetMs) ? undefined : { localMs, fraction, offsetMs, mayBePeriod };
}

/** Undefined for no zone, NaN for an invalid one. Abbreviations such as CST are ambiguous and so invalid. */
function zoneOffset(text: string): number | undefined {
  if (text === '') return undefined;
  if (/^(?:Z|UTC|GMT)$/i.test(text)) return 0;
  const match = OFFSET.exec(text);
  if (match === null) return NaN;
  const [hours, minutes] = [Number(match[2]), Number(match[3] ?? match[4] ?? 0)];
  if (hours > 24 || minutes > 59) return NaN;
  return (match[1] === '-' ? -1 : 1) * (hours * 60 + minutes) * 60_000;
}
