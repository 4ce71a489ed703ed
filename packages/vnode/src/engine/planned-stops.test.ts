/**
 * Rolling shutdowns of vgroups with `quorum 1`, whose leader acknowledges unreplicated writes. A
 * stopping dnode must not take the only copy of a write with it, even if the others have just
 * started.
 */
import { seededRandom, silentLogger, type Logger, type VgId } from '@tdnode/common';
import type { VnodeConfig } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { TestCluster, type TestNode } from '../../test/test-cluster.ts';
import { createMeters, metersConfig, submitMeters } from '../fixtures/meters.ts';

const two = 2 as VgId;
const IDS = [1, 2, 3] as const;

/** Writes rows with the values 0, 1, 2, … and remembers which of them were acknowledged. */
class Writer {
  readonly acknowledged: number[] = [];
  readonly #cluster: TestCluster;
  readonly #begin: number;
  #value = 0;

  constructor(cluster: TestCluster) {
    this.#cluster = cluster;
    this.#begin = cluster.clock.now() - 1e6;
  }

  /** Sends one row to a dnode and records it if it is acknowledged. */
  send(node: TestNode): Promise<unknown> {
    const value = this.#value++;
    const row = submitMeters([{ uid: 7, rows: [[this.#begin + value, value]] }]);
    return node.client.vnodes.write(two, 'submit', row).then(
      () => this.acknowledged.push(value),
      () => undefined,
    );
  }

  /** Checks that all acknowledged rows are readable. */
  async check(): Promise<void> {
    const leader = await this.#cluster.leader(two);
    const values = new Set(await this.#cluster.values(leader, two));
    expect(this.acknowledged.filter((value) => !values.has(value))).toEqual([]);
  }
}

async function group(logger: Logger = silentLogger): Promise<TestCluster> {
  const cluster = new TestCluster(logger);
  const replicas = IDS.map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));
  const config: VnodeConfig = { ...metersConfig({ replica: 3, quorum: 1 }), replicas };
  for (const id of IDS) await cluster.wait((await cluster.start(id)).client.create(config));
  const leader = await cluster.leader(two);
  await cluster.wait(leader.client.vnodes.write(two, 'change', createMeters([7])));
  await cluster.advance(300);
  return cluster;
}

/** Writes a row to every running dnode every 10 ms. */
async function load(cluster: TestCluster, writer: Writer, isOver: () => boolean): Promise<void> {
  while (!isOver()) {
    for (const node of cluster.nodes.values())
      if (!node.incarnation.isKilled) void writer.send(node);
    await cluster.advance(10);
  }
}

/**
 * Shuts a dnode down gracefully under load. Returns the duration of its handover in simulated ms.
 */
async function stop(cluster: TestCluster, id: number, writer: Writer): Promise<number> {
  const { client } = cluster.node(id);
  const begin = cluster.clock.monotonic();
  let isLeft = false;
  void client.handOver().then(() => (isLeft = true));
  await load(cluster, writer, () => isLeft);
  const took = cluster.clock.monotonic() - begin;
  await cluster.wait(client.close());
  cluster.kill(id);
  return took;
}

function after(cluster: TestCluster, ms: number): () => boolean {
  const end = cluster.clock.monotonic() + ms;
  return () => cluster.clock.monotonic() >= end;
}

test('a rolling restart loses no writes, and every handover is fast', async () => {
  const cluster = await group();
  const writer = new Writer(cluster);
  for (const id of [1, 2, 3, 1, 2, 3]) {
    expect(await stop(cluster, id, writer)).toBeLessThan(500);
    await load(cluster, writer, after(cluster, 200));
    await cluster.start(id);
    await cluster.advance(1000);
    await writer.check();
  }
  expect(writer.acknowledged.length).toBeGreaterThan(100);
});

test('overlapping shutdowns and starts lose no writes', async () => {
  const cluster = await group();
  const writer = new Writer(cluster);
  const random = seededRandom(5);
  const start = async (id: number): Promise<void> => {
    await cluster.start(id);
    await load(cluster, writer, after(cluster, random.next() * 500));
  };
  for (let round = 0; round < 20; round++) {
    // Rotate the order, so that the leader's position in it varies.
    const [a, b, c] = [round, round + 1, round + 2].map((i) => IDS[i % 3]!) as [
      number,
      number,
      number,
    ];
    await stop(cluster, a, writer);
    await stop(cluster, b, writer);
    await load(cluster, writer, after(cluster, random.next() * 500));
    const isEmpty = random.next() < 0.5;
    if (!isEmpty) await start(a);
    await stop(cluster, c, writer);
    if (isEmpty) await start(a);
    await start(b);
    await cluster.advance(3000);
    await start(c);
    await cluster.advance(2000);
    await writer.check();
  }
  expect(writer.acknowledged.length).toBeGreaterThan(100);
});
