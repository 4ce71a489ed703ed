/**
 * Runs `work` for each item on up to `count` concurrent workers. After a failure no further items
 * start, and the error is rethrown once the running ones finish.
 */
export async function runWorkers<T>(
  count: number,
  items: readonly T[],
  work: (item: T, worker: number) => Promise<void>,
): Promise<void> {
  const remaining = items.values();
  const state = { hasFailed: false };
  const workers = Array.from({ length: Math.min(count, items.length) }, async (_, worker) => {
    try {
      for (const item of remaining) {
        await work(item, worker);
        if (state.hasFailed) return;
      }
    } catch (error) {
      state.hasFailed = true;
      throw error;
    }
  });
  const results = await Promise.allSettled(workers);
  const failed = results.find((result) => result.status === 'rejected');
  if (failed !== undefined) throw failed.reason;
}
