import { timeArithmetic, withWritesInFlight, type WritesInFlight } from '@tdnode/common';
import type { QueryParts } from './bound-query.ts';
import { DELETES_IN_FLIGHT } from './job-limits.ts';
import type { WindowRange } from './result-batch.ts';
import { windowFrom } from './schedule.ts';
import type { DeletedRows } from './stream-feed.ts';

/** The changes that a rollup cannot follow by computing windows. */
export interface StateRemovals {
  readonly deletes: readonly DeletedRows[];
  /** The first window that has all its raw rows. */
  readonly wholeFrom: number;
  /** Outdated windows that are too old to be written. A longer `keep` would show their states again. */
  readonly hidden: readonly WindowRange[];
}

/** Removes outdated hidden states, and the states without raw rows that a delete covers wholly. */
export async function removeStates(
  { source, plan: { windows }, planEnvironment, table }: QueryParts,
  { deletes, wholeFrom, hidden }: StateRemovals,
  signal: AbortSignal,
): Promise<void> {
  const times = timeArithmetic(planEnvironment.precision);
  const remove = async (uid: number, range: WindowRange, writes: WritesInFlight): Promise<void> => {
    if (range.from >= range.end) return;
    const starts = { from: range.from, to: times.add(range.end, -1) };
    if (uid !== source.uid) return writes.start(() => table.removeOf(String(uid), starts));
    // Every vgroup reports a supertable's delete, and one removal is enough.
    if ((await table.firstStored(range, signal)) < range.end) await table.removeAll(starts);
  };
  await withWritesInFlight(DELETES_IN_FLIGHT, async (writes) => {
    for (const range of hidden) await remove(source.uid, range, writes);
    for (const { uid, from, to } of deletes) {
      if (from >= wholeFrom || to < 0) continue;
      const end = to >= wholeFrom ? wholeFrom : windows.first(times.add(to, 1));
      await remove(uid, { from: windowFrom(windows, Math.max(0, from)), end }, writes);
    }
  });
}
