import type { Clock } from '../clock/clock.ts';
import { listenForBugs } from '../threads/bugs.ts';
import { withSourcePositions } from '../launch/source-maps.ts';
import type { Logger } from './logger.ts';

/** Precedes a bug's stack in the log. */
export const BUG_LOG_PREFIX = 'internal error, please report it: ';

const PERIOD_MS = 60_000;
const MAX_STACKS_PER_PERIOD = 10;

/**
 * Logs the bugs of all threads, until the returned function is called. Every request may meet the
 * same bug, and mapping a stack reads files, so each stack is logged once in a period.
 */
export function logBugs(logger: Logger, clock: Clock): () => void {
  const logged = new Set<string>();
  let periodEndsAt = -Infinity;
  return listenForBugs((stack) => {
    if (clock.monotonic() >= periodEndsAt) {
      periodEndsAt = clock.monotonic() + PERIOD_MS;
      logged.clear();
    }
    // The message may quote a different value each time.
    const frames = stack.slice(stack.indexOf('\n    at ') + 1);
    if (logged.has(frames) || logged.size === MAX_STACKS_PER_PERIOD) return;
    logged.add(frames);
    logger.error('UTL', BUG_LOG_PREFIX + withSourcePositions(stack));
  });
}
