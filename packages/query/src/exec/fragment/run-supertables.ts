import { ByteWriter, type Vector } from '@tdnode/common';
import { tableRows, type SupertablesFragment, type TableRows } from '@tdnode/contracts';
import { BlockRowsFinder } from '../../operators/block-rows.ts';
import { sliceBatch } from '../../operators/vectors.ts';
import type { Scan, ScanSpec, ScanTable } from '../../scan.ts';
import { BLOCK_UNITS, Slice } from '../host/slice.ts';
import { prefetchedTables } from '../scan/prefetched-tables.ts';
import { tablesOfFragment } from '../scan/table-list.ts';

/** A frame is sent once it has this size. */
const FRAME_BYTES = 128 * 1024;

interface Run {
  readonly scan: Scan;
  readonly slice: Slice;
  readonly finder: BlockRowsFinder;
  frame: ByteWriter;
}

/**
 * Reads the child tables of many supertables, with their tags once per block instead of per row.
 * Yields frames of `tableRows`, and undefined at the end of each time slice.
 */
export function* runSupertables(
  { groups, from, to }: SupertablesFragment,
  scan: Scan,
): Generator<Uint8Array | undefined> {
  const slice = new Slice();
  const finder = new BlockRowsFinder({ from, to, columns: [] });
  const run: Run = { scan, slice, finder, frame: new ByteWriter(1024) };
  for (const { uids, filter, columns, tags } of groups) {
    const spec = {
      colIds: columns.map(({ colId }) => colId),
      columns,
      from,
      to,
      descending: false,
    };
    for (const stableUid of uids) {
      if (slice.spend(BLOCK_UNITS)) yield undefined;
      const tables = { kind: 'children', stableUid } as const;
      const listed = tablesOfFragment({ tables, filter }, scan, slice);
      for (const one of prefetchedTables(listed, scan, () => [{ spec, reach: 'all' }]))
        if (one === undefined) yield undefined;
        else {
          const values = tags.map(({ colId }) => one.table.tag(colId));
          yield* runTable(run, one.table, spec, { supertableUid: stableUid, tags: values });
        }
    }
  }
  if (run.frame.length > 0) yield run.frame.view();
}

function* runTable(
  run: Run,
  table: ScanTable,
  spec: ScanSpec,
  { supertableUid, tags }: Omit<TableRows, 'batch'>,
): Generator<Uint8Array | undefined> {
  const cursor = run.scan.open(table, spec);
  try {
    for (let block = cursor.next(); block !== undefined; block = cursor.next()) {
      const { from, to, count } = run.finder.find(block);
      if (count > 0) {
        const columns: Vector[] = [{ kind: 'f64', data: block.ts(), nullCount: 0 }];
        for (let i = 0; i < spec.colIds.length; i++) columns.push(block.column(i));
        const batch = sliceBatch({ rows: block.rows, columns }, from, to);
        tableRows.write(run.frame, { supertableUid, tags, batch }, 0);
      }
      if (run.slice.spend(BLOCK_UNITS + block.rows * (spec.colIds.length + 1))) yield undefined;
      if (run.frame.length < FRAME_BYTES) continue;
      yield run.frame.view();
      run.frame = new ByteWriter(2 * FRAME_BYTES);
    }
  } finally {
    cursor.close();
  }
}
