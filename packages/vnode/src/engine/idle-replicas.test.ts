/** An idle vgroup takes no Raft steps, and keeps its lease, its failover and its statistics. */
import type { VgId } from '@tdnode/common';
import { ReplicaCore } from '@tdnode/sync';
import { afterEach, expect, test, vi } from 'vitest';
import { TestCluster, type TestNode } from '../../test/test-cluster.ts';
import { createMeters, metersConfig, submitMeters } from '../fixtures/meters.ts';

const vgId = 2 as VgId;
const IDS = [1, 2, 3];

afterEach(() => void vi.restoreAllMocks());

async function idleGroup(): Promise<{ cluster: TestCluster; leader: TestNode }> {
  const cluster = new TestCluster();
  const replicas = IDS.map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));
  for (const id of IDS) {
    const { client } = await cluster.start(id);
    await cluster.wait(client.create({ ...metersConfig({ replica: 3, quorum: 2 }), replicas }));
  }
  const leader = await cluster.leader(vgId);
  await cluster.wait(leader.client.vnodes.write(vgId, 'change', createMeters([7])));
  await cluster.advance(10_000);
  return { cluster, leader };
}

/** The dnode that `node` names as the leader. A leader names itself only while it has the lease. */
async function leaderSeenBy(cluster: TestCluster, node: TestNode): Promise<number> {
  return (await cluster.wait(node.client.vnodes.stats({ vgId }))).replication.master;
}

test('the leader keeps its lease without a step, and loses it after two silent heartbeats', async () => {
  const { cluster, leader } = await idleGroup();
  const step = vi.spyOn(ReplicaCore.prototype, 'step');
  for (let i = 0; i < 60; i++) {
    await cluster.advance(50);
    expect(await leaderSeenBy(cluster, leader)).toBe(leader.id);
  }
  expect(step).not.toHaveBeenCalled();
  for (const id of IDS) cluster.cut(leader.id, id);
  await cluster.advance(450);
  expect(await leaderSeenBy(cluster, leader)).not.toBe(leader.id);
});

test('on a slow network the lease lasts, and on one slower than any lease, reads wait', async () => {
  const { cluster, leader } = await idleGroup();
  cluster.delayMs = 250;
  await cluster.advance(2000);
  for (let i = 0; i < 20; i++) {
    await cluster.advance(50);
    expect(await leaderSeenBy(cluster, leader)).toBe(leader.id);
  }
  while (cluster.delayMs < 1500) {
    cluster.delayMs += 125;
    await cluster.advance(2000);
  }
  expect(await leaderSeenBy(cluster, leader)).not.toBe(leader.id);
  expect(await cluster.values(leader, vgId)).toEqual([]);
  expect(await cluster.wait(leader.client.vnodes.tags({ vgId, uid: 7 }))).toBeDefined();
});

test('a leader whose engine hangs is replaced, and knows that when it resumes', async () => {
  const { cluster, leader } = await idleGroup();
  const others = IDS.filter((id) => id !== leader.id);
  cluster.pause(leader.id, true);
  await cluster.advance(4000);
  expect(others).toContain(await leaderSeenBy(cluster, cluster.node(others[0]!)));
  cluster.pause(leader.id, false);
  expect(await leaderSeenBy(cluster, leader)).not.toBe(leader.id);
});

test('statistics are sent again only when they change', async () => {
  const { cluster, leader } = await idleGroup();
  const { client } = leader;
  const read = async (): Promise<unknown> =>
    (await cluster.wait(client.statsOf(client.engineOf(vgId)))).get(vgId);
  const first = await read();
  expect(await read()).toBe(first);
  const rows = submitMeters([{ uid: 7, rows: [[cluster.clock.now(), 1]] }]);
  await cluster.wait(client.vnodes.write(vgId, 'submit', rows));
  expect(await read()).toMatchObject({ rows: 1 });
  await cluster.wait(client.drop(vgId));
  expect(await read()).toBeUndefined();
});
