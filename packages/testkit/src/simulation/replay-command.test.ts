/** The command that replays a failed file. */
import { expect, test } from 'vitest';
import { replayCommand } from './replay-command.ts';

test('it has the variables that are set, and the file', () => {
  const environment = { TDNODE_FULL: '', TDNODE_SEED: '7', HOME: '/root' };
  expect(replayCommand('a.sim.test.ts', environment)).toBe(
    'TDNODE_SEED=7 npx vitest run a.sim.test.ts',
  );
});

test("it has the seeds of every model, quotes words, and leaves out other programs' variables", () => {
  const environment = {
    TDNODE_MODEL_STEPS: "a host's disk",
    SYNC_FIRST_SEED: '3',
    TDNODE_PASSWORD: 'secret',
    WALLET_SEED: 'secret',
  };
  expect(replayCommand('a.test.ts', environment)).toBe(
    String.raw`SYNC_FIRST_SEED=3 TDNODE_MODEL_STEPS='a host'\''s disk' npx vitest run a.test.ts`,
  );
});
