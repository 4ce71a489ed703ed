/**
 * A leader whose process was paused (SIGSTOP, a suspended or migrated VM) handles its queued
 * messages before any timer reveals that time has passed. It must not respond from stale state.
 */
import type { VgId } from '@tdnode/common';
import { RedirectError, type VnodeConfig } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { TestCluster, type TestNode } from '../../test/test-cluster.ts';
import { createMeters, metersConfig, submitMeters } from '../fixtures/meters.ts';

const two = 2 as VgId;
const IDS = [1, 2, 3] as const;

test('a leader that was paused acknowledges no write and serves no stale read', async () => {
  const cluster = new TestCluster();
  const replicas = IDS.map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));
  const config: VnodeConfig = { ...metersConfig({ replica: 3, quorum: 1 }), replicas };
  for (const id of IDS) await cluster.wait((await cluster.start(id)).client.create(config));
  const begin = cluster.clock.now() - 1e6;
  const write = (node: TestNode, value: number): Promise<unknown> =>
    node.client.vnodes.write(
      two,
      'submit',
      submitMeters([{ uid: 7, rows: [[begin + value, value]] }]),
    );
  const old = await cluster.leader(two);
  await cluster.wait(old.client.vnodes.write(two, 'change', createMeters([7])));
  await cluster.wait(write(old, 1));
  await cluster.advance(300);
  cluster.pause(old.id, true);
  await cluster.advance(7000);
  const others = IDS.filter((id) => id !== old.id).map((id) => cluster.node(id));
  const stats = await Promise.all(
    others.map(({ client }) => cluster.wait(client.vnodes.stats({ vgId: two }))),
  );
  const next = others[stats.findIndex(({ replication }) => replication?.role === 'master')]!;
  await cluster.wait(write(next, 2));
  const writes = [10, 11, 12].map((value) => write(old, value).catch((error: unknown) => error));
  const read = cluster.values(old, two).catch((error: unknown) => error);
  cluster.pause(old.id, false);
  expect(await read).toBeInstanceOf(RedirectError);
  for (const answer of await Promise.all(writes)) expect(answer).toBeInstanceOf(Error);
  await cluster.advance(3000);
  expect(await cluster.values(next, two)).toEqual([1, 2]);
  expect(await cluster.values(old, two, 1)).toEqual([1, 2]);
});
