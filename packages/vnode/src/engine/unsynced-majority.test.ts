/**
 * At `walLevel 1`, a majority may have a row only in their page caches. No replica may flush it
 * before a majority has synced it.
 */
import type { VgId } from '@tdnode/common';
import { expect, test } from 'vitest';
import { TestCluster } from '../../test/test-cluster.ts';
import { createMeters, metersConfig, submitMeters } from '../fixtures/meters.ts';

const two = 2 as VgId;

test('a row that the majority loses in a power failure is never flushed, and the old leader rolls it back', async () => {
  const cluster = new TestCluster();
  const replicas = [1, 2, 3].map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));
  const options = { replica: 3, walLevel: 1, fsync: 3000 } as const;
  for (const id of [1, 2, 3]) {
    const { client } = await cluster.start(id);
    await cluster.wait(client.create({ ...metersConfig(options), replicas }));
  }
  const write = (id: number, value: number): Promise<unknown> => {
    const rows = [{ uid: 7, rows: [[cluster.clock.now() - 1000 + value, value] as const] }];
    return cluster.wait(cluster.node(id).client.vnodes.write(two, 'submit', submitMeters(rows)));
  };
  const first = await cluster.leader(two);
  await cluster.wait(first.client.vnodes.write(two, 'change', createMeters([7])));
  await write(first.id, 1);
  await cluster.advance(10_000);

  // Only one follower gets the row, and does not sync it.
  const [other, late] = [1, 2, 3].filter((id) => id !== first.id) as [number, number];
  cluster.cut(first.id, late);
  cluster.cut(other, late);
  await write(first.id, 2);
  await cluster.advance(50);
  cluster.cut(first.id, other); // so that it never gets the request to sync
  await cluster.wait(first.client.flush(two));
  cluster.kill(first.id);
  // Its WAL falls back to the synced length. With a torn tail, it would wait for the old leader.
  cluster.cutPower(other, { next: () => 0.5 });
  cluster.heal();
  await cluster.start(other);
  const second = await cluster.leader(two);
  await write(second.id, 3);
  expect(await cluster.values(second, two)).toEqual([1, 3]);

  const back = await cluster.start(first.id);
  await cluster.advance(5000);
  const { replication, version } = await cluster.wait(back.client.vnodes.stats({ vgId: two }));
  expect(replication).toMatchObject({ role: 'slave', members: { voters: [1, 2, 3] } });
  expect(await cluster.values(back, two, version)).toEqual([1, 3]);
  expect(back.fs.exists('/data/vnode_bak')).toBe(false);
});
