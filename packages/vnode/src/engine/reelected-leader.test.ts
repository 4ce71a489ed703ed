/**
 * A deposed leader that installs its successor's snapshot and is re-elected must acknowledge writes
 * normally.
 */
import type { VgId } from '@tdnode/common';
import type { VnodeConfig } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { TestCluster, type TestNode } from '../../test/test-cluster.ts';
import { createMeters, metersConfig, submitMeters } from '../fixtures/meters.ts';

const two = 2 as VgId;
const IDS = [1, 2, 3] as const;

test('a leader that was deposed, received a snapshot and leads again acknowledges writes', async () => {
  const cluster = new TestCluster();
  const replicas = IDS.map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));
  const config: VnodeConfig = { ...metersConfig({ replica: 3, quorum: 1 }), replicas };
  for (const id of IDS) await cluster.wait((await cluster.start(id)).client.create(config));
  const begin = cluster.clock.now() - 1e6;
  const write = async (node: TestNode, value: number): Promise<void> => {
    const row = submitMeters([{ uid: 7, rows: [[begin + value, value]] }]);
    await cluster.wait(node.client.vnodes.write(two, 'submit', row), 1000);
  };
  const first = await cluster.leader(two);
  await cluster.wait(first.client.vnodes.write(two, 'change', createMeters([7])));
  await cluster.advance(500);
  for (const id of IDS) if (id !== first.id) cluster.cut(first.id, id);
  // The old leader acknowledges these alone before it notices the partition, at versions above the
  // successor's snapshot.
  for (let value = 100; value < 130; value++) await write(first, value);
  await cluster.advance(4000);
  let second: TestNode | undefined;
  for (const id of IDS) {
    const node = cluster.node(id);
    const { replication } = await cluster.wait(node.client.vnodes.stats({ vgId: two }));
    if (node !== first && replication?.role === 'master') second = node;
  }
  await write(second!, 1);
  await cluster.advance(500);
  await cluster.wait(second!.client.flush(two));
  cluster.heal();
  await cluster.advance(3000);
  await cluster.wait(second!.client.changeMembers(two, { kind: 'transfer', replicaId: first.id }));
  await cluster.advance(1000);
  for (const value of [2, 3, 4]) await write(first, value);
  expect(await cluster.values(first, two)).toEqual([1, 2, 3, 4]);
});
