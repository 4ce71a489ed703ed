/** `split vgroup`, `alter database … vgroups` and `balance database` on real processes, under load. */
import {
  pause,
  until,
  sql,
  isFull,
  expectEqualReplicas,
  MeterLoad,
  contentsOf,
  createMeters,
} from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { clusterOf } from '../cluster-harness.ts';
import type { Taosd } from '../harness.ts';

async function loadOn(dnodes: readonly Taosd[], tables: number): Promise<MeterLoad> {
  const load = new MeterLoad(dnodes, 'd', tables);
  onTestFinished(() => load.stop());
  await load.start();
  return load;
}

async function vgroups(dnode: Taosd): Promise<{ id: number; tables: number; dnode: number }[]> {
  const rows = await sql(dnode, 'show d.vgroups');
  return rows.map(([id, tables, , , first]) => ({
    id: Number(id),
    tables: Number(tables),
    dnode: Number(first),
  }));
}

test('a split keeps schemas, tags, deletes and dropped tables, and frees the moved tables', async () => {
  const { first } = await clusterOf(1, { splitGrace: 0 });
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
  await sql(first, 'alter table d.t1 set tag g = 100');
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
  await first.stop('SIGKILL');
  await first.start();
  expect(await contentsOf(first, 'd')).toEqual(before);
  await sql(first, 'alter stable d.meters add tag site int');
  await sql(first, 'alter table d.t1 set tag site = 7');
  await sql(first, 'alter table d.b add column c int');
  await sql(first, "insert into d.b values (now, 'b', 1) d.t1 values (now, 1, 0.5)");
  expect(await sql(first, 'select count(*), sum(w) from d.meters where site = 7')).toEqual([
    [3, 0.5],
  ]);
});

test('continuous queries go on, and correct late windows, when their sources and results move', async () => {
  const { first } = await clusterOf(1, {
    maxFirstStreamCompDelay: 1000,
    retryStreamCompDelay: 200,
    splitGrace: 0,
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
  const { first } = await clusterOf(1);
  await sql(first, 'create database d');
  await createMeters(first, 'd', 1);
  expect((await first.sql('split vgroup 99')).desc).toMatch(/vgroup/i);
  expect((await first.sql(`split vgroup ${(await vgroups(first))[0]!.id}`)).desc).toMatch(
    /cannot be split/,
  );
});

test('no statement fails or sees a wrong count while a replicated vgroup becomes four', async () => {
  const { first, dnodes } = await clusterOf(3, { splitGrace: 5 });
  await sql(first, 'create database d replica 3 quorum 2');
  await createMeters(first, 'd', 100);
  const load = await loadOn(dnodes, 100);
  await sql(dnodes[1]!, 'alter database d vgroups 4');
  expect((await vgroups(first)).map(({ tables }) => tables)).toEqual([25, 25, 25, 25]);
  await load.finish();
  expect(load.errors).toEqual([]);
  await expectEqualReplicas(first, 'd');
});

test('balance database turns 1,000 and 200 tables into four even vgroups, under load', async () => {
  const cluster = await clusterOf(1, { maxVgroupsPerDb: 2 });
  const { first, dnodes } = cluster;
  await sql(first, 'create database d');
  await createMeters(first, 'd', 1200);
  expect((await vgroups(first)).map(({ tables }) => tables)).toEqual([1000, 200]);
  for (let i = 0; i < 3; i++) await cluster.join();
  // Automatic balancing moves both to the only dnode without an mnode. A move changes the plan and restarts the write rate.
  await until(async () => {
    const rows = (await sql(first, 'explain balance database d')).slice(0, 2);
    expect(rows.map(([, , , replicas]) => replicas)).toEqual(['4', '4']);
  });
  const load = await loadOn(dnodes, 1200);
  const largest = async (): Promise<readonly unknown[]> =>
    (await sql(first, 'explain balance database d'))[0]!;
  await until(async () => {
    const [rate, skew] = (await largest()).slice(6, 8).map(Number);
    expect(rate).toBeGreaterThan(0);
    expect(skew).toBeCloseTo(2000 / 1200, 1);
  });
  expect((await largest()).at(-1)).toMatch(/split into 3/);
  await sql(first, 'balance database d');
  await load.finish();
  expect(load.errors).toEqual([]);
  const after = await vgroups(first);
  expect(after.map(({ dnode }) => dnode).sort((a, b) => a - b)).toEqual([1, 2, 3, 4]);
  for (const { tables } of after) expect(Math.abs(tables - 300)).toBeLessThanOrEqual(100);
  // Sizes and write rates are estimates just after a split, and while only some vgroups are flushed.
  await sql(first, 'flush database d');
  await until(async () => {
    const rows = await sql(first, 'explain balance database d');
    expect(rows.map((row) => row.at(-1)).join('')).toBe('');
  });
});

test('splits survive a crash of each dnode at any moment', async () => {
  const { first, dnodes } = await clusterOf(3, { numOfMnodes: 3, splitGrace: 2, slaveQuery: 0 });
  await until(
    async () =>
      (await sql(first, 'show mnodes')).filter(([, , role]) => role === 'slave').length === 2,
  );
  await sql(first, 'create database d replica 3 quorum 2');
  await createMeters(first, 'd', 64);
  const load = await loadOn(dnodes, 64);
  const succeeds = async (text: string): Promise<boolean> =>
    (await first.sql(text)).status === 'succ';
  const moments = isFull ? [0, 40, 80, 150, 250, 400] : [0, 80, 250];
  for (const [i, delayMs] of moments.entries()) {
    await until(() => succeeds('show d.vgroups'));
    const [largest] = (await vgroups(first)).sort((a, b) => b.tables - a.tables);
    await until(() => succeeds(`split vgroup ${largest!.id} async`));
    await pause(delayMs);
    const victim = dnodes[i % 3]!;
    await victim.stop('SIGKILL');
    await victim.start();
    await load.more();
  }
  await until(() => succeeds('alter database d vgroups 8'));
  await load.finish();
  expect((await vgroups(first)).reduce((sum, { tables }) => sum + tables, 0)).toBe(64);
  await expectEqualReplicas(first, 'd');
});
