/**
 * Two replicas without an arbitrator: the leader survives the loss of its follower, a planned
 * shutdown transfers leadership, and an operator can force the follower to take over. The engines
 * run in one thread with a simulated clock and network.
 */
import { ErrorCode, seededRandom, type VgId } from '@tdnode/common';
import { orderTakeOver } from '@tdnode/sync';
import { expect, test } from 'vitest';
import { TestCluster, type TestNode } from '../../test/test-cluster.ts';
import { createMeters, metersConfig, submitMeters } from '../fixtures/meters.ts';

const two = 2 as VgId;
/** Long enough for a single voter that waits for its standby. */
const START_MS = 5000;

class Pair {
  readonly cluster = new TestCluster();
  #rows = 0;

  /** Starts both dnodes and creates one table. Dnode 1 is the leader. */
  static async begin(quorum: 1 | 2 = 1): Promise<Pair> {
    const pair = new Pair();
    const replicas = [1, 2].map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));
    const config = { ...metersConfig({ replica: 2, quorum }), replicas };
    for (const id of [1, 2]) {
      const { client } = await pair.cluster.start(id);
      await pair.cluster.wait(client.create(config));
    }
    const leader = await pair.cluster.leader(two);
    expect(leader.id).toBe(1);
    await pair.cluster.wait(leader.client.vnodes.write(two, 'change', createMeters([7])));
    await pair.cluster.advance(1000);
    return pair;
  }

  node(id: number): TestNode {
    return this.cluster.node(id);
  }

  async write(id: number, value: number): Promise<void> {
    const time = this.cluster.clock.now() - 1e6 + this.#rows++;
    const rows = [{ uid: 7, rows: [[time, value] as const] }];
    await this.cluster.wait(this.node(id).client.vnodes.write(two, 'submit', submitMeters(rows)));
  }

  async role(id: number): Promise<string | undefined> {
    return (await this.cluster.wait(this.node(id).client.vnodes.stats({ vgId: two }))).replication
      ?.role;
  }

  /** Returns the values that a dnode sees. A follower is read at the leader's current version. */
  async values(id: number, leader = id): Promise<number[]> {
    const { version } = await this.cluster.wait(
      this.node(leader).client.vnodes.stats({ vgId: two }),
    );
    return this.cluster.values(this.node(id), two, id === leader ? undefined : version);
  }
}

test('the leader continues without its follower, but the follower waits for its leader', async () => {
  const pair = await Pair.begin();
  const { cluster } = pair;
  await pair.write(1, 1);
  cluster.kill(2);
  await cluster.advance(START_MS);
  await pair.write(1, 2);
  await cluster.start(2);
  await cluster.advance(1000);
  expect([await pair.role(2), await pair.values(2, 1)]).toEqual(['slave', [1, 2]]);
  cluster.kill(1);
  await cluster.advance(START_MS);
  expect(await pair.role(2)).toBe('unsynced');
  await expect(pair.write(2, 3)).rejects.toMatchObject({ code: ErrorCode.RPC_REDIRECT });
});

test('a planned shutdown transfers leadership, and the other replica continues alone', async () => {
  const pair = await Pair.begin();
  const { cluster } = pair;
  await pair.write(1, 1);
  await cluster.wait(pair.node(1).client.handOver());
  expect(await pair.role(2)).toBe('master');
  cluster.kill(1);
  await pair.write(2, 2);
  await cluster.advance(START_MS);
  await pair.write(2, 3);
  expect(await pair.values(2)).toEqual([1, 2, 3]);
});

test('the only voter recovers from its follower the writes that it lost in a power failure', async () => {
  for (let seed = 1; seed <= 10; seed++) {
    const pair = await Pair.begin();
    const { cluster } = pair;
    for (const value of [1, 2, 3]) await pair.write(1, value);
    await cluster.advance(1000);
    cluster.cutPower(1, seededRandom(seed));
    await cluster.start(1);
    await cluster.advance(START_MS);
    expect([await pair.role(1), await pair.values(1)], `seed ${seed}`).toEqual([
      'master',
      [1, 2, 3],
    ]);
  }
});

test("after a forced takeover, the old leader's copy is moved to vnode_bak on its return", async () => {
  const pair = await Pair.begin();
  const { cluster } = pair;
  await pair.write(1, 1);
  await cluster.advance(1000);
  cluster.cut(1, 2);
  await pair.write(1, 2);
  cluster.kill(1);
  cluster.kill(2);
  cluster.heal();
  orderTakeOver(pair.node(2).fs, '/data/vnode/vnode2');
  await cluster.start(2);
  await pair.write(2, 3);
  expect(await pair.values(2)).toEqual([1, 3]);
  cluster.kill(2);
  await cluster.start(2);
  await cluster.start(1);
  await cluster.advance(START_MS);
  await expect(pair.values(1)).rejects.toMatchObject({ code: ErrorCode.TDB_FILE_CORRUPTED });
  expect(pair.node(1).fs.list('/data/vnode_bak')).toEqual(['vnode2.superseded-1']);
  await pair.write(2, 4);
  expect(await pair.values(2)).toEqual([1, 3, 4]);
});
