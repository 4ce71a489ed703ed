/**
 * One cluster end to end, on loopback and without privileges: the tools write, a leader dies, and
 * every read path returns all rows.
 */
import { until, sql } from '@tdnode/testkit';
import { afterAll, expect, test } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import { runTool } from '../run-tool.ts';

const cluster = new TestCluster({ httpWorkers: 2 });
afterAll(() => cluster.dispose());

test('three replicas lose their leader, and REST, taos and taosdump still return every row', async () => {
  for (let i = 0; i < 3; i++) await cluster.join();
  const { first, dnodes } = cluster;
  const followers = async (text: string) =>
    (await sql(first, text)).flat().filter((cell) => cell === 'slave').length;
  await until(async () => (await followers('show mnodes')) === 2);
  const load = '-h localhost -d d -t 10 -n 2000 -a 3 -y'.split(' ');
  await runTool('taosdemo', [...load, '-p', String(first.port)], first.dir);
  await sql(first, 'alter database d quorum 2');
  await until(async () => (await followers('show d.vgroups')) === 2);
  await sql(first, 'create table d.marker (ts timestamp, v int)');
  await sql(first, 'insert into d.marker values (now, 1)'); // once acknowledged, this and all earlier rows are on two replicas

  const [vgroup] = await sql(first, 'show d.vgroups');
  const leader = dnodes[Number(vgroup![vgroup!.indexOf('master') - 1]) - 1]!;
  await leader.stop('SIGKILL');
  const survivor = dnodes.find((dnode) => dnode !== leader)!;
  await until(
    async () => (await survivor.sql('insert into d.marker values (now, 2)')).status === 'succ',
  );

  const tool = async (name: string, ...words: string[]) => {
    const where = ['-h', 'localhost', '-P', String(survivor.port)];
    return (await runTool(name, [...where, ...words], survivor.dir)).out;
  };
  expect(await sql(survivor, 'select * from d.meters')).toHaveLength(20_000);
  expect(await tool('taos', '-s', 'select * from d.meters')).toContain('20000 row(s)');
  // The shell loads its Parquet libraries only on first use.
  const copy = "select * from d.d0 >> d0.parquet; insert into d.d0 file 'd0.parquet'";
  expect(await tool('taos', '--strict', '-s', copy)).toContain('of 2000 row(s)');
  await tool('taosdump', '-o', 'dump', '-D', 'd');
  await sql(survivor, 'drop database d');
  await leader.start();
  await cluster.untilReady(leader);
  await tool('taosdump', '-i', 'dump');
  await until(async () => (await sql(leader, 'select count(*) from d.meters'))[0]?.[0] === 20_000);
});
