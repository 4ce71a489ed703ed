/** Counts and hashes the rows of time spans. */
import { freeBatch, mayWiden, type Batch, type F64Vector, type SqlType } from '@tdnode/common';
import { sliceBatch, takeBatch } from '@tdnode/query';
import { RowsHash, type TableReader } from '@tdnode/coordinator';
import type { Layout, Span, SpanDigest } from '../protocol/calls.ts';

/** The stored times of a batch. */
export function timesOf({ rows, columns }: Batch): Float64Array {
  return (columns[0] as F64Vector).data.subarray(0, rows);
}

/** The hash that `digestSpans` gives these rows. */
export function hashOfRows(batch: Batch): bigint {
  return new RowsHash().add(batch).take();
}

type Entry = Span & { -readonly [K in keyof SpanDigest]: SpanDigest[K] };

/** Returns a digest per span. A table that lacks any of the layout's columns counts as empty. */
export async function digestSpans(
  database: TableReader,
  layout: Layout,
  spans: readonly Span[],
): Promise<SpanDigest[]> {
  const entries = spans.map((span): Entry => ({
    ...span,
    rows: 0,
    hash: 0n,
    present: new Uint8Array(span.times?.length ?? 0),
  }));
  // For each table, a stack of its spans.
  const byTable = new Map<string, Entry[]>(spans.map(({ table }) => [table, []]));
  for (const entry of entries.toReversed()) byTable.get(entry.table)!.push(entry);
  const range = {
    from: Math.min(...spans.map(({ from }) => from)),
    to: Math.max(...spans.map(({ to }) => to)),
  };
  const hash = new RowsHash();
  let open: Entry | undefined;
  let held: Batch | undefined;
  for await (const group of database.groups([...byTable.keys()])) {
    const own = new Map(group.layout.columns.map((column) => [column.name, column]));
    // A number has the same hash in a wider column.
    const hasAll = layout.columns.every(
      ({ name, type }) => own.has(name) && isSameOrWider(own.get(name)!.type, type),
    );
    if (!hasAll) continue;
    const columns = layout.columns.map(({ name }) => own.get(name)!);
    for await (const { table, batch, whole } of database.rows(group, columns, range)) {
      // Left to the garbage collector, batches would cost as much time as hashing them.
      if (held !== undefined && held !== whole) freeBatch(held);
      held = whole;
      for (const [entry, rows] of partsOf(batch, byTable.get(table)!)) {
        if (open !== undefined && open !== entry) open.hash = hash.take();
        open = entry;
        entry.rows += rows.rows;
        hash.add(entry.times === undefined ? rows : rowsAt(rows, entry.times, entry.present));
      }
    }
  }
  if (open !== undefined) open.hash = hash.take();
  return entries;
}

/**
 * Yields the rows of a batch span by span. `spans` is a stack with the table's earliest span on top.
 * A span that ends before the batch's last row is popped; the next batch may continue the one after it.
 */
function* partsOf(batch: Batch, spans: Entry[]): Generator<[Entry, Batch]> {
  const times = timesOf(batch);
  for (let row = 0; spans.length > 0; spans.pop()) {
    const span = spans.at(-1)!;
    while (row < batch.rows && times[row]! < span.from) row++;
    const first = row;
    while (row < batch.rows && times[row]! <= span.to) row++;
    if (row > first) yield [span, sliceBatch(batch, first, row)];
    if (row === batch.rows) return;
  }
}

/** Selects the rows at the wanted times, and marks those times as present. */
function rowsAt(batch: Batch, wanted: Float64Array, present: Uint8Array): Batch {
  const rows: number[] = [];
  let at = 0;
  timesOf(batch).forEach((time, row) => {
    while (at < wanted.length && wanted[at]! < time) at++;
    if (wanted[at] !== time) return;
    present[at] = 1;
    rows.push(row);
  });
  return takeBatch(batch, Uint32Array.from(rows));
}

function isSameOrWider(own: SqlType, sent: SqlType): boolean {
  return own === sent || mayWiden(sent, own);
}
