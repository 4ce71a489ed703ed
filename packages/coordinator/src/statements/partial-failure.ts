/** Errors of statements that take effect in steps. */
import { TaosError } from '@tdnode/common';

/** The error of a statement that may have taken effect in part. */
export class PartialFailure extends TaosError {}

/**
 * Returns the error with `progress` prefixed to its detail. An error other than a TaosError is
 * returned unchanged.
 */
export function afterProgress(error: unknown, progress: string): unknown {
  if (!(error instanceof TaosError)) return error;
  const detail = error.detail === undefined ? progress : `${progress}: ${error.detail}`;
  return new PartialFailure(error.code, error.message, { detail, cause: error });
}
