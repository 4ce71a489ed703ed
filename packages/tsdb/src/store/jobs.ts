/** Creates the background jobs from the store's state at the time that they start. */
import type { Column, CorruptionError } from '@tdnode/common';
import { planFlush } from '../flush/plan.ts';
import { runFlush } from '../flush/run.ts';
import type { InputFile } from '../compact/input-prefetch.ts';
import { runCompaction, type CompactionInput } from '../compact/run.ts';
import type { DuplicatePolicy } from '../cursor/duplicates.ts';
import { BlockScratch, type ScratchPool } from '../cursor/scratch.ts';
import { mayHaveRun, type FileSet } from '../manifest/file-set.ts';
import type { Hole, SegmentEntry, TimeRange, Tombstone } from '../manifest/manifest.ts';
import type { RetentionClockState } from '../retention/retention-clock.ts';
import { verdictOf } from '../heal/verify.ts';
import { runChecksum } from '../manifest/pinned-segments.ts';
import type { SegmentFile } from '../manifest/segment-file.ts';
import { neededTombstones } from '../manifest/tombstones.ts';
import type { MemTable } from '../memtable/memtable.ts';
import type { PartitionSpan } from '../partition.ts';
import type { Hiders } from '../replaced/needed-values.ts';
import { runPruning } from '../replaced/prune.ts';
import { firstPageOf } from '../segment/segment-reader.ts';
import type { SegmentFormats } from '../segment/segment-types.ts';
import type { BlockSizes } from '../segment/segment-writer.ts';
import type { Job } from './background.ts';
import type { DroppedTables } from './dropped-tables.ts';

/** A memtable that accepts no more writes. */
export interface FrozenMemtable {
  readonly memtable: MemTable;
  /** The last version whose rows are in it. */
  readonly upTo: number;
}

/** The store's state that jobs use. Some fields are getters, and may change while a job runs. */
export interface JobContext {
  readonly span: PartitionSpan;
  readonly dropped: DroppedTables;
  /** Whether jobs load what they read beforehand, so that the thread does not wait for the disk. */
  readonly loadsAhead: boolean;
  /** The retention clock's state, to be saved in the manifest. */
  readonly time: RetentionClockState | undefined;
  readonly scratches: ScratchPool;
  readonly duplicates: DuplicatePolicy;
  readonly sizes: BlockSizes;
  readonly formats: SegmentFormats;
  readonly files: FileSet;
  readonly columnsOf: (tid: number) => readonly Column[] | undefined;
  /**
   * Allocates `count` consecutive segment numbers and returns the first. Numbers are never reused.
   */
  readonly allocateSeqs: (count: number) => number;
  /** The next segment number to be allocated. */
  readonly nextSeq: number;
  /** No rows were deleted or expired after this version. */
  readonly deleteVersion: number;
  /**
   * The holes (ranges of rows lost to corruption) that are left once all deletes up to a version
   * are flushed.
   */
  readonly holesAt: (version: number) => readonly Hole[];
}

/**
 * The hooks by which a salvage, which rewrites a corrupt file without its unreadable rows, differs
 * from a compaction.
 */
export interface RewriteRules {
  readonly columnsOf: CompactionInput['columnsOf'];
  /** Returns the part of a table's visible time ranges to keep. */
  readonly narrow: (ranges: readonly TimeRange[], tid: number) => readonly TimeRange[];
}

/** Writes a frozen memtable to segment files. */
export function flushJob(context: JobContext, { memtable, upTo }: FrozenMemtable): Job {
  const partitions = memtable.partitions();
  // No compaction starts during a flush, so all files with older rows have lower numbers.
  const firstSeq = context.allocateSeqs(partitions.length);
  const steps = planFlush(partitions, firstSeq, context.span);
  const { columnsOf, duplicates } = context;
  const scratch = new BlockScratch();
  return {
    kind: 'flush',
    run: (output) => runFlush({ memtable, upTo, steps, columnsOf, duplicates, scratch }, output),
    edit: (added) => ({
      flushedVersion: upTo,
      droppedTids: context.dropped.upTo(upTo),
      tombstones: neededTombstones(
        context.files.manifest.tombstones.concat(memtable.tombstones.entries(firstSeq)),
        context.files.manifest.segments,
      ),
      time: context.time,
      deleteVersion: Math.min(upTo, context.deleteVersion),
      holes: context.holesAt(upTo),
      nextSeq: context.nextSeq,
      removed: [],
      added,
    }),
    onCorruption: (error) => {
      throw error;
    },
  };
}

/** The columns that a compaction keeps, or undefined if it omits the table. */
export function survivingColumns(context: JobContext, tid: number): readonly Column[] | undefined {
  return context.dropped.has(tid) ? undefined : context.columnsOf(tid);
}

/** Merges adjacent files of one partition. */
export function compactionJob(
  context: JobContext,
  sources: readonly InputFile[],
  onCorruption: (error: CorruptionError) => void,
  { columnsOf, narrow }: RewriteRules = {
    columnsOf: (tid) => survivingColumns(context, tid),
    narrow: (ranges) => ranges,
  },
): Job {
  const { duplicates, scratches } = context;
  const { tombstones } = context.files;
  const input = {
    files: sources,
    seq: context.allocateSeqs(1),
    columnsOf,
    duplicates,
    scratches,
    visible: (file: SegmentEntry, tid: number) =>
      narrow(tombstones.visible(file, tid, NOTHING_HIDDEN), tid),
  };
  return {
    kind: 'compaction',
    run: (output) => runCompaction(input, output),
    edit: replacing(context, sources),
    onCorruption,
  };
}

/** Rewrites one file like a compaction, and also omits the values that its winners have replaced. */
export function pruningJob(
  context: JobContext,
  file: SegmentFile,
  hiders: Hiders,
  onCorruption: (error: CorruptionError) => void,
): Job {
  const input = {
    ...hiders,
    file,
    seq: context.allocateSeqs(1),
    columnsOf: (tid: number) => survivingColumns(context, tid),
  };
  return {
    kind: 'compaction',
    run: (output) => runPruning(input, output),
    edit: replacing(context, [file]),
    onCorruption,
  };
}

/** The edit of a job that begins now, and whose output takes the place of these files. */
function replacing(context: JobContext, sources: readonly InputFile[]): Job['edit'] {
  const removed = sources.map((file) => file.entry.seq);
  const isOmitted = context.dropped.snapshot();
  return (added) => ({
    droppedTids: droppedLeft(context, new Set(removed), (tid) => !isOmitted(tid)),
    tombstones: tombstonesLeft(context, removed, added),
    nextSeq: context.nextSeq,
    removed,
    added,
  });
}

/**
 * Adds a file's missing checksum to the manifest, so that a snapshot transfer need not compute it.
 */
export function checksumJob(
  context: JobContext,
  file: SegmentFile,
  onCorruption: (error: CorruptionError) => void,
): Job {
  const { entry } = file;
  let crc = 0;
  return {
    kind: 'checksum',
    *run() {
      // A checksum of damaged bytes would make every later transfer accept them.
      const { error } = yield* verdictOf(file);
      if (error !== undefined) throw error;
      crc = yield* runChecksum(file);
    },
    edit: () => ({
      nextSeq: context.nextSeq,
      removed: [entry.seq],
      added: [{ ...entry, info: { ...entry.info, crc } }],
    }),
    onCorruption,
  };
}

/** Removes the files of expired partitions from the manifest. */
export function retentionJob(context: JobContext, removed: readonly number[]): Job {
  return {
    kind: 'retention',
    // The job only edits the manifest.
    *run() {},
    edit: () => ({
      droppedTids: droppedLeft(context, new Set(removed)),
      tombstones: tombstonesLeft(context, removed, []),
      nextSeq: context.nextSeq,
      removed,
      added: [],
    }),
    onCorruption: (error) => {
      throw error;
    },
  };
}

const ALL_TIMES = { from: -Infinity, to: Infinity };
const NOTHING_HIDDEN = [ALL_TIMES];

/**
 * The flushed tombstones that still hide rows after the edit. Added files count too, because a
 * delete may have been flushed while they were being written.
 */
function tombstonesLeft(
  { files: { manifest } }: JobContext,
  removed: readonly number[],
  added: readonly SegmentEntry[],
): Tombstone[] {
  const others = manifest.segments.filter((entry) => !removed.includes(entry.seq));
  return neededTombstones(manifest.tombstones, [...others, ...added]);
}

/**
 * With more dropped tables than this, only the files' tid ranges are checked, not their indexes.
 */
const MAX_INDEX_LOOKUPS = 10_000;

/**
 * The dropped tables that may still have rows after a job: in the files other than `removed`, or in
 * the job's output, which may have tables that were dropped while the job ran.
 */
function droppedLeft(
  context: JobContext,
  removed: ReadonlySet<number>,
  mayBeInOutput: (tid: number) => boolean = () => false,
): number[] {
  const tids = context.files.manifest.droppedTids;
  const others = context.files.files.filter((file) => !removed.has(file.entry.seq));
  return tids.filter(
    (tid) =>
      mayBeInOutput(tid) ||
      others.some((file) => {
        if (!file.mayHold(tid, -Infinity, Infinity)) return false;
        if (tids.length > MAX_INDEX_LOOKUPS || !file.isIndexed) return true;
        // A manifest edit cannot wait for an index page to be loaded. So the table stays listed,
        // and a later job looks again.
        if (context.loadsAhead && !hasPageInMemory(file, tid)) return true;
        return mayHaveRun(file, tid, ALL_TIMES);
      }),
  );
}

/** Whether finding a table's first run in an indexed file needs no read. */
function hasPageInMemory(file: SegmentFile, tid: number): boolean {
  const reader = file.reader();
  const page = firstPageOf(reader, tid);
  return (reader.pages[page]?.tidFirst ?? Infinity) > tid || reader.isCached(page);
}
