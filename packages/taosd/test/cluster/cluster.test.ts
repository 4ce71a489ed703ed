/**
 * A cluster of three real processes on loopback: admission of dnodes, placement of vgroups, and
 * serving any statement from any dnode.
 */
import { until, endPoint, sql } from '@tdnode/testkit';
import { afterEach, expect, test } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import { readAreas, readDisputed, replay } from '../../../coordinator/test/corpus.ts';
import { waitForLog } from '../logs.ts';

const DROPPED_STATUS = 78;

/**
 * Statements recorded on a single dnode whose results differ here: they list dnodes or request more
 * than one replica.
 */
const OF_ONE_DNODE = new Set([
  'show-0017',
  'show-0018',
  'db-alter-0039',
  'db-alter-0043',
  'db-alter-0052',
  'db-alter-0057',
  'db-options-0108',
]);

let cluster = new TestCluster();
afterEach(() => cluster.dispose());

async function clusterOf(
  size: number,
  settings: Record<string, string | number> = {},
): Promise<TestCluster> {
  cluster = new TestCluster(settings);
  for (let i = 0; i < size; i++) await cluster.join();
  return cluster;
}

test('an unknown dnode logs why it cannot join and serves nothing; after create dnode it joins', async () => {
  const { first } = await clusterOf(1);
  const second = await cluster.add();
  second.launch();
  const message = `unknown dnode '${endPoint(second)}'`;
  await waitForLog(second, message);
  const refused = await second.sql('show databases');
  expect([refused.code, refused.desc]).toEqual([828, 'Cluster not ready']);
  await sql(first, `create dnode '${endPoint(second)}'`);
  await second.untilServing();
  await cluster.untilReady(second);
  expect(await sql(second, 'show dnodes')).toEqual(await sql(first, 'show dnodes'));
});

test('vgroups and leaders spread over the dnodes, and any dnode writes and reads everything', async () => {
  const settings = { minTablesPerVnode: 4, tableIncStepPerVnode: 4, maxVgroupsPerDb: 6 };
  const { dnodes, first } = await clusterOf(3, settings);
  await sql(first, 'create database d');
  await sql(first, 'create table d.s (ts timestamp, v int) tags (g int)');
  for (let t = 0; t < 24; t++) {
    const rows = `(1600000000000, ${t}) (1600000001000, ${t})`;
    await sql(dnodes[t % 3]!, `insert into d.t${t} using d.s tags (${t}) values ${rows}`);
  }
  const vgroups = await sql(first, 'show d.vgroups');
  expect(vgroups.map(([, tables]) => tables)).toEqual([4, 4, 4, 4, 4, 4]);
  expect(new Set(vgroups.map((row) => row[4])).size).toBeGreaterThan(1);
  for (const dnode of dnodes) {
    expect(await sql(dnode, 'select count(*), sum(v) from d.s')).toEqual([[48, 552]]);
    expect(await sql(dnode, 'select last(v) from d.s where g > 20 group by g')).toHaveLength(3);
    expect(await sql(dnode, 'show d.vgroups')).toEqual(vgroups);
  }
  await sql(dnodes[2]!, 'alter table d.s add column w int');
  await sql(dnodes[1]!, 'insert into d.t1 values (1600000002000, 1, 2)');
  expect(await sql(first, 'select w from d.t1 where w > 0')).toEqual([[2]]);
  await sql(dnodes[1]!, 'drop database d');
  expect((await dnodes[2]!.sql('select * from d.s')).status).toBe('error');
});

test('a stopped dnode is shown as offline with the reason, and rejoins', async () => {
  // Use one mnode: with two, the survivor would have no majority and could show nothing.
  const { first } = await clusterOf(2, { numOfMnodes: 1 });
  const second = cluster.dnodes[1]!;
  await second.stop('SIGKILL');
  await until(async () => (await cluster.stateOf(second))?.reason === 'status msg timeout');
  expect((await cluster.stateOf(second))?.status).toBe('offline');
  await second.start();
  await cluster.untilReady(second);
  expect(await sql(second, 'show mnodes')).toEqual(await sql(first, 'show mnodes'));
});

test('a dnode without the secret is refused, and both sides log it', async () => {
  await clusterOf(1);
  const outsider = await cluster.add({ clusterSecret: 'another' });
  await sql(cluster.first, `create dnode '${endPoint(outsider)}'`);
  outsider.launch();
  await waitForLog(outsider, 'clusterSecret must be equal');
  await waitForLog(cluster.first, 'clusterSecret must be equal');
  expect(await cluster.stateOf(outsider)).toMatchObject({
    status: 'offline',
    reason: 'status not received',
  });
});

test('a firstEp that does not resolve is reported by name', async () => {
  await clusterOf(1);
  const lost = await cluster.add({ firstEp: 'nosuchhost.invalid:6030' });
  lost.launch();
  await waitForLog(lost, 'nosuchhost.invalid:6030 cannot be resolved');
});

test('a dropped dnode hands off its vnodes, exits with 78, and cannot rejoin with its old data', async () => {
  const { first } = await clusterOf(2, { minTablesPerVnode: 4, tableIncStepPerVnode: 4 });
  const second = cluster.dnodes[1]!;
  await sql(first, 'create database d');
  await sql(first, 'create table d.s (ts timestamp, v int) tags (g int)');
  for (let t = 0; t < 8; t++)
    await sql(first, `insert into d.t${t} using d.s tags (${t}) values (now, ${t})`);
  const ended = second.ended();
  await sql(first, 'drop dnode 2');
  expect(await ended).toBe(DROPPED_STATUS);
  expect(await cluster.stateOf(second)).toBeUndefined();
  expect(await sql(first, 'select count(*) from d.s')).toEqual([[8]]);
  second.launch();
  expect(await second.ended()).toBe(DROPPED_STATUS);
  expect(second.output).toContain('was dropped from this cluster');
});

test('the corpus passes with statements sent round-robin to three dnodes', async () => {
  const { first, dnodes } = await clusterOf(3);
  const disputed = readDisputed();
  const failures: string[] = [];
  for (const area of readAreas().values()) {
    if (area.group !== 'default') continue;
    const { failed } = await replay(first, area, { others: dnodes.slice(1) });
    for (const [id, why] of failed)
      if (!disputed.has(id) && !OF_ONE_DNODE.has(id)) failures.push(`${id}: ${why}`);
  }
  expect(failures.join('\n')).toBe('');
});
