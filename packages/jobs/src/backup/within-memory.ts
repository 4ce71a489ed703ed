/** Parallel work whose width follows the dnode's spare memory. */
import type { Account } from '@tdnode/common';

/** How many items may run at once, and the memory that each holds meanwhile. */
export interface Parallelism {
  readonly maxAtOnce: number;
  readonly bytesEach: number;
}

/**
 * Runs `work` for each item and charges the running ones to `account`. One item always runs; more
 * start only while the account has spare memory. After a failure, starts no more, waits for the
 * running ones, and throws the first error.
 */
export async function forEachWithinMemory<T>(
  items: Iterable<T>,
  account: Account,
  { maxAtOnce, bytesEach }: Parallelism,
  work: (item: T) => Promise<void>,
): Promise<void> {
  const claim = account.forcedClaim();
  const running = new Set<Promise<unknown>>();
  const failures: unknown[] = [];
  for (const item of items) {
    while (running.size >= (account.hasSpareMemory ? maxAtOnce : 1)) await Promise.race(running);
    if (failures.length > 0) break;
    claim.set(claim.bytes + bytesEach);
    const run = work(item)
      .catch((error: unknown) => failures.push(error))
      .finally(() => {
        running.delete(run);
        claim.set(claim.bytes - bytesEach);
      });
    running.add(run);
  }
  await Promise.all(running);
  if (failures.length > 0) throw failures[0];
}
