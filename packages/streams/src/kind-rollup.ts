import { rewriteIntervals } from './interval-rewrite.ts';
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
import { POLL_MS } from './poll-interval.ts';
import { spanOfStarts, type Skipped } from './result-table.ts';
import { removeStates } from './rollup-removals.ts';
import { windowsOver } from './schedule.ts';
import type { TimeSlice } from './stream-reads.ts';
import { nowOf, rollupStart } from './stream-start.ts';

/**
 * While late rows keep arriving, a rollup waits this multiple of the time that it last spent on
 * them, up to a limit. Queries read the raw rows of those windows meanwhile.
 */
const PAUSE_FACTOR = 50;
const PAUSE_MAX_MS = 120_000;

/**
 * A rollup, whose states other queries merge in place of raw rows. It resumes at its stored progress,
 * which promises that every state before `completeBefore` reflects every record before the offsets.
 */
export class RollupKind implements JobKind {
  readonly followsRows = false;
  /** Queries use only the states that the stored progress covers. */
  readonly savesWhenIdle = true;
  readonly backlogOrder = 'newestFirst';
  /** Monotonic ms. */
  #collectsUntil = -Infinity;

  async start({ query, feed, coverage }: JobInputs, signal: AbortSignal): Promise<JobStart> {
    const { next } = await rollupStart(query, feed.completeBefore, coverage.wholeFrom, signal);
    // Without stored progress, all windows are checked: a restored rollup may have outdated states,
    // even ones that its `keep` hides.
    const unsureFrom = feed.completeBefore ?? -Infinity;
    return { next, to: query.parts.plan.to, unsureFrom };
  }

  firstComputable({ query, cursor, coverage }: JobState): number {
    // A recursive rollup can compute windows whose raw rows are gone, from the states of its base.
    if (query.parts.definition.rollup?.baseUid !== undefined) return -Infinity;
    // The first state stored for a window that has lost rows is never replaced. So the cursor must
    // not pass an open window, which is computed when it closes.
    const firstOpen = cursor.windows.first(nowOf(query.parts));
    return Math.min(coverage.wholeFrom, firstOpen);
  }

  /** An interrupted run or a restore may have left states after the stored progress, so these are compared too. */
  async run(job: JobState, { from, openFrom }: RunStep, slice: TimeSlice): Promise<number> {
    const range = { from, end: openFrom };
    const { next, failures } = await this.rewrite(job, { range }, slice);
    job.noteFailures(failures, { from, end: next });
    return next;
  }

  rewrite(job: JobState, request: RewriteRequest, slice: TimeSlice): Promise<Rewritten> {
    return rewriteIntervals(job, request, slice);
  }

  async collect(job: JobState, changes: Changes, signal: AbortSignal): Promise<AddedWindows> {
    const { written, spans, expired, oldestKept, wholeFrom } = changes;
    const tooOld = { from: Math.max(0, wholeFrom), end: oldestKept };
    const hidden = windowsOver(job.cursor.windows, spans, tooOld);
    // These states are wrong now and cannot be recomputed, so no query may merge them.
    await removeStates(job.query.parts, { deletes: written.deletes, wholeFrom, hidden }, signal);
    // Rows that arrive for expired times, as when history is loaded, give their windows a state if
    // those have none yet.
    const ranges = [...expired];
    // A vgroup that has removed less than the others must still follow its deletes there.
    const notFinal = {
      from: Math.max(oldestKept, job.coverage.wholeAnywhereFrom),
      end: Math.min(wholeFrom, job.cursor.next),
    };
    ranges.push(
      ...windowsOver(job.cursor.windows, [...written.retractions, ...written.deletes], notFinal),
    );
    return { ranges };
  }

  noteSpent(job: JobState, spentMs: number): void {
    // `max_size` cannot remove rows that the rollup has yet to compute, so a pause would let the
    // database outgrow its limit.
    if (job.coverage.hasSizeLimit) return;
    const pauseMs = Math.min(PAUSE_FACTOR * spentMs, PAUSE_MAX_MS);
    // A pause ends only at a poll, so a short one would last far longer than intended.
    if (pauseMs < POLL_MS) return;
    const until = job.host.environment.clock.monotonic() + pauseMs;
    this.#collectsUntil = Math.max(this.#collectsUntil, until);
  }

  postponesBacklog(job: JobState): boolean {
    return job.host.environment.clock.monotonic() < this.#collectsUntil;
  }

  /** A rollup follows deletes, so only expiry makes it skip a change. */
  reportSkipped(job: JobState, skipped: readonly Skipped[]): void {
    job.reportExpired(spanOfStarts(skipped).from);
  }

  keepsMovedRows(job: JobState, from: number): boolean {
    return from < job.cursor.next;
  }
}
