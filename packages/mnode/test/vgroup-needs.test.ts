/** A vgroup that has lost its last table stays for as long as something needs it, and no longer. */
import { startCluster } from '@tdnode/testcluster';
import { objectsOf, sql } from '@tdnode/testkit';
import { expect, test } from 'vitest';

test.each([
  ['delete from d.s where v = 1', 'purge'],
  ['delete from d.s where ts < now - 1h', 'drop'],
  ['update d.s set v = 7 where v = 1', 'purge'],
])('a split and the end of the tables that stayed leave an undo whole: %s', async (change, end) => {
  const cluster = await startCluster({ settings: { sqlDialect: 3, balance: 0, splitGrace: 1 } });
  const { first } = cluster;
  const vnodes = async () => (await first.core.dnode.vnodeStats()).length;
  const passTime = async () => {
    for (let round = 0; round < 10; round++) await cluster.advance(1000);
  };
  await sql(first, 'create database d vgroups 1');
  await sql(first, 'create stable d.s (ts timestamp, v int) tags (k int)');
  for (let k = 0; k < 4; k++)
    await sql(first, `insert into d.t${k} using d.s tags (${k}) values (now - 1d, 1) (now, 2)`);
  await sql(first, change);
  const [{ id }] = await objectsOf(first, 'show dropped');
  await sql(first, 'split vgroup 2');
  await passTime();
  const query = 'select table_name from information_schema.ins_tables where vgroup_id = 2';
  const stayed = (await sql(first, query)).map(String);
  for (const name of stayed) await sql(first, `drop table d.${name}`);
  if (end === 'purge') for (const name of stayed) await sql(first, `purge table d.${name}`);
  await passTime();
  await sql(first, `undo ${String(id)}`);
  expect(await sql(first, 'select count(*), sum(v) from d.s')).toEqual([[4, 6]]);
  await sql(first, 'purge dropped');
  await cluster.advanceUntil(1000, async () => (await vnodes()) === 1);
});
