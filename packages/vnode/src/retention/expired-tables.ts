import { ErrorCode, TaosError, timeArithmetic } from '@tdnode/common';
import type { ExpiryRequest } from '@tdnode/contracts';
import type { Store } from '@tdnode/tsdb';
import type { Vnode } from '../vnode.ts';

/** Sound clocks of two hosts differ by less. */
const CLOCK_TOLERANCE_MS = 5 * 60_000;

/** Serves `vnode.expiredTables`. A table of which the vnode cannot be sure has not expired. */
export function expiredTables(vnode: Vnode, request: ExpiryRequest): Float64Array {
  const { meta, store, options, retention } = vnode;
  const { nowMs, uids, keptFromMs, onlySealed } = request;
  if (!vnode.clocksAgree || retention.nowMs < nowMs - CLOCK_TOLERANCE_MS)
    throw new TaosError(ErrorCode.VND_APP_ERROR, undefined, {
      detail: `the retention clock of vgroup ${request.vgId} does not confirm the mnode's time`,
    });
  const times = timeArithmetic(options.precision);
  return uids.filter((uid, at) => {
    const tid = meta.tables.find(uid);
    // The newer rows of a moved table are in another vgroup.
    if (tid === 0 || meta.marks.moved.has(uid)) return false;
    if (onlySealed && !meta.marks.sealed.has(uid)) return false;
    // The table is in use, even if its writer sends old timestamps.
    if (store.hasUnflushedRows(tid)) return false;
    const ms = keptFromMs[at]!;
    return !hasRowsFrom(store, tid, ms === -Infinity ? ms : times.fromMs(ms));
  });
}

function hasRowsFrom(store: Store, tid: number, from: number): boolean {
  const spec = { colIds: [], types: [], from, to: Infinity, descending: true };
  // Rows that were lost to corruption may return from another replica.
  if (store.healer.hasHole(tid, spec)) return true;
  const cursor = store.cursor(tid, spec);
  try {
    return cursor.next() !== undefined;
  } finally {
    cursor.close();
  }
}
