/**
 * Chooses the time before which a database loses its rows to `max_size`. Pure.
 *
 * For example, a database with a limit of 100 MB takes 101 MB. The goal is 95 MB, so the cut is the
 * time before which the vgroups together have 6 MB of removable rows.
 */
import type { OldestRows } from '@tdnode/contracts';

/** A removal ends this far below the limit, so that removals are few and each rewrite is worthwhile. */
const GOAL_SHARE = 0.95;
/** The newest rows keep this part of the limit, even if rollups and table definitions take all the rest. */
const NEWEST_SHARE = 1 / 4;

export interface Cut {
  /** Undefined if no row is to be removed. */
  readonly beforeMs: number | undefined;
  /** Whether the database stays above its limit, because only its newest rows are left to remove. */
  readonly isExhausted: boolean;
}

/** The bytes to remove from a database of this size. */
export function excessOf(sizeBytes: number, maxSize: number): number {
  return sizeBytes > maxSize ? sizeBytes - maxSize * GOAL_SHARE : 0;
}

/** `askedBytes` is what each vgroup was asked to describe. Nothing is known of later rows. */
export function chooseCut(
  maxSize: number,
  vgroups: readonly OldestRows[],
  askedBytes: number,
): Cut {
  const sizeBytes = vgroups.reduce((sum, one) => sum + one.sizeBytes, 0);
  const wantedBytes = Math.min(askedBytes, excessOf(sizeBytes, maxSize));
  const bins = vgroups.flatMap((one) => one.bins).sort((a, b) => a.lastMs - b.lastMs);
  let newerBytes = vgroups.reduce((sum, one) => sum + one.rowBytes, 0);
  let olderBytes = 0;
  let removedBytes = 0;
  let beforeMs: number | undefined;
  for (const [at, { lastMs, removableBytes, stateBytes }] of bins.entries()) {
    if (removedBytes >= wantedBytes) break;
    newerBytes -= removableBytes + stateBytes;
    olderBytes += removableBytes;
    // A cut takes all rows of a millisecond or none.
    if (bins[at + 1]?.lastMs === lastMs) continue;
    if (newerBytes < maxSize * NEWEST_SHARE) break;
    if (olderBytes > removedBytes) beforeMs = lastMs + 1;
    removedBytes = olderBytes;
  }
  const isExhausted = removedBytes < wantedBytes && sizeBytes - removedBytes > maxSize;
  return { beforeMs, isExhausted };
}
