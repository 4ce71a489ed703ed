import { performance } from 'node:perf_hooks';
import { setTimeout as wait } from 'node:timers/promises';

/** How long the thread must have been idle. */
const IDLE_MS = 500;
/** Event loop utilization up to which the thread counts as idle. */
const IDLE_UTILIZATION = 0.05;

/**
 * Resolves once the main thread has been idle for a while, so that deferrable blocking work delays
 * no client. Does not keep the process alive.
 */
export async function waitUntilIdle(): Promise<void> {
  let before;
  do {
    before = performance.eventLoopUtilization();
    await wait(IDLE_MS, undefined, { ref: false });
  } while (performance.eventLoopUtilization(before).utilization > IDLE_UTILIZATION);
}
