/**
 * Waits for a job that a statement has started on the mnode leader. The job continues if the client
 * disconnects.
 */
import { ErrorCode, TaosError, vectorValue, type StopSignal, type Clock } from '@tdnode/common';
import type { AdminResult, MnodeService, Session } from '@tdnode/contracts';

/** The pause between polls is a tenth of the time waited so far, clamped to these bounds. */
const MIN_POLL_MS = 10;
const MAX_POLL_MS = 500;

/**
 * Polls the job whose `show jobs` row is `started`. Resolves with its final row, or throws the
 * job's error.
 */
export async function awaitJob(
  started: AdminResult,
  {
    mnode,
    clock,
    session,
    signal,
  }: {
    readonly mnode: MnodeService;
    readonly clock: Clock;
    readonly session: Session;
    readonly signal: StopSignal | undefined;
  },
): Promise<AdminResult> {
  const id = cell(started, 'job_id');
  if (id === undefined) return started; // the statement had nothing to do, so it started no job
  for (let waitedMs = 0; ;) {
    const pauseMs = Math.min(MAX_POLL_MS, Math.max(MIN_POLL_MS, waitedMs / 10));
    await clock.sleep(pauseMs);
    waitedMs += pauseMs;
    signal?.throwIfAborted();
    const row = await mnode.execute(`show jobs ${id}`, session);
    const state = cell(row, 'state');
    if (state === 'done') return row;
    if (state === 'failed')
      throw new TaosError(Number(cell(row, 'code')), `job failed: ${cell(row, 'message')}`);
    if (state === undefined)
      throw new TaosError(ErrorCode.MND_ACTION_IN_PROGRESS, undefined, {
        detail: `the mnode leader changed during job ${id}, which may or may not have finished; check before you run it again`,
      });
  }
}

/** A value of the first row as a string, or undefined if there is no row. */
function cell(result: AdminResult, name: string): string | undefined {
  if (result.kind !== 'rows') return undefined;
  const vector = result.batches[0]?.columns[result.columns.findIndex((one) => one.name === name)];
  if (vector === undefined) return undefined;
  const value = vectorValue(vector, 0);
  return value instanceof Uint8Array ? Buffer.from(value).toString() : String(value);
}
