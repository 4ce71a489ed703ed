/** What OpenTSDB takes, as points: `/api/put` (JSON) and lines of its telnet protocol. Pure. */
import type { Point } from '../points/add-point.ts';

/** The column of all values. */
const VALUE = 'value';
/** Times beyond this are milliseconds, below it seconds; as the original tells them apart. */
const SECONDS_END = 2 ** 32;

/** A point, or the reason why there is none. */
export function pointOfJson(value: unknown): Point | string {
  if (typeof value !== 'object' || value === null) return 'a point is a JSON object';
  const { metric, timestamp, value: given, tags } = value as Readonly<Record<string, unknown>>;
  if (typeof metric !== 'string' || metric === '') return 'a point needs a metric';
  const number = typeof given === 'string' && given.trim() !== '' ? Number(given) : given;
  if (typeof number !== 'number' || !Number.isFinite(number))
    return `the value of ${metric} is not a number`;
  const time = timeOf(Number(timestamp));
  if (time === undefined)
    return `the timestamp of ${metric} is not a number of seconds or milliseconds`;
  const entries = Object.entries(tags ?? {}).map(([name, tag]): [string, string] => [
    name,
    String(tag),
  ]);
  return point(metric, time, number, entries);
}

/** `put name time value k=v k=v`; undefined for lines that hold no point (`version`, blank ones). */
export function pointOfLine(line: string): Point | string | undefined {
  const [command, metric = '', timestamp, value, ...tags] = line.trim().split(/\s+/u);
  if (command !== 'put')
    return command === '' || command === 'version' ? undefined : `unknown command: ${command}`;
  const time = timeOf(Number(timestamp));
  if (metric === '' || time === undefined || !Number.isFinite(Number(value)))
    return `put: expected a metric, a timestamp and a value: ${line.trim()}`;
  const pairs: [string, string][] = [];
  for (const tag of tags) {
    const equals = tag.indexOf('=');
    if (equals <= 0) return `put: invalid tag: ${tag}`;
    pairs.push([tag.slice(0, equals), tag.slice(equals + 1)]);
  }
  return point(metric, time, Number(value), pairs);
}

function point(
  measurement: string,
  time: number,
  value: number,
  tags: readonly (readonly [string, string])[],
): Point {
  const sorted = tags.filter(([, text]) => text !== '').toSorted(([a], [b]) => (a < b ? -1 : 1));
  return { measurement, tags: sorted, fields: [[VALUE, value]], time };
}

function timeOf(timestamp: number): number | undefined {
  if (!Number.isFinite(timestamp) || timestamp < 0) return undefined;
  return timestamp < SECONDS_END ? timestamp * 1000 : timestamp;
}
