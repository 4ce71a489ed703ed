/**
 * Rebuilds tombstones when the manifest is lost, and adjusts them when a repair renumbers files. A
 * tombstone hides a deleted range in the files whose sequence number (`seq`) is below its
 * `beforeSeq`.
 *
 * A delete at version v hides rows in the files written before it. Its rebuilt `beforeSeq` is the
 * lowest `seq` among the files whose `maxVersion` is at least v. Sequence numbers grow over time,
 * so no newer file is hidden. An older file with a higher number was rewritten after the delete was
 * flushed, and so lacks the deleted rows.
 */
import type { SegmentEntry, TimeRange, Tombstone } from '../manifest/manifest.ts';
import { neededTombstones, overlapsFile } from '../manifest/tombstones.ts';

/** A delete that is known from outside the manifest. */
export interface KnownDelete extends TimeRange {
  /** Its version in the vnode's WAL. */
  readonly version: number;
  readonly tid: number;
}

/**
 * Rebuilds the tombstones of the deletes up to `flushedVersion`, omitting those that hide nothing.
 */
export function tombstonesOf(
  deletes: readonly KnownDelete[],
  manifest: {
    readonly flushedVersion: number;
    readonly nextSeq: number;
    readonly segments: readonly SegmentEntry[];
  },
): Tombstone[] {
  const { flushedVersion, nextSeq, segments } = manifest;
  const tombstones = deletes
    .filter(({ version }) => version <= flushedVersion)
    .map(({ tid, from, to, version }) => {
      const younger = segments.filter(({ info }) => info.maxVersion >= version);
      return { tid, from, to, beforeSeq: Math.min(nextSeq, ...younger.map(({ seq }) => seq)) };
    });
  return neededTombstones(tombstones, segments);
}

/**
 * The files that need a new `seq`, ascending by the old one. These are the files to rewrite and, if
 * a tombstone overlaps any of them, all files that any tombstone overlaps, so that their relative
 * order is preserved.
 */
export function filesToRenumber(
  rewritten: ReadonlySet<SegmentEntry>,
  segments: readonly SegmentEntry[],
  tombstones: readonly Tombstone[],
): SegmentEntry[] {
  const movesAll = [...rewritten].some((file) => overlapsAnyTombstone(file, tombstones));
  return segments
    .filter((file) => rewritten.has(file) || (movesAll && overlapsAnyTombstone(file, tombstones)))
    .sort((a, b) => a.seq - b.seq);
}

/**
 * Adjusts the tombstones after files were renumbered. The new numbers must preserve the old order
 * and be below `nextSeq`.
 */
export function renumbered(
  tombstones: readonly Tombstone[],
  numbers: ReadonlyMap<SegmentEntry, number>,
  nextSeq: number,
): Tombstone[] {
  const moved = [...numbers].filter(([file]) => overlapsAnyTombstone(file, tombstones));
  if (moved.length === 0) return [...tombstones];
  return tombstones.map((tombstone) => {
    const younger = moved.filter(([file]) => file.seq >= tombstone.beforeSeq);
    return { ...tombstone, beforeSeq: Math.min(nextSeq, ...younger.map(([, seq]) => seq)) };
  });
}

function overlapsAnyTombstone(file: SegmentEntry, tombstones: readonly Tombstone[]): boolean {
  return tombstones.some((tombstone) => overlapsFile(tombstone, file));
}
