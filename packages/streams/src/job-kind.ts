/**
 * What differs between the four kinds of continuous query. `StreamJob` does all that they share.
 *
 *     kind                   query                                     stores
 *     ClosedIntervalsKind    `interval`                                a window once it has closed
 *     OpenIntervalsKind      the same with `at_once` or `max_delay`    open windows too
 *     RowWindowsKind         session, state or event windows           windows whose bounds can move
 *     RollupKind             a rollup                                  states that other queries merge
 */
import type { TimeSpan } from '@tdnode/contracts';
import type { Outcome, RewriteScope } from './bound-query.ts';
import type { JobInputs, JobState } from './job-state.ts';
import type { WindowRange } from './result-batch.ts';
import type { Skipped } from './result-table.ts';
import type { StreamStep } from './schedule.ts';
import type { WrittenRows } from './stream-feed.ts';
import type { TimeSlice } from './stream-reads.ts';

/** Closed windows that are to be computed for the first time. */
export type RunStep = Extract<StreamStep, { kind: 'run' }>;

/** Where a job begins or resumes. */
export interface JobStart {
  /** The first window to compute. */
  readonly next: number;
  /** Windows that begin later are not computed. Undefined if the query never ends. */
  readonly to: number | undefined;
  /** An earlier run may have left the windows from here up to `next` incomplete. */
  readonly unsureFrom: number;
}

/** What one poll has found. */
export interface Changes {
  readonly written: WrittenRows;
  /** All times whose windows are outdated. */
  readonly spans: readonly TimeSpan[];
  /** The changed windows that cannot be recomputed, because expiry may have removed their rows. */
  readonly expired: readonly WindowRange[];
  /** The first window whose result is kept. */
  readonly oldestKept: number;
  /** The first window that had all its rows when the poll read the feed. */
  readonly wholeFrom: number;
}

/** The windows that a kind adds to the backlog. */
export interface AddedWindows {
  readonly ranges: readonly WindowRange[];
  /**
   * Called when the ranges are certain to enter the backlog. If the poll throws before that, this
   * is not called, and the next poll must get the ranges again.
   */
  readonly accept?: () => void;
}

/** Windows to compute again. */
export interface RewriteRequest extends Omit<RewriteScope, 'coverage'> {
  readonly range: WindowRange;
}

/** The outcome for the first windows of a range. */
export interface Rewritten extends Outcome {
  /** Where to continue in the range. */
  readonly next: number;
}

/** One instance belongs to one job. A method that throws can be called again. */
export interface JobKind {
  /** Whether new rows, and not only the clock, make results due. */
  readonly followsRows: boolean;
  /** Whether progress is stored as soon as no work is left, and not only periodically. */
  readonly savesWhenIdle: boolean;
  /** The order in which the ranges of a backlog are recomputed. */
  readonly backlogOrder: 'oldestFirst' | 'newestFirst';
  /** The earliest time whose result waits for the clock. Stored progress must not pass it. */
  readonly oldestWaiting?: number | undefined;

  /** Throws TaosError if the query cannot run yet. */
  start(inputs: JobInputs, signal: AbortSignal): Promise<JobStart>;
  /** A starting job skips the windows before this one, because they have lost rows to expiry. */
  firstComputable(job: JobState): number;
  /** Computes and stores the windows of a step. Returns the next window to compute. */
  run(job: JobState, step: RunStep, slice: TimeSlice): Promise<number>;
  /** Recomputes the first windows of a range, and corrects their results. */
  rewrite(job: JobState, request: RewriteRequest, slice: TimeSlice): Promise<Rewritten>;

  /** Times before the cursor at which the passing of time has closed a window. */
  closedByClock?(job: JobState): TimeSpan[];
  /**
   * Handles the changes that the job does not recompute itself, such as those to open or expired
   * windows.
   */
  collect(job: JobState, changes: Changes, signal: AbortSignal): Promise<AddedWindows>;
  /** Learns how long the job has just worked on late rows. */
  noteSpent?(job: JobState, spentMs: number): void;
  /** Whether outdated windows should wait, so that more late rows are handled together. */
  postponesBacklog?(job: JobState): boolean;

  /** Tells the user of stored results that did not follow a change. There is at least one. */
  reportSkipped(job: JobState, skipped: readonly Skipped[]): void;
  /**
   * Whether stored results may still count a table under its former partition, after a new tag
   * value has moved its rows from the time `from` on.
   */
  keepsMovedRows(job: JobState, from: number): boolean;
}
