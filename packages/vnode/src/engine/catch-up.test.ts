/**
 * A new replica catches up during writes, because the WAL is retained while its snapshot is copied.
 * After a long absence it receives only the files that it lacks. Sizes are scaled down by 64: 1 MiB
 * WAL segments and a 1 MB/s link.
 */
import { replicaIdOf, seededRandom, type DbOptions, type VgId } from '@tdnode/common';
import type { VnodeConfig } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { TestCluster, type TestNode } from '../../test/test-cluster.ts';
import { createMeters, metersConfig, submitMeters } from '../fixtures/meters.ts';

const two = 2 as VgId;
const SEGMENT_BYTES = 1024 * 1024;
const WIRE_BYTES_PER_MS = 1000;
const OFFER_KIND = 64;
const DAY_MS = 86_400_000;

function config(ids: readonly number[]): VnodeConfig {
  const options: Partial<DbOptions> = { replica: ids.length as 1, cache: 0.5, blocks: 3 };
  const replicas = ids.map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));
  return { ...metersConfig(options), replicas };
}

/** A link between two dnodes that throttles bulk frames and delivers all others at once. */
class Wire {
  bulkBytes = 0;
  readonly snapshots = new Set<number>();
  readonly #cluster: TestCluster;
  #freeAt = 0;
  #waiting: { readonly at: number; readonly deliver: () => void }[] = [];

  constructor(cluster: TestCluster, from: TestNode, to: TestNode) {
    this.#cluster = cluster;
    from.client.onSend(({ vgId, lane, bytes: frame }) => {
      const bytes = frame.slice();
      const deliver = (): void => to.client.receiveFrame(vgId, bytes);
      if (bytes[4] === OFFER_KIND)
        this.snapshots.add(new DataView(bytes.buffer).getFloat64(24, true));
      if (lane !== 'bulk') return void this.#waiting.push({ at: 0, deliver });
      this.bulkBytes += bytes.length;
      const now = cluster.clock.monotonic();
      this.#freeAt = Math.max(this.#freeAt, now) + bytes.length / WIRE_BYTES_PER_MS;
      this.#waiting.push({ at: this.#freeAt, deliver });
    });
  }

  deliver(): void {
    const now = this.#cluster.clock.monotonic();
    const due = this.#waiting.filter(({ at }) => at <= now);
    this.#waiting = this.#waiting.filter(({ at }) => at > now);
    for (const { deliver } of due) deliver();
  }
}

test('a replica added during writes becomes a voter after one snapshot, and later receives only new files', async () => {
  const cluster = new TestCluster(undefined, SEGMENT_BYTES);
  const source = await cluster.start(1);
  await cluster.wait(source.client.create(config([1])));
  await cluster.wait(source.client.vnodes.write(two, 'change', createMeters([7])));
  const random = seededRandom(1);
  let at = cluster.clock.now() - 30 * DAY_MS;
  const insert = async (count: number): Promise<void> => {
    const rows = Array.from({ length: count }, () => [at++, random.next()] as const);
    await cluster.wait(source.client.vnodes.write(two, 'submit', submitMeters([{ uid: 7, rows }])));
  };
  for (let i = 0; i < 40; i++) {
    await insert(10_000);
    await cluster.advance(20);
  }
  await cluster.wait(source.client.flush(two));
  const { fileBytes } = await cluster.wait(source.client.vnodes.stats({ vgId: two }));

  // Write to other partitions from here on, so that the files of the first one do not change.
  at = cluster.clock.now() - 15 * DAY_MS;
  const target = await cluster.start(2);
  const id = replicaIdOf(1, 2);
  const wire = new Wire(cluster, source, target);
  await cluster.wait(target.client.create(config([1, 2]), 1));
  void source.client
    .changeMembers(two, { kind: 'addLearner', replicaId: id })
    .catch(() => undefined);
  const isVoter = async (): Promise<boolean> => {
    const { replication } = await cluster.wait(source.client.vnodes.stats({ vgId: two }));
    return replication!.members.voters.includes(id);
  };
  const begin = cluster.clock.monotonic();
  // Several WAL segments are written and flushed during the copy, and would normally be removed.
  while (!(await isVoter()) && cluster.clock.monotonic() - begin < 60_000) {
    await insert(1500);
    for (let i = 0; i < 5; i++) {
      wire.deliver();
      await cluster.advance(10);
    }
  }
  const took = cluster.clock.monotonic() - begin;
  expect(wire.snapshots.size).toBe(1);
  expect(wire.bulkBytes).toBeLessThan(1.1 * fileBytes);
  expect(took).toBeLessThan((3 * fileBytes) / WIRE_BYTES_PER_MS);

  const versionOf = async ({ client }: TestNode): Promise<number> =>
    (await cluster.wait(client.vnodes.stats({ vgId: two }))).version;
  while ((await versionOf(target)) < (await versionOf(source))) {
    wire.deliver();
    await cluster.advance(10);
  }
  await cluster.wait(target.client.flush(two));
  cluster.kill(2);
  at = cluster.clock.now();
  for (let i = 0; i < 3; i++) {
    for (let j = 0; j < 10; j++) await insert(10_000);
    await cluster.wait(source.client.flush(two));
  }
  const back = await cluster.start(2);
  const again = new Wire(cluster, source, back);
  const limit = cluster.clock.monotonic() + 60_000;
  while ((await versionOf(back)) < (await versionOf(source))) {
    expect(cluster.clock.monotonic()).toBeLessThan(limit);
    again.deliver();
    await cluster.advance(10);
  }
  const { fileBytes: all } = await cluster.wait(source.client.vnodes.stats({ vgId: two }));
  expect(again.snapshots.size).toBe(1);
  expect(again.bulkBytes).toBeLessThan(1.1 * (all - fileBytes));
});
