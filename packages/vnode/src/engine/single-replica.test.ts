/**
 * A vnode without other replicas: its cost while idle, and its recovery when the WAL cannot be
 * synced and it has the only copy.
 */
import { seededRandom, type DbOptions, type VgId } from '@tdnode/common';
import { expect, test } from 'vitest';
import { TestCluster, type TestNode } from '../../test/test-cluster.ts';
import { createMeters, metersConfig, submitMeters } from '../fixtures/meters.ts';

const two = 2 as VgId;

class SingleReplica {
  readonly cluster = new TestCluster();
  node!: TestNode;
  /** Values that were acknowledged. */
  readonly kept: number[] = [];
  #next = 0;

  static async start(options: Partial<DbOptions>): Promise<SingleReplica> {
    const single = new SingleReplica();
    const { cluster } = single;
    single.node = await cluster.start(1);
    await cluster.wait(single.node.client.create(metersConfig(options)));
    await cluster.wait(single.node.client.vnodes.write(two, 'change', createMeters([7])));
    return single;
  }

  /** Inserts a row and returns whether it was acknowledged. */
  async insert(): Promise<boolean> {
    const value = this.#next++;
    const rows = [[this.cluster.clock.now() - 1e6 + value, value]] as const;
    const written = this.node.client.vnodes.write(two, 'submit', submitMeters([{ uid: 7, rows }]));
    const isKept = await this.cluster.wait(written).then(
      () => true,
      () => false,
    );
    if (isKept) this.kept.push(value);
    return isKept;
  }

  values(): Promise<number[]> {
    return this.cluster.values(this.node, two);
  }

  async restartAfterPowerCut(): Promise<void> {
    this.cluster.cutPower(1, seededRandom(1));
    this.node = await this.cluster.start(1);
  }
}

test('an idle vnode writes nothing and sends no frames', async () => {
  const { cluster, node } = await SingleReplica.start({});
  await cluster.advance(5000);
  const { operations } = node.faults;
  let frames = 0;
  node.client.onSend(() => frames++);
  await cluster.advance(20_000);
  expect([node.faults.operations - operations, frames]).toEqual([0, 0]);
});

test.each([
  ['before the acknowledgements', { walLevel: 2, fsync: 0 }],
  ['after the acknowledgements', { walLevel: 1, fsync: 3000 }],
] as const)(
  'after a failed WAL sync %s, reads continue, and writes resume once everything is flushed',
  async (_, options) => {
    const single = await SingleReplica.start(options);
    const { cluster, node } = single;
    for (let i = 0; i < 5; i++) await single.insert();
    node.faults.fail({ operation: 'sync', code: 'EIO', pathPart: '/wal/' });
    node.faults.fail({ operation: 'create', code: 'EIO', pathPart: '/vnode2/', times: 1000 });
    await single.insert();
    await cluster.advance(4000);
    expect(await single.insert()).toBe(false);
    expect(await single.values()).toEqual(expect.arrayContaining(single.kept));
    node.faults.heal();
    await cluster.advance(4000);
    expect(await single.insert()).toBe(true);
    expect(await single.values()).toEqual(expect.arrayContaining(single.kept));
    await cluster.advance(4000);
    await single.restartAfterPowerCut();
    expect(await single.values()).toEqual(expect.arrayContaining(single.kept));
    expect(await single.insert()).toBe(true);
  },
);

test('a vnode that fails to open with an I/O error is retried', async () => {
  const single = await SingleReplica.start({ walLevel: 2, fsync: 0 });
  const { cluster, node } = single;
  await single.insert();
  node.faults.fail({ operation: 'sync', code: 'EIO', pathPart: '/wal/' });
  node.faults.fail({ operation: 'open', code: 'EMFILE', pathPart: '/tsdb/manifest', times: 2 });
  await single.insert();
  await cluster.advance(3000);
  await expect(single.values()).rejects.toMatchObject({
    detail: expect.stringContaining('EMFILE') as string,
  });
  await cluster.advance(21_000);
  expect(await single.values()).toEqual(expect.arrayContaining(single.kept));
  expect(await single.insert()).toBe(true);
  expect(node.fs.openPaths.filter((path) => path.endsWith('.log'))).toHaveLength(2);
});

test('at walLevel 1 a power failure loses only writes acknowledged within the fsync interval', async () => {
  const single = await SingleReplica.start({ walLevel: 1, fsync: 2000 });
  for (let i = 0; i < 10; i++) await single.insert();
  const safe = [...single.kept];
  await single.cluster.advance(2010);
  await single.insert();
  await single.restartAfterPowerCut();
  expect(await single.values()).toEqual(expect.arrayContaining(safe));
});
