/** Makes the errors that a program sees. */
import { inspect } from 'node:util';
import { ErrorCode, TaosError } from '@tdnode/common';
import { isOutcomeUnknown } from '../sql/failover.ts';
import { TdnodeError } from './tdnode-error.ts';

/** Converts a TaosError. The new error's stack leads to the program's call. */
export function publicError(error: unknown): unknown {
  return error instanceof TaosError ? new TdnodeError(error, isOutcomeUnknown(error)) : error;
}

/** The error for a call that the client itself refuses. */
export function invalidCall(detail: string): TdnodeError {
  return new TdnodeError({
    code: ErrorCode.TSC_INVALID_OPERATION,
    message: 'Invalid call',
    detail,
  });
}

/** A program's value, short enough for a message. */
export function shown(value: unknown): string {
  return inspect(value, {
    depth: 0,
    maxStringLength: 60,
    maxArrayLength: 8,
    breakLength: Infinity,
  });
}

/** Refuses options that would be ignored, such as misspelt ones. */
export function checkOptions<T extends object>(
  options: T,
  known: readonly (keyof T & string)[],
): void {
  for (const name of Object.keys(options))
    if (!known.includes(name as keyof T & string))
      throw invalidCall(`there is no option "${name}", only ${known.join(', ')}`);
}

/** Node.js runs a longer timer at once. */
const MAX_TIMER_MS = 2 ** 31 - 1;

/** Checks an option in milliseconds, and returns a value that a timer takes. */
export function durationOf(name: string, ms: number, minMs = 0): number {
  if (typeof ms === 'number' && ms >= minMs) return Math.min(Math.ceil(ms), MAX_TIMER_MS);
  throw invalidCall(`${name} must be a number of at least ${minMs}, not ${shown(ms)}`);
}
