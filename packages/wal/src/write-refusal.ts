/** What the disk says when it does not take a write, and what clients hear of it. */
import { ErrorCode, TaosError } from '@tdnode/common';

/** Whether an error is the disk's (ENOSPC, EIO, …) and not ours. */
export function isDiskError(cause: unknown): cause is Error & { readonly code: string } {
  return cause instanceof Error && 'code' in cause && typeof cause.code === 'string';
}

/** The error for the writers of a batch that is not in the log of `folder`. */
export function writeRefusal(folder: string, cause: Error & { readonly code: string }): TaosError {
  const isFull = cause.code === 'ENOSPC' || cause.code === 'EDQUOT';
  return new TaosError(isFull ? ErrorCode.VND_NO_DISKSPACE : ErrorCode.WAL_APP_ERROR, undefined, {
    detail: `the WAL in ${folder} cannot be written: ${cause.message}`,
    cause,
  });
}
