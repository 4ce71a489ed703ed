/** `split vgroup` and `alter database … vgroups` on one dnode. */
import { startCluster } from '@tdnode/testcluster';
import { until, sql, contentsOf, createMeters } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { vgroups } from './vgroups.ts';

test('a split keeps schemas, tags, deletes and dropped tables, and frees the moved tables', async () => {
  const { first } = await startCluster({ settings: { splitGrace: 0 } });
  await sql(first, 'create database d update 1');
  await createMeters(first, 'd', 9);
  for (const name of ['a', 'b'])
    await sql(first, `create table d.${name} (ts timestamp, ${name} nchar(8))`);
  for (const age of [3, 2, 1]) {
    await sql(first, 'flush database d');
    for (let i = 0; i < 9; i++)
      await sql(first, `insert into d.t${i} values (now - ${age}d, ${i})`);
    await sql(first, `insert into d.a values (now - ${age}d, 'a') d.b values (now - ${age}d, 'b')`);
  }
  await sql(first, 'delete from d.meters where ts < now - 60h');
  await sql(first, 'alter table d.t7 set tag g = 100');
  await sql(first, 'alter stable d.meters add column w double');
  const before = await contentsOf(first, 'd');
  await sql(first, 'drop table d.t3');
  await sql(first, `split vgroup ${(await vgroups(first))[0]!.id}`);
  expect((await vgroups(first)).map(({ tables }) => tables)).toEqual([5, 5]);
  await sql(first, 'undrop table d.t3');
  expect(await contentsOf(first, 'd')).toEqual(before);
  await sql(first, 'alter database d vgroups 4');
  expect(await vgroups(first)).toHaveLength(4);
  const stored = async (): Promise<number> =>
    Object.entries(await first.metrics())
      .filter(([name]) => name.startsWith('tdnode_vnode_tables{'))
      .reduce((sum, [, count]) => sum + count, 0);
  await until(async () => expect(await stored()).toBe(11));
  await first.kill();
  await first.startServing();
  expect(await contentsOf(first, 'd')).toEqual(before);
  await sql(first, 'alter stable d.meters add tag site int');
  await sql(first, 'alter table d.t7 set tag site = 7');
  await sql(first, 'alter table d.b add column c int');
  await sql(first, "insert into d.b values (now, 'b', 1) d.t7 values (now, 1, 0.5)");
  expect(await sql(first, 'select count(*), sum(w) from d.meters where site = 7')).toEqual([
    [3, 0.5],
  ]);
});

test('continuous queries go on, and correct late windows, when their sources and results move', async () => {
  const { first } = await startCluster({
    settings: {
      maxFirstStreamCompDelay: 1000,
      retryStreamCompDelay: 200,
      splitGrace: 0,
    },
  });
  await sql(first, 'create database d update 0');
  await createMeters(first, 'd', 4);
  const time = Date.now() - 10 * 3_600_000;
  const write = (offset: number, value: number): Promise<unknown> =>
    sql(
      first,
      `insert into ${[0, 1, 2, 3].map((i) => `d.t${i} values (${time + offset}, ${value})`).join(' ')}`,
    );
  await write(0, 1);
  const sources = { total: 'd.meters', each: 'd.meters partition by tbname', single: 'd.t1' };
  for (const [name, source] of Object.entries(sources))
    await sql(first, `create table d.${name} as select sum(v) s from ${source} interval(1m)`);
  const sums = (): Promise<unknown[]> =>
    Promise.all(
      Object.keys(sources).map(
        async (name) => (await sql(first, `select sum(s) from d.${name}`))[0]?.[0],
      ),
    );
  await until(async () => expect(await sums()).toEqual([4, 4, 1]));
  await sql(first, 'alter database d vgroups 10');
  await write(-1, 10);
  await until(async () => expect(await sums()).toEqual([44, 44, 11]));
  await write(1, 100);
  await until(async () => expect(await sums()).toEqual([444, 444, 111]));
});

test('a split is refused for a vgroup that does not exist or has one table', async () => {
  const { first } = await startCluster();
  await sql(first, 'create database d');
  await createMeters(first, 'd', 1);
  expect((await first.sql('split vgroup 99')).desc).toMatch(/vgroup/i);
  expect((await first.sql(`split vgroup ${(await vgroups(first))[0]!.id}`)).desc).toMatch(
    /cannot be split/,
  );
});
