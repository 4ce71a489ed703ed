/**
 * A replica id must never forget a vote or an entry. Replicas are removed and recreated while a
 * member that missed this returns and campaigns. The engines run in one thread with a simulated
 * clock and network.
 */
import { replicaIdOf, type DbOptions, type VgId } from '@tdnode/common';
import type { VnodeConfig } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { TestCluster, type TestNode } from '../../test/test-cluster.ts';
import { createMeters, metersConfig, submitMeters } from '../fixtures/meters.ts';

const two = 2 as VgId;
const options: Partial<DbOptions> = { quorum: 2, walLevel: 2, fsync: 0 };

function config(ids: readonly number[]): VnodeConfig {
  const replicas = ids.map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));
  return { ...metersConfig({ replica: ids.length as 3, ...options }), replicas };
}

async function write(cluster: TestCluster, node: TestNode, value: number): Promise<void> {
  const rows = [[1_600_000_000_000 + value, value]] as const;
  await cluster.wait(node.client.vnodes.write(two, 'submit', submitMeters([{ uid: 7, rows }])));
}

async function roleOf(cluster: TestCluster, id: number): Promise<string | undefined> {
  const stats = await cluster.wait(cluster.node(id).client.vnodes.stats({ vgId: two }));
  return stats.replication?.role;
}

test("a recreated, empty replica does not vote for a member that missed its predecessor's removal", async () => {
  const cluster = new TestCluster();
  for (const id of [1, 2, 3]) {
    const node = await cluster.start(id);
    await cluster.wait(node.client.create(config([1, 2, 3])));
  }
  const leader = await cluster.leader(two);
  await cluster.wait(leader.client.vnodes.write(two, 'change', createMeters([7])));
  const [again, away] = [1, 2, 3].filter((id) => id !== leader.id) as [number, number];
  await write(cluster, leader, 1);
  await cluster.advance(500);
  cluster.kill(away);
  await cluster.advance(1500);
  for (const replicaId of [away, again])
    await cluster.wait(leader.client.changeMembers(two, { kind: 'remove', replicaId }));
  await cluster.wait(cluster.node(again).client.drop(two));
  await write(cluster, leader, 2);
  await cluster.wait(cluster.node(again).client.create(config([leader.id, again]), 1));
  cluster.kill(leader.id);
  await cluster.start(away);
  await cluster.advance(6000);
  // No running replica has the second write, so none may lead.
  expect(await roleOf(cluster, away)).toBe('unsynced');
  expect(await roleOf(cluster, again)).toBe('unsynced');
  const back = await cluster.start(leader.id);
  await cluster.leader(two);
  const replicaId = replicaIdOf(1, again);
  await cluster.wait(back.client.changeMembers(two, { kind: 'addLearner', replicaId }));
  await cluster.advance(3000);
  const { replication } = await cluster.wait(back.client.vnodes.stats({ vgId: two }));
  expect(replication?.members).toMatchObject({ voters: [leader.id, replicaId], learners: [] });
  await write(cluster, back, 3);
  expect(await cluster.values(back, two)).toEqual([1, 2, 3]);
});
