/**
 * Data folders of an earlier release must open unchanged. `testdata/first-formats` has those of
 * three killed dnodes: vgroup 2 only on dnode 1, without a state file; vgroup 3 on all; vgroup 4 on
 * dnodes 1 and 2. Each vgroup has five flushed rows and five in the WAL, the last two in a table
 * that exists only in the WAL.
 */
import { readFileSync, readdirSync } from 'node:fs';
import { replicaIdOf, type VgId } from '@tdnode/common';
import type { MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { TestCluster } from '../../test/test-cluster.ts';
import { metersConfig, submitMeters } from '../fixtures/meters.ts';

const folders = new URL('../../testdata/first-formats/', import.meta.url);
const ROWS = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9];

function copyFolder(from: URL, fs: MemoryFileSystem, to: string): void {
  fs.makeFolder(to);
  for (const entry of readdirSync(from, { withFileTypes: true })) {
    if (entry.isDirectory()) {
      copyFolder(new URL(`${entry.name}/`, from), fs, `${to}/${entry.name}`);
      continue;
    }
    const handle = fs.open(`${to}/${entry.name}`, 'create');
    handle.write(readFileSync(new URL(entry.name, from)), 0);
    handle.close();
  }
}

async function oldCluster(): Promise<TestCluster> {
  const cluster = new TestCluster();
  for (const id of [1, 2, 3]) {
    const { fs } = await cluster.start(id);
    cluster.kill(id);
    copyFolder(new URL(`${id}/`, folders), fs, '/data');
    fs.syncAll();
  }
  for (const id of [1, 2, 3]) await cluster.start(id);
  return cluster;
}

test.each([2, 3, 4])(
  'vgroup %i: all rows are readable, and new ones survive a restart',
  async (id) => {
    const vgId = id as VgId;
    const cluster = await oldCluster();
    const leader = await cluster.leader(vgId);
    expect((await cluster.values(leader, vgId)).toSorted((a, b) => a - b)).toEqual(ROWS);
    const rows = [[cluster.clock.now() - 500, 10]] as const;
    await cluster.wait(
      leader.client.vnodes.write(vgId, 'submit', submitMeters([{ uid: 9, rows }])),
    );
    await cluster.wait(leader.client.flush(vgId));
    for (const dnodeId of [1, 2, 3]) cluster.kill(dnodeId);
    for (const dnodeId of [1, 2, 3]) await cluster.start(dnodeId);
    const again = await cluster.leader(vgId);
    const values = await cluster.values(again, vgId);
    expect(values.toSorted((a, b) => a - b)).toEqual([...ROWS, 10]);
  },
);

test('a replica can be added to a vnode that has no state file', async () => {
  const vgId = 2 as VgId;
  const cluster = await oldCluster();
  const { client } = cluster.node(1);
  const replicas = [1, 3].map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));
  const config = { ...metersConfig({ replica: 2 }, vgId), replicas };
  await cluster.wait(cluster.node(3).client.create(config, 1));
  await cluster.wait(
    client.changeMembers(vgId, { kind: 'addLearner', replicaId: replicaIdOf(1, 3) }),
  );
  await cluster.advance(3000);
  const { version, replication } = await cluster.wait(client.vnodes.stats({ vgId }));
  expect(replication.members).toMatchObject({ learners: [] });
  const values = await cluster.values(cluster.node(3), vgId, version);
  expect(values.toSorted((a, b) => a - b)).toEqual(ROWS);
});
