/** Counts the values that a source could not read exactly. */
import type { ColumnDef } from '@tdnode/parquet';
import type { FileRecord } from '../format/manifest.ts';

/** For each column, the indexes of the rows whose value may be rounded, or was an infinity or NaN and is NULL. */
export type RoundedRows = readonly ReadonlySet<number>[];

/** The counts are part of a file's record, so that a resumed dump reports them too. */
interface Rounded {
  /** By column name; absent if all values are exact. */
  readonly rounded?: Readonly<Record<string, number>>;
}

/** The part of a file's record for `counts`, which has a number per column. */
export function roundedField(columns: readonly ColumnDef[], counts: readonly number[]): Rounded {
  const entries = columns
    .map(({ name }, i) => [name, counts[i]!] as const)
    .filter(([, n]) => n > 0);
  return entries.length === 0 ? {} : { rounded: Object.fromEntries(entries) };
}

/** One line for each column or tag whose values the files may not have exactly. */
export function roundingProblems(records: readonly FileRecord[]): string[] {
  return Array.from(
    roundedCounts(records),
    ([place, count]) =>
      `${place}: ${count} value(s) may be rounded, or were not finite and became NULL; compare them with the source`,
  );
}

/** Adds up the files' counts, by names such as `tag lat of power.meters`. */
export function roundedCounts(records: readonly (FileRecord & Rounded)[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const { db, schema, kind, rounded = {} } of records) {
    for (const [name, count] of Object.entries(rounded)) {
      const place = `${kind === 'tags' ? 'tag' : 'column'} ${name} of ${db}.${schema}`;
      counts.set(place, (counts.get(place) ?? 0) + count);
    }
  }
  return counts;
}
