/** Errors of statements that take effect in steps. */
import { TaosError } from '@tdnode/common';

/** The same error with what had been done before it at the start of its detail. A bug is returned unchanged. */
export function afterProgress(error: unknown, progress: string): unknown {
  if (!(error instanceof TaosError)) return error;
  const detail = error.detail === undefined ? progress : `${progress}: ${error.detail}`;
  return new TaosError(error.code, error.message, { detail, cause: error });
}
