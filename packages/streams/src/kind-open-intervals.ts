import type { TimeSpan } from '@tdnode/contracts';
import { endOfTime } from './end-of-time.ts';
import { rewriteIntervals } from './interval-rewrite.ts';
import type { AddedWindows, Changes, RewriteRequest, Rewritten, RunStep } from './job-kind.ts';
import type { JobState } from './job-state.ts';
import { OrdinaryKind } from './kind-ordinary.ts';
import { OpenWindows } from './open-windows.ts';
import type { WindowRange } from './result-batch.ts';
import { windowAfter, windowsOver } from './schedule.ts';
import { lastTime, type TimeSlice } from './stream-reads.ts';

/**
 * Intervals with `trigger at_once` or `max_delay`. Open windows are written as corrections: the feed
 * says where rows have changed, and the results there are computed again and compared.
 */
export class OpenIntervalsKind extends OrdinaryKind {
  readonly followsRows = true;
  readonly backlogOrder = 'newestFirst';
  readonly #openWindows: OpenWindows;
  /** Whether closed windows are still to be computed for the first time. */
  #isBehind = false;

  constructor(maxDelayMs: number, pollMs: number) {
    super();
    // `max_delay` must also cover two polls: one finds a change, and a later one computes it.
    this.#openWindows = new OpenWindows(maxDelayMs - 2 * pollMs);
  }

  /** Replaces the results that the windows had while they were open. */
  override async run(job: JobState, step: RunStep, slice: TimeSlice): Promise<number> {
    const { fillsNull } = job.query.parts.plan;
    // Only `write` stores the NULL rows of `fill` for empty windows; `rewrite` does not.
    if (fillsNull) await job.query.write(step, slice, job.coverage);
    const range = { from: step.from, end: fillsNull ? step.end : step.openFrom };
    const { next, ...outcome } = await this.rewrite(job, { range }, slice);
    this.noteOutcome(job, outcome, { from: step.from, end: next });
    this.#isBehind = next < step.openFrom && next <= (job.cursor.to ?? Infinity);
    return next;
  }

  rewrite(job: JobState, request: RewriteRequest, slice: TimeSlice): Promise<Rewritten> {
    return rewriteIntervals(job, request, slice);
  }

  /** Notes the changes to open windows. Adds the windows of all noted changes, once they are due. */
  override async collect(
    job: JobState,
    changes: Changes,
    signal: AbortSignal,
  ): Promise<AddedWindows> {
    const nothingDue = await super.collect(job, changes, signal);
    const { spans, written } = changes;
    const { next } = job.cursor;
    const now = job.host.environment.clock.monotonic();
    this.#openWindows.add(spans, next, now);
    // Retractions are passed only to the backlog of this poll, so their windows must go into it
    // even if they are not due.
    const isUrgent = written.retractions.some(({ to }) => to >= next);
    // While `run` is still catching up, adding the windows here would compute them twice.
    if (this.#isBehind && !isUrgent) return nothingDue;
    const due = this.#openWindows.due(isUrgent ? Infinity : now);
    if (due === undefined) return nothingDue;
    const ranges = await openWindowsOver(job, due, spans, signal);
    return { ranges, accept: () => this.#openWindows.clear() };
  }

  /** Open windows are stored too, so even rows after the cursor may be in a result. */
  keepsMovedRows(): boolean {
    return true;
  }
}

/** The windows from the cursor on that overlap `due`. If it has no end, they end with the last row or change. */
async function openWindowsOver(
  job: JobState,
  due: TimeSpan,
  changed: readonly TimeSpan[],
  signal: AbortSignal,
): Promise<WindowRange[]> {
  const { parts } = job.query;
  const { windows, next } = job.cursor;
  const bounds = changed.map(({ to }) => to).filter(Number.isFinite);
  const last = Number.isFinite(due.to)
    ? due.to
    : await lastTime(parts.source, endOfTime(parts), parts.reader, signal);
  const latest = bounds.reduce((a, b) => Math.max(a, b), last ?? next);
  const end = windowAfter(windows, Math.min(latest, endOfTime(parts)));
  return windowsOver(windows, [due], { from: next, end });
}
