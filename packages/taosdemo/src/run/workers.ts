/** Concurrent async workers, which take the place of 2.1.2's threads. */

/** Set by Ctrl-C: requests in flight finish, and no new ones start. */
export interface Stop {
  readonly isRequested: boolean;
}

/**
 * Runs `work` concurrently for workers 0 … count − 1. A failure stops the others and is rethrown.
 */
export async function runWorkers(
  count: number,
  stop: Stop,
  work: (worker: number, shouldContinue: () => boolean) => Promise<void>,
): Promise<void> {
  let hasFailed = false;
  const shouldContinue = (): boolean => !hasFailed && !stop.isRequested;
  const running = Array.from({ length: count }, async (_, worker) => {
    try {
      await work(worker, shouldContinue);
    } catch (error) {
      hasFailed = true;
      throw error;
    }
  });
  const results = await Promise.allSettled(running);
  const failed = results.find((result) => result.status === 'rejected');
  if (failed !== undefined) throw failed.reason;
}

/** Returns the range `[from, to)` of `total` items that belongs to worker `worker` of `count`. */
export function shareOf(total: number, worker: number, count: number): readonly [number, number] {
  const at = (index: number): number => Math.floor((total * index) / count);
  return [at(worker), at(worker + 1)];
}

/** Resolves after `ms`. */
export function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
