/**
 * The loop that every write runs, whether its rows come as SQL, as points or as typed batches:
 * prepare the catalog, encode, send, and retry if the catalog was outdated. A retry leaves out
 * the tables whose rows are already stored.
 */
import { pausedForSplit } from '@tdnode/client';
import { ErrorCode, TaosError, type Clock } from '@tdnode/common';
import type { VnodeService } from '@tdnode/contracts';
import type { OldRows } from './old-rows.ts';
import { Submission, type VgroupSubmit } from './submission.ts';
import { failureOf } from './write-errors.ts';

/** The tables and rows that earlier attempts of a write have stored. */
export type Progress = Pick<Submission, 'storedTables' | 'storedRows' | 'discardedRows' | 'excuse'>;

/** The rows of one write. */
export interface WriteSource<Result> {
  /** If set, it inspects the payloads before they are sent. */
  readonly oldRows?: OldRows | undefined;
  /**
   * Returns one payload per vgroup, without the rows of `storedTables`. The payloads may be in
   * buffers that other writes reuse, so they are sent before anything else runs. If tables must
   * first be looked up, created or altered, it returns a promise of that work and is called again
   * afterwards.
   */
  next(progress: Progress): readonly VgroupSubmit[] | Promise<void>;
  /**
   * Invalidates cached state that may have caused an error, and returns whether a retry can
   * succeed. Called before each retry, and after each pause for a vgroup split.
   */
  recover(error: TaosError): boolean;
  /** The outcome, once the payloads returned last are stored. */
  result(progress: Progress): Result;
}

/**
 * The maximum number of calls of `next`, counted anew after a split's pause or a drop. It is enough to
 * prepare a new database, supertable and child tables for both attempts, with some concurrent
 * schema changes.
 */
const MAX_ROUNDS = 16;

/**
 * How often a write is sent again because one of its tables is gone. `drop tables` and `drop series`
 * work in steps, so a retry can meet the next of them.
 */
const MAX_RETRIES_AFTER_DROPS = 16;

/** Stores the rows of a source; throws TaosError. */
export async function runWrite<Result>(
  source: WriteSource<Result>,
  vnodes: Pick<VnodeService, 'write'>,
  clock: Clock,
): Promise<Result> {
  const submission = new Submission(vnodes);
  let isRetry = false;
  for (let round = 0, pauses = 0, drops = 0; round < MAX_ROUNDS; round++) {
    const step = source.next(submission);
    let failure: TaosError | undefined;
    if (step instanceof Promise) {
      failure = await failureOf(step);
      if (failure === undefined) continue;
    } else {
      const { oldRows } = source;
      failure = await (oldRows?.concerns(step) === true
        ? inspectAndSend(step, oldRows, submission)
        : submission.send(step));
      if (failure === undefined) return source.result(submission);
    }
    if (await pausedForSplit(clock, failure, pauses++)) {
      source.recover(failure);
      round = 0;
      // The tables may have changed during the pause, as when an undo replaces successors, so allow
      // another retry with a fresh catalog.
      isRetry = false;
      continue;
    }
    const isDrop = failure.code === ErrorCode.TDB_INVALID_TABLE_ID;
    if (isDrop && drops++ < MAX_RETRIES_AFTER_DROPS && source.recover(failure)) {
      round = 0;
      continue;
    }
    // Any other error that survives a fresh catalog would come again.
    if (isDrop || isRetry || !source.recover(failure)) throw failure;
    isRetry = true;
  }
  throw new TaosError(ErrorCode.TSC_ACTION_IN_PROGRESS, undefined, {
    detail: 'the tables of this write keep changing; try again',
  });
}

async function inspectAndSend(
  shared: readonly VgroupSubmit[],
  oldRows: OldRows,
  submission: Submission,
): Promise<TaosError | undefined> {
  // Other writes reuse the buffers during the inspection.
  const parts = shared.map((part) => ({ ...part, payload: new Uint8Array(part.payload) }));
  return (await failureOf(oldRows.inspect(parts))) ?? submission.send(parts);
}
