/** Maps the core's refusals to client errors. */
import { ErrorCode, TaosError, dnodeOf } from '@tdnode/common';
import type { Refusal, RefusalReason } from '../core/types.ts';

const ERRORS: Readonly<Record<RefusalReason, readonly [number, string]>> = {
  notMaster: [ErrorCode.RPC_REDIRECT, 'this replica is not the master'],
  noQuorum: [ErrorCode.VND_NOT_SYNCED, 'fewer replicas are reachable than quorum requires'],
  flowControl: [ErrorCode.VND_IS_FLOWCTRL, 'too many writes are waiting for replication'],
  transferring: [ErrorCode.VND_IS_BALANCING, 'a leadership transfer is in progress'],
  changePending: [ErrorCode.VND_IS_BALANCING, 'another membership change is in progress'],
  invalidChange: [
    ErrorCode.SYN_INVALID_CONFIG,
    'the change is not valid for the current membership',
  ],
};

/** The error for a refused proposal or change. Nothing was written. */
export function refusalError({ reason, leader }: Refusal): TaosError {
  const [code, text] = ERRORS[reason];
  const hint =
    reason === 'notMaster' && leader >= 0
      ? `; the last known master is dnode ${dnodeOf(leader)}`
      : '';
  return new TaosError(code as never, undefined, { detail: `${text}${hint}` });
}

/** The error for proposals that were written but not acknowledged when leadership was lost. */
export function deposedError(): TaosError {
  return new TaosError(ErrorCode.VND_NOT_SYNCED, undefined, {
    detail: 'leadership was lost before enough replicas had the write: it may or may not survive',
  });
}

/** Stops a replica whose copy can no longer be part of the group. See `Output.superseded`. */
export class SupersededError extends TaosError {
  constructor(detail: string) {
    super(ErrorCode.TDB_FILE_CORRUPTED, undefined, { detail });
  }
}

/**
 * Whether the log refused a write, which it reports as a TaosError: the disk is full, the write
 * failed, or an earlier sync failed. Callers rethrow any other error.
 */
export function isRefusal(error: unknown): boolean {
  return error instanceof Error && error.name === 'TaosError';
}
