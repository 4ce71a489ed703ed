/** The base class of the kinds that write their results to a user's table: all but rollups. */
import { timeArithmetic } from '@tdnode/common';
import type { Outcome, QueryParts } from './bound-query.ts';
import type {
  AddedWindows,
  Changes,
  JobKind,
  JobStart,
  RewriteRequest,
  Rewritten,
  RunStep,
} from './job-kind.ts';
import type { JobInputs, JobState } from './job-state.ts';
import { describeSkipped } from './notices.ts';
import type { WindowRange } from './result-batch.ts';
import type { Skipped } from './result-table.ts';
import type { TimeSlice } from './stream-reads.ts';
import { streamStart, type StreamStart } from './stream-start.ts';

/**
 * Windows that are recomputed when a table has results but its query has no stored progress, as
 * after a restore.
 */
const UNSURE_WINDOWS = 100;
const UNSURE_PARTITIONED_WINDOWS = 5;

/** Resumes after the last stored result, and tells the user where results cannot follow the source. */
export abstract class OrdinaryKind implements JobKind {
  readonly savesWhenIdle: boolean = false;
  abstract readonly followsRows: boolean;
  abstract readonly backlogOrder: JobKind['backlogOrder'];

  abstract rewrite(job: JobState, request: RewriteRequest, slice: TimeSlice): Promise<Rewritten>;
  abstract keepsMovedRows(job: JobState, from: number): boolean;

  async start({ query, feed }: JobInputs, signal: AbortSignal): Promise<JobStart> {
    const start = await streamStart(query, feed.completeBefore, signal);
    const unsureFrom = feed.completeBefore ?? start.unsureFrom ?? guessUnsure(query.parts, start);
    return { next: start.next, to: query.parts.plan.to, unsureFrom };
  }

  firstComputable(job: JobState): number {
    return job.coverage.wholeFrom;
  }

  /** If the windows of the step are empty, it skips the empty ones that follow. */
  async run(job: JobState, step: RunStep, slice: TimeSlice): Promise<number> {
    const outcome = await job.query.write(step, slice, job.coverage);
    this.noteOutcome(job, outcome, step);
    const rest = { from: step.end, end: step.openFrom };
    return outcome.isEmpty ? job.query.firstWithRows(rest, slice.signal) : step.end;
  }

  collect(job: JobState, { expired }: Changes, _signal: AbortSignal): Promise<AddedWindows> {
    // The stored results of these windows may include expired rows, so they are not recomputed.
    if (expired.length > 0) job.reportExpired(expired[0]!.from);
    return Promise.resolve({ ranges: [] });
  }

  reportSkipped(job: JobState, skipped: readonly Skipped[]): void {
    job.host.onNotice(describeSkipped(skipped, job.query.partitions));
  }

  protected noteOutcome(job: JobState, { failures, skipped }: Outcome, range: WindowRange): void {
    job.noteFailures(failures, range);
    if (skipped.length > 0) this.reportSkipped(job, skipped);
  }
}

/** The first window that may be incomplete, where only the stored results tell how far a query got. */
function guessUnsure(
  { plan, planEnvironment }: QueryParts,
  { next, hasResults }: StreamStart,
): number {
  if (!hasResults) return next;
  const times = timeArithmetic(planEnvironment.precision);
  const count = plan.tags === undefined ? UNSURE_WINDOWS : UNSURE_PARTITIONED_WINDOWS;
  return times.add(next, -count * times.between(next, plan.windows.next(next)));
}
