/** The columns of a file that may be its timestamp, in the order that their contents and names suggest. */
import type { ImportOptions } from '../options.ts';
import type { CsvRecord } from '../read/record-reader.ts';
import { hintsAtTime, isTimeName } from '../values/field-kind.ts';
import { partsOf, type FileColumn, type TimeSource } from './file-columns.ts';
import { finerTimes, type PossibleTime } from './finer-times.ts';
import { isEvent, isSecondary } from './time-names.ts';
import { clockOf, halfOfDay, timeInNumbers } from './time-parts.ts';

/** One possible choice of the columns that make up the timestamp. */
export interface TimeCandidate extends PossibleTime {
  /** The time of an earlier candidate, if this one adds a time of day or a fraction to it. */
  readonly coarser: TimeSource | undefined;
}

/**
 * What a column holds. An `instant` is a date with a time of day, an `epoch` is a number that looks
 * like a time, and any other `number` counts only with the option `time_unit`.
 */
type Content = 'instant' | 'day' | 'epoch' | 'number';
/**
 * What a column's name suggests: `time` is named, `updated_at` is secondary (the time of something
 * other than the reading), and `x` is unnamed.
 */
type Naming = 'named' | 'secondary' | 'unnamed';
type Kind = `${Naming} ${Content}`;

/** The likeliest timestamps first. Within a rank, the first column leads. */
const RANKS: readonly (readonly Kind[])[] = [
  ['named instant'],
  ['named day'],
  ['named epoch'],
  // Dates are times whatever their name, so a name such as `updated_at` only lowers their rank.
  ['unnamed instant'],
  ['secondary instant'],
  ['unnamed day', 'named number'],
  ['secondary day'],
  // Numbers may be serial numbers, so even a name such as `updated_at` raises their rank.
  ['secondary epoch'],
  ['unnamed epoch'],
  ['secondary number'],
  ['unnamed number'],
];

/** A file may have thousands of columns of times. */
const MAX_CANDIDATES = 32;

/** The candidates among these columns, each followed by its finer forms. Empty if none has times. */
export function timeCandidates(
  columns: readonly FileColumn[],
  sample: readonly CsvRecord[],
  options: ImportOptions,
): TimeCandidate[] {
  const candidates: TimeCandidate[] = [];
  const add = (time: TimeSource, isDoubtful: boolean): void => {
    candidates.push({ time, isDoubtful, coarser: undefined });
    for (const finer of finerTimes(time, columns, sample))
      candidates.push({ ...finer, isDoubtful: isDoubtful || finer.isDoubtful, coarser: time });
  };
  for (const source of rankedColumns(columns, options)) {
    if (candidates.length >= MAX_CANDIDATES) break;
    const isDoubtful = candidates.length > 0 && isBareNumber(source);
    // Serial numbers have as many digits as times, but are seldom in order.
    if (isDoubtful && !isSortedEpoch(source, sample)) continue;
    const clock = clockOf(source, columns);
    add({ source, clock, suffix: halfOfDay(clock ?? source, columns) }, isDoubtful);
  }
  const numbers = timeInNumbers(columns);
  if (numbers !== undefined) add(numbers, false);
  return candidates;
}

/** Whether a candidate consists of `date` and a column that is certainly its time of day. */
export function completes({ coarser, isDoubtful }: TimeCandidate, date: TimeSource): boolean {
  return !isDoubtful && coarser?.source === date.source;
}

/** The value of the option `time` that selects these columns. */
export function timeOption(time: TimeSource): string {
  return partsOf(time)
    .map(({ name }) => name)
    .join();
}

/** The columns that may hold times, in the order of `RANKS`. */
function rankedColumns(columns: readonly FileColumn[], options: ImportOptions): FileColumn[] {
  const byRank = RANKS.map((): FileColumn[] => []);
  for (const column of columns) {
    const content = contentOf(column, columns, options);
    if (content === undefined) continue;
    const kind: Kind = `${namingOf(column)} ${content}`;
    const rank = RANKS.findIndex((kinds) => kinds.includes(kind));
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

/** Whether neither the values nor the name say that a column has times. */
function isBareNumber({ heading, profile }: FileColumn): boolean {
  if (profile.isDate || isTimeName(heading)) return false;
  return profile.epochUnit === undefined || !(isSecondary(heading) || hintsAtTime(heading));
}

function isSortedEpoch({ index, profile }: FileColumn, sample: readonly CsvRecord[]): boolean {
  if (profile.epochUnit === undefined && !profile.isCompactDate) return false;
  let rises = 0;
  let falls = 0;
  let previous = NaN;
  for (const { fields } of sample) {
    const number = Number(fields[index] ?? NaN);
    if (number > previous) rises++;
    if (number < previous) falls++;
    previous = number;
  }
  return rises === 0 || falls === 0;
}
