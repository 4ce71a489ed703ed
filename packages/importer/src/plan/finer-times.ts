/**
 * Finds the *finer forms* of a time: the time with further columns, such as an hour or
 * milliseconds, whose values alone do not show that they belong to it.
 */
import type { CsvRecord } from '../read/record-reader.ts';
import { fieldKind } from '../values/field-kind.ts';
import { TimePattern } from '../values/time-pattern.ts';
import { digitClockOf } from './digit-clock.ts';
import { fieldOf, partsOf, type FileColumn, type TimeSource } from './file-columns.ts';
import { clockNaming, isClockName } from './time-names.ts';
import { belongsElsewhere, halfOfDay, isHour, isMilliseconds, timesOfDay } from './time-parts.ts';

/** The columns of a time, and how sure their meaning is. */
export interface PossibleTime {
  readonly time: TimeSource;
  /**
   * One of the columns may mean something else. Such a time is suggested to the user, but never
   * chosen automatically.
   */
  readonly isDoubtful: boolean;
  /** Only the option `time_format` can say how it is read. */
  readonly needsPattern?: boolean;
}

/** The columns that may follow an hour. Anywhere else, `min` is a minimum. */
const AFTER_HOUR = [/^(?:min(?:ute)?|m[imn]|分钟?)$/i, /^(?:sec(?:ond)?|ss|sekunde|秒)$/i];
const DAY_FORMAT = 'YYYY MM DD';
const HOUR_FORMAT = 'YYYY MM DD HH24';
const LAST_HOUR = 24;
const LAST_MINUTE = 59;
const MIN_VALID_SHARE = 0.9;
/** Only this many columns of times of day are tried, those nearest to the date. */
const MAX_CLOCKS = 3;
const EXAMINED_ROWS = 20;

/** The finer forms of a time, the likeliest first. */
export function finerTimes(
  time: TimeSource,
  columns: readonly FileColumn[],
  sample: readonly CsvRecord[],
): PossibleTime[] {
  const parts = partsOf(time);
  const free = columns.filter(
    (column) => !parts.includes(column) && !belongsElsewhere(column, time.source, columns),
  );
  const finer = [
    ...withDigitClock(time, free, sample),
    ...withHour(time, free, sample),
    ...withMinute(time, free, sample),
    ...withOtherClock(time, free),
  ].filter((one) => isReadable(one.time, sample));
  if (finer.length === 0) finer.push(...withUnreadClock(time, free));
  const finest = finer.find(({ isDoubtful }) => !isDoubtful)?.time ?? time;
  return [...finer, ...withMilliseconds(finest, free, sample)];
}

/**
 * Whether the joined fields are a valid time in any of the first rows. That fails, for example, if
 * a time of day is appended to a date that is already written with `00:00`.
 */
function isReadable(time: TimeSource, sample: readonly CsvRecord[]): boolean {
  return sample.slice(0, EXAMINED_ROWS).some(({ fields }) => {
    const field = fieldOf(time, fields) ?? '';
    return fieldKind(time.pattern?.rewrite(field) ?? field) === 'date';
  });
}

/** Adds a time of day without separators, as in `20240304,093500`. */
function withDigitClock(
  { source, clock }: TimeSource,
  free: readonly FileColumn[],
  sample: readonly CsvRecord[],
): PossibleTime[] {
  if (!source.profile.isDay || clock !== undefined) return [];
  const finer: PossibleTime[] = [];
  for (const column of free) {
    const naming = clockNaming(column.heading);
    const isNeighbour = Math.abs(column.index - source.index) === 1;
    if (naming === 'denied' || (naming !== 'plain' && !isNeighbour)) continue;
    const digits = digitClockOf(column, sample);
    // Unless the column is named like a time of day, its digits must show that it is no
    // measurement.
    if (digits === undefined || (!digits.isEvident && !isClockName(column.heading))) continue;
    finer.push({
      time: { source, clock: column, clockDigits: digits.count },
      isDoubtful: naming === 'none' || !digits.isEvident,
    });
  }
  return finer;
}

/** `2024-03-04,9` under `Date,Hour`, perhaps with a minute and a second. */
function withHour(
  { source, clock }: TimeSource,
  free: readonly FileColumn[],
  sample: readonly CsvRecord[],
): PossibleTime[] {
  if (!source.profile.isDay || clock !== undefined) return [];
  const hour = free.find((column) => isHour(column) && staysWithin(column, LAST_HOUR, sample));
  if (hour === undefined) return [];
  const others = [hour, ...partsAfterHour(hour, free, sample)];
  return [{ time: { source, others, hasBareHour: true }, isDoubtful: false }];
}

/** Adds the minute, and perhaps the second, to `Year,Month,Day,Hour`. */
function withMinute(
  { source, others = [], pattern }: TimeSource,
  free: readonly FileColumn[],
  sample: readonly CsvRecord[],
): PossibleTime[] {
  if (pattern?.format !== HOUR_FORMAT) return [];
  const later = partsAfterHour(others.at(-1)!, free, sample);
  if (later.length === 0) return [];
  const format = [HOUR_FORMAT, ...['MI', 'SS'].slice(0, later.length)].join(' ');
  const time = { source, others: [...others, ...later], pattern: new TimePattern(format) };
  return [{ time, isDoubtful: false }];
}

/** A column of values such as `07:45` that its name and place do not tie to the date. */
function withOtherClock({ source }: TimeSource, free: readonly FileColumn[]): PossibleTime[] {
  return timesOfDay(source, free)
    .filter(({ heading }) => clockNaming(heading) !== 'denied')
    .slice(0, MAX_CLOCKS)
    .map((clock) => ({
      time: { source, clock, suffix: halfOfDay(clock, free) },
      isDoubtful: true,
    }));
}

/** A column that follows a date and is named like its clock, but has values of no known form. */
function withUnreadClock(time: TimeSource, free: readonly FileColumn[]): PossibleTime[] {
  const isDay =
    time.pattern === undefined ? time.source.profile.isDay : time.pattern.format === DAY_FORMAT;
  if (!isDay || time.clock !== undefined) return [];
  const parts = partsOf(time);
  const last = Math.max(...parts.map(({ index }) => index));
  const next = free.find(({ index }) => index === last + 1);
  if (next === undefined || next.profile.isDate || !isClockName(next.heading)) return [];
  const others = [...parts.slice(1), next];
  return [{ time: { source: time.source, others }, isDoubtful: true, needsPattern: true }];
}

/** Adds a column of milliseconds. That is always doubtful, since `ms` may also be a duration. */
function withMilliseconds(
  time: TimeSource,
  free: readonly FileColumn[],
  sample: readonly CsvRecord[],
): PossibleTime[] {
  const milliseconds = free.find(isMilliseconds);
  if (milliseconds === undefined || !risesWithin(time, milliseconds, sample)) return [];
  return [{ time: { ...time, milliseconds }, isDoubtful: true }];
}

function partsAfterHour(
  hour: FileColumn,
  free: readonly FileColumn[],
  sample: readonly CsvRecord[],
): FileColumn[] {
  const parts: FileColumn[] = [];
  for (const name of AFTER_HOUR) {
    const next = free.find(({ index }) => index === hour.index + parts.length + 1);
    if (next === undefined || !name.test(next.heading)) break;
    if (!staysWithin(next, LAST_MINUTE, sample)) break;
    parts.push(next);
  }
  return parts;
}

/**
 * Whether a column has integers from 0 to `last`. A few may be larger, as on a day when clocks
 * change.
 */
function staysWithin(column: FileColumn, last: number, sample: readonly CsvRecord[]): boolean {
  const { index, profile } = column;
  if (profile.integers < profile.pointNumbers || profile.hasNegative) return false;
  const numbers = sample.map(({ fields }) => Number(fields[index] ?? NaN)).filter(Number.isFinite);
  const within = numbers.filter((number) => number <= last);
  return within.length > 0 && within.length >= numbers.length * MIN_VALID_SHARE;
}

/** Whether a column never falls from one row to the next while the time stays the same. */
function risesWithin(
  time: TimeSource,
  { index }: FileColumn,
  sample: readonly CsvRecord[],
): boolean {
  const parts = partsOf(time);
  return sample.every(({ fields }, at) => {
    const before = sample[at - 1]?.fields;
    if (before === undefined || parts.some((part) => before[part.index] !== fields[part.index]))
      return true;
    return Number(fields[index]) >= Number(before[index]);
  });
}
