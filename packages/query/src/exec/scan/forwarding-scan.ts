/** The base class of scan decorators. It forwards every call to the wrapped scan, but offers no sets of tables. */
import type { Reach, TablePrefetch } from '@tdnode/common';
import type { FeedPosition, TimeRange } from '@tdnode/contracts';
import type { BlockCursor, Scan, ScanSpec, ScanTable, TableSets, TagTest } from '../../scan.ts';

export class ForwardingScan implements Scan {
  protected readonly scan: Scan;

  constructor(scan: Scan) {
    this.scan = scan;
  }

  table(uid: number): ScanTable | undefined {
    return this.scan.table(uid);
  }

  childTables(supertableUid: number, tests?: readonly TagTest[]): Iterable<ScanTable> {
    return this.scan.childTables(supertableUid, tests);
  }

  childTableCount(supertableUid: number): number {
    return this.scan.childTableCount(supertableUid);
  }

  open(table: ScanTable, spec: ScanSpec): BlockCursor {
    return this.scan.open(table, spec);
  }

  prefetch(tids: Uint32Array, spec: ScanSpec, reach: Reach): TablePrefetch | undefined {
    return this.scan.prefetch?.(tids, spec, reach);
  }

  retention(schemaUid: number): ReturnType<NonNullable<Scan['retention']>> {
    return this.scan.retention?.(schemaUid) ?? { cutoff: -Infinity, removedBefore: -Infinity };
  }

  changedSince(
    schemaUid: number,
    position: FeedPosition | undefined,
  ): readonly TimeRange[] | undefined {
    return this.scan.changedSince?.(schemaUid, position);
  }

  countRows(table: ScanTable, from: number, to: number): number | undefined {
    return this.scan.countRows(table, from, to);
  }
}

/** The sets of a decorator that reads batches in its own way, and has no latest values. */
export function withOwnBatches(sets: TableSets, openBatches: TableSets['openBatches']): TableSets {
  return {
    childTids: (supertableUid, tests) => sets.childTids(supertableUid, tests),
    tableAt: (tid) => sets.tableAt(tid),
    tags: (tids, colId, type) => sets.tags(tids, colId, type),
    keyOrders: (supertableUid) => sets.keyOrders(supertableUid),
    openBatches,
    latest: () => undefined,
  };
}
