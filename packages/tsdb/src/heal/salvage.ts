/** The background job that rewrites a corrupt segment without its bad blocks and records them as holes. */
import type { CorruptionError } from '@tdnode/common';
import type { SegmentFile } from '../manifest/segment-file.ts';
import type { Job } from '../store/background.ts';
import { compactionJob, type JobContext } from '../store/jobs.ts';
import { holesOf, rangesOf, subtractRanges, type Region } from './holes.ts';
import { storedColumns } from './stored-columns.ts';
import { verifySegment } from './verify.ts';

/** A file without a readable index leaves the manifest and becomes one hole. */
export function salvageJob(
  context: JobContext,
  file: SegmentFile,
  onCorruption: (error: CorruptionError) => void,
): Job {
  let lost: readonly Region[] = [];
  const dropped = new Set(context.files.manifest.droppedTids);
  const rewrite = compactionJob(context, [file], onCorruption, {
    columnsOf: (tid) => (dropped.has(tid) ? undefined : storedColumns([file], tid)),
    narrow: (ranges, tid) => subtractRanges(ranges, rangesOf(lost, tid)),
  });
  return {
    kind: 'salvage',
    *run(output) {
      const steps = verifySegment(file);
      let step = steps.next();
      for (; step.done !== true; step = steps.next()) yield;
      ({ lost } = step.value);
      if (step.value.hasIndex) yield* rewrite.run(output);
    },
    edit: (added) => {
      const { holes = [], committedVersion } = context.files.manifest;
      const more = holesOf(file.entry, lost, { committedVersion, isAccepted: false });
      return { ...rewrite.edit(added), holes: [...holes, ...more] };
    },
    onCorruption,
  };
}
