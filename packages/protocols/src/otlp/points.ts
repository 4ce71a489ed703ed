/**
 * OpenTelemetry's metrics as points, named as Prometheus names them, so that PromQL finds them by
 * remote read: a histogram is `name_bucket` with the tag `le`, `name_sum` and `name_count`, and the
 * quantiles of a summary have the tag `quantile`. Pure.
 */
import { LABELS_MAX, type Point } from '../add-point.ts';
import { numberIn } from '../body-text.ts';
import { keyBudgetOf } from '../key-budget.ts';
import { IS_NAN, VALUE } from '../prometheus/samples.ts';
import { plainName, scopeTags, tagsOf, withTags, type Tags } from './attributes.ts';
import { exponentialBuckets, type Bucket } from './exponential-buckets.ts';
import { arrayOf, lengthOf, listOf, membersOf, type Members } from './json-values.ts';

/** Consecutive points of a request. A string is the reason why one is invalid. */
export interface PointChunk {
  readonly points: (Point | string)[];
  /** For each, the 1-based position of its data point in the request. */
  readonly positions: number[];
}

/** Counts of the parts of a request that cannot be stored. */
export interface Unstored {
  exemplars: number;
}

const kinds = ['gauge', 'sum', 'histogram', 'exponentialHistogram', 'summary'] as const;
type Kind = (typeof kinds)[number];

/** One value of a data point: the suffix of its supertable, and a tag of its own. */
type Value = readonly [suffix: string, value: unknown, tag?: readonly [string, string]];

/** The flag of a data point that marks the end of its series. */
const NO_RECORDED_VALUE = 1;

/** What a tag costs besides its text, as bytes of a key. */
const TAG_BYTES = 32;

/** A chunk ends at this many points, or bytes of keys. It then takes some 10 MB, and 50 ms to store. */
const CHUNK_POINTS = 10_000;
const CHUNK_KEY_BYTES = 4 * 1024 * 1024;

/**
 * Yields the points of a request in OTLP's JSON form, in at least one chunk, and counts the rest in
 * `unstored`. Throws BadRequestError.
 */
export function* chunksOf(
  request: unknown,
  bodyBytes: number,
  unstored: Unstored,
): Generator<PointChunk> {
  const countKey = keyBudgetOf(bodyBytes);
  let chunk: PointChunk = { points: [], positions: [] };
  let chunkBytes = 0;
  let position = 0;
  for (const points of dataPointsOf(request, unstored)) {
    position++;
    for (const point of points) {
      if (chunk.points.length === CHUNK_POINTS || chunkBytes >= CHUNK_KEY_BYTES) {
        yield chunk;
        chunk = { points: [], positions: [] };
        chunkBytes = 0;
      }
      const keyBytes = typeof point === 'string' ? 0 : keyBytesOf(point);
      countKey(keyBytes);
      chunkBytes += keyBytes;
      chunk.points.push(point);
      chunk.positions.push(position);
    }
  }
  yield chunk;
}

/** Yields the points of each data point. An invalid metric counts as one. */
function* dataPointsOf(request: unknown, unstored: Unstored): Generator<Iterable<Point | string>> {
  for (const { metric, shared } of metricsOf(request)) {
    const name = typeof metric['name'] === 'string' ? plainName(metric['name']) : '';
    const kind = kinds.find((one) => metric[one] !== undefined);
    if (name === '' || kind === undefined) {
      yield [name === '' ? 'a metric without a name' : `${name}: unknown metric type`];
      continue;
    }
    for (const dataPoint of listOf(metric[kind], 'dataPoints')) {
      unstored.exemplars += lengthOf(dataPoint, 'exemplars');
      yield pointsOf(name, kind, dataPoint, shared);
    }
  }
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
  if (time <= 0n) {
    yield `${name}: a point without timeUnixNano`;
    return;
  }
  const tags = withTags(shared, tagsOf(dataPoint));
  if (tags.size > LABELS_MAX) {
    yield `${name}: a series has at most ${LABELS_MAX} tags`;
    return;
  }
  const buckets = kind === 'exponentialHistogram' ? exponentialBuckets(dataPoint) : [];
  if (typeof buckets === 'string') {
    yield `${name}: ${buckets}`;
    return;
  }
  const isStale = (Number(numberIn(dataPoint['flags'])) & NO_RECORDED_VALUE) !== 0;
  for (const [suffix, given, tag] of valuesOf(kind, dataPoint, buckets)) {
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
    const labels = [...all].sort(([a], [b]) => (a < b ? -1 : 1));
    yield { measurement, tags: labels, hasLabels: true, fields, time };
  }
}

function* valuesOf(kind: Kind, dataPoint: Members, computed: readonly Bucket[]): Generator<Value> {
  if (kind === 'gauge' || kind === 'sum') {
    yield ['', doubleOf(dataPoint['asDouble']) ?? dataPoint['asInt']];
    return;
  }
  for (const [bound, count] of computed)
    yield ['_bucket', count, ['le', bound === Infinity ? '+Inf' : String(bound)]];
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
