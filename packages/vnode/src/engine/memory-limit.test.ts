/** Engines under a small memory limit, with a manual clock. The ledger's second row stands for another engine of the dnode. */
import { ErrorCode, MemoryLedger, type DbOptions, type VgId } from '@tdnode/common';
import { expect, test } from 'vitest';
import { TestCluster, type TestNode } from '../../test/test-cluster.ts';
import { createMeters, metersConfig, submitMeters } from '../fixtures/meters.ts';

const KIB = 1024;
const LIMIT = 900 * KIB;
const [two, three, four] = [2, 3, 4] as [VgId, VgId, VgId];
const idle = { memtables: 0, flushing: 0, largest: 0, caches: 0, writes: 0, vnodes: 1 };

function limited(cluster: TestCluster, id: number, memtables = LIMIT): MemoryLedger {
  const ledger = MemoryLedger.of(2);
  ledger.limits = { memtables, caches: 0, writes: 500 * KIB };
  cluster.ledgers.set(id, ledger);
  return ledger;
}

/** Writes rows whose values count up from 0 in each vgroup. */
function writerOf(cluster: TestCluster) {
  const written = new Map<VgId, number>();
  const start = cluster.clock.now();
  return (node: TestNode, vgId: VgId, count = 5000) => {
    const from = written.get(vgId) ?? 0;
    written.set(vgId, from + count);
    const rows = Array.from({ length: count }, (_, i) => [start + from + i, from + i] as const);
    return node.client.vnodes.write(vgId, 'submit', submitMeters([{ uid: 7, rows }]));
  };
}

async function dnode(options: Partial<DbOptions> = {}) {
  const cluster = new TestCluster();
  const ledger = limited(cluster, 1);
  const node = await cluster.start(1);
  for (const vgId of [two, three, four]) {
    await cluster.wait(node.client.create(metersConfig(options, vgId)));
    await cluster.wait(node.client.vnodes.write(vgId, 'change', createMeters([7])));
  }
  const writer = writerOf(cluster);
  const write = (vgId: VgId, count?: number) => writer(node, vgId, count);
  const flushes = async (): Promise<number[]> => {
    const stats = Promise.all([two, three, four].map((vgId) => node.client.vnodes.stats({ vgId })));
    return (await cluster.wait(stats)).map(({ commits }) => commits);
  };
  /** Exceeds the limit in vnode 2, whose flush cannot start. */
  const stall = async (): Promise<void> => {
    node.faults.fail({ operation: 'sync', code: 'ENOSPC', pathPart: 'vnode2/meta/', times: 1e6 });
    while (ledger.sum().memtables <= LIMIT) await cluster.wait(write(two));
  };
  return { cluster, ledger, node, write, flushes, stall };
}

const upTo = (count: number): number[] => Array.from({ length: count }, (_, i) => i);

test('the largest memtable is flushed first, and no other', async () => {
  const { cluster, ledger, write, flushes } = await dnode();
  await cluster.wait(write(three, 20_000));
  await cluster.wait(write(two));
  while (ledger.count('earlyFlushes') === 0) await cluster.wait(write(four, 1000));
  expect(await flushes()).toEqual([0, 1, 0]);
  expect(ledger.count('delayedWrites')).toBe(0);
});

test('only the engine with the largest memtable flushes, even if it is idle', async () => {
  const { cluster, ledger, write, flushes } = await dnode();
  await cluster.wait(write(two, 10_000));
  ledger.publish(1, { ...idle, memtables: 600 * KIB, largest: 300 * KIB });
  await cluster.advance(2000);
  expect(await flushes()).toEqual([0, 0, 0]);
  ledger.publish(1, { ...idle, memtables: 600 * KIB, largest: 10 * KIB });
  await cluster.advance(100);
  expect(await flushes()).toEqual([1, 0, 0]);
});

test('writes wait for a flush and keep their order; changes, queries and quiet vnodes do not wait', async () => {
  const { cluster, ledger, node, write, stall } = await dnode();
  await stall();
  const before = (await cluster.values(node, two)).length;
  const waiting = Promise.all([write(two), write(two), write(two)]);
  const unknown = submitMeters([{ uid: 99, rows: [[cluster.clock.now(), 1]] }]);
  const invalid = node.client.vnodes.write(two, 'submit', unknown).catch((error: unknown) => error);
  await cluster.wait(node.client.vnodes.write(two, 'change', createMeters([8])), 100);
  await cluster.wait(write(three, 10), 100);
  await cluster.advance(5000);
  expect((await cluster.values(node, two)).length).toBe(before);
  expect(ledger.count('delayedWrites')).toBe(4);
  node.faults.heal();
  const versions = (await cluster.wait(waiting)).map(({ version }) => version);
  expect(versions).toEqual([0, 1, 2].map((i) => versions[0]! + i));
  expect(await invalid).toMatchObject({ code: ErrorCode.TDB_INVALID_TABLE_ID });
  expect(await cluster.values(node, two)).toEqual(upTo(before + 15_000));
  expect(ledger.sum().writes).toBe(0);
});

test('a write is rejected after 20 s, or at once when too many wait, and is not stored', async () => {
  const { cluster, ledger, node, write, stall } = await dnode();
  await stall();
  const before = (await cluster.values(node, two)).length;
  const began = cluster.clock.monotonic();
  const first = write(two, 50_000).catch((error: unknown) => error);
  await cluster.settle();
  await expect(cluster.wait(write(two), 100)).rejects.toMatchObject({
    code: ErrorCode.VND_IS_FLOWCTRL,
    detail: expect.stringContaining('too many writes wait'),
  });
  expect(await cluster.wait(first, 21_000)).toMatchObject({
    code: ErrorCode.VND_IS_FLOWCTRL,
    detail: expect.stringMatching(/\(memoryLimit\), and the write waited 20 s/u),
  });
  expect(cluster.clock.monotonic() - began).toBeGreaterThanOrEqual(20_000);
  expect(ledger.count('refusedWrites')).toBe(2);
  expect((await cluster.values(node, two)).length).toBe(before);
});

test('dropping a vnode fails its delayed writes', async () => {
  const { cluster, node, write, stall } = await dnode();
  await stall();
  const waiting = write(two).catch((error: unknown) => error);
  await cluster.settle();
  node.faults.heal();
  await cluster.wait(Promise.allSettled([node.client.drop(two)]));
  expect(await waiting).toMatchObject({ code: ErrorCode.VND_IS_DROPPING });
});

test.each([
  ['memoryLimit', {}],
  ['cache × blocks', { cache: 0.1, blocks: 3 }],
])('at %s, a failing flush rejects writes at once and names the cause', async (bound, options) => {
  const { cluster, node, write } = await dnode(options);
  node.faults.fail({ operation: 'create', code: 'ENOSPC', pathPart: '/tsdb/', times: 1e6 });
  const fill = async (): Promise<void> => {
    for (let i = 0; i < 100; i++) await cluster.wait(write(two), 100);
  };
  await expect(fill()).rejects.toMatchObject({
    code: ErrorCode.VND_IS_FULL,
    detail: expect.stringMatching(new RegExp(`${bound}.*ENOSPC`, 'u')),
  });
  node.faults.heal();
  await cluster.advance(3000);
  await cluster.wait(write(two));
});

test('a restart under a lower limit flushes what it replays', async () => {
  const { cluster, write } = await dnode();
  for (const vgId of [two, three, four]) await cluster.wait(write(vgId, 10_000));
  cluster.kill(1);
  const ledger = limited(cluster, 1, 50 * KIB);
  const node = await cluster.start(1);
  expect(ledger.sum().memtables).toBe(0);
  expect(await cluster.values(node, four)).toEqual(upTo(10_000));
});

test('replicas under different limits end with all rows, and a follower that cannot flush stops accepting them', async () => {
  const cluster = new TestCluster();
  const ids = [1, 2, 3];
  const ledgers = ids.map((id) => limited(cluster, id, id === 3 ? 200 * KIB : LIMIT));
  const replicas = ids.map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));
  for (const id of ids) await cluster.start(id);
  const config = { ...metersConfig({ replica: 3, quorum: 2 }), replicas };
  for (const id of ids) await cluster.wait(cluster.node(id).client.create(config));
  const leader = await cluster.leader(two);
  await cluster.wait(leader.client.vnodes.write(two, 'change', createMeters([7])));
  const write = writerOf(cluster);
  const follower = cluster.node(3);
  follower.faults.fail({ operation: 'create', code: 'ENOSPC', pathPart: '/tsdb/', times: 1e6 });
  for (let i = 0; i < 10; i++)
    await cluster.wait(Promise.all([0, 1, 2, 3].map(() => write(leader, two))));
  expect(ledgers[0]!.count('earlyFlushes')).toBeGreaterThan(0);
  expect(ledgers[2]!.sum().memtables).toBeLessThan(1000 * KIB); // of 4,000 written
  follower.faults.heal();
  const { version } = await cluster.wait(write(leader, two));
  await cluster.advance(15_000);
  for (const id of ids)
    expect(await cluster.values(cluster.node(id), two, version)).toEqual(upTo(205_000));
});
