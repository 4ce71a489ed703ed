/** Random histories of a cluster. After each event, every observer must agree with the reference. */
import { isFull } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { COVERING_SEEDS, historyOf, type History } from './history.ts';
import { playSimulated } from './play-simulated.ts';
import { shrink } from './shrink.ts';

const CASES = Number(process.env['TDNODE_CASES'] ?? (isFull ? 3 : 1) * COVERING_SEEDS);
/** The full run takes seeds that no earlier run has had. */
const NEW_SEED = Math.floor(Date.now() / 60_000) * COVERING_SEEDS;
const FIRST_SEED = Number(process.env['TDNODE_SEED'] ?? (isFull ? NEW_SEED : 0));
const TIMEOUT_MS = 900_000;
/** Shrinking plays dozens of histories. It must end before the timeout, which would hide the failure. */
const SHRINK_MS = 600_000;

const seeds = Array.from({ length: CASES }, (_, i) => FIRST_SEED + i);

test.each(seeds)('seed %i', { timeout: TIMEOUT_MS }, async (seed) => {
  const history = historyOf(seed);
  const outcome = await playSimulated(history);
  if (outcome.failure === undefined) return;
  const command = `TDNODE_SEED=${seed} TDNODE_CASES=1 npx vitest run test/life/life.test -t seed`;
  process.stderr.write(`to replay: ${command}\n`);
  const { script, failure, logs } = await shrink(history, outcome, SHRINK_MS);
  const { observer = 'the last event', error } = failure!;
  process.stderr.write(logs);
  expect.fail(`${observer} fails after:\n${script.join('\n')}\n${error}`);
});

test('a history replays with the same packets and logs', async () => {
  const events = ['partition', 'insert', 'powerFailure', 'update'] as const;
  const history: History = {
    ...historyOf(1),
    dnodes: 3,
    observers: ['select', 'backup', 'sums', 'mirror'],
    steps: events.map((event) => ({ event, seed: 1 })),
  };
  const first = await playSimulated(history);
  expect(first.failure).toBeUndefined();
  expect(first.packets).toBeGreaterThan(1000);
  expect(await playSimulated(history)).toMatchObject({ digest: first.digest });
});
