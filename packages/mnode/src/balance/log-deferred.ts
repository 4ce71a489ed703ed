/** How the balancer reports a step that has failed and will be retried. */
import { ErrorCode, TaosError, errorMessageOf, type Logger } from '@tdnode/common';

/** Refusals that are normal while a vgroup changes, because a step is derived from the last reports. */
const USUAL_WAITS: ReadonlyMap<number, string> = new Map([
  [ErrorCode.VND_IS_BALANCING, 'another change of its members or its master is in progress'],
  [ErrorCode.RPC_REDIRECT, 'its master has changed since the last report'],
  [ErrorCode.SYN_INVALID_CONFIG, 'its members have changed since the last report'],
]);

function usualWaitOf(error: unknown): string | undefined {
  return error instanceof TaosError ? USUAL_WAITS.get(error.code) : undefined;
}

/** Says what the step waits for. */
export function describeDeferral(error: unknown): string {
  return usualWaitOf(error) ?? errorMessageOf(error);
}

/** Anything but a usual wait is a warning. */
export function logDeferred(logger: Logger, what: string, error: unknown): void {
  const level = usualWaitOf(error) === undefined ? 'warn' : 'info';
  logger[level]('MND', `${what}: ${describeDeferral(error)}`);
}
