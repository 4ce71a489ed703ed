/** Restores into databases that differ from the dump: each value arrives exactly, or the restore refuses and says why. */
import * as fs from 'node:fs';
import path from 'node:path';
import { SqlClient } from '@tdnode/client';
import { SqlType, f64Vector } from '@tdnode/common';
import { startDnode } from '@tdnode/testcluster';
import { sql, temporaryFolder } from '@tdnode/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { attemptTool, runTool } from '../../cli/test/local-tools.ts';

const T = 1_700_000_000_000;
const DAY = 86_400_000;

const dnode = await startDnode();
const folder = temporaryFolder('restore');

let client: SqlClient;
beforeAll(() => {
  client = new SqlClient({
    endPoint: `localhost:${dnode.port}`,
    user: 'root',
    password: 'taosdata',
  });
});
afterAll(() => client.close());

const wordsOf = (line: string) => ['-h', 'localhost', '-P', String(dnode.port), ...line.split(' ')];
const dump = (line: string) => runTool('taosdump', wordsOf(line), folder);
const attempt = (line: string) => attemptTool('taosdump', wordsOf(line), folder);
const inFolder = (file: string) => path.join(folder, file);

/** Runs statements, and returns the rows of the last with timestamps as ticks. */
async function run(...statements: string[]) {
  for (const statement of statements.slice(0, -1)) await sql(dnode, statement);
  const { data, desc } = await dnode.sql(statements.at(-1)!, '/rest/sqlt');
  if (data === undefined) throw new Error(`${statements.at(-1)}: ${desc}`);
  return data;
}

function edit(file: string, change: (text: string) => string): void {
  fs.writeFileSync(inFolder(file), change(fs.readFileSync(inFolder(file), 'utf8')));
}

const schemaOf = async (table: string) =>
  (await run(`describe ${table}`)).map((row) => row.slice(0, 3).join(' '));

test('columns and tags go by name; what is missing is added, and strings are widened', async () => {
  await run(
    'create database a',
    'create table a.s (ts timestamp, temp int, volt int, note binary(20), f float) tags (g int, site nchar(9))',
    `insert into a.t using a.s tags (1, '北京北京北京') values (${T}, 20, 230, 'a long note', 0.1)`,
  );
  await dump('-o a a');
  await run(
    'drop database a',
    "create database a precision 'ns'",
    'create table a.s (time timestamp, extra int, f double, volt bigint, note nchar(2)) tags (other int, site binary(3))',
  );
  expect((await attempt('-i a --verify')).err).toContain('a.s: column temp is missing');
  expect((await dump('-i a')).out).toContain('alter table a.s add column temp int');
  expect(
    await run(`select temp, volt, note, extra, g, site, other from a.s where time = ${T}000000`),
  ).toEqual([[20, 230, 'a long note', null, 1, '北京北京北京', null]]);
  expect(await schemaOf('a.s')).toEqual(
    expect.arrayContaining(['note NCHAR 20', 'site BINARY 18']),
  );
  await dump('-i a --verify');
  await run(
    'drop table a.t',
    `insert into a.t using a.s (g, site) tags (1, '北京北京北京') (time, temp, volt, note, f) values (${T}000000, 20, 230, 'a long note', 0.1)`,
  );
  // The DOUBLE 0.1 is not the FLOAT 0.1.
  expect(await attempt('-i a --verify')).toMatchObject({
    status: 2,
    err: 'taosdump: the rows of a.t differ\n',
  });
});

test('what would change a value is refused before anything changes', async () => {
  await run(
    "create database b precision 'us'",
    'create table b.n (ts timestamp, i int, d double, added int)',
    `insert into b.n values (${T}000, 1, 0.5, 1) (${T}001, 300, 0.1, 1)`,
    'create table b.s (ts timestamp, v int, w int) tags (g int)',
    'create table b.k (ts timestamp, v int)',
    'create table b.parent (ts timestamp, v int) tags (g int)',
    'create table b.child using b.parent tags (1)',
  );
  await dump('-o b b');
  await run(
    'drop database b',
    'create database b',
    'create table b.n (ts timestamp, i bool, d bigint)',
    'create table b.s (ts timestamp, v binary(9)) tags (w int)',
    'create table b.k (ts timestamp, v int) tags (g int)',
    'create table b.child (ts timestamp, v int)',
  );
  const { status, err } = await attempt('-i b');
  expect(status).toBe(1);
  expect(err.trim().split('\n  ').toSorted()).toEqual([
    'b.child is a normal table, not a child table of parent; --rename restores into another table or database',
    'b.k: it is a supertable, and a normal table in the dump',
    'b.n, row 1, column d: BIGINT cannot hold 0.5 exactly (and 1 more values)',
    'b.n, row 2, column i: BOOL cannot hold 300 exactly',
    `b.n, row 2, column ts: precision 'ms' cannot hold the timestamp ${T}001 (us)`,
    'b.s: column v is BINARY, and INT in the dump',
    'b.s: column w of the dump is a tag there',
    'taosdump: the dump cannot be restored exactly; nothing was changed:',
  ]);
  expect(await run('select * from b.n')).toEqual([]);
  expect(await schemaOf('b.n')).toHaveLength(3);
  expect(await run('show b.stables')).toHaveLength(2);
});

test('a numeric column is widened if its values need that', async () => {
  await run(
    'create database wide',
    'create table wide.n (ts timestamp, i bigint, d double, small bigint)',
    `insert into wide.n values (${T}, 5000000000, 0.1, 1)`,
  );
  await dump('-o wide wide');
  await run('drop table wide.n', 'create table wide.n (ts timestamp, i int, d float, small int)');
  expect((await dump('-i wide')).out).toContain('alter table wide.n modify column i bigint');
  expect((await schemaOf('wide.n')).slice(1)).toEqual(['i BIGINT 8', 'd DOUBLE 8', 'small INT 4']);
  expect(await run('select i, d, small from wide.n')).toEqual([[5_000_000_000, 0.1, 1]]);
});

test('infinities, both zeros, arbitrary bytes, nanoseconds and the option future are restored', async () => {
  await run(
    "create database c precision 'ns' future 400 max_size 1.5GB",
    'create table c.t (ts timestamp, d double, f float, b binary(4), at timestamp)',
  );
  const rows = 60;
  const times = BigInt64Array.from(
    { length: rows },
    (_, i) => BigInt(Date.now() + 300 * DAY) * 1_000_000n + BigInt(i),
  );
  const ticks = { kind: 'i64', data: times, unsigned: false, nullCount: 0 } as const;
  const numbers = Float64Array.from(
    { length: rows },
    (_, i) => [Infinity, -Infinity, 0, -0][i % 4]!,
  );
  const bytes = Uint8Array.from({ length: rows * 4 }, (_, i) => (i * 17) & 255);
  const offsets = Uint32Array.from({ length: rows + 1 }, (_, i) => i * 4);
  const columns = [
    ticks,
    f64Vector(numbers),
    f64Vector(numbers),
    { kind: 'str', bytes, offsets, nulls: undefined, nullCount: 0 } as const,
    ticks,
  ];
  const types = [
    SqlType.TIMESTAMP,
    SqlType.DOUBLE,
    SqlType.FLOAT,
    SqlType.BINARY,
    SqlType.TIMESTAMP,
  ];
  const set = {
    db: 'c',
    columns: types.map((type) => ({ type })),
    tables: [{ name: 't', rows, tags: [] }],
    batch: { rows, columns },
  };
  await client.writeRows({ sets: [set], isPartial: false });
  await dump('-o c c');
  await run('drop database c');
  await dump('-i c');
  const answer = await client.execute('select * from c.t');
  const batches = [];
  if (answer.kind === 'rows') for await (const batch of answer.batches) batches.push(batch);
  expect(batches.map((batch) => batch.columns)).toMatchObject([
    [{ data: times }, { data: numbers }, { data: numbers }, { bytes }, { data: times }],
  ]);
  expect((await run('show create database c'))[0]![1]).toMatch(/ FUTURE 400 MAX_SIZE 1536MB$/);
});

test('dumps with schema changes between them are restored in order', async () => {
  await run(
    'create database d',
    'create table d.s (ts timestamp, v int, old int, b binary(2)) tags (g int)',
    `insert into d.t using d.s tags (1) values (${T}, 1, 5, 'a')`,
  );
  await dump(`-o d1 -E ${T} d`);
  await run(
    'alter table d.s drop column old',
    'alter table d.s add column w double',
    'alter table d.s modify column b binary(30)',
    'alter table d.s add tag site binary(9)',
    `insert into d.t values (${T + 1}, 2, 'longer', 2.5)`,
  );
  await client.execute(
    Buffer.from(String.raw`alter table d.t set tag g = 2, site = 'a\'\\${'\xff'}'`, 'latin1'),
  );
  await dump(`-o d2 -S ${T + 1} d`);
  await run('drop database d', "create database d precision 'us'");
  await dump('-i d1');
  expect((await dump('-i d2')).err).toContain('kept the tags of d.t');
  expect(await run('select ts, v, old, b, w, g from d.s')).toEqual([
    [T * 1000, 1, 5, 'a', null, 1],
    [(T + 1) * 1000, 2, null, 'longer', 2.5, 1],
  ]);
  expect(await schemaOf('d.s')).toContain('b BINARY 30');
  await dump('-i d1 --verify');
  expect((await attempt('-i d2 --verify')).err).toBe('taosdump: the tags of d.t differ\n');
  await dump('-i d2 --replace-tags');
  await dump('-i d2 --verify');
});

test('a tag that an earlier release stored wider than declared is widened', async () => {
  await run(
    'create database e',
    'create table e.s (ts timestamp, v int) tags (b binary(44))',
    "create table e.t using e.s tags ('toolong')",
  );
  await dump('-o e e');
  edit('e/dbs.sql', (text) => text.replace('binary(44)', 'binary(4)'));
  edit('e/manifest.json', (text) => text.replace('"bytes": 44', '"bytes": 4'));
  await run('drop database e');
  await dump('-i e');
  expect(await run('select b from e.s')).toEqual([['toolong']]);
});

test('expired rows are skipped and counted; refused rows are named and fail the restore', async () => {
  const now = Date.now();
  await run(
    'create database f future 100',
    'create table f.t (ts timestamp, v int)',
    `insert into f.t values (${now - 50 * DAY}, 1) (${now}, 2) (${now + 50 * DAY}, 3)`,
  );
  await dump('-o f f');
  await run('drop database f', 'create database f keep 10 days 1');
  const { status, out, err } = await attempt('-i f -B 2');
  expect(status).toBe(2);
  expect(out).toMatch(
    /row count: +1\n# expired row count: +1\n# refused row count: +1\nrestored incompletely/,
  );
  expect(err).toContain(
    `f.t, row 3 (timestamp ${now + 50 * DAY}): a point is more than 1 days in the future`,
  );
  await run('alter database f future 100');
  expect((await attempt('-i f')).err).toContain('skipped 1 row(s) older than keep');
  expect(await run('select v from f.t')).toEqual([[2], [3]]);
  expect((await attempt('-i f --verify')).err).toContain(
    '1 row(s) of the dump are older than keep',
  );
});

test('some tables are restored, and under other names', async () => {
  await run(
    'create database g',
    'create table g.s (ts timestamp, v int) tags (g int)',
    'create table g.n (ts timestamp, v int)',
    `insert into g.n values (${T}, 9) ${[1, 2, 3].map((i) => `g.t${i} using g.s tags (${i}) values (${T}, ${i})`).join(' ')}`,
    'create table g.sums as select sum(v) from g.n interval(1h)',
  );
  await dump('-o g -t 3 g');
  await run('drop table g.t1', 'drop table g.t2', 'drop table g.t3');
  expect((await dump('-i g g t1 t3 --rename g.t3=copy')).out).toMatch(/total row count: +2\n/);
  expect((await run('select tbname, v, g from g.s')).toSorted()).toEqual([
    ['copy', 3, 3],
    ['t1', 1, 1],
  ]);
  await dump('-i g --tables t1,t3 -W g.t3=copy --verify');

  await dump('-i g -W g=`Other`|g.n=m|g.s=u');
  await dump('-i g -W g=`Other`|g.n=m|g.s=u --verify');
  expect(await run('select sum(v) from `Other`.u')).toEqual([[6]]);
  expect((await run('show streams')).map((row) => row[7])).toContainEqual(
    expect.stringContaining('from `Other`.m'),
  );
  expect(await run('select count(tbname) from g.s')).toEqual([[2]]);

  for (const [line, message] of [
    ['g nosuch', 'the dump holds no table g.nosuch'],
    ['-W x=y', 'x is not among the chosen databases'],
    ['-W g.t1=t2', 'two tables would be named g.t2'],
    ['-W g.s=u', 'g.t1 is a child table of s, not a child table of u'],
  ])
    expect(await attempt(`-i g ${line}`)).toMatchObject({
      status: 1,
      err: expect.stringContaining(message!),
    });
});

test('an edit of dbs.sql is carried out or refused', async () => {
  await run(
    'create database h',
    'create table h.t (ts timestamp, v int, w int)',
    `insert into h.t values (${T}, 1, 2)`,
  );
  await dump('-o h h');
  await run('drop database h');
  const original = fs.readFileSync(inFolder('h/dbs.sql'), 'utf8');
  for (const [from, to, message] of [
    [/\bh\b/g, 'scratch', 'creates scratch, which is not in the dump'],
    ['h.t', 'h.u', 'with --rename h.t=<name>'],
    [', w int', '', 'column w of the dump is missing'],
  ] as const) {
    edit('h/dbs.sql', () => original.replace(from, to));
    expect(await attempt('-i h')).toMatchObject({
      status: 1,
      err: expect.stringContaining(message),
    });
  }
  expect((await run('show databases')).map(([name]) => name)).not.toContain('h');
  edit('h/dbs.sql', () => original.replace("'ms'", "'us'").replace('v int', 'amps bigint'));
  await dump('-i h');
  expect(await run('select ts, amps, w from h.t')).toEqual([[T * 1000, 1, 2]]);
  await dump('-i h --verify');
});

test('progress counts only for the tables that received the rows, and ends with the restore', async () => {
  await run(
    'create database i',
    'create table i.s (ts timestamp, v int) tags (g int)',
    `insert into ${[1, 2, 3, 4].map((i) => `i.t${i} using i.s tags (${i}) values (${T}, ${i})`).join(' ')}`,
  );
  await dump('-T 1 -o i i'); // files are restored in the order in which they were finished
  const last = inFolder('i/i/stable/s/000004.parquet');
  const bytes = fs.readFileSync(last);
  const stateFiles = () =>
    fs.readdirSync(inFolder('i')).filter((name) => name.startsWith('restored-'));
  const interrupt = async () => {
    fs.writeFileSync(last, Buffer.alloc(bytes.length));
    expect((await attempt('-i i -T 1 -B 1')).status).toBe(1);
    fs.writeFileSync(last, bytes);
    expect(stateFiles()).toHaveLength(1);
  };
  for (const loss of [[], ['drop database i'], ['drop stable i.s']]) {
    await interrupt();
    if (loss.length > 0) await run(...loss);
    const { out } = await dump('-i i');
    expect(out.includes('resuming: ')).toBe(loss.length === 0);
    expect(await run('select sum(v) from i.s')).toEqual([[10]]);
    expect(stateFiles()).toEqual([]);
  }

  edit('i/progress.jsonl', (text) => text.replace(/[^\n]*\n$/, ''));
  expect((await attempt('-i i')).err).toContain('it lists 4 files, the dump had 5');
  edit('i/manifest.json', (text) => text.replace(/,\s*"files": 5/, ''));
  expect((await attempt('-i i')).err).toMatch(/does not list i\/stable\/s\/00000\d.parquet/);
});

const statementsIn = async (...databases: string[]) =>
  (await run('show statements')).filter((row) => databases.includes(String(row[2])));

test('stored statements come back with their owner, database, zone, dialect and time', async () => {
  await run(
    'create database sraw future 9 vgroups 2 wal_retention_period 7200',
    'create database sagg',
    "create user sowner pass 'x'",
    'create table sraw.e (ts timestamp, kwh double) tags (g int)',
  );
  for (const create of [
    'table sagg.e (day timestamp, total double) as select sum(e.kwh) from e interval(1d)',
    'stream sstream watermark 5s into sagg.h as select max(kwh) from e partition by tbname interval(1h)',
    "topic stopic as select ts, kwh*2 from e where ts > '2024-01-01 00:00:00' and tbname <> 'e'",
    'alert salert every 1h as select max(kwh) from e having max(kwh) > (select max(total) from sagg.e)',
  ])
    await client.execute(`restore statement owner sowner as create ${create}`, {
      db: 'sraw',
      timezone: 'Europe/Berlin',
      dialect: 3,
    });
  const state = async () => [
    await statementsIn('sraw', 'sagg'),
    await run('show create database sraw'),
  ];
  const before = await state();
  expect(before[0]).toHaveLength(4);
  await dump('-o stored -D sraw,sagg');
  await run('drop database sraw', 'drop database sagg');
  for (let round = 0; round < 2; round++) {
    expect((await dump('-i stored')).err).toBe('');
    expect(await state()).toEqual(before);
  }

  const renaming = '-i stored -W sraw=sraw2|sagg=sagg2|sraw.e=f';
  expect((await dump(renaming)).err).toContain(
    'alert salert is left out, because the original in sraw',
  );
  await run('drop database sraw', 'drop database sagg', 'drop user sowner');
  const { err } = await dump(renaming);
  expect(err).toContain('topic stopic belongs to root instead of sowner');
  expect(err).toContain("topic stopic still has the string 'e'");
  expect((await statementsIn('sraw2', 'sagg2')).map((row) => [row[1], row[9]])).toEqual([
    ['stopic', 'sraw2.f.ts, sraw2.f.kwh'],
    ['salert', 'sraw2.f.kwh, sagg2.e.total'],
    ['sagg2.e', 'sraw2.f.kwh, sagg2.e.total'],
    ['sagg2_h_sstream', 'sraw2.f.kwh, sagg2.h.max_kwh_'],
  ]);
  expect(await attempt('-i stored')).toMatchObject({
    status: 2,
    err: expect.stringContaining('topic stopic was not restored, its name is taken in sraw2'),
  });
  await run(...['sraw', 'sagg', 'sraw2', 'sagg2'].map((db) => `drop database ${db}`));
});

test('the continuous queries of an older dump are restored with a warning, or refused', async () => {
  await run(
    'create database sold',
    ...['t', 'r'].map((name) => `create table sold.${name} (ts timestamp, v double)`),
  );
  await dump('-o sold sold');
  const select = 'select sum(v) from t interval(1d)';
  const streams = ['sold.r', 'sold.t'].map((table) => ({ db: 'sold', table, sql: select }));
  edit('sold/manifest.json', (text) =>
    JSON.stringify({ ...JSON.parse(text), statements: undefined, streams }),
  );
  const { status, err } = await attempt('-i sold');
  expect(status).toBe(2);
  expect(err).toContain('continuous query sold.r runs in the time zone');
  expect(err).toContain('sold.t was not restored, the dump does not say which database it reads');
  expect(await statementsIn('sold')).toHaveLength(1);
  await run('drop database sold');
});
