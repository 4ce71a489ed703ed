/**
 * A cluster of up to three dnodes: admission of dnodes, placement of vgroups, and
 * serving any statement from any dnode.
 */
import { startCluster, waitForLog } from '@tdnode/testcluster';
import { until, sql, endPoint } from '@tdnode/testkit';
import { expect, test } from 'vitest';

test('an unknown dnode logs why it cannot join and serves nothing; after create dnode it joins', async () => {
  const cluster = await startCluster();
  const { first } = cluster;
  const second = await cluster.add();
  await second.start();
  const message = `unknown dnode '${endPoint(second)}'`;
  await waitForLog(second, message);
  const refused = await second.sql('show databases');
  expect([refused.code, refused.desc]).toEqual([828, 'Cluster not ready']);
  await sql(first, `create dnode '${endPoint(second)}'`);
  await cluster.untilReady(second);
  expect(await sql(second, 'show dnodes')).toEqual(await sql(first, 'show dnodes'));
});

test('vgroups and leaders spread over the dnodes, and any dnode writes and reads everything', async () => {
  const settings = {
    minTablesPerVnode: 4,
    tableIncStepPerVnode: 4,
    maxVgroupsPerDb: 6,
    balance: 0,
  };
  const { dnodes, first } = await startCluster({ dnodes: 3, settings });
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
  const cluster = await startCluster({ dnodes: 2, settings: { numOfMnodes: 1 } });
  const { first } = cluster;
  const second = cluster.dnodes[1]!;
  await second.kill();
  await until(async () => (await cluster.stateOf(second))?.reason === 'status msg timeout');
  expect((await cluster.stateOf(second))?.status).toBe('offline');
  await second.startServing();
  await cluster.untilReady(second);
  expect(await sql(second, 'show mnodes')).toEqual(await sql(first, 'show mnodes'));
});

test('a dnode without the secret is refused, and both sides log it', async () => {
  const cluster = await startCluster();
  const outsider = await cluster.add({ clusterSecret: 'another' });
  await sql(cluster.first, `create dnode '${endPoint(outsider)}'`);
  await outsider.start();
  await waitForLog(outsider, 'clusterSecret must be equal');
  await waitForLog(cluster.first, 'clusterSecret must be equal');
  expect(await cluster.stateOf(outsider)).toMatchObject({
    status: 'offline',
    reason: 'status not received',
  });
});
