/** Finds the columns of a file that make up the timestamp. */
import type { ImportOptions } from '../options.ts';
import { spaced } from '../time/header-hints.ts';
import { isTimeName } from '../values/field-kind.ts';
import { columnNamed, partsOf, type FileColumn, type TimeSource } from './file-columns.ts';

/** The chosen columns, and notes that name the alternatives. */
export interface TimeChoice extends TimeSource {
  readonly notes: readonly string[];
}

/** A name that says only "time", perhaps with a zone or unit. */
const PLAIN = /^\W*(?:ts|(?:date\W?)?time(?: ?stamp)?)(?:$| ?[([]| (?:utc|[mun]?s)$)/i;
const READING = /\b(?:measured|observed|recorded|sampled|logged)\b/i;
/** The start of a row's own period, or of a batch or query that many rows share. */
const START = /\b(?:start|begin|from)\b/i;
/** When a row was handled, or its period ended. */
const SECONDARY =
  /\b(?:updat|modif|creat|insert|receiv|upload|export|import|ingest|sync|install|calibrat|expir|(?:end|until)\b)|更新|修改|创建|入库|上传|结束/i;
const CLOCK =
  /\b(?:time(?:stamp)?|clock|hour|(?:uhr)?zeit|tijd(?:stip)?|tid|heure|hora|ora|start|from|von|period|interval|utc|gmt|hh:?mm)\b|时间|时刻|时段|時間|時刻|время/i;
const NOT_CLOCK =
  /\b(?:hours|run(?:ning|time)?|duration|elapsed|total|spent|(?:up|down|on|idle|operating|sleep) ?time|peak|max|sunrise|sunset)\b|dauer|laufzeit|时长|运行/i;

/** A few repeated times, as when clocks go back, are no reason to take another column. */
const MIN_GAIN = 1.1;
/** How surely a name denotes the time of each row: `_start`, `start_time`, `sample_time`, `time`. */
const Certainty = { none: 0, weak: 1, likely: 2, plain: 3 } as const;

/** The columns that the option `time` names, else the likeliest; undefined if none has times. */
export function findTime(
  columns: readonly FileColumn[],
  options: ImportOptions,
): TimeChoice | undefined {
  if (options.time !== undefined && options.time.length > 0) {
    const [source, clock, suffix] = options.time.map((name) => columnNamed(columns, name, 'time'));
    return {
      source: source!,
      clock,
      suffix: suffix ?? halfOfDay(clock ?? source!, columns),
      notes: [],
    };
  }
  const ranked = columns
    .map((column) => ({ column, score: scoreOf(column, columns, options) }))
    .filter(({ score }) => score > 0)
    .sort((a, b) => b.score - a.score)
    .map(({ column }) => column);
  const [first] = ranked;
  if (first === undefined) return undefined;
  const rivals = ranked.filter(({ profile, heading }) => profile.isDate || isTimeName(heading));
  let source = first;
  for (const other of rivals) if (displaces(other, source, columns)) source = other;
  const notes: string[] = [];
  const rival = rivals.find((other) => other !== source);
  if (rival !== undefined) {
    const names = partsOf({ source: rival, clock: clockOf(rival, columns) }).map(
      ({ name }) => name,
    );
    notes.push(
      `the timestamp is column ${source.name}, not ${rival.name}; time='${names.join()}' overrides this`,
    );
  }
  const clock = clockOf(source, columns);
  const [unused] =
    clock === undefined ? [...timesOfDay(source, columns), ...namedAsClock(source, columns)] : [];
  if (unused !== undefined)
    notes.push(
      `column ${unused.name} is not read as the time of day; if it is, set time='${source.name},${unused.name}'`,
    );
  return { source, clock, suffix: halfOfDay(clock ?? source, columns), notes };
}

/** The column with AM and PM for times that lack them: a neighbour, or one that is named so. */
export function halfOfDay(
  time: FileColumn,
  columns: readonly FileColumn[],
): FileColumn | undefined {
  if (!time.profile.mayLackHalfOfDay) return undefined;
  return columns.find(
    ({ profile, index, heading }) =>
      profile.halvesOfDay * 2 > profile.values &&
      (Math.abs(index - time.index) === 1 || /am.{0,4}pm|meridi/i.test(heading)),
  );
}

/** Dates rank before numbers, and a name like `time` before others. */
function scoreOf(column: FileColumn, all: readonly FileColumn[], options: ImportOptions): number {
  const { profile, heading } = column;
  const numbers = Math.max(profile.pointNumbers, profile.commaNumbers);
  let score: number;
  if (profile.isDate) score = profile.hasClock || clockOf(column, all) !== undefined ? 3.5 : 3;
  else if (profile.isCompactDate || profile.epochUnit !== undefined) score = 2;
  else if (options.time_unit !== undefined && numbers > 0 && numbers * 2 >= profile.values)
    score = 1;
  else return 0;
  const words = spaced(heading);
  if (SECONDARY.test(words)) return score + (profile.isDate ? -0.25 : 0.5);
  const isEvent = profile.isDate && (READING.test(words) || START.test(words));
  return isTimeName(heading) || isEvent ? score + 2 : score;
}

/**
 * Whether `other` is the timestamp although it ranks after `chosen`, under which rows would share a
 * time and be lost. More distinct times alone do not decide: devices that report at the same `time`
 * may each have their own `updated_at`.
 */
function displaces(other: FileColumn, chosen: FileColumn, all: readonly FileColumn[]): boolean {
  const otherTimes = distinctTimes(other, all);
  const chosenTimes = distinctTimes(chosen, all);
  const lead = certaintyOf(other) - certaintyOf(chosen);
  // InfluxDB's `_time` must beat `_start` even in an export of one row.
  if (lead === Certainty.plain - Certainty.none) return otherTimes >= chosenTimes;
  if (otherTimes < chosenTimes * MIN_GAIN) return false;
  if (lead !== 0) return lead > 0;
  if (other.index < chosen.index) return true;
  return chosenTimes === 1 && !SECONDARY.test(spaced(other.heading));
}

function certaintyOf({ heading }: FileColumn): number {
  const words = spaced(heading);
  if (PLAIN.test(words)) return Certainty.plain;
  if (START.test(words) || SECONDARY.test(words))
    // The `date` within `updated` does not count.
    return isTimeName(words.replace(SECONDARY, '')) ? Certainty.weak : Certainty.none;
  return isTimeName(heading) || READING.test(words) ? Certainty.likely : Certainty.none;
}

/** An estimate of the different timestamps that a column gives, with its time of day. */
function distinctTimes(column: FileColumn, all: readonly FileColumn[]): number {
  const { distinctValues, values } = column.profile;
  const timesPerValue = clockOf(column, all)?.profile.distinctValues ?? 1;
  return Math.min(values, distinctValues * timesPerValue);
}

/** The columns that could complete a date, the nearest first. */
function timesOfDay(date: FileColumn, columns: readonly FileColumn[]): FileColumn[] {
  if (!date.profile.isDay) return [];
  const distance = ({ index }: FileColumn): number => Math.abs(index - date.index - 0.25);
  return columns
    .filter(({ profile }) => profile.timesOfDay > 0 && profile.timesOfDay * 2 >= profile.values)
    .sort((a, b) => distance(a) - distance(b));
}

/** Columns beside a date whose name suggests a time of day, although values such as `0800` do not. */
function namedAsClock(date: FileColumn, columns: readonly FileColumn[]): FileColumn[] {
  if (!date.profile.isDay) return [];
  return columns.filter(
    ({ index, heading, profile }) =>
      index === date.index + 1 && !profile.isDate && CLOCK.exec(heading)?.[0] === heading,
  );
}

/** `07:45` may be a duration. It is the time of day if its name says so, or if the date alone does not tell rows apart. */
function clockOf(date: FileColumn, columns: readonly FileColumn[]): FileColumn | undefined {
  return timesOfDay(date, columns).find(({ heading, index }) => {
    const words = spaced(heading);
    if (NOT_CLOCK.test(words)) return false;
    const name = CLOCK.exec(words)?.[0];
    const { hasEqualNeighbours } = date.profile;
    return Math.abs(index - date.index) === 1
      ? heading === '' || name !== undefined || hasEqualNeighbours
      : name === words || (name !== undefined && hasEqualNeighbours);
  });
}
