/** Finds the columns of a file that make up the timestamp. */
import type { ImportOptions } from '../options.ts';
import { spaced } from '../time/header-hints.ts';
import { isTimeName } from '../values/field-kind.ts';
import { columnNamed, partsOf, type FileColumn, type TimeSource } from './file-columns.ts';

/** The chosen columns, and notes that name the alternatives. */
export interface TimeChoice extends TimeSource {
  readonly notes: readonly string[];
}

const READING = /\b(?:measured|observed|recorded|sampled|logged|start|begin|from)\b/i;
/** When a row was handled, or its period ended. */
const SECONDARY =
  /\b(?:updat|modif|creat|insert|receiv|upload|export|import|ingest|sync|install|calibrat|expir|(?:end|until)\b)|更新|修改|创建|入库|上传|结束/i;
const CLOCK =
  /\b(?:time(?:stamp)?|clock|hour|(?:uhr)?zeit|tijd(?:stip)?|tid|heure|hora|ora|start|from|von|period|interval|utc|gmt|hh:?mm)\b|时间|时刻|时段|時間|時刻|время/i;
const NOT_CLOCK =
  /\b(?:hours|run(?:ning|time)?|duration|elapsed|total|spent|(?:up|down|on|idle|operating|sleep) ?time|peak|max|sunrise|sunset)\b|dauer|laufzeit|时长|运行/i;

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
  const [source, ...others] = columns
    .map((column) => ({ column, score: scoreOf(column, columns, options) }))
    .filter(({ score }) => score > 0)
    .sort((a, b) => b.score - a.score)
    .map(({ column }) => column);
  if (source === undefined) return undefined;
  const notes: string[] = [];
  const rival = others.find(({ profile, heading }) => profile.isDate || isTimeName(heading));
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
  return isTimeName(heading) || (profile.isDate && READING.test(words)) ? score + 2 : score;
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
