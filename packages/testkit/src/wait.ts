/** The only functions with which tests may wait. */
import { setTimeout } from 'node:timers/promises';

/** Default timeout of `until`. It exists only to end hangs; no test depends on being faster. */
export const LIMIT_MS = 120_000;
const [MIN_INTERVAL_MS, MAX_INTERVAL_MS] = [5, 200];

/** Either a predicate, or a function with `expect` calls, whose failure shows the last value. */
export type Condition = (() => boolean | Promise<boolean>) | (() => void | Promise<void>);

/** Repeats `condition` while it returns false or an `expect` in it fails. Any other error ends the wait at once. */
export function until(condition: Condition, limitMs = LIMIT_MS): Promise<void> {
  const rest = (elapsedMs: number): Promise<void> =>
    pause(Math.min(MAX_INTERVAL_MS, MIN_INTERVAL_MS + elapsedMs / 10));
  return repeatUntil(condition, rest, limitMs);
}

/** Like `until`, with `step` in place of the pause after each failure. */
export async function repeatUntil(
  condition: Condition,
  step: (elapsedMs: number) => Promise<void>,
  limitMs = LIMIT_MS,
): Promise<void> {
  const start = Date.now();
  for (;;) {
    let failure: Error | undefined;
    try {
      if ((await condition()) !== false) return;
    } catch (error) {
      if (!(error instanceof Error) || error.name !== 'AssertionError') throw error;
      failure = error;
    }
    const elapsedMs = Date.now() - start;
    if (elapsedMs > limitMs)
      throw new Error(`not true after ${limitMs} ms: ${String(condition)}`, { cause: failure });
    await step(elapsedMs);
  }
}

/** Sleeps, to time a fault or pace a load. To wait for a result, use `until`. */
export function pause(ms: number): Promise<void> {
  return setTimeout(ms);
}
