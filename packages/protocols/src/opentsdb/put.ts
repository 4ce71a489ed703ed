/** OpenTSDB's points: the JSON of `/api/put`, and the lines of its telnet protocol. Pure. */
import { isUtf8 } from 'node:buffer';
import { withoutDots, type ReadPoints } from '@tdnode/coordinator';
import { readPoints, type Point } from '../add-point.ts';
import { numberIn } from '../body-text.ts';

/** The column of all values, unless `readMetrics` renames it. */
const VALUE = 'value';
/** As in OpenTSDB, a smaller timestamp is in seconds, and a larger one in milliseconds. */
const SECONDS_END = 2 ** 32;
/** Nanoseconds of the units in TDengine's typed timestamps. */
const UNITS: ReadonlyMap<string, bigint> = new Map([
  ['s', 1_000_000_000n],
  ['ms', 1_000_000n],
  ['us', 1000n],
  ['ns', 1n],
]);

type Members = Readonly<Record<string, unknown>>;

/**
 * A point, or the reason why there is none. A timestamp, value or tag may also be TDengine's
 * `{ "value": …, "type": … }`.
 */
export function pointOfJson(json: unknown): Point | string {
  if (!isObject(json)) return 'a point is a JSON object';
  const { metric, timestamp, tags = null } = json;
  if (typeof metric !== 'string' || metric === '') return 'a point needs a metric';
  const value = finiteNumberIn(untyped(json['value']));
  if (value === undefined) return `the value of ${metric} is not a number`;
  const time = isObject(timestamp) ? typedTime(timestamp) : timeOf(timestamp);
  if (time === undefined)
    return `the timestamp of ${metric} is not a number of seconds or milliseconds`;
  if (tags !== null && !isObject(tags) && !(Array.isArray(tags) && tags.length === 0))
    return `the tags of ${metric} are not a JSON object`;
  const pairs: [string, string][] = [];
  for (const [name, given] of Object.entries(tags ?? {})) {
    const tag = untyped(given);
    if (typeof tag === 'string' || typeof tag === 'number' || typeof tag === 'boolean')
      pairs.push([name, String(tag)]);
    else if (tag !== null) return `tag "${name}" of ${metric} is not a string, number or boolean`;
  }
  return point(metric, time, value, pairs);
}

/** `put name time value k=v k=v`; undefined for lines that hold no point (`version`, blank ones). */
export function pointOfLine(line: string): Point | string | undefined {
  const [command, metric = '', timestamp, given, ...tags] = line.trim().split(/\s+/u);
  if (command !== 'put')
    return command === '' || command === 'version' ? undefined : `unknown command: ${command}`;
  const time = timeOf(timestamp);
  const value = finiteNumberIn(given);
  if (metric === '' || time === undefined || value === undefined)
    return `put: expected a metric, a timestamp and a value: ${line.trim()}`;
  const pairs: [string, string][] = [];
  for (const tag of tags) {
    const equals = tag.indexOf('=');
    if (equals <= 0) return `put: invalid tag: ${tag}`;
    pairs.push([tag.slice(0, equals), tag.slice(equals + 1)]);
  }
  return point(metric, time, value, pairs);
}

/** Lines as taosAdapter takes them over HTTP and WebSocket, where the word `put` is optional. One entry per line. */
export function pointsOfLines(body: Buffer): (Point | string | undefined)[] {
  return linesOf(body).map((line) => {
    if (line === undefined) return INVALID_LINE;
    if (line.trim() === '') return undefined;
    return pointOfLine(/^\s*put\s+[^\s\d]/u.test(line) ? line : `put ${line}`);
  });
}

/** Like `readPoints`, with the names of supertable and column that `compatibleWith` asks for. */
export function readMetrics(points: readonly (Point | string | undefined)[]): ReadPoints {
  return (batch) => {
    const { replacesDots, valueName } = batch.naming;
    if (!replacesDots && valueName === VALUE) return readPoints(points)(batch);
    const named = (sent: Point): Point => ({
      ...sent,
      measurement: replacesDots ? withoutDots(sent.measurement) : sent.measurement,
      fields: sent.fields.map(([, value]) => [valueName, value]),
    });
    return readPoints(points.map((one) => (typeof one === 'object' ? named(one) : one)))(batch);
  };
}

/** The reason for refusing a line for which `linesOf` returns undefined. */
export const INVALID_LINE = 'put: the line is not valid UTF-8';

/** Splits text into lines; undefined for one that is not UTF-8. */
export function linesOf(bytes: Buffer): (string | undefined)[] {
  if (isUtf8(bytes)) return bytes.toString().split('\n');
  const lines = bytes
    .toString('latin1')
    .split('\n')
    .map((line) => Buffer.from(line, 'latin1'));
  return lines.map((line) => (isUtf8(line) ? line.toString() : undefined));
}

function point(
  measurement: string,
  time: Point['time'],
  value: number | bigint,
  tags: Point['tags'],
): Point {
  const sorted = tags.filter(([, text]) => text !== '').toSorted(([a], [b]) => (a < b ? -1 : 1));
  return { measurement, tags: sorted, fields: [[VALUE, value]], time };
}

function timeOf(given: unknown): number | undefined {
  const timestamp = Number(finiteNumberIn(given));
  if (!(timestamp >= 0)) return undefined;
  return timestamp < SECONDS_END ? timestamp * 1000 : timestamp;
}

function typedTime({ value, type }: Members): bigint | undefined {
  const unit = typeof type === 'string' ? UNITS.get(type.toLowerCase()) : undefined;
  const ticks = numberIn(value);
  const isWhole = typeof ticks === 'bigint' || Number.isInteger(ticks);
  return unit === undefined || !isWhole || ticks! < 0 ? undefined : BigInt(ticks!) * unit;
}

function finiteNumberIn(given: unknown): number | bigint | undefined {
  const number = numberIn(given);
  return Number.isFinite(Number(number)) ? number : undefined;
}

function untyped(given: unknown): unknown {
  return isObject(given) && 'value' in given ? given['value'] : given;
}

function isObject(value: unknown): value is Members {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
