/** Choosing the SQL dialect and the time zone, and that the product's own SQL does not depend on the choice. */
import { startCluster, startDnode } from '@tdnode/testcluster';
import { until, endPoint, sql as runOn } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { SocketClient } from '../../websocket/test/websocket-client.ts';
import { PROBE, ROOT, SETTINGS, T, VALUE, openDialectClient } from './dialect-client.ts';

// With this setting, the dialect decides a new database's `update`.
const dnode = await startDnode({ ...SETTINGS, update: 0 });
const { post, run, runIn, dialectAt, updateOf, createSums, expectSums } =
  await openDialectClient(dnode);

test('the request decides, then the user, then taos.cfg; tokens follow their user', async () => {
  await run("create user old pass 'p' dialect 2");
  const token = String((await run('create token reports from user old'))[0]![0]);
  for (const route of ['/rest/sql', '/rest/sqlt/d', '/rest/sqlutc', '/restful/sql']) {
    expect(await dialectAt(route)).toBe(3);
    expect(await dialectAt(`${route}?dialect=2`)).toBe(2);
    expect(await dialectAt(route, 'old:p')).toBe(2);
    expect(await dialectAt(`${route}?dialect=3`, 'old:p')).toBe(3);
  }
  expect(await dialectAt('/rest/sql?req_id=1', 'old:p')).toBe(2);
  expect(await dialectAt('/rest/sql', token)).toBe(2);

  await run("alter user old pass 'q'");
  expect(await dialectAt('/rest/sql', 'old:q')).toBe(2);
  await run('alter user old dialect default', '/rest/sql', 'old:q');
  expect(await dialectAt('/rest/sql', token)).toBe(3);
  await run('alter user old dialect 2');
  const users = await run('show users full');
  expect(users.map((row) => [row[0], row[4]].join(' '))).toEqual(
    expect.arrayContaining(['root default', 'old 2']),
  );
  expect(await run('show users')).toEqual(users.map((row) => row.slice(0, 4)));
  expect((await run('show create user old'))[0]![1]).toMatch(/ dialect 2$/);
  await expect(run('alter user root dialect 2', '/rest/sql', 'old:q')).rejects.toThrow(/privilege/);
});

test('a bad value is named, and the statement does not run', async () => {
  const create = 'create database never';
  await expect(run(create, '/rest/sql?dialect=4')).rejects.toThrow("'4' is not an SQL dialect");
  await expect(run(create, '/rest/sql?dialect=')).rejects.toThrow("'' is not an SQL dialect");
  await expect(run(create, '/rest/sql?tz=Mars/Olympus')).rejects.toThrow('Mars/Olympus');
  await expect(run(create, '/rest/sql?tz=UTC%20x')).rejects.toThrow("'UTC x'");
  await expect(run('[{}]', '/grafana/query?dialect=x')).rejects.toThrow("'x' is not");
  await expect(run("create user u pass 'p' dialect 1")).rejects.toThrow('found "1"');
  expect((await run('show databases')).map(([name]) => name)).not.toContain('never');
  await run('create table d.dialect (ts timestamp, dialect int)');
});

test.each([
  ['/rest/sql', '2023-11-15T06:13:20.000+08:00'],
  ['/rest/sqlutc', '2023-11-15T06:13:20.000+08:00'],
  ['/rest/sqlt', T],
  ['/rest/sql?req_id=1', '2023-11-14T22:13:20.000Z'],
  ['/rest/sql?tz=UTC', '2023-11-14T22:13:20.000Z'],
  ['/rest/sql?req_id=1&tz=Asia/Kolkata', '2023-11-15T03:43:20.000+05:30'],
  ['/rest/sql?dialect=2', '2023-11-15 06:13:20.000'],
  ['/rest/sql?dialect=2&tz=America/New_York', '2023-11-14 17:13:20.000'],
  ['/rest/sqlutc?dialect=2&tz=Etc/GMT+3', '2023-11-14T19:13:20.000-0300'],
])('%s prints %s', async (url, time) => {
  expect(await run('select ts from d.t limit 1', url)).toEqual([[time]]);
});

test('tz applies to literals, day windows and CSV', async () => {
  const tz = 'tz=America/New_York';
  await run('create table d.z (ts timestamp, v int)');
  await run("insert into d.z values ('2023-11-14 17:13:20', 1)", `/rest/sql?${tz}`);
  expect(
    await run("select ts from d.z where ts = '2023-11-14 17:13:20'", `/rest/sqlt?${tz}`),
  ).toEqual([[T]]);
  const days = 'select _wstart, count(*) from d.z interval(1d)';
  expect(await run(days, `/rest/sql?${tz}`)).toEqual([['2023-11-14T00:00:00.000-05:00', 1]]);
  const csv = await post(`/rest/sql?${tz}`, days, ROOT, { accept: 'text/csv' });
  expect(await csv.text()).toContain('2023-11-14T00:00:00.000-05:00,1');
});

test.each(['text/csv', 'application/vnd.apache.arrow.stream'])(
  '%s refuses bytes that are not UTF-8, and takes them as VARBINARY',
  async (accept) => {
    const textOf = async (select: string): Promise<string> =>
      (await post('/rest/sql', select, ROOT, { accept })).text();
    const bytes = `select cast(cast('\\\\x41ff' as varbinary) as binary(4)) as s`;
    expect(await textOf(bytes)).toContain('s has a value that is not UTF-8');
    const exact = await textOf(`select cast(s as varbinary) from (${bytes})`);
    expect(exact).toContain(accept === 'text/csv' ? '\\x41FF' : 'A\uFFFD');
  },
);

test('databases of dialect 3 merge updates, and their definition holds in both dialects', async () => {
  await run('create database merged keep 36500');
  await run('create table merged.t (ts timestamp, a int, b int)');
  await run(`insert into merged.t values (${T}, 1, 2)`);
  await run(`insert into merged.t (ts, a) values (${T}, 3)`);
  expect(await run('select a, b from merged.t')).toEqual([[3, 2]]);
  await runIn(
    2,
    "create database plain keep 400 days 5 precision 'us' comp 1 cachelast 1 wal 2 future 9",
  );
  expect([await updateOf('merged'), await updateOf('plain')]).toEqual([2, 0]);
  const optionsOf = async (db: string) =>
    (await run('show databases')).find(([name]) => name === db)!.slice(4);
  for (const db of ['merged', 'plain'])
    for (const dialect of [2, 3] as const) {
      const [options, sql] = [
        await optionsOf(db),
        String((await run(`show create database ${db}`))[0]![1]),
      ];
      await run(`drop database ${db}`);
      await runIn(dialect, sql);
      expect(await optionsOf(db)).toEqual(options);
    }
});

test.each([2, 3] as const)('escapes of dialect %i in values, tags and DDL', async (dialect) => {
  const [a, b, c, e] = ['a', 'b', 'c', 'e'].map((name) => `${name}${dialect}`);
  const supertable = `d.escapes${dialect}`;
  for (const sql of [
    `create table ${supertable} (ts timestamp, note nchar(9)) tags (site binary(9))`,
    `create table d.${a} using ${supertable} tags (${PROBE})`,
    `create table d.${b} using ${supertable} tags ('')`,
    `alter table d.${b} set tag site = ${PROBE}`,
    `insert into d.${a} values (${T}, ${PROBE}) d.${b} values (${T}, ${PROBE})`,
    `insert into d.${c} using ${supertable} tags (${PROBE}) values (${T}, ${PROBE})`,
    `insert into ${supertable} (tbname, ts, note, site) values ('${e}', ${T}, ${PROBE}, ${PROBE})`,
  ])
    await runIn(dialect, sql);
  const rows = await runIn(dialect, `select note, site from ${supertable} where site = ${PROBE}`);
  expect(rows).toEqual(Array.from({ length: 4 }, () => [VALUE[dialect], VALUE[dialect]]));
});

test.each([2, 3] as const)('VARBINARY literals in dialect %i', async (dialect) => {
  const table = `d.bytes${dialect}`;
  await runIn(dialect, `create table ${table} (ts timestamp, payload varbinary(2))`);
  await runIn(dialect, String.raw`insert into ${table} values (${T}, '\x7f82')`);
  expect(await runIn(dialect, `select payload from ${table}`)).toEqual([['7f82']]);
});

test('a backslash escapes the wildcards of like in dialect 3 only', async () => {
  await run('create database patterns keep 36500');
  await run('create table patterns.s (ts timestamp, v int, note binary(9)) tags (site nchar(9))');
  const notes = ["'a_b'", "'axb'", String.raw`'a\\xb'`, "'5%'", "'55'"];
  const tables = ['a_b', 'axb', 't2', 't3', 't4'];
  for (const [i, note] of notes.entries())
    await run(
      `insert into patterns.${tables[i]} using patterns.s tags (${note}) values (${T + i}, ${i}, ${note})`,
    );
  const found = async (dialect: 2 | 3, condition: string) =>
    (await runIn(dialect, `select v from patterns.s where ${condition}`)).flat();
  for (const subject of ['note', 'site', 'lower(note)']) {
    expect(await found(3, String.raw`${subject} like 'a\_b'`)).toEqual([0]);
    expect(await found(3, String.raw`${subject} like '%\%'`)).toEqual([3]);
    expect(await found(2, String.raw`${subject} like 'a\_b'`)).toEqual([2]);
  }
  expect(await found(3, String.raw`tbname like 'a\_b'`)).toEqual([0]);
  expect((await run(String.raw`show patterns.tables like 'a\_%'`)).map(([name]) => name)).toEqual([
    'a_b',
  ]);
  expect(
    await run(
      String.raw`select table_name from information_schema.ins_tables where db_name = 'patterns' and table_name like 'a\_b'`,
    ),
  ).toEqual([['a_b']]);
});

test('a WebSocket takes the dialect and the time zone from its URL', async () => {
  const login = { user: 'root', password: 'taosdata' };
  await run('create table d.socket (ts timestamp, note binary(9))');
  for (const [url, time] of [
    ['/ws?dialect=2&tz=UTC', '2023-11-14 22:13:20.000'],
    ['/ws', '2023-11-15 06:13:20.001'],
  ]) {
    const client = await SocketClient.open(dnode.rest, url);
    await client.request('conn', login);
    await client.request('query', { sql: `insert into d.socket values ('${time}', ${PROBE})` });
    client.close();
  }
  expect(await run('select * from d.socket', '/rest/sqlt')).toEqual([
    [T, VALUE[2]],
    [T + 1, VALUE[3]],
  ]);
  const refused = await SocketClient.open(dnode.rest, '/ws?dialect=9');
  expect((await refused.request('conn', login))['message']).toContain("'9' is not an SQL dialect");
  refused.close();
});

test('the protocol endpoints are not affected by sqlDialect', async () => {
  await post('/write?db=lines&precision=ms', `m,k=a v=1 ${T}\nm,k=b v=5 ${T + 1000}`);
  const q = `select mean(v) from m where time >= ${T}ms and time < ${T + 1000}ms and k = 'a' group by time(1s), k`;
  const response = await post(`/query?db=lines&epoch=ms&q=${encodeURIComponent(q)}`, '');
  expect(await response.json()).toMatchObject({
    results: [{ series: [{ tags: { k: 'a' }, values: [[T, 1]] }] }],
  });
});

test('a schemaless table has the time column _ts, and rows of 64 KiB', async () => {
  const text = 'x'.repeat(65_000);
  await post('/write?db=wide&precision=ms', `m,k=a s="${text}" ${T}`);
  expect((await run('describe wide.m')).map(([name]) => name)).toEqual(['_ts', 's', 'k']);
  expect(await run('select s from wide.m')).toEqual([[text]]);
});

test('continuous queries and users keep their dialect over a restart', async () => {
  await createSums();
  await run("create user kept pass 'p' dialect 2");
  await dnode.stop();
  await dnode.start();
  await expectSums(dnode.clock.now());
  expect(await dialectAt('/rest/sql', 'kept:p')).toBe(2);
});

test('the dialect reaches other dnodes, and a continuous query keeps it when it moves', async () => {
  const cluster = await startCluster({
    settings: {
      numOfMnodes: 1,
      maxFirstStreamCompDelay: 1000,
      retryStreamCompDelay: 200,
    },
  });
  const { first } = cluster;
  await runOn(first, 'create database d');
  await runOn(first, 'create table d.t (ts timestamp, v int, note binary(9))');
  const second = await cluster.join({ role: 1 }); // takes no vnodes
  await runOn(second, 'select server_status()');
  await runOn(first, 'alter user root dialect 3');
  const probe = `select length(${PROBE})`;
  await until(async () => (await runOn(second, probe))[0]![0] === VALUE[3].length);

  const tables: string[] = [];
  const runners = async () => (await runOn(first, 'show cluster streams')).map((row) => row[2]);
  while (!(await runners()).includes(endPoint(second))) {
    tables.push(`d.sum${tables.length}`);
    await runOn(
      second,
      `create table ${tables.at(-1)} as select _wstart, sum(v) as total from d.t where note = ${PROBE} interval(1s)`,
    );
  }
  await runOn(first, 'alter user root dialect 2');
  const expectSum = async (): Promise<void> => {
    const start = Math.ceil(cluster.clock.now() / 1000) * 1000;
    await runOn(
      first,
      `insert into d.t values (${start}, 3, '${VALUE[3]}') (${start + 1}, 2, '${VALUE[2]}')`,
    );
    const sums = () => runOn(first, `select total from ${tables.at(-1)} where _c0 = ${start}`);
    await until(async () => (await sums()).length > 0);
    expect(await sums()).toEqual([[3]]);
  };
  await expectSum();
  await second.kill();
  await expectSum();
});
