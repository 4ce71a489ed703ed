/** Timers for the shortest, the default and the longest election timeout. */
import { expect, test } from 'vitest';
import { electionTicksOf, leaderSearchMs, scaledTimeoutMs } from './election-timeout.ts';

test.each([
  [600, 6, 8000, 1200],
  [1000, 10, 8000, 1200],
  [10_000, 100, 40_000, 12_000],
])('%i ms: %i ticks, a search of %i ms, silence of %i ms', (ms, ...expected) => {
  expect([electionTicksOf(100, ms), leaderSearchMs(8000, ms), scaledTimeoutMs(1200, ms)]).toEqual(
    expected,
  );
});
