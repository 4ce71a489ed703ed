import type { Scan, ScanSpec } from '../../scan.ts';
import { valueOfKey, type AggregateRun } from './aggregate-run.ts';
import { KeyTable } from '../../operators/key-table.ts';
import type { QueryMemory } from '../host/query-memory.ts';
import type { FilteredTable } from '../scan/table-list.ts';
import {
  FEW_ORDERED_TABLES,
  LONG_BLOCK_ROWS,
  PROBED_TABLES,
  SAMPLE_TABLES,
} from '../../tuning/thresholds.ts';

/** Estimated size of one table in the list. */
const TABLE_BYTES = 100;

type Tables = IterableIterator<FilteredTable | undefined>;

/**
 * Sorts the tables of an aggregate whose groups are tables into the order of `pieces`. Returns
 * undefined if they share blocks, which that order would decode many times, or if they are too many
 * to list. Like `tables`, yields undefined at the end of each time slice.
 */
export function* tablesByKey(
  { fragment, colIds }: AggregateRun,
  tables: Tables,
  scan: Scan,
  memory: QueryMemory,
): Generator<undefined, Iterable<FilteredTable | undefined> | undefined> {
  if (fragment.tables.kind === 'one') return tables;
  const list: FilteredTable[] = [];
  const keys = new KeyTable(fragment.groupBy.length);
  const claim = memory.claim();
  const { columns, from, to } = fragment.scan;
  const spec = { colIds, columns, from, to, descending: false };
  for (let step = tables.next(); ; step = tables.next()) {
    const isLast = step.done === true;
    if (!isLast && step.value === undefined) yield undefined;
    else if (isLast || list.push(step.value!) % SAMPLE_TABLES.value === 0) {
      const tids = Uint32Array.from(list.slice(keys.count), ({ table }) => table.tid);
      const bytes = list.length * TABLE_BYTES + 2 * keys.byteSize;
      const sharesBlocks =
        tids.length >= FEW_ORDERED_TABLES.value &&
        scan.sets?.openBatches(tids, spec) !== undefined &&
        !haveLongBlocks(list.slice(keys.count), scan, spec);
      if (sharesBlocks || bytes > fragment.pieces!.bytes / 2 || !claim.trySet(bytes)) break;
      for (const { table } of list.slice(keys.count))
        keys.group(fragment.groupBy.map((key) => valueOfKey(key, table)));
      // A table that was dropped and created again may be listed twice.
      if (keys.count < list.length) break;
      if (!isLast) continue;
      const order = yield* keys.ordered();
      if (fragment.pieces!.order === 'descending') order.reverse();
      return Array.from(order, (group) => list[group]!);
    }
  }
  claim.set(0);
  return undefined;
}

/**
 * Samples whether these tables have long blocks. A scan offers batches if most tables of its vnode
 * are short, which says nothing about these ones.
 */
function haveLongBlocks(tables: readonly FilteredTable[], scan: Scan, spec: ScanSpec): boolean {
  let rows = 0;
  for (let i = 0; i < PROBED_TABLES.value; i++) {
    const cursor = scan.open(
      tables[Math.floor((i * tables.length) / PROBED_TABLES.value)]!.table,
      spec,
    );
    try {
      rows += cursor.next()?.rows ?? 0;
    } finally {
      cursor.close();
    }
  }
  return rows >= PROBED_TABLES.value * LONG_BLOCK_ROWS.value;
}
