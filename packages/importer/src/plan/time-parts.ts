/** Finds the other columns of a time that is spread over several. */
import { ImportError, shown } from '../import-error.ts';
import type { CsvRecord } from '../read/record-reader.ts';
import { parseDate } from '../values/dates.ts';
import { TimePattern } from '../values/time-pattern.ts';
import { digitClockOf } from './digit-clock.ts';
import { fieldOf, partsOf, type FileColumn, type TimeSource } from './file-columns.ts';
import {
  MILLISECONDS_NAME,
  PART_NAMES,
  clockNaming,
  isClockName,
  isPlainDate,
} from './time-names.ts';

/** A date, a time of day, and AM or PM or an offset. */
const MAX_JOINED = 3;
/** Year, month and day. */
const DATE_PARTS = 3;
/** From the year to the fraction, with AM or PM and an offset. */
const MAX_PARTS = 9;
const EXAMINED_ROWS = 20;

/** How the columns that the option `time` lists make up a time. Throws ImportError. */
export function listedTime(
  listed: readonly FileColumn[],
  all: readonly FileColumn[],
  sample: readonly CsvRecord[],
  pattern: TimePattern | undefined,
): TimeSource {
  const milliseconds = listed.slice(1).find(isMilliseconds);
  if (pattern === undefined && milliseconds !== undefined) {
    const rest = listed.filter((column) => column !== milliseconds);
    return { ...listedTime(rest, all, sample, undefined), milliseconds };
  }
  const [source, ...others] = listed as [FileColumn, ...FileColumn[]];
  if (pattern !== undefined) return { source, others, pattern };
  const numbers = timeInNumbers(listed);
  if (numbers?.others?.length === others.length) return numbers;
  const [clock, suffix] = others;
  if (clock !== undefined && isHour(clock) && others.every(hasIntegers))
    return { source, others, hasBareHour: true };
  if (listed.length > MAX_JOINED)
    throw new ImportError(
      `option time: these ${listed.length} columns need a pattern, such as time_format='YYYY MM DD HH24 MI'`,
    );
  const clockDigits =
    clock && source.profile.isDay ? digitClockOf(clock, sample)?.count : undefined;
  return { source, clock, clockDigits, suffix: suffix ?? halfOfDay(clock ?? source, all) };
}

/** The columns named year, month, day and so on, if there are at least these three. */
export function timeInNumbers(columns: readonly FileColumn[]): TimeSource | undefined {
  const parts: FileColumn[] = [];
  for (const name of Object.values(PART_NAMES)) {
    const part = columns.find((column) => name.test(column.heading) && hasIntegers(column));
    if (part === undefined) break;
    parts.push(part);
  }
  if (parts.length < DATE_PARTS) return undefined;
  // Another column has times of day. Without it, all rows of a day would get the same timestamp.
  if (parts.length === DATE_PARTS && columns.some(hasTimesOfDay)) return undefined;
  const format = Object.keys(PART_NAMES).slice(0, parts.length).join(' ');
  return { source: parts[0]!, others: parts.slice(1), pattern: new TimePattern(format) };
}

/** The names of the adjacent columns that match a pattern in most of the first rows. Throws ImportError. */
export function columnsMatching(
  pattern: TimePattern,
  columns: readonly FileColumn[],
  sample: readonly CsvRecord[],
): string[] {
  const rows = sample.slice(0, EXAMINED_ROWS);
  const matches: string[][] = [];
  for (const [start, source] of columns.entries()) {
    for (let end = start + 1; end <= Math.min(start + MAX_PARTS, columns.length); end++) {
      const others = columns.slice(start + 1, end);
      const times = rows.map(({ fields }) =>
        pattern.rewrite(fieldOf({ source, others }, fields) ?? ''),
      );
      const valid = times.filter(
        (time) => time !== undefined && parseDate(time, 'ymd') !== undefined,
      );
      if (valid.length * 2 >= rows.length)
        matches.push([source, ...others].map(({ name }) => name));
    }
  }
  const [first, second] = matches;
  if (first === undefined)
    throw new ImportError(
      `no adjacent columns match time_format='${pattern.format}' in most of the first rows, which begin with ${shown(rows[0]?.fields.join() ?? '')}; correct it, or list the columns with time='<column>,…'`,
    );
  if (second !== undefined)
    throw new ImportError(
      `several columns match time_format: set time='${first.join()}' or time='${second.join()}'`,
    );
  return first;
}

/** The column with AM and PM for times that lack them: a neighbour, or one that is named so. */
export function halfOfDay(
  time: FileColumn,
  columns: readonly FileColumn[],
): FileColumn | undefined {
  if (!time.profile.mayLackHalfOfDay) return undefined;
  return columns.find(
    (column) =>
      column.profile.halvesOfDay * 2 > column.profile.values &&
      (distance(column, time) === 1 || /am.{0,4}pm|meridi/i.test(column.heading)),
  );
}

/**
 * Finds the column with the time of day for a date. A value such as `07:45` may also be a duration,
 * so the column's name or position must support it.
 */
export function clockOf(date: FileColumn, columns: readonly FileColumn[]): FileColumn | undefined {
  // If dates repeat, something else must tell the rows apart.
  const needsClock = date.profile.hasEqualNeighbours;
  return timesOfDay(date, columns).find((column) => {
    if (belongsElsewhere(column, date, columns)) return false;
    const isNeighbour = distance(column, date) === 1;
    switch (clockNaming(column.heading)) {
      case 'plain':
        return true;
      case 'partial':
        return isNeighbour || needsClock;
      case 'none':
        return isNeighbour && (needsClock || column.heading === '');
      case 'denied':
        return false;
    }
  });
}

/** Whether a clock directly follows another column named `Date`, and so is the time of day of that one. */
export function belongsElsewhere(
  clock: FileColumn,
  date: FileColumn,
  columns: readonly FileColumn[],
): boolean {
  const before = columns.find(({ index }) => index === clock.index - 1);
  if (before === undefined || before === date) return false;
  return before.profile.isDay && isPlainDate(before.heading);
}

/** Points out a column that may be the time of day of a date for which `clockOf` finds none. */
export function unusedClockNotes(date: FileColumn, columns: readonly FileColumn[]): string[] {
  if (!date.profile.isDay) return [];
  const [byValues] = timesOfDay(date, columns);
  const byName = columns.find(
    ({ index, heading, profile }) =>
      index === date.index + 1 && !profile.isDate && isClockName(heading),
  );
  const clock = byValues ?? byName;
  if (clock === undefined) return [];
  // Values such as `0800` may be hours and minutes, or a count of either.
  const needsPattern = byValues === undefined && !isHour(clock);
  const remedy = `time='${date.name},${clock.name}'${needsPattern ? ' and time_format' : ''}`;
  return [`column ${clock.name} is not read as the time of day; if it is, set ${remedy}`];
}

/** Names a column that may have the milliseconds of a time that repeats without them. */
export function unusedMillisecondNotes(time: TimeSource, columns: readonly FileColumn[]): string[] {
  const column = columns.find(isMilliseconds);
  if (column === undefined || partsOf(time).includes(column)) return [];
  const names = [...partsOf(time), column].map(({ name }) => name).join();
  return [
    `times repeat, and column ${column.name} is not part of them; if it has their milliseconds, set time='${names}'`,
  ];
}

/** Whether a column is named and filled like the milliseconds of a time. */
export function isMilliseconds(column: FileColumn): boolean {
  const { heading, profile } = column;
  return MILLISECONDS_NAME.test(heading) && hasIntegers(column) && profile.maxBytes <= 3;
}

/** The columns whose values could complete a date: the nearest first, and of two as near, the later. */
export function timesOfDay(date: FileColumn, columns: readonly FileColumn[]): FileColumn[] {
  if (!date.profile.isDay) return [];
  return columns
    .filter(hasTimesOfDay)
    .sort((a, b) => distance(a, date) - distance(b, date) || b.index - a.index);
}

function distance(a: FileColumn, b: FileColumn): number {
  return Math.abs(a.index - b.index);
}

/** Whether a column is named and filled like the hour of a date. */
export function isHour(column: FileColumn): boolean {
  return (
    PART_NAMES.HH24.test(column.heading) && hasIntegers(column) && column.profile.maxBytes <= 2
  );
}

function hasTimesOfDay({ profile }: FileColumn): boolean {
  return profile.timesOfDay > 0 && profile.timesOfDay * 2 >= profile.values;
}

function hasIntegers({ profile }: FileColumn): boolean {
  return profile.integers * 2 > profile.values;
}
