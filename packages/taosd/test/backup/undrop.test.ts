/** `undrop`, `purge` and `show dropped` on real processes. */
import { existsSync, readdirSync } from 'node:fs';
import path from 'node:path';
import {
  until,
  refusal,
  sql,
  expectEqualReplicas,
  contentsOf,
  createMeters,
} from '@tdnode/testkit';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import { startTaosd, type Taosd } from '../harness.ts';
import { waitForLog } from '../logs.ts';

const SMALL_VGROUPS = { minTablesPerVnode: 4, tableIncStepPerVnode: 4, maxVgroupsPerDb: 2 };

let taosd: Taosd;
beforeAll(async () => {
  taosd = await startTaosd(SMALL_VGROUPS);
});
afterAll(() => taosd.dispose());

/** Six child tables in two vgroups and a normal table, with flushed rows and rows in memory. */
async function fill(dnode: Taosd, db: string, options = ''): Promise<Record<string, unknown>> {
  await sql(dnode, `create database ${db} ${options}`);
  await createMeters(dnode, db, 6);
  await sql(dnode, `create table ${db}.notes (ts timestamp, text binary(20))`);
  for (const age of ['now - 2d', 'now - 1d']) {
    await sql(dnode, `flush database ${db}`);
    for (let i = 0; i < 6; i++) await sql(dnode, `insert into ${db}.t${i} values (${age}, ${i})`);
    await sql(dnode, `insert into ${db}.notes values (${age}, '${age}')`);
  }
  return contentsOf(dnode, db);
}

async function dropped(db: string, dnode = taosd): Promise<unknown[]> {
  return (await sql(dnode, 'show dropped'))
    .filter((row) => row[1] === db)
    .map(([kind, , name, tables]) => [kind, name, tables]);
}

function closedVnodes({ dataDir }: Taosd): string[] {
  const folder = path.join(dataDir, 'vnode_bak');
  return existsSync(folder) ? readdirSync(folder) : [];
}

test.each([
  ['database', 'a', 'a', 7],
  ['stable', 'b', 'b.meters', 6],
  ['table', 'c', 'c.t1', 1],
  ['table', 'd', 'd.notes', 1],
])('undrop %s in %s brings back %s, across a crash', async (kind, db, name, tables) => {
  const before = await fill(taosd, db);
  await sql(taosd, `drop ${kind} ${name}`);
  await refusal(taosd, `select * from ${kind === 'database' ? `${db}.meters` : name}`);
  await taosd.stop('SIGKILL');
  await taosd.start();
  expect(await dropped(db)).toEqual([[kind, name.split('.').at(-1), tables]]);
  await sql(taosd, `undrop ${kind} ${name}`);
  expect(await contentsOf(taosd, db)).toEqual(before);
  expect(await dropped(db)).toEqual([]);
  await sql(taosd, `insert into ${db}.t1 values (now, 100)`);
  await taosd.stop();
  await taosd.start();
  expect(await sql(taosd, `select count(*), sum(v) from ${db}.meters`)).toEqual([[13, 130]]);
});

test('a dropped child table is left out of its supertable, and follows its schema changes', async () => {
  await fill(taosd, 'child');
  await sql(taosd, 'drop table child.t5');
  await sql(taosd, 'compact database child');
  expect(await sql(taosd, 'select count(*), max(v), last(v) from child.meters')).toEqual([
    [10, 4, 4],
  ]);
  expect(await sql(taosd, 'select count(tbname) from child.meters')).toEqual([[5]]);
  await sql(taosd, 'alter stable child.meters add column w int');
  await sql(taosd, 'alter stable child.meters add tag site int');
  await sql(taosd, 'insert into child.t5 using child.meters tags (50, 1) values (now, 50, 1)');
  expect(await refusal(taosd, 'undrop table child.t5')).toMatch(/exist/);
  await sql(taosd, 'undrop table child.t5 as old5');
  expect(await sql(taosd, 'select v, w, g, site from child.old5')).toEqual([
    [5, null, 5, null],
    [5, null, 5, null],
  ]);
  expect(await sql(taosd, 'select v from child.t5')).toEqual([[50]]);
  expect(await sql(taosd, "select count(*) from child.meters where tbname = 'old5'")).toEqual([
    [2],
  ]);
});

test('a supertable comes back under another name while a schemaless writer has made its successor', async () => {
  await sql(taosd, 'create database lines');
  const write = async (body: string): Promise<void> => {
    const headers = { authorization: `Basic ${btoa('root:taosdata')}` };
    const { status } = await fetch(`${taosd.rest}/influxdb/v1/write?db=lines`, {
      method: 'POST',
      headers,
      body,
    });
    expect(status).toBe(204);
  };
  await write('mem,h=a v=1\nmem,h=b v=2');
  const names = (await sql(taosd, 'select tbname from lines.mem')).map(
    ([name]) => `old_${String(name)}`,
  );
  await sql(taosd, 'drop stable lines.mem');
  await write('mem,h=a v=10');
  await sql(taosd, 'undrop stable lines.mem as old');
  await write('mem,h=b v=20');
  expect((await sql(taosd, 'select tbname from lines.old')).flat()).toEqual(names);
  expect(await sql(taosd, `select v from lines.${names[1]}`)).toEqual([[2]]);
  expect(await sql(taosd, 'select sum(v) from lines.mem')).toEqual([[30]]);
});

test('a table that was alone in its vgroup comes back under another name', async () => {
  await sql(taosd, 'create database alone');
  await createMeters(taosd, 'alone', 5);
  await sql(taosd, 'insert into alone.t4 values (now, 4)');
  await sql(taosd, 'drop table alone.t4');
  await sql(taosd, 'alter stable alone.meters add column w int');
  await sql(taosd, 'undrop table alone.t4 as back');
  expect(await sql(taosd, 'select tbname, v, w from alone.meters')).toEqual([['back', 4, null]]);
});

test('a database comes back under another name beside its successor, the last drop first', async () => {
  const first = await fill(taosd, 'twice');
  await sql(taosd, 'drop database twice');
  const second = await fill(taosd, 'twice');
  await sql(taosd, 'drop database twice');
  const third = await fill(taosd, 'twice');
  expect(await refusal(taosd, 'undrop database twice')).toMatch(/exist/);
  await sql(taosd, 'undrop database twice as second');
  await sql(taosd, 'undrop database twice as first');
  expect(await contentsOf(taosd, 'first')).toEqual(first);
  expect(await contentsOf(taosd, 'second')).toEqual(second);
  expect(await contentsOf(taosd, 'twice')).toEqual(third);
});

test('all tables of a database are dropped and come back in another order', async () => {
  const before = await fill(taosd, 'emptied');
  const tables = ['notes', 't0', 't1', 't2', 't3', 't4', 't5'].map(
    (name) => `table emptied.${name}`,
  );
  for (const table of tables) await sql(taosd, `drop ${table}`);
  await sql(taosd, 'drop stable emptied.meters');
  expect(await sql(taosd, 'show emptied.vgroups')).toEqual([]);
  await sql(taosd, 'drop database emptied');
  await sql(taosd, 'undrop database emptied');
  expect(await refusal(taosd, 'undrop table emptied.t0')).toMatch(/undrop failed/);
  for (const object of ['stable emptied.meters', ...tables]) await sql(taosd, `undrop ${object}`);
  expect(await contentsOf(taosd, 'emptied')).toEqual(before);
});

test('purge is final, frees the files and is logged', async () => {
  await fill(taosd, 'gone');
  await sql(taosd, 'drop table gone.t0');
  await sql(taosd, 'purge table gone.t0');
  await refusal(taosd, 'undrop table gone.t0');
  const others = closedVnodes(taosd);
  await sql(taosd, 'drop database gone');
  expect(closedVnodes(taosd)).toHaveLength(others.length + 2);
  await sql(taosd, 'purge database gone');
  expect(closedVnodes(taosd)).toEqual(others);
  await refusal(taosd, 'undrop database gone');
  await waitForLog(taosd, 'purged gone, which can no longer be undropped');
});

test('drops become final after dropGrace', async () => {
  const brief = await startTaosd({ ...SMALL_VGROUPS, dropGrace: 1 });
  onTestFinished(() => brief.dispose());
  await fill(brief, 'd');
  await sql(brief, 'drop table d.t0');
  await until(async () => (await dropped('d', brief)).length === 0);
  await refusal(brief, 'undrop table d.t0');
  await sql(brief, 'drop database d');
  await until(async () => (await dropped('d', brief)).length + closedVnodes(brief).length === 0);
});

test('a full disk makes drops final, which is logged', async () => {
  const full = await startTaosd(SMALL_VGROUPS);
  onTestFinished(() => full.dispose());
  for (const db of ['d', 'e']) await fill(full, db);
  await sql(full, 'drop table d.t0');
  await sql(full, 'drop database e');
  await full.stop();
  full.change({ minimalDataDirGB: 10_000_000 });
  await full.start();
  await waitForLog(full, 'purged d.t0, which can no longer be undropped: a disk is full');
  await until(() => expect(closedVnodes(full)).toEqual([]));
  await until(async () => expect(await sql(full, 'show dropped')).toEqual([]));
  await waitForLog(full, 'purged e, which');
});

test('a replicated database comes back after a failover, with one dnode offline', async () => {
  const cluster = new TestCluster({ ...SMALL_VGROUPS, numOfMnodes: 3 });
  onTestFinished(() => cluster.dispose());
  for (let i = 0; i < 3; i++) await cluster.join();
  const [first, second] = cluster.dnodes as [Taosd, Taosd];
  await until(
    async () =>
      (await sql(first, 'show mnodes')).filter(([, , role]) => role === 'slave').length === 2,
  );
  const before = await fill(first, 'd', 'replica 3 quorum 2');
  await sql(first, 'drop table d.t2');
  await sql(first, 'drop database d');
  await first.stop('SIGKILL');
  await until(async () => (await second.sql('undrop database d')).status === 'succ');
  await sql(second, 'undrop table d.t2');
  expect(await contentsOf(second, 'd')).toEqual(before);
  await first.start();
  await expectEqualReplicas(first, 'd');
  expect(await contentsOf(first, 'd')).toEqual(before);
});
