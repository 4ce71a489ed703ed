/** The kinds of background jobs, made from the state of the store at their start. */
import type { Column, CorruptionError } from '@tdnode/common';
import { planFlush } from '../flush/plan.ts';
import { runFlush } from '../flush/run.ts';
import { runCompaction, type CompactionInput } from '../compact/run.ts';
import type { Repeats } from '../cursor/repeats.ts';
import { BlockScratch, type ScratchPool } from '../cursor/scratch.ts';
import { mayHaveRun, type FileSet } from '../manifest/file-set.ts';
import type { Hole, SegmentEntry, TimeRange, Tombstone } from '../manifest/manifest.ts';
import type { TimeState } from '../retention/believed-time.ts';
import { runChecksum } from '../manifest/pinned-segments.ts';
import type { IndexedFile, SegmentFile } from '../manifest/segment-file.ts';
import type { MemTable } from '../memtable/memtable.ts';
import type { PartitionSpan } from '../partition.ts';
import type { SegmentFormat } from '../segment/segment-types.ts';
import type { BlockSizes } from '../segment/segment-writer.ts';
import type { Job } from './background.ts';
import type { DroppedTables } from './dropped-tables.ts';
import type { Tombstones } from './tombstones.ts';

/** A memory table that takes no more writes. */
export interface FrozenTable {
  readonly table: MemTable;
  /** The last version whose rows are in it. */
  readonly upTo: number;
}

/** What jobs need of the store. Getters: they may change while a job runs. */
export interface JobContext {
  readonly span: PartitionSpan;
  readonly dropped: DroppedTables;
  readonly tombstones: Tombstones;
  /** The vgroup's believed time, to be kept. */
  readonly time: TimeState | undefined;
  readonly scratches: ScratchPool;
  readonly repeats: Repeats;
  readonly sizes: BlockSizes;
  /** Of the files that are written now. */
  readonly format: SegmentFormat;
  readonly files: FileSet;
  readonly columnsOf: (tid: number) => readonly Column[] | undefined;
  /** The first of `count` numbers for segment files, never given out twice. */
  readonly takeSeqs: (count: number) => number;
  /** The next number that would be given out. */
  readonly nextSeq: number;
  /** No rows were deleted after this version. */
  readonly deleteVersion: number;
  /** The holes that are left once all deletes up to a version are flushed. */
  readonly holesAt: (version: number) => readonly Hole[];
}

/** What a salvage does differently from a compaction. */
export interface RewriteRules {
  readonly columnsOf: CompactionInput['columnsOf'];
  /** The part of a table's visible times that is kept. */
  readonly narrow: (ranges: readonly TimeRange[], tid: number) => readonly TimeRange[];
}

/** Writes a frozen memory table to files. */
export function flushJob(context: JobContext, { table, upTo }: FrozenTable): Job {
  const partitions = table.partitions();
  const steps = planFlush(partitions, context.takeSeqs(partitions.length), context.span);
  const { columnsOf, repeats } = context;
  const scratch = new BlockScratch();
  return {
    kind: 'commit',
    run: (output) => runFlush({ table, upTo, steps, columnsOf, repeats, scratch }, output),
    edit: (added) => ({
      committedVersion: upTo,
      droppedTids: context.dropped.upTo(upTo),
      tombstones: context.tombstones.upTo(upTo, context.files.manifest.segments),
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

/** Merges neighbouring files of one partition. */
export function compactionJob(
  context: JobContext,
  sources: readonly IndexedFile[],
  onCorruption: (error: CorruptionError) => void,
  { columnsOf, narrow }: RewriteRules = {
    columnsOf: (tid) => (context.dropped.has(tid) ? undefined : context.columnsOf(tid)),
    narrow: (ranges) => ranges,
  },
): Job {
  const { repeats, scratches, tombstones } = context;
  const removed = sources.map((file) => file.entry.seq);
  // Deletes that no commit has yet may be undone.
  const { committedVersion } = context.files.manifest;
  const unheeded = context.tombstones.after(committedVersion);
  const seq = context.takeSeqs(1);
  const input = {
    files: sources,
    seq,
    columnsOf,
    repeats,
    scratches,
    visible: (file: SegmentEntry, tid: number) =>
      narrow(
        tombstones.has(tid)
          ? tombstones.visible(file, tid, ALL_TIMES, committedVersion)
          : NOTHING_HIDDEN,
        tid,
      ),
  };
  return {
    kind: 'compaction',
    run: (output) => runCompaction(input, output),
    edit: (added) => {
      context.tombstones.hideAlso(unheeded, seq);
      return {
        droppedTids: droppedLeft(context, new Set(removed)),
        tombstones: tombstonesLeft(context, removed, added),
        nextSeq: context.nextSeq,
        removed,
        added,
      };
    },
    onCorruption,
  };
}

/** Notes the checksum of a file whose maker did not: copies for other replicas need it, and should not wait for it. */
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

/** Lets go of files whose partition was removed. */
export function retentionJob(context: JobContext, removed: readonly number[]): Job {
  return {
    kind: 'retention',
    // Nothing is written: the edit is all.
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
 * Tombstones that hide rows of the files besides `removed`, or of those added: a delete may have come while they were
 * being written.
 */
function tombstonesLeft(
  { files: { manifest }, tombstones }: JobContext,
  removed: readonly number[],
  added: readonly SegmentEntry[],
): Tombstone[] {
  const others = manifest.segments.filter((entry) => !removed.includes(entry.seq));
  return tombstones.upTo(manifest.committedVersion, [...others, ...added]);
}

/** Beyond so many dropped tables only the files' ranges of tids are looked at. */
const LOOKED_UP_MAX = 10_000;

/** Dropped tables that the files besides `removed` may have rows of; what is written now has none. */
function droppedLeft(context: JobContext, removed: ReadonlySet<number>): number[] {
  const tids = context.files.manifest.droppedTids;
  const others = context.files.files.filter((file) => !removed.has(file.entry.seq));
  return tids.filter((tid) =>
    others.some((file) => {
      if (!file.mayHold(tid, -Infinity, Infinity)) return false;
      if (tids.length > LOOKED_UP_MAX || !file.isIndexed) return true;
      return mayHaveRun(file, tid, ALL_TIMES);
    }),
  );
}
