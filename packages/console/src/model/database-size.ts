/** The size of a database, from what its vnodes report. Pure. */
import type { Vnode } from './cluster-state.ts';

/** Totals over the vgroups of a database. */
export interface DatabaseSize {
  /**
   * An upper bound of the rows. Files and memtables are only appended to, so overwritten, deleted
   * and expired rows are included until a compaction removes them.
   */
  readonly storedRows: number;
  readonly tables: number;
  readonly bytes: number;
  /** It grows with every write, update and delete. */
  readonly version: number;
}

/** A count visits every table, and reads the timestamps wherever rows were overwritten or deleted. */
const MAX_COUNTED_ROWS = 10_000_000;
const MAX_COUNTED_TABLES = 10_000;

/** Each vgroup counts its largest replica, since the others may be catching up. */
function totalOf(
  vnodes: readonly Vnode[],
  metric: 'rows' | 'tables' | 'bytes' | 'version',
): number {
  const maxByVgroup = new Map<number, number>();
  for (const vnode of vnodes) {
    const before = maxByVgroup.get(vnode.vgId) ?? 0;
    maxByVgroup.set(vnode.vgId, Math.max(before, vnode[metric]));
  }
  return Array.from(maxByVgroup.values()).reduce((sum, count) => sum + count, 0);
}

/** Undefined if the database has no vnode, or if the user has only some tables and so sees none. */
export function databaseSize(vnodes: readonly Vnode[], db: string): DatabaseSize | undefined {
  const own = vnodes.filter((vnode) => vnode.db === db);
  if (own.length === 0) return undefined;
  return {
    storedRows: totalOf(own, 'rows'),
    tables: totalOf(own, 'tables'),
    bytes: totalOf(own, 'bytes'),
    version: totalOf(own, 'version'),
  };
}

/** Whether the console may count the database's rows without being asked to. */
export function isCheapToCount({ storedRows, tables }: DatabaseSize): boolean {
  return storedRows <= MAX_COUNTED_ROWS && tables <= MAX_COUNTED_TABLES;
}
