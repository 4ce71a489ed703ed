import type { Store } from '@tdnode/tsdb';

/** The bytes of segment files by purpose. All but `replacedBytes` add up to the manifest's files. */
export interface SegmentSpace {
  readonly liveBytes: number;
  /** Tables and columns that can still be brought back. */
  readonly droppedBytes: number;
  /** Tables that a split has moved, during their grace period. */
  readonly movedBytes: number;
  /** Rows that are older than `keep` and not removed yet. */
  readonly expiredBytes: number;
  /** What was deleted or purged, and waits for a compaction. */
  readonly garbageBytes: number;
  /** Files that have left the manifest, but that a query, pin or snapshot still holds. */
  readonly replacedBytes: number;
}

/** Counts all of the manifest's files as live. */
export function segmentSpaceOf(store: Store): SegmentSpace {
  const others = { droppedBytes: 0, movedBytes: 0, expiredBytes: 0, garbageBytes: 0 };
  return { liveBytes: store.stats().fileBytes, ...others, replacedBytes: 0 };
}
