/** How a metric's name and labels are stored, for remote write, OTLP and remote read. Pure. */
import { hash } from 'node:crypto';
import { TABLE_NAME_MAX } from '@tdnode/common';
import type { SeriesKey } from '@tdnode/coordinator';

/** The label that names the metric. */
export const NAME = '__name__';

/** A shortened name ends with `_` and an MD5. */
const SUFFIX = /_[\da-f]{32}$/u;
const SUFFIX_BYTES = 33;
/**
 * The longest character in UTF-8. A name that is cut between characters may thus be up to 3 bytes
 * shorter than the limit.
 */
const CHARACTER_BYTES = 4;

/**
 * The key of a series whose labels are in the order of their names. A name that is too long for a
 * supertable is kept as a tag.
 */
export function metricKey(name: string, labels: SeriesKey['tags']): SeriesKey {
  const measurement = supertableName(name);
  if (measurement === name) return { measurement, tags: labels, hasLabels: true };
  const tags = [...labels.filter(([label]) => label !== NAME), [NAME, name] as const];
  return { measurement, tags: tags.sort(([a], [b]) => (a < b ? -1 : 1)), hasLabels: true };
}

/** The name of a metric's supertable. */
export function supertableName(metric: string): string {
  if (Buffer.byteLength(metric) <= TABLE_NAME_MAX) return metric;
  const room = new Uint8Array(TABLE_NAME_MAX - SUFFIX_BYTES);
  const { read } = new TextEncoder().encodeInto(metric, room);
  return `${metric.slice(0, read)}_${hash('md5', metric)}`;
}

/** Whether a supertable may hold a metric with a longer name. */
export function mayBeShortened(supertable: string): boolean {
  return (
    Buffer.byteLength(supertable) > TABLE_NAME_MAX - CHARACTER_BYTES && SUFFIX.test(supertable)
  );
}
