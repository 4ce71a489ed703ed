/** Errors of statements that take effect in steps. */
import { TaosError } from '@tdnode/common';

/**
 * Returns the error with `progress` prefixed to its detail. An error other than a TaosError is
 * returned unchanged.
 */
export function afterProgress(error: unknown, progress: string): unknown {
  if (!(error instanceof TaosError)) return error;
  const detail = error.detail === undefined ? progress : `${progress}: ${error.detail}`;
  return new TaosError(error.code, error.message, { detail, cause: error });
}
