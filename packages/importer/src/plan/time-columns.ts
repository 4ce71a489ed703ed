/** Chooses the timestamp among the columns of a file. */
import type { ImportOptions } from '../options.ts';
import { isTimeName } from '../values/field-kind.ts';
import { columnNamed, partsOf, type FileColumn, type TimeSource } from './file-columns.ts';
import { Certainty, certaintyOf, isEvent, isSecondary } from './time-names.ts';
import { clockOf, halfOfDay, listedTime, timeInNumbers, unusedClockNotes } from './time-parts.ts';

/** The chosen columns, and notes that name the alternatives. */
export interface TimeChoice extends TimeSource {
  readonly notes: readonly string[];
}

/**
 * What a column holds. An `instant` is a date with a time of day, an `epoch` is a number that looks
 * like a time, and any other `number` counts only with the option `time_unit`.
 */
type Content = 'instant' | 'day' | 'epoch' | 'number';
/** What its name suggests: `time` is named, `updated_at` is secondary, and `x` is unnamed. */
type Naming = 'named' | 'secondary' | 'unnamed';
type Candidate = `${Naming} ${Content}`;

/** The likeliest timestamps first. Within a rank, the first column wins. */
const RANKS: readonly (readonly Candidate[])[] = [
  ['named instant'],
  ['named day'],
  ['named epoch'],
  // A date is a time whatever its name, so a secondary name counts against it.
  ['unnamed instant'],
  ['secondary instant'],
  ['unnamed day', 'named number'],
  ['secondary day'],
  // A number may be a serial number, so even a secondary name counts for it.
  ['secondary epoch'],
  ['unnamed epoch'],
  ['secondary number'],
  ['unnamed number'],
];

/** A few repeated times, as when clocks go back, are no reason to take another column. */
const MIN_GAIN = 1.1;

/** The columns that the option `time` names, else the likeliest; undefined if none has times. */
export function findTime(
  columns: readonly FileColumn[],
  options: ImportOptions,
): TimeChoice | undefined {
  const listed = options.time?.map((name) => columnNamed(columns, name, 'time')) ?? [];
  if (listed.length > 0) return { ...listedTime(listed, columns, options.time_format), notes: [] };

  const ranked = rankedColumns(columns, options);
  let [source] = ranked;
  if (source === undefined) {
    const numbers = timeInNumbers(columns);
    return numbers && { ...numbers, notes: [] };
  }
  const rivals = ranked.filter(({ profile, heading }) => profile.isDate || isTimeName(heading));
  for (const other of rivals) if (displaces(other, source, columns)) source = other;

  const clock = clockOf(source, columns);
  const notes = rivalNotes(source, rivals, columns);
  if (clock === undefined) notes.push(...unusedClockNotes(source, columns));
  return { source, clock, suffix: halfOfDay(clock ?? source, columns), notes };
}

/** The columns that may hold times, in the order of `RANKS`. */
function rankedColumns(columns: readonly FileColumn[], options: ImportOptions): FileColumn[] {
  const byRank = RANKS.map((): FileColumn[] => []);
  for (const column of columns) {
    const content = contentOf(column, columns, options);
    if (content === undefined) continue;
    const candidate: Candidate = `${namingOf(column)} ${content}`;
    const rank = RANKS.findIndex((candidates) => candidates.includes(candidate));
    byRank[rank]!.push(column);
  }
  return byRank.flat();
}

function contentOf(
  column: FileColumn,
  all: readonly FileColumn[],
  options: ImportOptions,
): Content | undefined {
  const { profile } = column;
  if (profile.isDate)
    return profile.hasClock || clockOf(column, all) !== undefined ? 'instant' : 'day';
  if (profile.isCompactDate || profile.epochUnit !== undefined) return 'epoch';
  const numbers = Math.max(profile.pointNumbers, profile.commaNumbers);
  const isNumeric = numbers > 0 && numbers * 2 >= profile.values;
  return isNumeric && options.time_unit !== undefined ? 'number' : undefined;
}

function namingOf({ heading, profile }: FileColumn): Naming {
  if (isSecondary(heading)) return 'secondary';
  return isTimeName(heading) || (profile.isDate && isEvent(heading)) ? 'named' : 'unnamed';
}

/**
 * Whether `other` is the timestamp although it ranks after `chosen`, under which rows would share a
 * time and be lost. More distinct times alone do not decide: devices that report at the same `time`
 * may each have their own `updated_at`.
 */
function displaces(other: FileColumn, chosen: FileColumn, all: readonly FileColumn[]): boolean {
  const otherTimes = distinctTimes(other, all);
  const chosenTimes = distinctTimes(chosen, all);
  const otherCertainty = certaintyOf(other.heading);
  const chosenCertainty = certaintyOf(chosen.heading);
  // InfluxDB's `_time` must beat `_start` even in an export of one row.
  if (otherCertainty === Certainty.plain && chosenCertainty === Certainty.none)
    return otherTimes >= chosenTimes;
  if (otherTimes < chosenTimes * MIN_GAIN) return false;
  if (otherCertainty !== chosenCertainty) return otherCertainty > chosenCertainty;
  // The names are equally clear. Files tend to begin with the timestamp, and it is seldom constant.
  if (other.index < chosen.index) return true;
  return chosenTimes === 1 && !isSecondary(other.heading);
}

/** An estimate of the different timestamps that a column gives, with its time of day. */
function distinctTimes(column: FileColumn, all: readonly FileColumn[]): number {
  const { distinctValues, values } = column.profile;
  const timesPerValue = clockOf(column, all)?.profile.distinctValues ?? 1;
  return Math.min(values, distinctValues * timesPerValue);
}

/** Names the best alternative to the chosen column. */
function rivalNotes(
  chosen: FileColumn,
  rivals: readonly FileColumn[],
  all: readonly FileColumn[],
): string[] {
  const source = rivals.find((other) => other !== chosen);
  const rival = source === undefined ? timeInNumbers(all) : { source, clock: clockOf(source, all) };
  if (rival === undefined) return [];
  const names = partsOf(rival).map(({ name }) => name);
  return [
    `the timestamp is column ${chosen.name}, not ${rival.source.name}; time='${names.join()}' overrides this`,
  ];
}
