/**
 * Chooses the time before which a database loses its rows to `max_size`. Pure.
 *
 * For example, a database with a limit of 100 MB takes 101 MB. The goal is 95 MB, so the cut is the
 * time before which the vgroups together have 6 MB of removable rows.
 */
import { NEWEST_SHARE, type OldestRows } from '@tdnode/contracts';

/**
 * A removal shrinks the database to this fraction of its limit, so that removals are rare and each
 * rewrite frees enough to be worthwhile.
 */
const GOAL_SHARE = 0.95;
/**
 * No cut goes below this fraction, even if the rows of one millisecond are so large that none can
 * reach the goal. A vnode may free a fiftieth more than its bins say, so nine tenths always stay.
 */
const FLOOR_SHARE = 0.92;

export interface Cut {
  /** Undefined if no row is to be removed. */
  readonly beforeMs: number | undefined;
  /** Whether the database stays above its limit, because no cut may take more. */
  readonly isExhausted: boolean;
}

/** The bytes to remove from a database of this size. */
export function excessOf(sizeBytes: number, maxSize: number): number {
  return sizeBytes > maxSize ? sizeBytes - maxSize * GOAL_SHARE : 0;
}

/**
 * Each vgroup has described only its oldest rows, up to `askedBytes`. So the cut aims at no more
 * than that, even if the database has grown since.
 */
export function chooseCut(
  maxSize: number,
  vgroups: readonly OldestRows[],
  askedBytes: number,
): Cut {
  const sizeBytes = vgroups.reduce((sum, one) => sum + one.sizeBytes, 0);
  const wantedBytes = Math.min(askedBytes, excessOf(sizeBytes, maxSize));
  const bins = vgroups.flatMap((one) => one.bins).sort((a, b) => a.lastMs - b.lastMs);
  let newerBytes = vgroups.reduce((sum, one) => sum + one.rowBytes, 0);
  const mostBytes = sizeBytes - maxSize * FLOOR_SHARE;
  let olderBytes = 0;
  let removedBytes = 0;
  let beforeMs: number | undefined;
  for (const [at, { lastMs, removableBytes, stateBytes }] of bins.entries()) {
    if (removedBytes >= wantedBytes) break;
    newerBytes -= removableBytes + stateBytes;
    olderBytes += removableBytes;
    // A cut takes all rows of a millisecond or none.
    if (bins[at + 1]?.lastMs === lastMs) continue;
    if (newerBytes < maxSize * NEWEST_SHARE || olderBytes > mostBytes) break;
    if (olderBytes > removedBytes) beforeMs = lastMs + 1;
    removedBytes = olderBytes;
  }
  const isExhausted = removedBytes < wantedBytes && sizeBytes - removedBytes > maxSize;
  return { beforeMs, isExhausted };
}
