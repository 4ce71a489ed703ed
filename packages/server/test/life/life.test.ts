/** Random histories of a cluster. After each event, every observer must agree with the reference. */
import { isFull } from '@tdnode/testkit';
import { test } from 'vitest';
import { historyOf } from './history.ts';
import { play } from './play.ts';
import { shrink } from './shrink.ts';

const FIRST_SEED = Number(process.env['TDNODE_SEED'] ?? 1);
const CASES = Number(process.env['TDNODE_CASES'] ?? (isFull ? 12 : 2));
/** Shrinking plays some dozens of histories. */
const TIMEOUT_MS = 900_000;

const seeds = Array.from({ length: CASES }, (_, i) => FIRST_SEED + i);

test.each(seeds)('seed %i', { timeout: TIMEOUT_MS }, async (seed) => {
  const history = historyOf(seed);
  const [failure] = (await play(history)).failures;
  if (failure === undefined) return;
  const shortest = await shrink(history, failure);
  const { observer = 'the last event', script, error } = shortest;
  throw new Error(`${observer} fails after:\n${script.join('\n')}\n${String(error)}`, {
    cause: failure.error,
  });
});
