import { ErrorCode, TaosError, errorMessageOf, type Logger } from '@tdnode/common';

/**
 * Logs a failure that will be retried. Waiting for another membership change is normal; anything
 * else is a warning.
 */
export function logDeferred(logger: Logger, what: string, error: unknown): void {
  const isWaiting = error instanceof TaosError && error.code === ErrorCode.VND_IS_BALANCING;
  logger[isWaiting ? 'info' : 'warn']('MND', `${what}: ${errorMessageOf(error)}`);
}
