/**
 * The background job that rewrites a corrupt segment without its bad blocks and index pages. It
 * records their ranges of tables and times in the manifest as holes, for another replica to fill.
 */
import { CorruptionError } from '@tdnode/common';
import type { InputFile } from '../compact/input-prefetch.ts';
import type { SegmentFile } from '../manifest/segment-file.ts';
import type { Job } from '../store/background.ts';
import { compactionJob, type JobContext } from '../store/jobs.ts';
import { subtractRanges } from '../time-ranges.ts';
import { holesOf, rangesOf } from './holes.ts';
import { storedColumns } from './stored-columns.ts';
import { verdictOf, type Verdict } from './verify.ts';

/** Whether a salvage can find any row of the file. */
export function hasReadableIndex(file: SegmentFile): boolean {
  try {
    file.reader();
    return true;
  } catch (error) {
    if (error instanceof CorruptionError) return false;
    throw error;
  }
}

/**
 * Creates the job. A file without a readable index is removed from the manifest and becomes one
 * hole.
 */
export function salvageJob(
  context: JobContext,
  file: SegmentFile,
  onCorruption: (error: CorruptionError) => void,
): Job {
  let verdict: Verdict | undefined;
  const dropped = new Set(context.files.manifest.droppedTids);
  const intact: InputFile = {
    entry: file.entry,
    path: file.path,
    read: (into, position) => file.read(into, position),
    size: () => file.size(),
    mayHold: (tid, from, to) => file.mayHold(tid, from, to),
    reader: () => verdict!.index!,
  };
  const rewrite = compactionJob(context, [intact], onCorruption, {
    columnsOf: (tid, runs) => (dropped.has(tid) ? undefined : storedColumns(runs)),
    narrow: (ranges, tid) => subtractRanges(ranges, rangesOf(verdict!.badBlocks, tid)),
  });
  return {
    kind: 'salvage',
    *run(output) {
      verdict = yield* verdictOf(file);
      if (verdict.index !== undefined) yield* rewrite.run(output);
    },
    edit: (added) => {
      const { holes = [], flushedVersion } = context.files.manifest;
      const more = holesOf(file.entry, verdict!.lost, { flushedVersion, isAccepted: false });
      return { ...rewrite.edit(added), holes: [...holes, ...more] };
    },
    onCorruption,
  };
}
