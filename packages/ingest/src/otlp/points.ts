/**
 * OpenTelemetry's metrics as points, named as Prometheus names them, so that PromQL by remote read finds histograms as it knows
 * them: `name_bucket` with the tag `le`, `name_sum`, `name_count`; quantiles of summaries under `quantile`. Attributes of the resource and
 * of the point are tags; what may not stand in such a name is `_`. Pure.
 */
import type { Point } from '../points/add-point.ts';

type Members = Readonly<Record<string, unknown>>;
type Tags = ReadonlyMap<string, string>;

/** The points of a request in the JSON form of the protocol; reasons stand for those that hold none. */
export function pointsOfRequest(request: unknown): (Point | string)[] {
  const points: (Point | string)[] = [];
  for (const ofResource of listOf(request, 'resourceMetrics')) {
    const shared = tagsOf(membersOf(ofResource['resource']), new Map());
    for (const scope of listOf(ofResource, 'scopeMetrics'))
      for (const metric of listOf(scope, 'metrics')) addMetric(metric, shared, points);
  }
  return points;
}

const kinds = ['gauge', 'sum', 'histogram', 'exponentialHistogram', 'summary'] as const;

function addMetric(metric: Members, shared: Tags, points: (Point | string)[]): void {
  const given = metric['name'];
  const name = typeof given === 'string' ? plainName(given) : '';
  const kind = kinds.find((one) => metric[one] !== undefined);
  if (name === '' || kind === undefined) {
    points.push(name === '' ? 'a metric without a name' : `${name}: unknown metric type`);
    return;
  }
  for (const given of listOf(metric[kind], 'dataPoints')) {
    const time = Number(given['timeUnixNano']) / 1e6;
    if (!(time > 0)) {
      points.push(`${name}: a point without timeUnixNano`);
      continue;
    }
    const tags = tagsOf(given, shared);
    const add = (suffix: string, value: unknown, more?: readonly [string, string]): void => {
      const all = more === undefined ? tags : new Map([...tags, more]);
      points.push(pointOf(name + suffix, all, numberOf(value), time));
    };
    if (kind === 'gauge' || kind === 'sum') add('', given['asDouble'] ?? given['asInt']);
    else {
      if (kind === 'histogram') addBuckets(given, add);
      for (const one of listOf(given, 'quantileValues'))
        add('', one['value'] ?? 0, ['quantile', String(numberOf(one['quantile'] ?? 0))]);
      if (given['sum'] !== undefined) add('_sum', given['sum']);
      add('_count', given['count'] ?? 0);
    }
  }
}

/** Prometheus counts in each bucket those below it too. */
function addBuckets(
  point: Members,
  add: (suffix: string, value: unknown, tag: readonly [string, string]) => void,
): void {
  const bounds = arrayOf(point['explicitBounds']);
  let below = 0;
  for (const [i, count] of arrayOf(point['bucketCounts']).entries()) {
    below += numberOf(count) ?? 0;
    add('_bucket', below, ['le', i < bounds.length ? String(bounds[i]) : '+Inf']);
  }
}

function pointOf(measurement: string, tags: Tags, value: number | null, time: number): Point {
  const sorted = [...tags].toSorted(([a], [b]) => (a < b ? -1 : 1));
  return { measurement, tags: sorted, fields: [['value', value]], time };
}

function tagsOf(of: Members, before: Tags): Tags {
  const tags = new Map(before);
  for (const { key, value } of listOf(of, 'attributes')) {
    const text = textOf(value);
    if (text !== '' && typeof key === 'string') tags.set(plainName(key), text);
  }
  return tags;
}

/** Texts, numbers and truth values; lists and maps are no tags. */
function textOf(value: unknown): string {
  const { stringValue, boolValue, intValue, doubleValue } = membersOf(value);
  const one = stringValue ?? boolValue ?? intValue ?? doubleValue;
  return typeof one === 'string' || typeof one === 'number' || typeof one === 'boolean'
    ? String(one)
    : '';
}

function plainName(name: string): string {
  return name.replaceAll(/[^\w:]/gu, '_');
}

/** 64-bit numbers are texts in JSON. */
function numberOf(value: unknown): number | null {
  const number =
    typeof value === 'string' || typeof value === 'number' ? Number(value) : Number.NaN;
  return Number.isFinite(number) ? number : null;
}

function membersOf(value: unknown): Members {
  return typeof value === 'object' && value !== null ? (value as Members) : {};
}

function arrayOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? (value as unknown[]) : [];
}

function listOf(of: unknown, name: string): readonly Members[] {
  return arrayOf(membersOf(of)[name]).map(membersOf);
}
