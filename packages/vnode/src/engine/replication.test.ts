/** Replicated vnodes: three engines in one thread, with a simulated clock and network. */
import { crc32 } from 'node:zlib';
import {
  ErrorCode,
  dnodeOf,
  markSubmit,
  replicaIdOf,
  type DbOptions,
  type VgId,
} from '@tdnode/common';
import { RedirectError, encodeChanges, type VnodeConfig } from '@tdnode/contracts';
import { visitIntactRecords } from '@tdnode/wal';
import { expect, test } from 'vitest';
import { TestCluster, type TestNode } from '../../test/test-cluster.ts';
import { createMeters, metersConfig, submitMeters } from '../fixtures/meters.ts';

const two = 2 as VgId;

function config(ids: readonly number[], changed: Partial<DbOptions> = {}): VnodeConfig {
  const replicas = ids.map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));
  return { ...metersConfig({ replica: ids.length as 3, ...changed }), replicas };
}

async function group(
  ids: readonly number[],
  changed: Partial<DbOptions> = {},
): Promise<TestCluster> {
  const cluster = new TestCluster();
  for (const id of ids) {
    const node = await cluster.start(id);
    await cluster.wait(node.client.create(config(ids, changed)));
  }
  return cluster;
}

let at = 0;

function row(cluster: TestCluster, value: number): Uint8Array {
  return submitMeters([{ uid: 7, rows: [[cluster.clock.now() - 1e6 + at++, value]] }]);
}

function write(cluster: TestCluster, node: TestNode, value: number): Promise<{ version: number }> {
  return cluster.wait(node.client.vnodes.write(two, 'submit', row(cluster, value)));
}

const range = (from: number, to: number): number[] =>
  Array.from({ length: to - from }, (_, i) => from + i);

/** Creates the table on the leader and returns the leader. */
async function withTable(cluster: TestCluster): Promise<TestNode> {
  const leader = await cluster.leader(two);
  await cluster.wait(leader.client.vnodes.write(two, 'change', createMeters([7])));
  return leader;
}

/** Summarizes each WAL record of a replica, without replica-local fields. */
async function logOf(cluster: TestCluster, { fs }: TestNode): Promise<string[]> {
  await cluster.advance(500);
  const records: string[] = [];
  visitIntactRecords(fs, '/data/vnode/vnode2/wal', ({ version, term, type, payload }) => {
    records.push(`${version} ${term} ${type} ${payload.length} ${crc32(payload)}`);
  });
  return records;
}

for (const quorum of [1, 2] as const) {
  test(`quorum ${quorum}: a killed leader's successor has every acknowledged write, and the old leader rejoins as a follower`, async () => {
    const cluster = await group([1, 2, 3], { quorum });
    const first = await withTable(cluster);
    for (const value of range(0, 20)) await write(cluster, first, value);
    if (quorum === 1) await cluster.advance(300);
    cluster.kill(first.id);
    const second = await cluster.leader(two, 3000);
    expect(second.id).not.toBe(first.id);
    expect(await cluster.values(second, two)).toEqual(range(0, 20));
    for (const value of range(20, 30)) await write(cluster, second, value);
    const back = await cluster.start(first.id);
    await cluster.advance(1000);
    expect((await cluster.wait(back.client.vnodes.stats({ vgId: two }))).replication).toMatchObject(
      {
        role: 'slave',
      },
    );
    expect(await cluster.values(back, two, 1)).toEqual(range(0, 30));
    const log = await logOf(cluster, second);
    expect(log.length).toBeGreaterThan(30);
    for (const id of [1, 2, 3]) expect(await logOf(cluster, cluster.node(id))).toEqual(log);
  });
}

test('followers also sync their WAL within `fsync` ms of the acknowledgement', async () => {
  const cluster = await group([1, 2, 3], { walLevel: 1, fsync: 1000 });
  const leader = await withTable(cluster);
  for (const value of range(0, 20)) await write(cluster, leader, value);
  await cluster.advance(3000);
  const log = await logOf(cluster, leader);
  expect(log.length).toBeGreaterThan(20);
  for (const id of [1, 2, 3]) {
    const node = cluster.node(id);
    const fs = node.fs.crash({ data: 'drop', names: 'drop' });
    expect(await logOf(cluster, { ...node, fs })).toEqual(log);
  }
});

test('the first replica of a new vgroup leads without waiting for an election timeout', async () => {
  for (const ids of [
    [1, 2, 3],
    [3, 1, 2],
  ]) {
    const cluster = new TestCluster();
    for (const id of ids) await cluster.start(id);
    const begin = cluster.clock.monotonic();
    for (const id of ids) await cluster.wait(cluster.node(id).client.create(config(ids)));
    const leader = await cluster.leader(two);
    expect(leader.id).toBe(ids[0]);
    expect(cluster.clock.monotonic() - begin).toBeLessThan(500);
  }
});

test("a partitioned leader's writes are rolled back: acknowledged at quorum 1, rejected at quorum 2", async () => {
  for (const quorum of [1, 2] as const) {
    const cluster = await group([1, 2, 3], { quorum });
    const first = await withTable(cluster);
    await write(cluster, first, 1);
    await cluster.advance(300);
    for (const id of [1, 2, 3]) if (id !== first.id) cluster.cut(first.id, id);
    const alone = first.client.vnodes.write(two, 'submit', row(cluster, 2));
    const answer = await cluster.wait(alone).then(
      () => 'acknowledged',
      () => 'refused',
    );
    expect(answer).toBe(quorum === 1 ? 'acknowledged' : 'refused');
    await cluster.advance(4000);
    const second = await (async () => {
      for (const node of cluster.nodes.values()) {
        if (node.id === first.id) continue;
        const { replication } = await cluster.wait(node.client.vnodes.stats({ vgId: two }));
        if (replication?.role === 'master') return node;
      }
      throw new Error('no second master');
    })();
    await write(cluster, second, 3);
    cluster.heal();
    await cluster.advance(2000);
    expect(await cluster.values(first, two, 1)).toEqual([1, 3]);
    expect(await cluster.values(second, two)).toEqual([1, 3]);
  }
});

test('rows that a pipe has copied need a majority even at quorum 1', async () => {
  const cluster = await group([1, 2, 3], { quorum: 1 });
  const first = await withTable(cluster);
  const copy = (value: number) =>
    cluster.wait(
      first.client.vnodes.write(two, 'submit', markSubmit(row(cluster, value), { copiedFrom: 7 })),
    );
  await copy(1);
  expect(await cluster.values(first, two)).toEqual([1]);
  for (const id of [1, 2, 3]) if (id !== first.id) cluster.cut(first.id, id);
  await expect(copy(2)).rejects.toHaveProperty('code');
});

test("a partitioned leader's delete of flushed rows is rolled back", async () => {
  const cluster = await group([1, 2, 3], { quorum: 1 });
  const first = await withTable(cluster);
  for (const value of range(0, 10)) await write(cluster, first, value);
  await cluster.advance(300);
  await cluster.wait(first.client.flush(two));
  const removal = (from: number, to: number): Uint8Array =>
    encodeChanges([{ kind: 'deleteRows', uid: 7, isStable: false, from, to }]);
  const times = cluster.clock.now() - 1e6;
  for (const id of [1, 2, 3]) if (id !== first.id) cluster.cut(first.id, id);
  await cluster.wait(first.client.vnodes.write(two, 'change', removal(0, times + 1e6)));
  expect(await cluster.values(first, two)).toEqual([]);
  void first.client.flush(two).catch(() => undefined); // must not flush the delete
  await cluster.advance(4000);
  const others = [1, 2, 3].filter((id) => id !== first.id).map((id) => cluster.node(id));
  const stats = await Promise.all(
    others.map(({ client }) => cluster.wait(client.vnodes.stats({ vgId: two }))),
  );
  const second = others[stats.findIndex(({ replication }) => replication?.role === 'master')]!;
  await write(cluster, second, 10);
  cluster.heal();
  await cluster.advance(2000);
  for (const id of [1, 2, 3])
    expect(await cluster.values(cluster.node(id), two, 1)).toEqual(range(0, 11));
  // A committed delete hides flushed rows on every replica, also after a restart.
  await cluster.wait(second.client.vnodes.write(two, 'change', removal(0, times + 1e6)));
  await cluster.advance(500);
  cluster.kill(first.id);
  await cluster.start(first.id);
  await cluster.advance(1000);
  for (const id of [1, 2, 3]) expect(await cluster.values(cluster.node(id), two, 1)).toEqual([]);
});

test('a follower redirects writes and reads to the leader, except reads of a version that it has', async () => {
  const cluster = await group([1, 2, 3], { quorum: 2 });
  const leader = await withTable(cluster);
  const { version } = await write(cluster, leader, 5);
  await cluster.advance(300);
  const follower = cluster.node(leader.id === 1 ? 2 : 1);
  const refused = await write(cluster, follower, 6).catch((error: unknown) => error);
  expect(refused).toBeInstanceOf(RedirectError);
  expect((refused as RedirectError).where).toEqual([`h${leader.id}:6030`]);
  await expect(cluster.values(follower, two)).rejects.toBeInstanceOf(RedirectError);
  expect(await cluster.values(follower, two, version)).toEqual([5]);
  await expect(cluster.values(follower, two, version + 1)).rejects.toBeInstanceOf(RedirectError);
  const waiting = cluster.values(follower, two, version + 1);
  await write(cluster, leader, 6);
  expect(await waiting).toEqual([5, 6]);
});

test("a follower that is behind the start of the leader's WAL gets a snapshot", async () => {
  const cluster = await group([1, 2, 3], { quorum: 2 });
  const leader = await withTable(cluster);
  await write(cluster, leader, 0);
  const away = leader.id === 1 ? 2 : 1;
  cluster.kill(away);
  await cluster.advance(2000);
  for (const value of range(1, 50)) await write(cluster, leader, value);
  // Write and flush enough to close a WAL segment, which is removed since no online replica needs
  // it.
  const big = submitMeters([
    { uid: 7, rows: range(0, 200_000).map((i) => [cluster.clock.now() - 5e6 + i, 1000] as const) },
  ]);
  for (let i = 0; i < 20; i++) {
    await cluster.wait(leader.client.vnodes.write(two, 'submit', big));
    await cluster.advance(100);
    await cluster.wait(leader.client.flush(two));
  }
  const firstName = leader.fs.list('/data/vnode/vnode2/wal')[0]!;
  expect(Number(firstName.slice(0, -4))).toBeGreaterThan(3);
  const back = await cluster.start(away);
  await cluster.advance(5000);
  // Its WAL starts where the snapshot ends, so it never received the earlier records.
  const backFirst = back.fs.list('/data/vnode/vnode2/wal')[0]!;
  expect(Number(backFirst.slice(0, -4))).toBeGreaterThan(3);
  const expected = await cluster.values(leader, two);
  const { version } = await cluster.wait(leader.client.vnodes.stats({ vgId: two }));
  expect(await cluster.values(back, two, version)).toEqual(expected);
  await write(cluster, leader, 51);
  await cluster.advance(300);
  const again = await cluster.wait(back.client.vnodes.stats({ vgId: two }));
  expect(again.replication).toMatchObject({ role: 'slave', commit: version + 1 });
  cluster.kill(away);
  const reopened = await cluster.start(away);
  await cluster.advance(1000);
  expect(await cluster.values(reopened, two, version + 1)).toEqual(
    await cluster.values(leader, two),
  );
});

test('a vgroup grows from one replica to three and shrinks to a different one while writes continue', async () => {
  const cluster = await group([1]);
  const source = cluster.node(1);
  await cluster.wait(source.client.vnodes.write(two, 'change', createMeters([7])));
  let value = 0;
  const writeSome = async (node: TestNode): Promise<void> => {
    for (let i = 0; i < 5; i++) await write(cluster, node, value++);
  };
  await writeSome(source);
  for (const id of [2, 3]) {
    const node = await cluster.start(id);
    await cluster.wait(node.client.create(config([1, 2, 3].slice(0, id)), 1));
    await cluster.wait(
      source.client.changeMembers(two, { kind: 'addLearner', replicaId: replicaIdOf(1, id) }),
    );
    await writeSome(source);
    await cluster.advance(2000);
  }
  for (const { client } of cluster.nodes.values())
    await cluster.wait(client.alter(config([1, 2, 3], { quorum: 2 })));
  const { replication } = await cluster.wait(source.client.vnodes.stats({ vgId: two }));
  expect(replication).toMatchObject({
    role: 'master',
    members: { voters: [1, replicaIdOf(1, 2), replicaIdOf(1, 3)], learners: [] },
  });
  await writeSome(source);
  await cluster.wait(
    source.client.changeMembers(two, { kind: 'transfer', replicaId: replicaIdOf(1, 3) }),
  );
  await cluster.advance(500);
  const next = await cluster.leader(two);
  expect(next.id).toBe(3);
  for (const replicaId of [1, replicaIdOf(1, 2)]) {
    await writeSome(next);
    await cluster.wait(next.client.changeMembers(two, { kind: 'remove', replicaId }));
    await cluster.wait(cluster.node(dnodeOf(replicaId)).client.drop(two));
    await cluster.wait(next.client.alter(config([3], { quorum: 1 })));
  }
  await writeSome(next);
  expect(await cluster.values(next, two)).toEqual(range(0, value));
  cluster.kill(3);
  const last = await cluster.start(3);
  await cluster.advance(500);
  expect(await cluster.values(last, two)).toEqual(range(0, value));
});

test('an engine keeps its vnodes closed until it learns its dnode id', async () => {
  const cluster = await group([1, 2, 3], { quorum: 2 });
  const leader = await withTable(cluster);
  await write(cluster, leader, 1);
  await cluster.advance(300);
  cluster.kill(1);
  const node = await cluster.start(1, false);
  expect(node.client.opened).toMatchObject([
    { vgId: 2, error: { code: ErrorCode.VND_NOT_SYNCED } },
  ]);
  const three = { ...config([1]), vgId: 3 as VgId };
  await expect(cluster.wait(node.client.create(three))).rejects.toMatchObject({
    code: ErrorCode.VND_NOT_SYNCED,
  });
  node.client.identify(1);
  await cluster.wait(node.client.create(three));
  await cluster.wait(node.client.vnodes.write(three.vgId, 'change', createMeters([8])));
  await cluster.advance(3000);
  const { version } = await cluster.wait(
    (await cluster.leader(two)).client.vnodes.stats({ vgId: two }),
  );
  expect(await cluster.values(node, two, version)).toEqual([1]);
  await cluster.wait(node.client.changeMembers(three.vgId, { kind: 'addLearner', replicaId: 2 }));
  const { replication } = await cluster.wait(node.client.vnodes.stats({ vgId: three.vgId }));
  expect(replication).toMatchObject({ role: 'master', members: { voters: [1], learners: [2] } });
});

test('where every write is synced, a read on a follower needs no tick to see a commit', async () => {
  const cluster = await group([1, 2, 3], { quorum: 1, walLevel: 2, fsync: 0 });
  const leader = await withTable(cluster);
  await cluster.advance(500);
  const startedAt = cluster.clock.monotonic();
  const { version } = await write(cluster, leader, 5);
  const follower = cluster.node((leader.id % 3) + 1);
  const { replication } = await cluster.wait(follower.client.vnodes.stats({ vgId: two }));
  expect(replication).toMatchObject({ lastVersion: version, commit: version - 1 });
  expect(await cluster.values(follower, two, version)).toEqual([5]);
  expect(cluster.clock.monotonic()).toBe(startedAt);
});
