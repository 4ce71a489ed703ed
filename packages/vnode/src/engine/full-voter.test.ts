/**
 * A replica with a full disk accepts no rows, but must still persist terms and votes, so that a
 * leader can be elected.
 */
import type { VgId } from '@tdnode/common';
import type { VnodeConfig } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { TestCluster } from '../../test/test-cluster.ts';
import { createMeters, metersConfig, submitMeters } from '../fixtures/meters.ts';

const two = 2 as VgId;
const IDS = [1, 2, 3] as const;

test('with one replica dead and one out of space, the third is elected and serves reads', async () => {
  const cluster = new TestCluster();
  const replicas = IDS.map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));
  const config: VnodeConfig = { ...metersConfig({ replica: 3, quorum: 2 }), replicas };
  for (const id of IDS) await cluster.wait((await cluster.start(id)).client.create(config));
  const old = await cluster.leader(two);
  await cluster.wait(old.client.vnodes.write(two, 'change', createMeters([7])));
  const rows = [[cluster.clock.now() - 1e6, 5]] as const;
  await cluster.wait(old.client.vnodes.write(two, 'submit', submitMeters([{ uid: 7, rows }])));
  await cluster.advance(500);
  const [full, healthy] = IDS.filter((id) => id !== old.id) as [number, number];
  for (const fault of [
    { operation: 'create' },
    { operation: 'write', pathPart: '/wal/' },
    { operation: 'write', pathPart: '/meta/' },
  ] as const)
    cluster.node(full).faults.fail({ ...fault, code: 'ENOSPC', times: Infinity });
  cluster.kill(old.id);
  await cluster.advance(10_000);
  const stats = await cluster.wait(cluster.node(healthy).client.vnodes.stats({ vgId: two }));
  expect(stats.replication?.role).toBe('master');
  expect(await cluster.values(cluster.node(healthy), two)).toEqual([5]);
});
