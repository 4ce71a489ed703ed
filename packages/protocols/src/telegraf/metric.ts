/**
 * Parses Telegraf's JSON for TDengine 2.1's `/telegraf/<db>`, with that version's error codes:
 *
 *   { "name", "timestamp", "tags": { "host": "h", … }, "fields": { … } }
 *   or { "metrics": [ … ] }
 *
 * A metric is a supertable with tags `t_…` and fields `f_…`. The child table is named after the tag
 * values, host first. Pure.
 */
import { isUtf8 } from 'node:buffer';
import { ErrorCode, TaosError, parseShallowJson } from '@tdnode/common';
import type { Point } from '../add-point.ts';

/** A metric to store, with the names that the response reports for it. */
export interface TelegrafMetric {
  readonly point: Point;
  readonly name: string;
  readonly table: string;
  /** As sent. */
  readonly timestamp: number;
}

const MAX_METRICS = 1000;
/** Maximum bytes of a database, metric and table name. */
const DATABASE_MAX = 32;
const METRIC_MAX = 184;
const TABLE_MAX = 191;
/** Smaller timestamps are in seconds, Telegraf's default unit. */
const SECONDS_END = 2 ** 32;

type Fields = Readonly<Record<string, unknown>>;

/** Throws if the database name is empty or too long. */
export function checkDatabase(db: string): void {
  if (db === '') throw new TaosError(ErrorCode.HTTP_TG_DB_NOT_INPUT);
  if (Buffer.byteLength(db) > DATABASE_MAX) throw new TaosError(ErrorCode.HTTP_TG_DB_TOO_LONG);
}

/** Parses a request body. Throws TaosError. */
export function readMetrics(body: Uint8Array): TelegrafMetric[] {
  if (!isUtf8(body))
    throw new TaosError(ErrorCode.HTTP_TG_INVALID_JSON, undefined, {
      detail: 'the body is not valid UTF-8',
    });
  let root: unknown;
  try {
    root = parseExactly(Buffer.from(body).toString());
  } catch (error) {
    throw new TaosError(ErrorCode.HTTP_TG_INVALID_JSON, undefined, { cause: error });
  }
  const { metrics } = fieldsOf(root);
  if (metrics === undefined) return [readMetric(fieldsOf(root))];
  if (!Array.isArray(metrics) || metrics.length === 0)
    throw new TaosError(ErrorCode.HTTP_TG_METRICS_NULL);
  if (metrics.length > MAX_METRICS) throw new TaosError(ErrorCode.HTTP_TG_METRICS_SIZE);
  return metrics.map((metric) => readMetric(fieldsOf(metric)));
}

/** An integer that a double would round becomes a bigint. */
function parseExactly(json: string): unknown {
  if (!/[:,[]\s*-?\d{16}/u.test(json)) return JSON.parse(json);
  const exact = (_: string, value: unknown, { source = '' }: { source?: string } = {}): unknown =>
    /^-?\d{16,20}$/u.test(source) && !Number.isSafeInteger(value) ? BigInt(source) : value;
  // The reviver recurses, so the depth is checked first.
  parseShallowJson(json);
  return JSON.parse(json, exact);
}

function readMetric({ name, timestamp, tags, fields }: Fields): TelegrafMetric {
  const given = nameOf(name);
  const time = timeOf(timestamp);
  if (tags === undefined) throw new TaosError(ErrorCode.HTTP_TG_TAGS_NULL);
  const tagList = sortedTags(fieldsOf(tags));
  const host = tagList[0]![1];
  if (Buffer.byteLength(host) > TABLE_MAX) throw new TaosError(ErrorCode.HTTP_TG_TABLE_SIZE);
  const table = [given, ...tagList.map(([, value]) => value)].join('_');
  const supertable = given.toLowerCase();
  const point: Point = {
    measurement: supertable,
    tags: tagList.map(([tag, value]): [string, string] => [`t_${tag.toLowerCase()}`, value]),
    fields: valuesOf(fields),
    time: time < SECONDS_END ? time * 1000 : time,
    ...(Buffer.byteLength(table) > TABLE_MAX ? {} : { table: table.toLowerCase() }),
  };
  return { point, name: given, table, timestamp: time };
}

function nameOf(name: unknown): string {
  if (name === undefined) throw new TaosError(ErrorCode.HTTP_TG_METRIC_NULL);
  if (typeof name !== 'string') throw new TaosError(ErrorCode.HTTP_TG_METRIC_TYPE);
  if (name === '') throw new TaosError(ErrorCode.HTTP_TG_METRIC_NAME_NULL);
  if (Buffer.byteLength(name) > METRIC_MAX) throw new TaosError(ErrorCode.HTTP_TG_METRIC_NAME_LONG);
  return name;
}

function timeOf(timestamp: unknown): number {
  if (timestamp === undefined) throw new TaosError(ErrorCode.HTTP_TG_TIMESTAMP_NULL);
  if (typeof timestamp !== 'number') throw new TaosError(ErrorCode.HTTP_TG_TIMESTAMP_TYPE);
  if (timestamp <= 0) throw new TaosError(ErrorCode.HTTP_TG_TIMESTAMP_VAL_NULL);
  return Math.trunc(timestamp);
}

/** Sorts by name, with the host first. */
function sortedTags(tags: Fields): [string, string][] {
  const entries = Object.entries(tags);
  if (entries.length === 0) throw new TaosError(ErrorCode.HTTP_TG_TAGS_SIZE_0);
  const list = entries.map(([name, value]): [string, string] => {
    if (name === '') throw new TaosError(ErrorCode.HTTP_TG_TAG_NAME_NULL);
    if (!isScalar(value)) throw new TaosError(ErrorCode.HTTP_TG_TAG_VALUE_TYPE);
    if (value === '') throw new TaosError(ErrorCode.HTTP_TG_TAG_VALUE_NULL);
    return [name, String(value)];
  });
  const host = entries.find(([name]) => name.toLowerCase() === 'host');
  if (host === undefined) throw new TaosError(ErrorCode.HTTP_TG_TABLE_NULL);
  if (typeof host[1] !== 'string') throw new TaosError(ErrorCode.HTTP_TG_HOST_NOT_STRING);
  const rank = (name: string): string => (name === host[0] ? '' : name);
  return list.toSorted(([a], [b]) => (rank(a) < rank(b) ? -1 : 1));
}

function valuesOf(fields: unknown): [string, number | bigint | string][] {
  if (fields === undefined) throw new TaosError(ErrorCode.HTTP_TG_FIELDS_NULL);
  const entries = Object.entries(fieldsOf(fields));
  if (entries.length === 0) throw new TaosError(ErrorCode.HTTP_TG_FIELDS_SIZE_0);
  return entries.map(([name, value]) => {
    if (name === '') throw new TaosError(ErrorCode.HTTP_TG_FIELD_NAME_NULL);
    if (!isScalar(value)) throw new TaosError(ErrorCode.HTTP_TG_FIELD_VALUE_TYPE);
    if (value === '') throw new TaosError(ErrorCode.HTTP_TG_FIELD_VALUE_NULL);
    return [`f_${name.toLowerCase()}`, value];
  });
}

function isScalar(value: unknown): value is number | bigint | string {
  return typeof value === 'number' || typeof value === 'bigint' || typeof value === 'string';
}

/** Returns an object's members, or none for any other value. */
function fieldsOf(value: unknown): Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
    ? (value as Fields)
    : {};
}
