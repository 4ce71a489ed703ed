/**
 * Two replicas and an arbitrator: when it takes part, which replica it votes for, and handovers
 * before a planned shutdown. The engines run in one thread with a simulated clock and network.
 */
import { ErrorCode, replicaIdOf, type DbOptions, type VgId } from '@tdnode/common';
import type { VnodeConfig } from '@tdnode/contracts';
import { ARBITRATOR } from '@tdnode/sync';
import { MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { TestCluster, type TestNode } from '../../test/test-cluster.ts';
import { createMeters, metersConfig, submitMeters } from '../fixtures/meters.ts';

const two = 2 as VgId;
/** Long enough for any winnable election, and for a removal from the in-sync set. */
const LONG_MS = 5000;

function config(ids: readonly number[], changed: Partial<DbOptions>): VnodeConfig {
  const replicas = ids.map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));
  return { ...metersConfig({ replica: ids.length as 2, ...changed }), replicas };
}

/** A vgroup on dnodes 1 and 2, or more, with one table. */
async function group(
  cluster: TestCluster,
  quorum: 1 | 2,
  ids: readonly number[] = [1, 2],
): Promise<{ leader: TestNode; other: TestNode }> {
  for (const id of ids) {
    const node = await cluster.start(id);
    await cluster.wait(node.client.create(config(ids, { quorum })));
  }
  const leader = await cluster.leader(two);
  await cluster.wait(leader.client.vnodes.write(two, 'change', createMeters([7])));
  await cluster.advance(1000);
  return { leader, other: cluster.node(leader.id === 1 ? 2 : 1) };
}

async function withArbitrator(
  quorum: 1 | 2,
): Promise<{ cluster: TestCluster; leader: TestNode; other: TestNode }> {
  const cluster = new TestCluster();
  cluster.hasArbitrator = true;
  cluster.startArbitrator();
  return { cluster, ...(await group(cluster, quorum)) };
}

let at = 0;

async function write(cluster: TestCluster, node: TestNode, value: number): Promise<void> {
  const rows = [{ uid: 7, rows: [[cluster.clock.now() - 1e6 + at++, value] as const] }];
  await cluster.wait(node.client.vnodes.write(two, 'submit', submitMeters(rows)));
}

async function roleOf(cluster: TestCluster, node: TestNode): Promise<string | undefined> {
  return (await cluster.wait(node.client.vnodes.stats({ vgId: two }))).replication?.role;
}

test('quorum 1: the surviving replica leads and accepts writes, and the other catches up on its return', async () => {
  const { cluster, leader, other } = await withArbitrator(1);
  await write(cluster, leader, 1);
  await cluster.advance(300);
  cluster.kill(leader.id);
  await cluster.advance(1000);
  expect(await roleOf(cluster, other)).toBe('master');
  await write(cluster, other, 2);
  const back = await cluster.start(leader.id);
  await cluster.advance(LONG_MS);
  expect(await roleOf(cluster, back)).toBe('slave');
  const { version } = await cluster.wait(other.client.vnodes.stats({ vgId: two }));
  expect(await cluster.values(back, two, version)).toEqual([1, 2]);
});

test('quorum 2: the surviving replica serves reads and rejects writes with an error code', async () => {
  const { cluster, leader, other } = await withArbitrator(2);
  await write(cluster, leader, 1);
  cluster.kill(leader.id);
  await cluster.advance(1000);
  expect(await cluster.values(other, two)).toEqual([1]);
  await expect(write(cluster, other, 2)).rejects.toMatchObject({ code: ErrorCode.VND_NOT_SYNCED });
  await cluster.start(leader.id);
  await cluster.advance(LONG_MS);
  await write(cluster, other, 3);
  expect(await cluster.values(other, two)).toEqual([1, 3]);
});

test("a replica that missed writes is not elected by the arbitrator's vote", async () => {
  const { cluster, leader, other } = await withArbitrator(1);
  cluster.kill(other.id);
  await cluster.advance(1000);
  await write(cluster, leader, 1);
  cluster.kill(leader.id);
  const behind = await cluster.start(other.id);
  await cluster.advance(LONG_MS);
  expect(await roleOf(cluster, behind)).toBe('unsynced');
  const back = await cluster.start(leader.id);
  await cluster.advance(LONG_MS);
  expect(await cluster.values(back, two)).toEqual([1]);
  expect(await roleOf(cluster, behind)).toBe('slave');
});

test('a partitioned leader steps down and the other takes over, never in the same term', async () => {
  const { cluster, leader, other } = await withArbitrator(1);
  cluster.cut(leader.id, other.id);
  cluster.cut(leader.id, ARBITRATOR);
  for (let passed = 0; passed < LONG_MS; passed += 50) {
    await cluster.advance(50);
    const roles = [await roleOf(cluster, leader), await roleOf(cluster, other)];
    const terms = await Promise.all(
      [leader, other].map(
        async ({ client }) =>
          (await cluster.wait(client.vnodes.stats({ vgId: two }))).replication?.term,
      ),
    );
    if (roles.every((role) => role === 'master')) expect(terms[0]).not.toBe(terms[1]);
  }
  expect(await roleOf(cluster, leader)).toBe('unsynced');
  await write(cluster, other, 2);
  cluster.heal();
  await cluster.advance(LONG_MS);
  const { version } = await cluster.wait(other.client.vnodes.stats({ vgId: two }));
  expect(await cluster.values(leader, two, version)).toEqual([2]);
});

test('there is no failover while the arbitrator is down, but there is once it restarts with its state', async () => {
  const { cluster, leader, other } = await withArbitrator(1);
  cluster.kill(ARBITRATOR);
  await cluster.advance(LONG_MS);
  await write(cluster, leader, 1);
  await cluster.advance(300);
  cluster.kill(leader.id);
  await cluster.advance(LONG_MS);
  expect(await roleOf(cluster, other)).toBe('unsynced');
  cluster.startArbitrator();
  await cluster.advance(LONG_MS);
  expect(await cluster.values(other, two)).toEqual([1]);
});

test("a group adds and removes the arbitrator when its dnodes' configuration changes", async () => {
  const cluster = new TestCluster();
  await group(cluster, 1);
  for (const hasArbitrator of [true, false]) {
    // Removing the arbitrator must work while it is down.
    if (hasArbitrator) cluster.startArbitrator();
    else cluster.kill(ARBITRATOR);
    cluster.hasArbitrator = hasArbitrator;
    for (const id of [1, 2]) {
      cluster.kill(id);
      await cluster.start(id);
    }
    const leader = await cluster.leader(two);
    await cluster.advance(LONG_MS);
    await write(cluster, leader, 1);
    await cluster.advance(300);
    if (!hasArbitrator) cluster.startArbitrator();
    cluster.kill(leader.id);
    await cluster.advance(LONG_MS);
    const left = cluster.node(leader.id === 1 ? 2 : 1);
    expect(await roleOf(cluster, left)).toBe(hasArbitrator ? 'master' : 'unsynced');
  }
});

test('after a replica is replaced, the arbitrator serves the new pair', async () => {
  const { cluster, leader, other } = await withArbitrator(1);
  await write(cluster, leader, 1);
  const third = await cluster.start(3);
  await cluster.wait(third.client.create(config([1, 2, 3], { quorum: 1 }), 1));
  await cluster.wait(
    leader.client.changeMembers(two, { kind: 'addLearner', replicaId: replicaIdOf(1, 3) }),
  );
  await cluster.advance(LONG_MS);
  await cluster.wait(leader.client.changeMembers(two, { kind: 'remove', replicaId: other.id }));
  await cluster.wait(other.client.drop(two));
  await write(cluster, leader, 2);
  await cluster.advance(1000);
  cluster.kill(leader.id);
  await cluster.advance(1000);
  expect(await roleOf(cluster, third)).toBe('master');
  await write(cluster, third, 3);
  expect(await cluster.values(third, two)).toEqual([1, 2, 3]);
});

for (const ids of [
  [1, 2],
  [1, 2, 3],
])
  test(`${ids.length} replicas: a stopping leader transfers leadership without an election timeout`, async () => {
    const cluster = new TestCluster();
    cluster.hasArbitrator = true;
    cluster.startArbitrator();
    const { leader } = await group(cluster, 1, ids);
    await write(cluster, leader, 1);
    const begin = cluster.clock.monotonic();
    await cluster.wait(leader.client.handOver());
    expect(cluster.clock.monotonic() - begin).toBeLessThan(100);
    cluster.kill(leader.id);
    const next = await cluster.leader(two);
    expect(next.id).not.toBe(leader.id);
    await write(cluster, next, 2);
    expect(cluster.clock.monotonic() - begin).toBeLessThan(500);
    expect(await cluster.values(next, two)).toEqual([1, 2]);
  });

test("a follower's handover ends at once, and one to an unreachable target after a second", async () => {
  const { cluster, leader, other } = await withArbitrator(1);
  await cluster.wait(other.client.handOver(), 0);
  cluster.cut(leader.id, other.id);
  const begin = cluster.clock.monotonic();
  await cluster.wait(leader.client.handOver());
  expect(cluster.clock.monotonic() - begin).toBeLessThanOrEqual(1200);
  cluster.heal();
  await cluster.advance(LONG_MS);
  await write(cluster, await cluster.leader(two), 1);
});

test('an idle group adds an arbitrator that is set while it runs', async () => {
  const cluster = new TestCluster();
  const { leader, other } = await group(cluster, 1);
  await cluster.advance(2 * LONG_MS);
  cluster.startArbitrator();
  cluster.hasArbitrator = true;
  await cluster.advance(LONG_MS);
  cluster.kill(leader.id);
  await cluster.advance(LONG_MS);
  expect(await roleOf(cluster, other)).toBe('master');
});

test('an arbitrator that is replaced by an empty one learns the in-sync set', async () => {
  const { cluster, leader, other } = await withArbitrator(1);
  await cluster.advance(LONG_MS);
  cluster.kill(ARBITRATOR);
  cluster.startArbitrator(new MemoryFileSystem());
  await cluster.advance(LONG_MS);
  cluster.kill(leader.id);
  await cluster.advance(LONG_MS);
  expect(await roleOf(cluster, other)).toBe('master');
});
