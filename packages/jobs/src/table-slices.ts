import { yieldToEventLoop } from '@tdnode/common';

/** The tables that a job handles between two pauses, in about 10 ms. */
export const SLICE_TABLES = 10_000;

/**
 * Visits one item per table, and lets other work run in between. Jobs run on the mnode leader, which
 * loses its leadership if it sends no heartbeat for an election timeout.
 */
export async function forEachInSlices<T>(
  items: Iterable<T>,
  visit: (item: T) => unknown,
): Promise<void> {
  let count = 0;
  for (const item of items) {
    visit(item);
    if (++count % SLICE_TABLES === 0) await yieldToEventLoop();
  }
}
