/** Pure helpers that split, copy and compare the batches that a continuous query returns. */
import { assert, ticksOfStored, vectorValue, type Batch, type TagValue } from '@tdnode/common';
import { storedTime } from '@tdnode/coordinator';

/** A child table and its tag values. Strings are views into their batch. */
export interface TaggedTable {
  /** Empty if the query has no `partition by`. */
  readonly name: string;
  readonly tags: readonly TagValue[];
}

/** The rows of a batch that come from one source table. */
export interface Partition extends TaggedTable {
  /** Positions in the batch. */
  readonly rows: readonly number[];
}

/** The windows that start in `[from, end)`, in stored times. */
export interface WindowRange {
  readonly from: number;
  readonly end: number;
}

/** The start of a row's window, as stored. */
export function windowOf({ columns }: Batch, row: number): number {
  const start = storedTime(columns[0]!, row);
  assert(start !== undefined, 'a window has a start');
  return start;
}

/** The rows within `range`, by table. The first `width` columns are results; a table name and tags may follow. */
export function partitionsOf(batch: Batch, width: number, range: WindowRange): Partition[] {
  const partitions = new Map<string, TaggedTable & { readonly rows: number[] }>();
  for (let row = 0; row < batch.rows; row++) {
    const start = windowOf(batch, row);
    if (start < range.from || start >= range.end) continue;
    const name = nameAt(batch, width, row);
    if (!partitions.has(name)) partitions.set(name, { ...tableAt(batch, width, row), rows: [] });
    partitions.get(name)!.rows.push(row);
  }
  return [...partitions.values()];
}

/** The table whose name is in column `at` of a row, followed by its tags. */
export function tableAt(batch: Batch, at: number, row: number): TaggedTable {
  return {
    name: nameAt(batch, at, row),
    tags: batch.columns.slice(at + 1).map((vector) => vectorValue(vector, row)),
  };
}

function nameAt({ columns }: Batch, at: number, row: number): string {
  const vector = columns[at];
  const name = vector === undefined ? null : vectorValue(vector, row);
  return name instanceof Uint8Array ? Buffer.from(name).toString() : '';
}

/** Returns a string that is equal exactly when the values are. */
export function fingerprint(values: readonly TagValue[]): string {
  return values
    .map((value) =>
      value instanceof Uint8Array
        ? `${value.length}:${Buffer.from(value).toString('latin1')}`
        : String(value),
    )
    .join();
}

/** The fingerprint of the first `width` columns of a row. */
export function rowFingerprint({ columns }: Batch, width: number, row: number): string {
  return fingerprint(columns.slice(0, width).map((vector) => vectorValue(vector, row)));
}

/** How many of the first `width` columns of a row are NULL. */
export function nullsIn({ columns }: Batch, width: number, row: number): number {
  return columns.slice(0, width).filter((vector) => vectorValue(vector, row) === null).length;
}

/** Builds a batch whose only column is these stored times. */
export function timeBatch(times: readonly number[]): Batch {
  const data = BigInt64Array.from(times, ticksOfStored);
  return { rows: times.length, columns: [{ kind: 'i64', data, unsigned: false, nullCount: 0 }] };
}
