/** Fits compactions to the room on the disk. Pure. */
import type { SegmentEntry } from '../manifest/manifest.ts';
import { tier } from './plan.ts';

/**
 * A merged file may take at most this share of `Room.bytes`, so that it can still be rewritten when
 * the disk is fuller.
 */
const MERGE_SHARE = 1 / 4;
/** A merged file of up to this size is exempt from `MERGE_SHARE`, and only has to fit. */
const SMALL_MERGE_BYTES = 1024 ** 2;

/** What a disk allows. */
export interface Room {
  /** The most that may be written now. */
  readonly bytes: number;
  /** The largest file that can still be rewritten in a shortage. */
  readonly maxFileBytes: number;
}

/** Adjacent files of one partition, oldest first, that are to become one. */
export interface CompactionPlan {
  /**
   * A `rewrite` is useful even if only one of the files is processed. A `merge` only reduces the
   * number of files, so it needs at least two.
   */
  readonly goal: 'rewrite' | 'merge';
  readonly files: readonly SegmentEntry[];
}

/** What can be done about a plan. A merge is `declined` if its file would be too large. */
export type Fit =
  | { readonly kind: 'fits'; readonly files: readonly SegmentEntry[] }
  | { readonly kind: 'waits'; readonly bytes: number }
  | { readonly kind: 'declined' };

/** Returns the bytes that a file is expected to add to the output. */
type OutputOf = (file: SegmentEntry) => number;

/** Returns the part of a plan to run now, or the room that its smallest part needs. */
export function fitPlan({ goal, files }: CompactionPlan, room: Room, outputOf: OutputOf): Fit {
  return goal === 'rewrite' ? fitRewrite(files, room, outputOf) : fitMerge(files, room, outputOf);
}

function fitRewrite(files: readonly SegmentEntry[], room: Room, outputOf: OutputOf): Fit {
  const first = files.findIndex((file) => outputOf(file) <= room.bytes);
  if (first < 0) return { kind: 'waits', bytes: Math.min(...files.map(outputOf)) };
  const count = Math.max(1, countMergeable(files.slice(first), room, outputOf));
  return { kind: 'fits', files: files.slice(first, first + count) };
}

function fitMerge(files: readonly SegmentEntry[], room: Room, outputOf: OutputOf): Fit {
  let longest: readonly SegmentEntry[] = [];
  let smallestPair = Infinity;
  for (let end = files.length; end > longest.length; end--) {
    // Merge only files of similar size (a `tier`). Otherwise the small file of each flush would be
    // merged into the same large one.
    const newestFirst = tier(files, end).toReversed();
    if (newestFirst.length < 2) continue;
    smallestPair = Math.min(smallestPair, outputOf(newestFirst[0]!) + outputOf(newestFirst[1]!));
    const count = countMergeable(newestFirst, room, outputOf);
    if (count > longest.length) longest = files.slice(end - count, end);
  }
  if (longest.length >= 2) return { kind: 'fits', files: longest };
  const waits = smallestPair > room.bytes && smallestPair <= room.maxFileBytes;
  return waits ? { kind: 'waits', bytes: smallestPair } : { kind: 'declined' };
}

/** Returns how many of the first files may become one. */
function countMergeable(files: readonly SegmentEntry[], room: Room, outputOf: OutputOf): number {
  const share = Math.max(room.bytes * MERGE_SHARE, SMALL_MERGE_BYTES);
  let left = Math.min(share, room.bytes, room.maxFileBytes);
  for (const [count, file] of files.entries()) {
    left -= outputOf(file);
    if (left < 0) return count;
  }
  return files.length;
}
