/** The value of `OVERFLOW_TAG`: a JSON object with labels, in the order of their names. Pure. */
import type { SeriesKey } from './series-key.ts';

type Labels = SeriesKey['tags'];

/** A series' tags as they are stored. */
export interface StoredTags {
  /** Those with a tag of their own. */
  readonly tags: Labels;
  /** The value of `OVERFLOW_TAG`, if there are others. */
  readonly overflow?: string;
}

/** Moves the labels with these names to the overflow. */
export function withOverflow(labels: Labels, names: ReadonlySet<string>): StoredTags {
  // Build the JSON by hand, because a JavaScript object would reorder names that are numbers.
  const members = labels
    .filter(([name]) => names.has(name))
    .map(([name, value]) => `${JSON.stringify(name)}:${JSON.stringify(value)}`);
  return { tags: labels.filter(([name]) => !names.has(name)), overflow: `{${members.join()}}` };
}
