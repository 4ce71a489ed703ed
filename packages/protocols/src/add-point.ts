/**
 * Points as objects, for protocols that use JSON or send few lines. They are added to the same
 * columnar batch as all others.
 */
import { TAGS_MAX } from '@tdnode/common';
import {
  SERIES_KEY_MAX,
  seriesKey,
  type FieldKind,
  type MeasurementRows,
  type PointBatch,
  type ReadPoints,
  type SeriesKey,
} from '@tdnode/coordinator';
import { metricKey } from './prometheus/metric-key.ts';

/**
 * A field's value. These protocols do not distinguish integers from floats, so a number goes into
 * any numeric column that can hold it.
 */
export type FieldValue = number | bigint | string | boolean | null;

/** A point before it is added to a batch. */
export interface Point extends SeriesKey {
  readonly fields: readonly (readonly [name: string, value: FieldValue])[];
  /**
   * Unix time: milliseconds as a number, exact to the microsecond, or nanoseconds as a non-negative
   * bigint.
   */
  readonly time: number | bigint;
}

/**
 * Returns a reader for a list of points, in which a string is the reason for an invalid point and
 * undefined is skipped.
 */
export function readPoints(points: readonly (Point | string | undefined)[]): ReadPoints {
  return (batch) => {
    const { part } = batch;
    for (let i = part.start.offset; i < points.length && !part.endsAt(i, i); i++) {
      const point = points[i];
      if (point !== undefined) addPoint(batch, point, i + 1);
    }
  };
}

/** Adds a point, or a refusal under its position in the request. */
export function addPoint(batch: PointBatch, point: Point | string, line: number): void {
  const reason =
    typeof point === 'string' ? point : (keyProblem(point) ?? addRow(batch, point, line));
  if (reason !== undefined) batch.refuse(line, reason);
}

/** The most labels of a point that `hasLabels`. It bounds the work for a list that many points share. */
export const LABELS_MAX = 1024;

/** Half a surrogate pair, which JSON can encode and UTF-8 cannot. */
const LONE_SURROGATE = /\p{Cs}/u;

/** Checked before the key is built, since points may share one long list of tags. */
function keyProblem({ measurement, tags, fields, hasLabels }: Point): string | undefined {
  if (fields.length === 0) return `a point of "${measurement}" has no fields`;
  const maxTags = hasLabels ? LABELS_MAX : TAGS_MAX;
  if (tags.length > maxTags) return `a series has at most ${maxTags} tags`;
  const length = tags.reduce(
    (sum, [name, value]) => sum + name.length + value.length,
    measurement.length,
  );
  return length > SERIES_KEY_MAX ? `a series key is limited to ${SERIES_KEY_MAX} bytes` : undefined;
}

function addRow(batch: PointBatch, point: Point, line: number): string | undefined {
  const { measurement, tags, table, time } = point;
  // The leading newline prevents collisions with series keys from line protocol and Prometheus.
  const name = Buffer.from(`\n${JSON.stringify([measurement, tags, table])}`);
  const series = batch.seriesOf(name, 0, name.length, () => {
    if ([measurement, ...tags.flat()].some((text) => LONE_SURROGATE.test(text)))
      return `the name or a tag of "${measurement}" is not valid Unicode`;
    if (point.hasLabels) return metricKey(measurement, tags);
    const key = seriesKey(measurement, tags);
    return typeof key === 'string' || table === undefined ? key : { ...key, table };
  });
  if (typeof series === 'string') return series;
  const rows = batch.rowsOf(series);
  const row = rows.add(series, line);
  if (typeof time === 'bigint') {
    rows.seconds[row] = Number(time / 1_000_000_000n);
    rows.nanoseconds[row] = Number(time % 1_000_000_000n);
  } else {
    rows.seconds[row] = Math.floor(time / 1000);
    rows.nanoseconds[row] = Math.round((time - rows.seconds[row] * 1000) * 1e3) * 1e3;
  }
  for (const [name, value] of point.fields) {
    const reason = setField(rows, row, name, value);
    if (reason === undefined) continue;
    rows.removeLast();
    return reason;
  }
  return undefined;
}

/** Sets a field of a row; returns the reason if its column is of another kind. */
export function setField(
  rows: MeasurementRows,
  row: number,
  name: string,
  value: FieldValue,
): string | undefined {
  if (LONE_SURROGATE.test(name) || (typeof value === 'string' && LONE_SURROGATE.test(value)))
    return `field "${name}" of "${rows.name}" is not valid Unicode`;
  const kind = kindOfValue(value);
  const field = rows.named(name, kind);
  if (typeof field === 'string') return field;
  if (value === null) field.setNull(row);
  else if (kind === 'float' ? field.kind === 'string' : field.kind !== kind)
    return `field "${name}" of "${rows.name}" is ${kind}, already exists as ${field.kind}`;
  else if (typeof value === 'string')
    field.setText(row, Buffer.from(value), 0, Buffer.byteLength(value));
  else if (typeof value === 'bigint') field.setExact(row, value);
  else field.setNumber(row, Number(value));
  return undefined;
}

function kindOfValue(value: FieldValue): FieldKind {
  if (typeof value === 'string') return 'string';
  return typeof value === 'boolean' ? 'boolean' : 'float';
}
