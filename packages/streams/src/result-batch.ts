/** Pure helpers that split, copy and compare the batches that a continuous query returns. */
import { assert, ticksOfStored, vectorValue, type Batch, type TagValue } from '@tdnode/common';
import { storedTime } from '@tdnode/coordinator';

/** A child table and its tag values. Strings are views into their batch. */
export interface TaggedTable {
  /** Empty if the query has no `partition by`. */
  readonly name: string;
  readonly tags: readonly TagValue[];
  /** The value of `subtable`, if the name does not include it. */
  readonly label?: string | undefined;
}

/** Reads the partition of a row from its columns, beginning at `at`. */
export interface PartitionColumns {
  /** A string that is equal for the rows of one partition. */
  keyAt(batch: Batch, at: number, row: number): string;
  tableAt(batch: Batch, at: number, row: number): TaggedTable;
}

/** For a query whose results go to a normal table. */
export const UNPARTITIONED: PartitionColumns = {
  keyAt: () => '',
  tableAt: () => ({ name: '', tags: [] }),
};

/** A table's name and then its tags, or no columns at all. */
const NAME_AND_TAGS: PartitionColumns = { keyAt: nameAt, tableAt };

/** The rows of a batch that belong to one partition. */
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

/** The rows within `range`, by partition. The first `width` columns are results. */
export function partitionsOf(
  batch: Batch,
  width: number,
  range: WindowRange,
  columns = NAME_AND_TAGS,
): Partition[] {
  const partitions = new Map<string, TaggedTable & { readonly rows: number[] }>();
  for (let row = 0; row < batch.rows; row++) {
    const start = windowOf(batch, row);
    if (start < range.from || start >= range.end) continue;
    const key = columns.keyAt(batch, width, row);
    if (!partitions.has(key))
      partitions.set(key, { ...columns.tableAt(batch, width, row), rows: [] });
    partitions.get(key)!.rows.push(row);
  }
  return [...partitions.values()];
}

/** Keeps the rows whose windows pass a test, and the partitions that have some. */
export function withWindows(
  batch: Batch,
  partitions: readonly Partition[],
  passes: (start: number, partition: string) => boolean,
): Partition[] {
  return partitions.flatMap((partition) => {
    const rows = partition.rows.filter((row) => passes(windowOf(batch, row), partition.name));
    return rows.length === 0 ? [] : { ...partition, rows };
  });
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
