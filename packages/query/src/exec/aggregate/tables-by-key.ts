import type { Scan } from '../../scan.ts';
import { valueOfKey, type AggregateRun } from './aggregate-run.ts';
import { KeyTable } from '../../operators/key-table.ts';
import type { QueryMemory } from '../host/query-memory.ts';
import type { FilteredTable } from '../scan/table-list.ts';

/** The tables that are listed before the scan is asked how their rows are stored. */
const SAMPLE_TABLES = 1024;
/** Fewer tables are read quickly in any order. */
const FEW_TABLES = 16;
/** Estimated size of one table in the list. */
const TABLE_BYTES = 100;

type Tables = IterableIterator<FilteredTable | undefined>;

/**
 * Sorts the tables of an aggregate whose groups are tables into the order of `pieces`. They stay as
 * they are if they share blocks, which that order would decode many times, or if they are too many
 * to list. Like `tables`, yields undefined at the end of each time slice.
 */
export function* tablesByKey(
  { fragment, colIds }: AggregateRun,
  tables: Tables,
  scan: Scan,
  memory: QueryMemory,
): Generator<undefined, { tables: Iterable<FilteredTable | undefined>; isSorted: boolean }> {
  if (fragment.tables.kind === 'one') return { tables, isSorted: true };
  const list: FilteredTable[] = [];
  const keys = new KeyTable(fragment.groupBy.length);
  const claim = memory.claim();
  const { from, to } = fragment.scan;
  for (let step = tables.next(); ; step = tables.next()) {
    const isLast = step.done === true;
    if (!isLast && step.value === undefined) yield undefined;
    else if (isLast || list.push(step.value!) % SAMPLE_TABLES === 0) {
      const tids = list.slice(keys.count).map(({ table }) => table.tid);
      const bytes = list.length * TABLE_BYTES + 2 * keys.byteSize;
      const sharesBlocks =
        tids.length >= FEW_TABLES &&
        scan.openBatches?.(tids, {
          colIds,
          columns: fragment.scan.columns,
          from,
          to,
          descending: false,
        }) !== undefined;
      if (sharesBlocks || bytes > fragment.pieces!.bytes / 2 || !claim.trySet(bytes)) break;
      for (const { table } of list.slice(keys.count))
        keys.group(fragment.groupBy.map((key) => valueOfKey(key, table)));
      // A table that was dropped and created again may be listed twice.
      if (keys.count < list.length) break;
      if (!isLast) continue;
      const order = yield* keys.ordered();
      if (fragment.pieces!.order === 'descending') order.reverse();
      return { tables: Array.from(order, (group) => list[group]!), isSorted: true };
    }
  }
  claim.set(0);
  return { tables: followedBy(list, tables), isSorted: false };
}

function* followedBy(list: readonly FilteredTable[], rest: Tables): Tables {
  yield* list;
  yield* rest;
}
