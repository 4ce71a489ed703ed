/** Replicas on failed and full disks, and what readers and retries see meanwhile. */
import { ErrorCode, type VgId } from '@tdnode/common';
import { RedirectError, encodeChanges } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { TestCluster, type TestNode } from '../../test/test-cluster.ts';
import { createMeters, metersConfig, submitMeters } from '../fixtures/meters.ts';

const two = 2 as VgId;

/** A vgroup that dnode 1 leads, with the value 1 in its table. */
async function group(ids = [1, 2, 3]) {
  const cluster = new TestCluster();
  cluster.watchesDisks = true;
  const replicas = ids.map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));
  const options = ids.length === 3 ? ({ replica: 3, quorum: 2 } as const) : {};
  const config = { ...metersConfig(options), replicas };
  for (const id of ids) await cluster.wait((await cluster.start(id)).client.create(config));
  await cluster.advance(1000);
  const start = cluster.clock.now() - 1e6;
  const insert = ({ client }: TestNode, value: number) =>
    client.vnodes.write(two, 'submit', submitMeters([{ uid: 7, rows: [[start + value, value]] }]));
  const roles = async () => {
    const asking = ids.map((id) => cluster.node(id).client.vnodes.stats({ vgId: two }));
    return (await cluster.wait(Promise.all(asking))).map(({ replication }) => replication.role);
  };
  const first = cluster.node(1);
  await cluster.wait(first.client.vnodes.write(two, 'change', createMeters([7])));
  await cluster.wait(insert(first, 1));
  return { cluster, first, insert, roles };
}

function deleteAll({ client }: TestNode, number: number) {
  const payload = encodeChanges([
    { kind: 'deleteRows', uid: 7, isStable: false, from: 0, to: Number.MAX_SAFE_INTEGER },
    { kind: 'once', sender: 99, number },
  ]);
  return client.vnodes.write(two, 'change', payload);
}

test.each([
  ['failed', 'offline'],
  ['stalled', 'offline'],
  ['full', 'syncing'],
] as const)(
  'a leader on a %s disk becomes %s, serves nothing, and returns',
  async (state, role) => {
    const { cluster, first, insert, roles } = await group();
    first.disk.setState(state);
    await cluster.advance(3000);
    await cluster.wait(insert(await cluster.leader(two), 2));
    expect((await roles())[0]).toBe(role);
    await expect(cluster.values(first, two, 1)).rejects.toBeInstanceOf(RedirectError);
    await expect(cluster.wait(insert(first, 3))).rejects.toBeInstanceOf(RedirectError);

    first.disk.setState('ok');
    await cluster.advance(2000);
    expect(await cluster.values(first, two, 1)).toEqual([1, 2]);
  },
);

test.each(['failed', 'stalled', 'full'] as const)(
  'a sole replica on a %s disk serves reads',
  async (state) => {
    const { cluster, first } = await group([1]);
    first.disk.setState(state);
    await cluster.advance(3000);
    expect(await cluster.values(first, two)).toEqual([1]);
  },
);

test('with full followers, rows under way commit, new ones are refused, and reads and deletes work', async () => {
  const { cluster, first, insert, roles } = await group();
  for (const id of [2, 3]) cluster.node(id).disk.setState('full');
  await cluster.wait(insert(first, 2));
  await cluster.advance(500);
  await expect(cluster.wait(insert(first, 3))).rejects.toMatchObject({
    code: ErrorCode.VND_NO_DISKSPACE,
    detail: 'too few replicas of vgroup 2 can write: the disk is full on dnode 2 and dnode 3',
  });
  first.disk.setState('full');
  await cluster.advance(10_000);
  expect(await roles()).toEqual(['master', 'syncing', 'syncing']);
  expect(await cluster.values(first, two)).toEqual([1, 2]);
  await cluster.wait(deleteAll(first, 1));
  expect(await cluster.values(first, two)).toEqual([]);
});

test('a row that no follower stores is never read, and its write ends with an error', async () => {
  const { cluster, first, insert } = await group();
  for (const id of [2, 3])
    cluster
      .node(id)
      .faults.fail({ operation: 'write', pathPart: '/wal/', code: 'EIO', times: Infinity });
  const outcome = insert(first, 2).catch((error: unknown) => error);
  const notSynced = { code: ErrorCode.VND_NOT_SYNCED };
  await expect(cluster.values(first, two)).rejects.toMatchObject(notSynced);
  expect(await cluster.wait(outcome)).toMatchObject(notSynced);
});

test('a read waits for the commit of a row that it has seen', async () => {
  const { cluster, first, insert } = await group();
  const healsAt = cluster.clock.monotonic() + 100;
  cluster.dropsFrame = () => cluster.clock.monotonic() < healsAt;
  const writing = insert(first, 2);
  expect(await cluster.values(first, two)).toEqual([1, 2]);
  expect(cluster.clock.monotonic()).toBeGreaterThanOrEqual(healsAt);
  await cluster.wait(writing);
});

test('a retried delete runs once, also after a flush, a restart and a failover', async () => {
  const { cluster, first, insert } = await group();
  await cluster.wait(deleteAll(first, 5));
  await cluster.wait(insert(first, 2));
  await cluster.wait(deleteAll(first, 5));
  await cluster.advance(5000);
  for (const id of [1, 2, 3]) await cluster.wait(cluster.node(id).client.flush(two));
  for (const id of [1, 2, 3]) cluster.kill(id);
  for (const id of [2, 3]) await cluster.start(id);
  const second = await cluster.leader(two);
  await cluster.wait(deleteAll(second, 5));
  await cluster.wait(deleteAll(second, 4)); // one that its sender gave up
  expect(await cluster.values(second, two)).toEqual([2]);
  await cluster.wait(deleteAll(second, 6));
  expect(await cluster.values(second, two)).toEqual([]);
});
