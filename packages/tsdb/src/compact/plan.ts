/**
 * Plans size-tiered compactions. Pure.
 *
 * Only files that are adjacent in age are merged, which preserves the age order. A run is the rows
 * of one table in one block. Files with short runs (many tables with few rows per flush) are merged
 * early. Files with long runs gain little, and are merged only when there are many. A file is
 * included only if it is not much larger than the younger ones together, so a row is rewritten
 * O(log n) times.
 */
import type { SegmentEntry } from '../manifest/manifest.ts';
import type { BlockSizes } from '../segment/segment-writer.ts';

/** The block size setting that decides whether runs count as short. */
type CompactionRules = Pick<BlockSizes, 'shortRows'>;

/** The minimum number of files per compaction, for short runs and for long runs. */
const SMALL_FILES_MIN = 4;
const FULL_FILES_MIN = 16;
/** A file is included if it is at most this many times the size of the younger ones together. */
const SIZE_RATIO = 2;
/** Larger files are never included in a size-tiered compaction, which bounds its duration. */
const FILE_BYTES_MAX = 512 * 1024 * 1024;

/** `planRewrites` merges at most this many bytes and files at once. */
const REQUEST_BYTES_MAX = 8 * 1024 ** 3;
const REQUEST_FILES_MAX = 64;

/**
 * For each partition that needs it, the files to merge into one, oldest first. Plans with the most
 * files come first.
 */
export function planCompactions(
  segments: readonly SegmentEntry[],
  rules: CompactionRules,
): SegmentEntry[][] {
  return byPartition(segments)
    .map((files) => planPartition(files, rules))
    .filter((plan) => plan !== undefined)
    .toSorted((a, b) => b.length - a.length);
}

/** Divides the wanted files into groups of neighbours, each of which is merged into one file. */
export function planRewrites(
  segments: readonly SegmentEntry[],
  isWanted: (file: SegmentEntry) => boolean,
): SegmentEntry[][] {
  const plans: SegmentEntry[][] = [];
  let bytes = 0;
  for (const [i, file] of segments.entries()) {
    if (!isWanted(file)) continue;
    const plan = plans.at(-1) ?? [];
    const last = plan.at(-1);
    const isNeighbour = last === segments[i - 1] && last?.partition === file.partition;
    bytes += file.info.sizeBytes;
    if (isNeighbour && bytes <= REQUEST_BYTES_MAX && plan.length < REQUEST_FILES_MAX) {
      plan.push(file);
    } else {
      plans.push([file]);
      bytes = file.info.sizeBytes;
    }
  }
  return plans;
}

/**
 * Whether a file has several tables and short blocks on average, so that it is worth rewriting with
 * several tables per block.
 */
export function hasShortBlocks({ info }: SegmentEntry, { shortRows }: CompactionRules): boolean {
  return info.tidLast > info.tidFirst && info.blocks > 1 && info.rows < info.blocks * shortRows;
}

/** Whether the runs of these files are short on average, so that a merge gains much. */
export function hasShortRuns(files: readonly SegmentEntry[], rules: CompactionRules): boolean {
  let rows = 0;
  let runs = 0;
  for (const { info } of files) {
    rows += info.rows;
    // The manifest has no run count, so assume that every table in the tid range has a run.
    runs += Math.max(info.blocks, Math.min(info.rows, info.tidLast - info.tidFirst + 1));
  }
  return rows < runs * rules.shortRows;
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
    const isShort = hasShortRuns(window, rules);
    if (window.length >= (isShort ? SMALL_FILES_MIN : FULL_FILES_MIN)) return window;
  }
  return undefined;
}

/**
 * The longest sequence of files ending at `end` in which none is much larger than the younger ones
 * together.
 */
export function tier(segments: readonly SegmentEntry[], end: number): SegmentEntry[] {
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
