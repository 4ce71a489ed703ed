import { systemClock } from '@tdnode/common';
import { expect, test } from 'vitest';
import { splitAutomatically } from './rebalance.ts';

/** Starts an automatic split that waits for a move. */
function startWaitingSplit() {
  const dbs = new Map([['d', { name: 'd', vgroups: [{ vgId: 2, move: {} }] }]]);
  const splits = { during: (_db, work) => work() };
  const context = { sdb: { state: { dbs } }, cluster: { planner: { splits } }, clock: systemClock };
  const killing = new AbortController();
  const result = splitAutomatically(context, { signal: killing.signal }, 'd');
  return { dbs, killing, result };
}

test('an automatic split ends without a failure if its database is dropped', async () => {
  const { dbs, result } = startWaitingSplit();
  dbs.delete('d');
  expect(await result).toBe('no more splits, because the database was dropped');
});

test('one that is killed fails, so that the next attempt waits', async () => {
  const { dbs, killing, result } = startWaitingSplit();
  killing.abort(new Error('the job was killed'));
  dbs.delete('d');
  await expect(result).rejects.toThrow('the job was killed');
});
