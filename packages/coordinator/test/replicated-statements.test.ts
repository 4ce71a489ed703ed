/** `insert … select`, delete by tag, renames, `flush database` and `compact` in a cluster with three replicas, through every kind of client. */
import { SqlClient } from '@tdnode/client';
import { seededRandom } from '@tdnode/common';
import { LocalCluster, type LocalDnode } from '@tdnode/testcluster';
import { expectEqualReplicas, until, endPoint, sql, type SqlResponse } from '@tdnode/testkit';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { SocketClient } from '../../websocket/test/websocket-client.ts';

const TABLES = 40;
const T = 1_700_000_000_000;

const cluster = new LocalCluster({
  settings: {
    maxVgroupsPerDb: 3,
    minTablesPerVnode: 4,
    tableIncStepPerVnode: 4,
    dropGrace: 0,
  },
});
let first: LocalDnode;
let second: LocalDnode;
let third: LocalDnode;

beforeAll(async () => {
  first = await cluster.join();
  second = await cluster.join();
  third = await cluster.join();
  await sql(first, 'create database d replica 3 keep 36500');
  await sql(first, 'create table d.m (ts timestamp, v int) tags (g int)');
  const rows = Array.from(
    { length: TABLES },
    (_, i) => `('t${i}', ${i % 4}, ${T}, ${i}) ('t${i}', ${i % 4}, ${T + 1000}, ${i})`,
  );
  await sql(first, `insert into d.m (tbname, g, ts, v) values ${rows.join(' ')}`);
});

/** The paths of a vnode's segment files. */
function segmentsOf({ fs }: LocalDnode, vgId: number): string[] {
  const folder = `/data/vnode/vnode${vgId}/tsdb`;
  const names = fs.exists(folder) ? fs.list(folder) : [];
  return names.filter((name) => name.endsWith('.seg')).map((name) => `${folder}/${name}`);
}

async function vgroupIds(db: string): Promise<number[]> {
  return (await sql(first, `show ${db}.vgroups`)).map(([vgId]) => Number(vgId));
}

async function request(
  text: string,
  login: string,
  query = '',
): Promise<SqlResponse & { detail: string }> {
  const headers = { authorization: `Basic ${btoa(login)}` };
  const response = await fetch(`${second.rest}/rest/sql${query}`, {
    method: 'POST',
    body: text,
    headers,
  });
  return {
    ...((await response.json()) as SqlResponse),
    detail: response.headers.get('x-taos-detail') ?? '',
  };
}

test('flush database writes the files of every replica', async () => {
  const vgIds = await vgroupIds('d');
  const flushedVnodes = (dnode: LocalDnode): number =>
    vgIds.filter((vgId) => segmentsOf(dnode, vgId).length > 0).length;
  expect(cluster.dnodes.map(flushedVnodes)).toEqual([0, 0, 0]);
  await sql(second, 'flush database d');
  expect(cluster.dnodes.map(flushedVnodes)).toEqual([3, 3, 3]);
  await sql(third, 'flush database d');
});

test('compact frees the space of deleted rows, dropped tables and dropped columns on every replica', async () => {
  await sql(first, 'create database c replica 3 keep 36500');
  await sql(first, 'create table c.m (ts timestamp, v int, a double, b double) tags (g int)');
  const random = seededRandom(1);
  for (let g = 0; g < 12; g++) {
    const rows = Array.from(
      { length: 1000 },
      (_, i) => `(${T + i}, ${i}, ${random.next()}, ${random.next()})`,
    );
    await sql(first, `insert into c.t${g} using c.m tags (${g}) values ${rows.join(' ')}`);
  }
  await sql(first, 'flush database c');
  const vgIds = await vgroupIds('c');
  const segments = (dnode: LocalDnode): string[] =>
    vgIds.flatMap((vgId) => segmentsOf(dnode, vgId));
  const bytes = (dnode: LocalDnode): number =>
    segments(dnode).reduce((sum, file) => sum + dnode.fs.readFile(file).length, 0);
  const expectToHalve = async (statements: readonly string[], compact: string): Promise<void> => {
    const before = cluster.dnodes.map(bytes);
    for (const statement of statements) await sql(first, statement);
    expect(await second.sql(compact)).toMatchObject({ head: ['affected_rows'], data: [[0]] });
    for (const [i, dnode] of cluster.dnodes.entries()) {
      expect(bytes(dnode) / before[i]!).toBeLessThan(0.65);
      expect(segments(dnode)).toHaveLength(vgIds.length);
    }
  };
  await expectToHalve(
    [1, 3, 5, 7, 9, 11].map((g) => `drop table c.t${g}`),
    'compact database c',
  );
  await expectToHalve(
    [`delete from c.m where ts >= ${T + 500}`, `insert into c.t0 (ts, v) values (${T + 700}, 1)`],
    `compact vnodes in (${vgIds.join(', ')}, ${vgIds[0]})`,
  );
  await expectToHalve(['alter table c.m drop column b'], 'compact database c');
  expect(await sql(third, 'select count(*), sum(v), count(a) from c.m')).toEqual([
    [3001, 6 * 124_750 + 1, 3000],
  ]);
  await expectEqualReplicas(first, 'c');
  await sql(first, 'drop database c');
});

test('the shell’s client copies a supertable across vgroups and precisions', async () => {
  await sql(second, "create database u keep 36500 precision 'us'");
  await sql(second, 'create table u.m (ts timestamp, v double) tags (g binary(4))');
  const shell = new SqlClient({ endPoint: endPoint(third), user: 'root', password: 'taosdata' });
  onTestFinished(() => shell.close());
  const copy = 'insert into u.m (tbname, g, ts, v)\nselect tbname, g, ts, v as file from d.m;';
  expect(await shell.execute(copy)).toMatchObject({ kind: 'affected', rows: 2 * TABLES });
  expect(
    await sql(first, `select count(*), sum(v) from u.m where g = '1' and ts = ${T}000`),
  ).toEqual([[10, 190]]);
});

test('a WebSocket client runs it, also with parameters, and gets the names of TDengine 3', async () => {
  const client = await SocketClient.open(second.rest);
  await client.request('conn', { user: 'root', password: 'taosdata', db: 'u' });
  const copy = 'insert into t0 select cast(ts as bigint) + 1, v from t1';
  expect(await client.request('query', { sql: copy })).toMatchObject({
    is_update: true,
    affected_rows: 2,
  });
  const { stmt_id: id } = await client.request('stmt2_init', {});
  expect(
    await client.request('stmt2_prepare', { stmt_id: id, sql: `${copy} where v > ?` }),
  ).toMatchObject({
    code: 0,
    fields_count: 1,
  });
  for (const [text, name] of [
    ['SELECT 1;', '1'],
    ['desc m', 'field'],
    ['show `u` . stables', 'stable_name'],
    ['show u.views', 'view_name'],
    ['show user databases', 'name'],
    ['show cluster alive', 'status'],
  ] as const)
    expect(
      ((await client.request('query', { sql: text }))['fields_names'] as string[])[0],
      text,
    ).toBe(name);
  client.close();
});

test('privileges are checked, and system tables show what `show` does', async () => {
  await sql(first, "create user guest pass 'secret'");
  await sql(first, 'grant read on d.* to guest');
  const asGuest = (text: string): Promise<SqlResponse> => request(text, 'guest:secret');
  const copy = 'insert into u.t2 select * from d.t2';
  for (const text of [
    copy,
    'insert into d.t2 select * from d.t1',
    'delete from d.m where g = 1',
    'flush database d',
    'compact database d',
    'compact vnodes in (2)',
    'alter table d.m rename column v w',
    'select * from performance_schema.perf_queries',
    'select * from performance_schema.perf_connections',
    'select * from information_schema.ins_streams',
  ])
    expect((await asGuest(text)).code, text).toBe(771);
  for (const table of ['ins_tags', 'ins_columns', 'ins_vgroups', 'ins_vnodes'])
    expect(
      (await asGuest(`select distinct db_name from information_schema.${table}`)).data,
      table,
    ).toEqual([['d']]);
  await sql(first, 'grant write on u.* to guest');
  await until(async () => (await asGuest(copy)).status === 'succ');
  expect((await asGuest('insert into u.t2 select * from u.t1')).code).toBe(771);
});

test('a running copy is listed and can be killed', async () => {
  await sql(first, 'create table u.long (ts timestamp, v double)');
  const windows = `select avg(v) from u.t1 where ts >= ${T}000 and ts < ${T + 9_000_000}000 interval(10a) fill(prev)`;
  const copy = request(
    `insert into u.long ${Array(8).fill(windows).join(' union all ')}`,
    'root:taosdata',
  );
  const listed = "select kill_id from performance_schema.perf_queries where sql like 'insert%'";
  await until(async () => (await sql(first, listed)).length > 0);
  await sql(first, `kill query ${String((await sql(first, listed))[0]![0])}`);
  const { code, detail } = await copy;
  expect(code).toBe(527);
  const stored = Number(/(\d+) rows were stored/.exec(detail)![1]);
  expect((await sql(first, 'select count(*) from u.long'))[0]?.[0] ?? 0).toBe(
    Math.min(stored, 900_000),
  );
  await sql(first, 'drop database u');
});

test('a replica that was offline catches up with a delete and a rename', async () => {
  await third.kill();
  await until(async () => (await first.sql('select count(*) from d.m')).status === 'succ');
  expect(await sql(second, `delete from d.m where g in (1, 2) and ts > ${T}`)).toEqual([[20]]);
  expect(await sql(second, "delete from d.m where tbname = 't0'")).toEqual([[2]]);
  await sql(second, 'alter stable d.m rename column v to w');
  await sql(second, 'alter stable d.m rename tag g to h');
  expect((await request('flush database d', 'root:taosdata')).detail).toContain(
    'on dnode 3 was not flushed',
  );
  await third.start();
  await expectEqualReplicas(first, 'd');
  await sql(third, 'flush database d');
  const left = 'select count(*), sum(w) from d.m where h < 3';
  expect(await sql(third, left)).toEqual([[38, 750]]);
});

test('replicas tell the extremes of integers from NULL, before and after a flush', async () => {
  await sql(first, 'create database extremes replica 3 keep 36500');
  await sql(first, 'create table extremes.t (ts timestamp, a tinyint, b int unsigned)');
  const insert = `insert into extremes.t values (${T}, -128, null) (${T + 1}, null, 4294967295)`;
  expect(await second.sql(insert, '/rest/sql?dialect=3')).toMatchObject({ status: 'succ' });
  await expectEqualReplicas(first, 'extremes');
  await sql(first, 'flush database extremes');
  await expectEqualReplicas(first, 'extremes');
  expect(await sql(third, 'select a, b from extremes.t')).toEqual([
    [-128, null],
    [null, 4_294_967_295],
  ]);
});
