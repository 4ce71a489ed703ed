/** Maps failed WAL writes to client errors. */
import { ErrorCode, TaosError, isOutOfSpace } from '@tdnode/common';

/** Whether an error is an I/O error (ENOSPC, EIO, …) and not a bug. */
export function isDiskError(cause: unknown): cause is Error & { readonly code: string } {
  return cause instanceof Error && 'code' in cause && typeof cause.code === 'string';
}

/** The client error for a batch that could not be written to the log in `folder`. */
export function writeRefusal(folder: string, cause: Error & { readonly code: string }): TaosError {
  const code = isOutOfSpace(cause) ? ErrorCode.VND_NO_DISKSPACE : ErrorCode.WAL_APP_ERROR;
  return new TaosError(code, undefined, {
    detail: `the WAL in ${folder} cannot be written: ${cause.message}`,
    cause,
  });
}
