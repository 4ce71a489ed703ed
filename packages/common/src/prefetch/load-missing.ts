import type { FileRange } from './file-cache.ts';
import type { LoadQueue } from './load-queue.ts';
import { Prefetcher } from './prefetcher.ts';

/** Evicts the ranges that `loadMissing` has loaded from the system's cache. */
export type EvictLoaded = () => void;

/**
 * Loads ranges in the background for work that reads them all in one step. Resolves with a function
 * that evicts them afterwards. Returns undefined if they are cached, so that the work need not wait
 * at all.
 */
export function loadMissing(
  loads: LoadQueue,
  ranges: readonly FileRange[],
): Promise<EvictLoaded> | undefined {
  const missing = ranges.filter((range) => range.length > 0 && loads.isCached(range) !== true);
  if (missing.length === 0) return undefined;
  const prefetcher = new Prefetcher(loads, 'background');
  return new Promise((resolve) => {
    prefetcher.load(missing, (loaded) => {
      prefetcher.close();
      resolve(() => {
        for (const range of loaded) loads.cache.evict(range);
      });
    });
  });
}
