/**
 * Which files are merged next. Pure.
 *
 * Only neighbours in age are merged, so that the order by age holds. Files of long runs gain little
 * from it, and are merged only where there are many; files of short runs (many tables with few rows in each
 * flush) soon. Sizes grow by tiers: a file joins when it is not much larger than all younger ones together,
 * so that a row is rewritten O(log n) times.
 */
import type { SegmentEntry } from '../manifest/manifest.ts';
import type { BlockSizes } from '../segment/segment-writer.ts';

/** When files are worth merging. */
type CompactionRules = Pick<BlockSizes, 'shortRows'>;

/** Files that are merged at once, at least: where their runs are short, and otherwise. */
const SMALL_FILES_MIN = 4;
const FULL_FILES_MIN = 16;
/** A file joins when it is at most so many times as large as all younger ones together. */
const SIZE_RATIO = 2;
/** And never when it is larger than this: a rewriting must come to its end. */
const FILE_BYTES_MAX = 512 * 1024 * 1024;

/** A requested compaction merges at most this many bytes and files at once. */
const REQUEST_BYTES_MAX = 8 * 1024 ** 3;
const REQUEST_FILES_MAX = 64;

/** For each partition that needs it, the files to merge into one, oldest first. Those with the most files come first. */
export function planCompactions(
  segments: readonly SegmentEntry[],
  rules: CompactionRules,
): SegmentEntry[][] {
  return byPartition(segments)
    .map((files) => planPartition(files, rules))
    .filter((plan) => plan !== undefined)
    .toSorted((a, b) => b.length - a.length);
}

/** For each partition with a file numbered below `seq`, the files to merge so that none such is left. A huge one takes several rounds. */
export function planFullCompaction(
  segments: readonly SegmentEntry[],
  seq: number,
): SegmentEntry[][] {
  return byPartition(segments).flatMap((files) => {
    const first = files.findIndex((file) => file.seq < seq);
    if (first < 0) return [];
    const last = files.findLastIndex((file) => file.seq < seq);
    let bytes = 0;
    const fitting = files
      .slice(first, Math.min(last + 1, first + REQUEST_FILES_MAX))
      .filter(({ info }, i) => (bytes += info.sizeBytes) <= REQUEST_BYTES_MAX || i === 0);
    return [fitting];
  });
}

/** Whether a file has so many short blocks that sharing them is worth a rewrite. */
export function hasShortBlocks({ info }: SegmentEntry, { shortRows }: CompactionRules): boolean {
  return info.tidLast > info.tidFirst && info.blocks > 1 && info.rows < info.blocks * shortRows;
}

function byPartition(segments: readonly SegmentEntry[]): SegmentEntry[][] {
  const partitions: SegmentEntry[][] = [];
  for (const entry of segments) {
    const last = partitions.at(-1);
    if (last?.[0]!.partition === entry.partition) last.push(entry);
    else partitions.push([entry]);
  }
  return partitions;
}

function planPartition(
  segments: readonly SegmentEntry[],
  rules: CompactionRules,
): SegmentEntry[] | undefined {
  for (let end = segments.length; end >= SMALL_FILES_MIN; end--) {
    const window = tier(segments, end);
    let rows = 0;
    let runs = 0;
    for (const { info } of window) {
      rows += info.rows;
      // The manifest does not count runs; at most every table in the range has one.
      runs += Math.max(info.blocks, Math.min(info.rows, info.tidLast - info.tidFirst + 1));
    }
    const isShort = rows < runs * rules.shortRows;
    if (window.length >= (isShort ? SMALL_FILES_MIN : FULL_FILES_MIN)) return window;
  }
  return undefined;
}

/** The longest run of files before `end` in which each is not much larger than the younger ones. */
function tier(segments: readonly SegmentEntry[], end: number): SegmentEntry[] {
  let begin = end - 1;
  if (segments[begin]!.info.sizeBytes > FILE_BYTES_MAX) return [];
  let younger = segments[begin]!.info.sizeBytes;
  while (begin > 0) {
    const size = segments[begin - 1]!.info.sizeBytes;
    if (size > younger * SIZE_RATIO || size > FILE_BYTES_MAX) break;
    younger += size;
    begin--;
  }
  return segments.slice(begin, end);
}
