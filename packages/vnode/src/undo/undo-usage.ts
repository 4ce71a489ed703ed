/** Counts the disk space of an undo log. Pure. */
import type { SnapshotFile } from '@tdnode/sync';

/** The space of one vnode's undo log. */
export interface UndoUsage {
  /** What only the undo log holds. A linked file counts once, and not while it is a live segment. */
  readonly bytes: number;
  /** What the undo log adds to a snapshot, once all of it is flushed. */
  readonly snapshotBytes: number;
  /** Divides `bytes`. A shared file belongs to its newest change, whose end frees it. */
  readonly byChange: ReadonlyMap<number, number>;
}

/** A file or a link of the change `undoId`. */
export interface SizedFile extends SnapshotFile {
  readonly undoId: number;
}

/** Links and live segments both have the segment's number second in their names. */
const SEGMENT_NUMBER = /\d-(\d+)[-.]/;

/** A key that all names of one segment file share, and that no other file has. */
export function contentKey({ name, size, crc }: SnapshotFile): string {
  if (!name.endsWith('.seg')) return name;
  return `${Number(SEGMENT_NUMBER.exec(name)?.[1])}-${size}-${crc}`;
}

/** `live` are the store's current segments. */
export function usageOf(files: readonly SizedFile[], live: readonly SnapshotFile[]): UndoUsage {
  const counted = new Set(live.map(contentKey));
  const byChange = new Map<number, number>();
  let bytes = 0;
  let snapshotBytes = 0;
  for (const file of files.toSorted((a, b) => b.undoId - a.undoId)) {
    const key = contentKey(file);
    const ownBytes = counted.has(key) ? 0 : file.size;
    counted.add(key);
    byChange.set(file.undoId, (byChange.get(file.undoId) ?? 0) + ownBytes);
    bytes += ownBytes;
    snapshotBytes += file.size;
  }
  return { bytes, snapshotBytes, byChange };
}
