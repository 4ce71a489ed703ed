import { ErrorCode, TaosError } from '@tdnode/common';
import { expect, test } from 'vitest';
import { followingMoves } from './following-moves.ts';

/** Runs work that always fails, on a vgroup that begins on dnode 1. Returns the replicas of each attempt. */
async function attemptsWith(database: () => Promise<unknown>): Promise<string[]> {
  const attempts: string[] = [];
  const work = {
    run: async ({ replicas }) => attempts.push(replicas.join()),
    hasFailure: () => true,
  };
  await followingMoves({ db: 'd', vgId: 2, replicas: [1] }, { database }, work);
  return attempts;
}

const on = (...replicas: number[]) => ({ vgroups: [{ vgId: 2, replicas }] });

test.each([
  ['no replica has left', async () => on(1, 2)],
  ['the database is gone', async () => undefined],
  ['the mnode fails too', () => Promise.reject(new TaosError(ErrorCode.MND_NOT_READY))],
])('a failure stands if %s', async (_, database) => {
  expect(await attemptsWith(database)).toEqual(['1']);
});

test('a vnode that keeps moving is followed three times', async () => {
  let dnodeId = 1;
  expect(await attemptsWith(async () => on(++dnodeId))).toEqual(['1', '2', '3', '4']);
});
