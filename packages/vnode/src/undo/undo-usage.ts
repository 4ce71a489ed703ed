/** Counts the disk space of an undo log. Pure. */
import type { SegmentEntry } from '@tdnode/tsdb';
import { contentKey, segmentKey } from './undo-names.ts';

/** The space of one vnode's undo log. */
export interface UndoUsage {
  /** What only the undo log holds. A linked file counts once, and not while it is a live segment. */
  readonly bytes: number;
  /**
   * The files that are freed when a pending extraction or a running snapshot ends. They are not in
   * `bytes`.
   */
  readonly replacedBytes: number;
  /** What the undo log adds to a snapshot, once all of it is flushed. */
  readonly snapshotBytes: number;
  /**
   * `bytes` by change. A file that several changes link counts for the newest, since it is freed
   * only when that one is purged.
   */
  readonly byChange: ReadonlyMap<number, number>;
}

/** A file or a link of the change `undoId`. */
export interface SizedFile {
  readonly undoId: number;
  readonly name: string;
  readonly size: number;
  /** Whether only a running snapshot still holds it. */
  readonly isRemoved?: boolean;
  /** Whether it is a link that an extract is expected to replace. */
  readonly awaitsExtract?: boolean;
}

/** `live` are the store's segments. */
export function usageOf(files: readonly SizedFile[], live: readonly SegmentEntry[]): UndoUsage {
  const counted = new Set(files.length === 0 ? [] : live.map(segmentKey));
  const sent = new Set(counted);
  const byChange = new Map<number, number>();
  let bytes = 0;
  let replacedBytes = 0;
  let snapshotBytes = 0;
  // A file counts as `replacedBytes` only if all its links are about to go. So the links that stay
  // are sorted first, and are charged for it.
  const ordered = files.toSorted(
    (a, b) => Number(isPassing(a)) - Number(isPassing(b)) || b.undoId - a.undoId,
  );
  for (const file of ordered) {
    const key = contentKey(file.name);
    const ownBytes = counted.has(key) ? 0 : file.size;
    counted.add(key);
    if (isPassing(file)) {
      replacedBytes += ownBytes;
    } else {
      byChange.set(file.undoId, (byChange.get(file.undoId) ?? 0) + ownBytes);
      bytes += ownBytes;
    }
    if (file.isRemoved === true || sent.has(key)) continue;
    sent.add(key);
    snapshotBytes += file.size;
  }
  return { bytes, replacedBytes, snapshotBytes, byChange };
}

function isPassing({ isRemoved = false, awaitsExtract = false }: SizedFile): boolean {
  return isRemoved || awaitsExtract;
}
