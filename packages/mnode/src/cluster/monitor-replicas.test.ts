/** The replicas of the monitor's database, with fake dnodes in virtual time. */
import { expect, test } from 'vitest';
import { ClusterHarness } from '../testing/cluster-harness.ts';

async function grow(harness: ClusterHarness, ...hosts: number[]): Promise<void> {
  for (const host of hosts) await harness.join(`h${host}:6030`);
  await harness.run(5);
}

/** Opens a cluster of h1 and `hosts`, and then creates the database. */
async function withLog(hosts: number[], supertable = 'dn'): Promise<ClusterHarness> {
  const harness = await ClusterHarness.open();
  harness.cluster.replicateMnode(harness.first);
  await grow(harness, ...hosts);
  await harness.sql('create database log replica 1');
  await harness.sql(`create table ${supertable} (ts timestamp, v int) tags (id int)`, 'log');
  await harness.sql(`create table dn1 using ${supertable} tags (1)`, 'log');
  await harness.run(5);
  return harness;
}

function copies(harness: ClusterHarness): number {
  return harness.cluster.dnodes.filter(({ isUp, replicas }) => isUp && replicas.has(2)).length;
}

test('it grows and shrinks with the mnodes, and blocks no drop', async () => {
  const harness = await withLog([]);
  for (const host of [2, 3, 4]) {
    await grow(harness, host);
    expect(copies(harness)).toBe(Math.min(host, 3));
  }
  await harness.mnode.close();
  await harness.restartMnode();
  await harness.run(3);
  await harness.sql('alter database log quorum 2');
  for (const [index, host] of [2, 3, 4].entries()) {
    await harness.sql(`drop dnode ${host}`);
    await harness.run(10);
    expect(await harness.sql('show dnodes')).toHaveLength(3 - index);
    expect(copies(harness)).toBe(3 - index);
    expect(await harness.sql('show cluster alive')).toEqual([[1]]);
  }
});

test('an offline dnode keeps its replica until it is dropped', async () => {
  const harness = await withLog([2, 3]);
  harness.cluster.byId(3)!.isUp = false;
  await harness.run(10);
  expect(await harness.vnodes()).toEqual({ 1: 1, 2: 1, 3: 1 });
  await harness.sql('drop dnode 3');
  await harness.run(10);
  expect(await harness.vnodes()).toEqual({ 1: 1, 2: 1 });
});

test('of two replicas, the one beside the first mnode leads', async () => {
  const harness = await withLog([2]);
  await harness.run(15);
  const [vgroup] = await harness.sql('show vgroups', 'log');
  expect(vgroup!.slice(4, 8)).toEqual([1, 'master', 2, 'slave']);
});

test("an operator's count stays, and so does that of a user's database named log", async () => {
  const harness = await withLog([2, 3]);
  await harness.sql('alter database log replica 1');
  await harness.run(10);
  expect(copies(harness)).toBe(1);
  expect(copies(await withLog([2, 3], 'requests'))).toBe(1);
});
