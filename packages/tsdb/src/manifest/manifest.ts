/**
 * The manifest lists the segment files that make up the store, and the version that they cover.
 * This module is pure: `format.ts` has the encoding, and `manifest-file.ts` the I/O.
 *
 * Each segment has a sequence number, `seq`, which is never reused; `nextSeq` is above all of them.
 * Segments are sorted by partition, then by the age of their rows, oldest first. That order
 * resolves duplicate timestamps, so a compaction's output takes the position of its inputs,
 * whatever its `seq`.
 */
import type { RetentionClockState } from '../retention/retention-clock.ts';
import type { SegmentInfo } from '../segment/segment-types.ts';

/** A live segment file. */
export interface SegmentEntry {
  readonly partition: number;
  readonly seq: number;
  readonly info: SegmentInfo;
}

/** A time range in ticks of the database's precision, inclusive. */
export interface TimeRange {
  readonly from: number;
  readonly to: number;
}

/**
 * A deleted time range of a table. It hides the rows in segments whose `seq` is below `beforeSeq`.
 */
export interface Tombstone extends TimeRange {
  readonly tid: number;
  readonly beforeSeq: number;
}

/** A range of tables and times in which rows were lost with a corrupt segment. */
export interface Hole extends TimeRange {
  /** The segment that had the rows. */
  readonly partition: number;
  readonly seq: number;
  readonly tidFirst: number;
  readonly tidLast: number;
  /** No lost row was written after this version. */
  readonly version: number;
  /** `taosd --repair` has reported the loss: the hole is dropped if no replica can fill it. */
  readonly isAccepted: boolean;
}

/** The live segments and the store's persistent state. */
export interface Manifest {
  /** All writes up to this version are in the segments. */
  readonly flushedVersion: number;
  readonly nextSeq: number;
  readonly segments: readonly SegmentEntry[];
  /** The tables dropped up to `flushedVersion` that may still have rows in a segment, ascending. */
  readonly droppedTids: readonly number[];
  /** The deletes up to `flushedVersion` that hide rows of some segment. */
  readonly tombstones: readonly Tombstone[];
  /** The state of the vgroup's retention clock, or undefined if it was never recorded. */
  readonly time: RetentionClockState | undefined;
  /**
   * No version above this one and up to `flushedVersion` deleted or expired rows. Omitted if
   * unknown.
   */
  readonly deleteVersion?: number;
  /** Omitted when there are none. */
  readonly holes?: readonly Hole[];
}

/** The manifest of a store without files. */
export const EMPTY_MANIFEST: Manifest = {
  flushedVersion: 0,
  nextSeq: 1,
  segments: [],
  droppedTids: [],
  tombstones: [],
  time: undefined,
};

/** The changes that a job makes to the manifest. */
export interface ManifestEdit {
  readonly flushedVersion?: number;
  readonly droppedTids?: readonly number[];
  readonly tombstones?: readonly Tombstone[];
  readonly time?: RetentionClockState | undefined;
  readonly nextSeq: number;
  /**
   * The segments to remove, by `seq`. A partition's added segments take the position of its first
   * removed one.
   */
  readonly removed: readonly number[];
  readonly added: readonly SegmentEntry[];
  /**
   * Segments received from another replica to fill holes. Each goes after the last segment of its
   * partition whose `maxVersion` is not above its own.
   */
  readonly inserted?: readonly SegmentEntry[];
  readonly deleteVersion?: number;
  readonly holes?: readonly Hole[];
}

/** The manifest after an edit. Added segments come last in their partition unless they replace others. */
export function applyEdit(manifest: Manifest, edit: ManifestEdit): Manifest {
  const removed = new Set(edit.removed);
  const waiting = [...edit.added];
  const segments: SegmentEntry[] = [];
  for (const entry of manifest.segments) {
    if (!removed.has(entry.seq)) {
      segments.push(entry);
      continue;
    }
    for (let i = 0; i < waiting.length;) {
      if (waiting[i]!.partition === entry.partition) segments.push(...waiting.splice(i, 1));
      else i++;
    }
  }
  segments.push(...waiting);
  for (const entry of edit.inserted ?? []) {
    const older = segments.findLastIndex(
      ({ partition, info }) =>
        partition === entry.partition && info.maxVersion <= entry.info.maxVersion,
    );
    segments.splice(older + 1, 0, entry);
  }
  const deleteVersion = edit.deleteVersion ?? manifest.deleteVersion;
  const holes = edit.holes ?? manifest.holes ?? [];
  // The sort is stable, so it preserves the age order within a partition.
  segments.sort((a, b) => a.partition - b.partition);
  return {
    flushedVersion: edit.flushedVersion ?? manifest.flushedVersion,
    nextSeq: Math.max(manifest.nextSeq, edit.nextSeq),
    segments,
    droppedTids: edit.droppedTids ?? manifest.droppedTids,
    tombstones: edit.tombstones ?? manifest.tombstones,
    time: edit.time ?? manifest.time,
    ...(deleteVersion === undefined ? {} : { deleteVersion }),
    ...(holes.length === 0 ? {} : { holes }),
  };
}

/** The name of a segment file. */
export function segmentName(partition: number, seq: number): string {
  return `${partition}-${seq}.seg`;
}
