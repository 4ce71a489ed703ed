import { silentLogger } from '@tdnode/common';
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { LogHolds } from './log-holds.ts';

/** Vgroup 2 is on dnodes 1 and 2, and is being moved to dnode 3. */
function open() {
  const clock = new ManualClock();
  const db = { name: 'd', vgroups: [{ vgId: 2, replicas: [1, 2], move: { target: 3 } }] };
  const dbs = new Map([['d', db]]);
  const [offline, failing] = [new Set<number>(), new Set<number>()];
  const sent: string[] = [];
  const images = (id: number) => ({
    holdLog: async ({ reader, from }: { reader: string; from: number }) => {
      if (failing.has(id)) throw new Error('no answer');
      sent.push(`${id} ${reader} ${from}`);
    },
  });
  const cluster = { liveness: { isOnline: (id: number) => !offline.has(id) } };
  const context = { clock, cluster, images, logger: silentLogger, sdb: { state: { dbs } } };
  const holds = new LogHolds(context as never, 'feed');
  const update = async (from: number): Promise<string[]> => {
    await holds.update(db as never, () => from);
    return sent.splice(0);
  };
  return { clock, db, dbs, offline, failing, update };
}

test('every holder gets a hold when it changes in either direction, and again after a minute', async () => {
  const { clock, update } = open();
  expect(await update(7)).toEqual(['1 feed 7', '2 feed 7', '3 feed 7']);
  expect(await update(9)).toHaveLength(3);
  expect(await update(0)).toEqual(['1 feed 0', '2 feed 0', '3 feed 0']);
  clock.advance(59_999);
  expect(await update(0)).toEqual([]);
  clock.advance(1);
  expect(await update(0)).toHaveLength(3);
});

test('a replica that was offline or failed gets its hold at the next update', async () => {
  const { offline, failing, update } = open();
  offline.add(1);
  failing.add(2);
  expect(await update(7)).toEqual(['3 feed 7']);
  offline.clear();
  failing.clear();
  expect(await update(7)).toEqual(['1 feed 7', '2 feed 7']);
});

test('the state of a database that has been replaced releases no WAL', async () => {
  const { db, dbs, update } = open();
  dbs.set('d', { ...db });
  expect(await update(7)).toEqual([]);
});
