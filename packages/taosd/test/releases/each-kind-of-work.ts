/**
 * Exercises every kind of operation that involves other dnodes and checks the results. Used on
 * clusters of mixed releases.
 */
import { until, sql, expectEqualReplicas, contentsOf } from '@tdnode/testkit';
import { expect } from 'vitest';
import type { Taosd } from '../harness.ts';
import { HttpStream } from '../../../http/test/http-stream.ts';
import { TmqClient } from '../../../websocket/test/tmq-client.ts';

const TABLES = 12;
const START = Math.floor(Date.now() / 60_000) * 60_000 - 3_600_000;
const numbers = Array.from({ length: TABLES }, (_, i) => i);

/** Three vgroups, so that every dnode leads one. Needs `backupTarget`. */
export const WORK_SETTINGS = { minTablesPerVnode: 4, tableIncStepPerVnode: 4, maxVgroupsPerDb: 3 };

type Run = (text: string) => ReturnType<typeof sql>;

/** Sends everything through `dnode`, in a new database `db` with one vgroup on each of three dnodes. */
export async function doEachKindOfWork(dnode: Taosd, db: string): Promise<void> {
  const run: Run = (text) => sql(dnode, text.replaceAll('$', db));
  await write(run);
  await read(run);
  await readView(run);
  await subscribe(run, dnode, db);
  await computeContinuously(run);
  await administer(run, dnode, db);
  await run('drop database $');
}

/** Table `t<i>` has the tag `i`, and the values `i` and, a minute later, `i + 100`. */
async function write(run: Run): Promise<void> {
  await run('create database $');
  await run('create table $.m (ts timestamp, v int) tags (g int)');
  await run('create topic $_rows as select v from $.m');
  for (const i of numbers)
    await run(
      `insert into $.t${i} using $.m tags (${i || 99}) values (${START}, ${i}) (${START + 60_000}, ${i + 100})`,
    );
  await run('alter table $.t0 set tag g = 0');
  await run('alter table $.m add column note binary(8)');
  await run(`insert into $.t5 values (${START + 1}, 5, 'deleted')`);
  await run(`delete from $.m where ts = ${START + 1}`);
  const dnodes = (await run('show $.vgroups')).map((row) => row[4]);
  expect(new Set(dnodes).size).toBe(3);
}

async function read(run: Run): Promise<void> {
  const values = async (text: string): Promise<unknown[]> =>
    (await run(text)).map((row) => row.at(-1));
  expect(await run('select count(*), sum(v), count(note) from $.m')).toEqual([[24, 1332, 0]]);
  expect(await values('select max(v) from $.m interval(1m)')).toEqual([11, 111]);
  expect(await values('select last_row(v) from $.m group by g')).toEqual(numbers);
  expect(
    await values(
      "select abs(v - 105) as d from $.m where v > 99 and tbname like 't_' and g % 4 = 1 order by d",
    ),
  ).toEqual([0, 4, 4]);
  expect(await values('select top(v, 2) from $.m order by v')).toEqual([110, 111]);
  expect(await values('select count(tbname) from $.m')).toEqual([TABLES]);
  expect(await values('select distinct g from $.m order by g')).toEqual(numbers);
  expect(await values('select a.v + b.v from $.t1 a, $.t11 b where a.ts = b.ts')).toEqual([
    12, 212,
  ]);
  for (const i of [1, 5, 9]) expect(await values(`select diff(v) from $.t${i}`)).toEqual([100]);
}

async function readView(run: Run): Promise<void> {
  await run('create view $.late as select v, g from $.m where v > 99');
  expect(await run('select sum(distinct g) from $.late')).toEqual([[66]]);
  expect(await run('select v from $.late order by v desc limit 2')).toEqual([[111], [110]]);
  await run('drop view $.late');
}

async function subscribe(run: Run, dnode: Taosd, db: string): Promise<void> {
  const written = [...numbers, ...numbers.map((i) => i + 100)];
  const consumer = await TmqClient.subscribe(dnode, { group: 'g', topics: [`${db}_rows`] });
  const polled = new Set<unknown>();
  await until(async () => {
    for (const { values } of await consumer.poll(100)) polled.add(values[0]);
    expect(polled).toEqual(new Set(written));
  });
  await consumer.commit();
  await consumer.unsubscribe();
  consumer.close();
  const stream = await HttpStream.open(dnode.rest, { topic: `${db}_rows`, from: 'earliest' });
  expect(new Set((await stream.rows(written.length + 1)).flat())).toEqual(new Set(written));
  stream.close();
  await run('drop topic $_rows');
}

async function computeContinuously(run: Run): Promise<void> {
  await run('create table $.sums as select sum(v) as total from $.m interval(1m)');
  await run(
    'create alert $_high every 1s as select tbname, max(v) from $.m partition by tbname having max(v) > 110',
  );
  await until(async () => {
    expect(await run('select total from $.sums')).toEqual([[66], [1266]]);
    expect(JSON.stringify(await run('show alert states'))).toMatch(/t11.*firing/u);
  });
  await run('drop alert $_high');
  await run('drop table $.sums');
}

async function administer(run: Run, dnode: Taosd, db: string): Promise<void> {
  const contents = await contentsOf(dnode, db);
  await run('drop table $.t7');
  await run('undrop table $.t7');
  await run('flush database $');
  await run('compact database $');
  await expectEqualReplicas(dnode, db);
  await run('backup database $');
  await run('restore database $ as $_copy');
  expect(await contentsOf(dnode, `${db}_copy`)).toEqual(contents);
  await run('drop database $_copy');
  const [vgId] = (await run('show $.vgroups'))[0]!;
  await run(`split vgroup ${Number(vgId)}`);
  expect(await run('show $.vgroups')).toHaveLength(4);
  expect(await contentsOf(dnode, db)).toEqual(contents);

  await run("create user $ pass 'secret'");
  await run('revoke all on *.* from $');
  await run('grant read on $.* to $');
  const headers = { authorization: `Basic ${btoa(`${db}:secret`)}` };
  const body = `select count(*) from ${db}.m`;
  const response = await fetch(`${dnode.rest}/rest/sql`, { method: 'POST', headers, body });
  expect(await response.json()).toMatchObject({ data: [[2 * TABLES]] });
  expect(await run('show connections')).not.toEqual([]);
  for (const id of [1, 2, 3]) await run(`alter dnode ${id} debugFlag 131`);
}
