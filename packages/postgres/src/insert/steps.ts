/** Runs the steps of a write, and says where they have failed. */
import { TaosError, type Account, type StopSignal } from '@tdnode/common';
import { PostgresError, errorFields } from '../wire/errors.ts';

/** Runs a generator to its end, and lets other work run whenever the time slice is over. */
export async function inSlices<T>(
  steps: Generator<void, T>,
  account: Account,
  signal: StopSignal,
): Promise<T> {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
    if (!account.isDue()) continue;
    await account.pause();
    signal.throwIfAborted();
  }
}

/** Runs a short generator to its end. */
export function atOnce<T>(steps: Generator<void, T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** A TaosError with another message and position, and the same SQLSTATE. Other errors are unchanged. */
export function reworded(
  error: unknown,
  reword: (message: string) => string,
  position?: number,
): unknown {
  if (!(error instanceof TaosError)) return error;
  const { sqlState, message, detail } = errorFields(error);
  return new PostgresError(sqlState, reword(message), {
    ...(detail !== undefined && { detail }),
    ...(position !== undefined && { position }),
    cause: error,
  });
}
