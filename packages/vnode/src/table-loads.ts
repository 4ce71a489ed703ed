import type { TableLoads } from '@tdnode/contracts';
import { measureUsage } from './disk-usage.ts';
import type { Vnode } from './vnode.ts';

/** For `measureUsage`, each requested table is its own owner, and all others share this one. */
const OTHER_TABLES = -1;

/**
 * The assumed bytes of a value in files. It is used until `TELLING_ROWS` rows are flushed, which is
 * enough to measure their size.
 */
const USUAL_VALUE_BYTES = 4;
const TELLING_ROWS = 100;

/** Serves `vnode.tableLoads`. `current` returns the vnode, and throws once it no longer leads. */
export async function measureTableLoads(
  current: () => Vnode,
  uids: Float64Array,
): Promise<TableLoads> {
  const { meta, store, recentWrites } = current();
  const tids = uids.map((uid) => meta.tables.find(uid));
  const asked = new Set(tids);
  const usages = await measureUsage(current, (tid) => (asked.has(tid) ? tid : OTHER_TABLES));
  const { fileBytes, fileRows } = store.stats();
  const bytesOf = (tid: number): number => {
    const usage = usages.get(tid);
    if (usage === undefined) return 0;
    const rowBytes =
      rowBytesIn(usage.bytes, usage.rows) ??
      rowBytesIn(fileBytes, fileRows) ??
      USUAL_VALUE_BYTES * (meta.columnsOf(tid)?.length ?? 0);
    return usage.bytes + usage.unflushedRows * rowBytes;
  };
  return {
    bytes: tids.map(bytesOf),
    writes: tids.map((tid) => (tid === 0 ? 0 : recentWrites.rowsOf(tid))),
  };
}

function rowBytesIn(bytes: number, rows: number): number | undefined {
  return rows < TELLING_ROWS ? undefined : bytes / rows;
}
