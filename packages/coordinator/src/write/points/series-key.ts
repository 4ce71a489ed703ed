/** The identity of a series: its measurement and tags. It is the same whichever protocol sends the series. */
import { hash } from 'node:crypto';

/** Measurement and tags of a series; tags in the order of their names. */
export interface SeriesKey {
  readonly measurement: string;
  readonly tags: readonly (readonly [name: string, value: string])[];
  /** The name of its child table, where the protocol gives one. */
  readonly table?: string;
  /** The output of `writeSeriesKey`, if the key already arrived in that form. */
  readonly text?: string;
  /** The tags are Prometheus' labels, so those that cannot be stored as tags go to `OVERFLOW_TAG`. */
  readonly hasLabels?: true;
}

/**
 * Builds the key of a measurement and tags in any order. Returns an error message if they are
 * invalid.
 */
export function seriesKey(
  measurement: string,
  tags: readonly (readonly [name: string, value: string])[],
): SeriesKey | string {
  let sorted = tags;
  for (let i = 1; i < tags.length && sorted === tags; i++)
    if (tags[i - 1]![0] > tags[i]![0]) sorted = tags.toSorted(([a], [b]) => (a < b ? -1 : 1));
  let before = '';
  for (const [name] of sorted) {
    if (name === 'time') return 'input tag "time" is reserved';
    if (name === '') return 'missing tag key';
    if (name === before) return 'duplicate tags';
    before = name;
  }
  return { measurement, tags: sorted };
}

/** Formats a key as in line protocol. Different series have different keys. */
export function writeSeriesKey({ measurement, tags, text }: SeriesKey): string {
  if (text !== undefined) return text;
  let key = escaped(measurement);
  for (const [name, value] of tags) key += `,${escaped(name)}=${escaped(value)}`;
  return key;
}

/** The name of a series' child table: what the protocol calls it, or `t_` and the MD5 of its key, as in taosAdapter. */
export function childTableName(key: SeriesKey): string {
  return key.table ?? `t_${hash('md5', writeSeriesKey(key))}`;
}

const SPECIAL = /[,= \\]/u;

function escaped(text: string): string {
  if (!SPECIAL.test(text)) return text;
  return text.replaceAll(/[,= \\]/gu, String.raw`\$&`);
}
