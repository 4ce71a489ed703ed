import { ErrorCode, TaosError } from '@tdnode/common';

/** An error that keeps a pipe from running. No statement is at fault, so its text does not mention SQL. */
export function pipeError(message: string, detail: string): TaosError {
  return new TaosError(ErrorCode.TSC_INVALID_OPERATION, message, { detail });
}
