/** Announces to a scan which tables a fragment will read next, so that it can load them from disk. */
import { prefetchedInGroups, type Reach, type TablePrefetch } from '@tdnode/common';
import type { Scan, ScanSpec, ScanTable } from '../../scan.ts';
import type { FilteredTable } from './table-list.ts';

/** A cursor that is opened on each table. */
export interface TableRead {
  readonly spec: ScanSpec;
  readonly reach: Reach;
}

/** Yields the same tables, and undefined also where the fragment must wait for a disk. */
export function prefetchedTables(
  tables: Iterable<FilteredTable | undefined>,
  scan: Scan,
  readsOf: (group: readonly FilteredTable[]) => readonly TableRead[],
): Generator<FilteredTable | undefined> {
  return prefetchedInGroups(tables, (group) => {
    const scanned = group.map(({ table }) => table);
    return readsOf(group).flatMap((read) => prefetchTables(scanned, scan, read));
  });
}

/** Begins to load some tables, in any order. Returns nothing if the scan has nothing to load. */
export function prefetchTables(
  tables: readonly ScanTable[],
  scan: Scan,
  { spec, reach }: TableRead,
): TablePrefetch[] {
  const tids = Uint32Array.from(tables, ({ tid }) => tid).sort();
  const prefetch = tids.length > 0 ? scan.prefetch?.(tids, spec, reach) : undefined;
  return prefetch === undefined ? [] : [prefetch];
}
