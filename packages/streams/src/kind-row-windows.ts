import type { TimeSpan } from '@tdnode/contracts';
import type { JobStart, RewriteRequest, Rewritten } from './job-kind.ts';
import { COMPARED_ROWS_MAX } from './job-limits.ts';
import type { JobInputs, JobState } from './job-state.ts';
import { OrdinaryKind } from './kind-ordinary.ts';
import { RowWindows } from './row-windows.ts';
import type { TimeSlice } from './stream-reads.ts';
import { nowOf } from './stream-start.ts';

/**
 * Session, state and event windows. Their bounds depend on the rows and not on the clock, so there
 * is no next window to wait for. Instead the cursor starts at the end of time: every row counts as
 * a late row, and every result is written as a correction.
 */
export class RowWindowsKind extends OrdinaryKind {
  readonly followsRows = true;
  /**
   * Windows are cut again from the stored start before a change, so earlier results must be
   * corrected first.
   */
  readonly backlogOrder = 'oldestFirst';
  readonly #rowWindows = new RowWindows();

  get oldestWaiting(): number | undefined {
    return this.#rowWindows.oldestWaiting;
  }

  override async start(inputs: JobInputs, signal: AbortSignal): Promise<JobStart> {
    const start = await super.start(inputs, signal);
    // A late row may close a window at any time, so the query never ends.
    return { ...start, to: undefined };
  }

  async rewrite(
    { query, coverage }: JobState,
    { range, only, retractions = [] }: RewriteRequest,
    slice: TimeSlice,
  ): Promise<Rewritten> {
    const { plan, table } = query.parts;
    const last = await table.startAfterRows(COMPARED_ROWS_MAX, range, slice.signal);
    const changed = { ...range, end: last === undefined ? range.end : plan.windows.next(last) };
    const scope = { query, slice, coverage, changed, retractions };
    const outcome = await this.#rowWindows.rewrite(scope, only);
    return { ...outcome, next: changed.end };
  }

  closedByClock(job: JobState): TimeSpan[] {
    return this.#rowWindows.closedBy(nowOf(job.query.parts));
  }

  /** The windows are cut again when a table changes its partition. */
  keepsMovedRows(): boolean {
    return false;
  }
}
