import { rewriteIntervals } from './interval-rewrite.ts';
import type { RewriteRequest, Rewritten } from './job-kind.ts';
import type { JobState } from './job-state.ts';
import { OrdinaryKind } from './kind-ordinary.ts';
import type { TimeSlice } from './stream-reads.ts';

/** Intervals without a trigger. Each is written when the clock has closed it, and corrected by late rows. */
export class ClosedIntervalsKind extends OrdinaryKind {
  readonly followsRows = false;
  readonly backlogOrder = 'newestFirst';

  rewrite(job: JobState, request: RewriteRequest, slice: TimeSlice): Promise<Rewritten> {
    return rewriteIntervals(job, request, slice);
  }

  keepsMovedRows(job: JobState, from: number): boolean {
    return from < job.cursor.next;
  }
}
