import { getHeapStatistics } from 'node:v8';

/**
 * The share of V8's heap limit above which the heap counts as full. The rest is reserved for
 * running work and for the garbage collector.
 */
const FULL_SHARE = 0.75;

/** Whether this thread's V8 heap is too full to start large work. */
export function isHeapFull(): boolean {
  const { used_heap_size: used, heap_size_limit: limit } = getHeapStatistics();
  return used > limit * FULL_SHARE;
}
