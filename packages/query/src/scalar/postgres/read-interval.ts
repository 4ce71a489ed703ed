/** Reads intervals: `1 mon -2 days 03:04:05.6`, `2 hours ago`, `1-6` and ISO 8601's `P1DT2H`. */
import { roundToEven } from '../../types/round-to-even.ts';
import {
  DAYS_PER_MONTH,
  Interval,
  US_PER_DAY,
  US_PER_HOUR,
  US_PER_MINUTE,
  US_PER_SECOND,
} from '../../types/interval.ts';

type Unit = readonly [field: 'months' | 'days' | 'micros', size: number, spellings: string];

/** The spellings include the letters of TDnode's durations. */
const UNITS = {
  microsecond: ['micros', 1, 'u us usec usecond'],
  millisecond: ['micros', 1000, 'a ms msec msecond'],
  second: ['micros', US_PER_SECOND, 's sec'],
  minute: ['micros', US_PER_MINUTE, 'm min'],
  hour: ['micros', US_PER_HOUR, 'h hr'],
  day: ['days', 1, 'd'],
  week: ['days', 7, 'w'],
  month: ['months', 1, 'n mon'],
  year: ['months', 12, 'y yr'],
  decade: ['months', 120, 'dec'],
  century: ['months', 1200, 'c cent centuries'],
  millennium: ['months', 12_000, 'mil millennia'],
} as const satisfies Record<string, Unit>;

export type UnitName = keyof typeof UNITS;

const BY_SPELLING: ReadonlyMap<string, UnitName> = new Map(
  Object.entries(UNITS).flatMap(([name, [, , spellings]]) =>
    [name, ...spellings.split(' ')].map((word) => [word, name as UnitName]),
  ),
);

const MAX_LENGTH = 256;
const CLOCK = /^([+-]?)(\d+):([0-5]?\d)(?::([0-5]?\d(?:\.\d+)?))?$/;
const YEARS_AND_MONTHS = /^([+-]?)(\d+)-(0?\d|1[01])$/;
const ISO_DATE_UNITS: Readonly<Record<string, UnitName>> = {
  y: 'year',
  m: 'month',
  w: 'week',
  d: 'day',
};

/** The unit that a word in lower case names, also in the plural. */
export function unitNamed(word: string): UnitName | undefined {
  const singular = word.length > 2 && word.endsWith('s') ? word.slice(0, -1) : word;
  return BY_SPELLING.get(word) ?? BY_SPELLING.get(singular);
}

/** Adds so many of a unit. A fraction goes to the next smaller field. */
export function addUnits(interval: Interval, amount: number, unit: UnitName): Interval {
  const [field, size] = UNITS[unit];
  const fraction = (amount % 1) * size;
  interval[field] += Math.trunc(amount) * size;
  if (unit === 'month') return addUnits(interval, fraction * DAYS_PER_MONTH, 'day');
  if (field !== 'days') interval[field] += roundToEven(fraction);
  else {
    interval.days += Math.trunc(fraction);
    interval.micros += roundToEven((fraction % 1) * US_PER_DAY);
  }
  return interval;
}

/** Undefined if the text is no interval. The result may be out of range. */
export function readInterval(written: string): Interval | undefined {
  if (written.length > MAX_LENGTH) return undefined;
  const words = wordsOf(written.toLowerCase());
  const isNegated = words.at(-1) === 'ago';
  if (isNegated) words.pop();
  if (words.length === 0) return undefined;

  const interval = new Interval();
  for (let at = 0; at < words.length; at++) {
    if (addCompound(interval, words[at]!)) continue;
    const amount = Number(words[at]);
    const next = words[at + 1];
    // A number without a unit counts seconds at the end, and days before a clock.
    const implied = next === undefined ? 'second' : CLOCK.test(next) ? 'day' : undefined;
    const unit = implied ?? unitNamed(words[++at]!);
    if (unit === undefined || Number.isNaN(amount)) return undefined;
    // A later term could hide that this one has lost digits.
    if (!addUnits(interval, amount, unit).isInRange) return interval;
  }
  return isNegated ? interval.set(-interval.months, -interval.days, -interval.micros) : interval;
}

/** The numbers and units of either notation. */
function wordsOf(text: string): string[] {
  const words: string[] = text.match(/[+-]?[\d.][\d.:-]*|[a-z]+|[^\s@,]/g) ?? [];
  if (words[0] !== 'p' && words[0] !== 'pt') return words;
  const parts: string[] =
    text
      .trim()
      .slice(1)
      .match(/-?[\d.]+|./g) ?? [];
  const timeAt = parts.includes('t') ? parts.indexOf('t') : parts.length;
  const date = parts.slice(0, timeAt).map((part) => ISO_DATE_UNITS[part] ?? part);
  const endsInUnit = /[a-z]/.test(parts.at(-1) ?? '');
  return endsInUnit ? [...date, ...parts.slice(timeAt + 1)] : [];
}

/** Adds `hours:minutes:seconds` or `years-months`; false for any other word. */
function addCompound(interval: Interval, word: string): boolean {
  const clock = CLOCK.exec(word);
  const [, sign, ...amounts] = clock ?? YEARS_AND_MONTHS.exec(word) ?? [];
  const units: readonly UnitName[] =
    clock === null ? ['year', 'month'] : ['hour', 'minute', 'second'];
  for (const [i, amount] of amounts.entries())
    addUnits(interval, Number(`${sign}${amount ?? 0}`), units[i]!);
  return sign !== undefined;
}
