/**
 * OpenTelemetry's metrics as points, named as Prometheus names them, so that PromQL finds them by
 * remote read: a histogram is `name_bucket` with the tag `le`, `name_sum` and `name_count`, and the
 * quantiles of a summary have the tag `quantile`. Pure.
 */
import { TAGS_MAX } from '@tdnode/common';
import type { Point } from '../add-point.ts';
import { numberIn } from '../body-text.ts';
import { keyBudgetOf } from '../key-budget.ts';
import { IS_NAN, VALUE } from '../prometheus/samples.ts';
import { plainName, scopeTags, tagsOf, withTags, type Tags } from './attributes.ts';
import { arrayOf, listOf, membersOf, type Members } from './json-values.ts';

/**
 * Receives a point, or the reason why it is invalid, with the 1-based position of its data point in
 * the request.
 */
export type PointSink = (point: Point | string, position: number) => void;

/** Counts of the parts of a request that cannot be stored. */
export interface Unstored {
  exemplars: number;
  /** Data points whose count, sum and extremes are stored, but not their buckets. */
  exponentialHistograms: number;
}

const kinds = ['gauge', 'sum', 'histogram', 'exponentialHistogram', 'summary'] as const;
type Kind = (typeof kinds)[number];

/** One value of a data point: the suffix of its supertable, and a tag of its own. */
type Value = readonly [suffix: string, value: unknown, tag?: readonly [string, string]];

/** The flag of a data point that marks the end of its series. */
const NO_RECORDED_VALUE = 1;

/** What a tag costs besides its text, as bytes of a key. */
const TAG_BYTES = 32;

/** Sends the points of a request in OTLP's JSON form to `sink`. Throws BadRequestError. */
export function readRequest(request: unknown, bodyBytes: number, sink: PointSink): Unstored {
  const countKey = keyBudgetOf(bodyBytes);
  const unstored = { exemplars: 0, exponentialHistograms: 0 };
  let position = 0;
  for (const { metric, shared } of metricsOf(request)) {
    const name = typeof metric['name'] === 'string' ? plainName(metric['name']) : '';
    const kind = kinds.find((one) => metric[one] !== undefined);
    if (name === '' || kind === undefined) {
      sink(name === '' ? 'a metric without a name' : `${name}: unknown metric type`, ++position);
      continue;
    }
    for (const dataPoint of listOf(metric[kind], 'dataPoints')) {
      position++;
      unstored.exemplars += arrayOf(dataPoint['exemplars']).length;
      if (kind === 'exponentialHistogram') unstored.exponentialHistograms++;
      for (const point of pointsOf(name, kind, dataPoint, shared)) {
        if (typeof point !== 'string') countKey(keyBytesOf(point));
        sink(point, position);
      }
    }
  }
  return unstored;
}

function keyBytesOf({ measurement, tags }: Point): number {
  return tags.reduce(
    (sum, [name, value]) => sum + name.length + value.length + TAG_BYTES,
    measurement.length,
  );
}

function* metricsOf(
  request: unknown,
): Generator<{ readonly metric: Members; readonly shared: Tags }> {
  for (const ofResource of listOf(request, 'resourceMetrics')) {
    const resource = tagsOf(ofResource['resource']);
    for (const ofScope of listOf(ofResource, 'scopeMetrics')) {
      const shared = withTags(resource, scopeTags(membersOf(ofScope['scope'])));
      for (const metric of listOf(ofScope, 'metrics')) yield { metric, shared };
    }
  }
}

function* pointsOf(
  name: string,
  kind: Kind,
  dataPoint: Members,
  shared: Tags,
): Generator<Point | string> {
  const given = numberIn(dataPoint['timeUnixNano']);
  const time = typeof given === 'bigint' ? given : Number.isInteger(given) ? BigInt(given!) : 0n;
  const tags = withTags(shared, tagsOf(dataPoint));
  if (time <= 0n || tags.size > TAGS_MAX) {
    yield time <= 0n
      ? `${name}: a point without timeUnixNano`
      : `${name}: a series has at most ${TAGS_MAX} tags`;
    return;
  }
  const isStale = (Number(numberIn(dataPoint['flags'])) & NO_RECORDED_VALUE) !== 0;
  for (const [suffix, given, tag] of valuesOf(kind, dataPoint)) {
    const measurement = name + suffix;
    const value =
      isStale || given === undefined ? null : typeof given === 'bigint' ? given : numberIn(given);
    if (value === undefined) {
      yield `${measurement}: ${JSON.stringify(given)} is not a number`;
      continue;
    }
    const fields: Point['fields'] = Number.isNaN(value)
      ? [
          [VALUE, null],
          [IS_NAN, true],
        ]
      : [[VALUE, value]];
    const all = tag === undefined ? tags : withTags(tags, new Map([tag]));
    yield { measurement, tags: [...all].sort(([a], [b]) => (a < b ? -1 : 1)), fields, time };
  }
}

function* valuesOf(kind: Kind, dataPoint: Members): Generator<Value> {
  if (kind === 'gauge' || kind === 'sum') {
    yield ['', doubleOf(dataPoint['asDouble']) ?? dataPoint['asInt']];
    return;
  }
  // Prometheus buckets are cumulative.
  const bounds = arrayOf(dataPoint['explicitBounds']);
  let below = 0n;
  for (const [i, given] of (kind === 'histogram'
    ? arrayOf(dataPoint['bucketCounts'])
    : []
  ).entries()) {
    const count = numberIn(given);
    const isCount = typeof count === 'bigint' || Number.isInteger(count);
    if (isCount) below += BigInt(count!);
    yield [
      '_bucket',
      isCount ? below : [given],
      ['le', i < bounds.length ? labelOf(bounds[i]) : '+Inf'],
    ];
  }
  for (const { quantile = 0, value = 0 } of listOf(dataPoint, 'quantileValues'))
    yield ['', doubleOf(value), ['quantile', labelOf(quantile)]];
  for (const member of ['sum', 'min', 'max'])
    if (dataPoint[member] !== undefined) yield [`_${member}`, doubleOf(dataPoint[member])];
  yield ['_count', dataPoint['count'] ?? 0];
}

/** A bound or a quantile as a tag. `String` would throw for an object with a member `toString`. */
function labelOf(given: unknown): string {
  return typeof given === 'object' ? JSON.stringify(given) : String(doubleOf(given));
}

/**
 * A double may be a string in JSON. A non-numeric value is returned unchanged, for the error
 * message.
 */
function doubleOf(given: unknown): unknown {
  const number = numberIn(given);
  return number === undefined ? given : Number(number);
}
