/** The command that a failed simulated file prints. */
import { expect, test } from 'vitest';
import { replayCommand } from './replay-command.ts';

test('it has the variables that are set, and the file', () => {
  const environment = { TDNODE_FULL: '', TDNODE_SEED: '7', HOME: '/root' };
  expect(replayCommand('a.sim.test.ts', environment)).toBe(
    'TDNODE_SEED=7 npx vitest run a.sim.test.ts',
  );
});
