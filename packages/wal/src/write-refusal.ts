/** Maps failed WAL writes to client errors. */
import { ErrorCode, TaosError, isOutOfSpace } from '@tdnode/common';

/** The client error for a batch that could not be written to the log in `folder`. */
export function writeRefusal(folder: string, cause: Error & { readonly code: string }): TaosError {
  const code = isOutOfSpace(cause) ? ErrorCode.VND_NO_DISKSPACE : ErrorCode.WAL_APP_ERROR;
  return new TaosError(code, undefined, {
    detail: `the WAL in ${folder} cannot be written: ${cause.message}`,
    cause,
  });
}
