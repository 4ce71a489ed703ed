/** Files through the shell: every export imports back, many devices, scripts in other encodings, and TDengine's dumps. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { gzipSync } from 'node:zlib';
import { DuckDBInstance } from '@duckdb/node-api';
import { startDnode } from '@tdnode/testcluster';
import { AWKWARD_COLUMNS, AWKWARD_ROWS } from '@tdnode/testkit';
import { beforeAll, expect, test } from 'vitest';
import { runTool } from '../../cli/test/local-tools.ts';
import { LocalShell } from './local-shell.ts';

// Under this setting, dialects differ in the databases that they create, and rows can be discarded.
const dnode = await startDnode({ update: 0 });
const user = new LocalShell(dnode);

async function post(sql: string, accept = 'application/json', route = 'sqlt'): Promise<string> {
  const response = await fetch(`${dnode.rest}/rest/${route}`, {
    method: 'POST',
    body: sql,
    headers: { authorization: `Basic ${btoa('root:taosdata')}`, accept },
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`${text} ${response.headers.get('x-taos-detail')}`);
  return text;
}
const rows = async (sql: string) => JSON.parse(await post(sql)).data;
const shell = (sql: string, ...flags: string[]) => user.run(['--strict', ...flags, '-s', sql]);
function save(name: string, ...parts: (string | number[] | Uint8Array)[]): string {
  const file = path.join(user.home, name);
  writeFileSync(file, Buffer.concat(parts.map((part) => Buffer.from(part))));
  return file;
}
const GBK = [0xb9, 0xf8, 0xc2, 0xaf];

beforeAll(async () => {
  await post('create database csv keep 36500');
});

test.each(['ms', 'ns'])(
  'what the shell and REST export imports back exactly, in %s',
  async (precision) => {
    const db = `trip_${precision}`;
    await post(`create database ${db} keep 36500 precision '${precision}'`);
    await post(`create table ${db}.a (${AWKWARD_COLUMNS})`);
    await post(`insert into ${db}.a values ${AWKWARD_ROWS}`);
    const select = `select * from ${db}.a`;
    const [local, raw] = [save('local.csv'), save('raw.csv')];
    const zone = ['-t', 'Europe/Berlin'];
    await shell(`${select} >> ${local}`, ...zone);
    const parquet = save('typed.parquet');
    await shell(`${select} >> ${raw}; ${select} >> ${parquet}`, '-r');
    const files = [
      local,
      raw,
      parquet,
      save('raw.csv.gz', gzipSync(readFileSync(raw))),
      save('offset.csv', await post(select, 'text/csv', 'sqlutc')),
      save('epoch.csv', await post(select, 'text/csv', 'sqlt')),
    ];
    const script = files.map(
      (file, i) =>
        `create table ${db}.b${i} (${AWKWARD_COLUMNS}); insert into ${db}.b${i} file '${file}'`,
    );
    const { err, out, status } = await shell(script.join(';'), ...zone);
    expect({ err, status }).toEqual({ err: '', status: 0 });
    expect(out).not.toContain('Note');
    for (const i of files.keys())
      expect(await post(`select * from ${db}.b${i}`)).toBe(await post(select));
  },
);

test("DuckDB reads the shell's Parquet, and the shell reads DuckDB's", async () => {
  const [theirs, ours, empty] = ['theirs', 'ours.parquet', 'empty.parquet'].map((name) =>
    path.join(user.home, name),
  );
  const instance = await DuckDBInstance.create(':memory:', {
    autoinstall_known_extensions: 'false',
  });
  const duckdb = await instance.connect();
  const ask = async (sql: string) => (await duckdb.runAndReadAll(sql)).getRowsJson();
  await duckdb.run(`copy (select to_timestamp(1700000000 + i) + to_microseconds(i) as ts, hash(i + 1) as u,
    i - 9007199254743000 as n, (i / 7)::float as f, i / 3 as d, nullif('é''' || i % 3, 'é''1') as s, i % 2 = 0 as ok,
    if(i = 99, '\\xFF\\x00', 'a')::blob as b from range(100) t(i)) to '${theirs}' (format parquet, compression zstd)`);
  const { err } = await shell(
    `insert into duck.t file '${theirs}' with (create='yes'); select * from duck.t >> ${ours}; select ts, ts from duck.t where n = 0 >> ${empty}`,
  );
  expect(err).toBe('');
  for (const verb of ['from', 'describe from'])
    expect(await ask(`${verb} '${ours}'`)).toEqual(await ask(`${verb} read_parquet('${theirs}')`));
  expect(await ask(`select count(ts_2) from '${empty}'`)).toEqual([['0']]);
  duckdb.closeSync();
  instance.closeSync();
});

test('joined gzip files are read whole; a cut one, or one that expands too far, writes nothing', async () => {
  await post('create table csv.packed (ts timestamp, v bigint)');
  const load = (...parts: Uint8Array[]) =>
    shell(`insert into csv.packed file '${save('packed', ...parts)}'`);
  const member = (day: number, count = 1) =>
    gzipSync(`{"ts":"2024-01-0${day}","v":${day}}\n`.repeat(count));
  expect((await load(member(1), member(2).subarray(0, -4))).err).toContain('cut off or damaged');
  expect((await load(member(1, 5_000_000))).err).toContain('200 times its size');
  expect((await load(member(3), member(4))).status).toBe(0);
  expect(await rows('select v from csv.packed')).toEqual([[3], [4]]);
});

test('a file with many devices: different rows of one time are refused, and tags keep every row', async () => {
  const file = save(
    'many.csv',
    'Time;Site;Device;V\n',
    ...['n;1;1,5', 'n;2;2,5', 's;1;'].map((row) => `13.01.2024 08:00;${row}\n`),
  );
  const flat = await shell(`insert into csv.flat file '${file}' with (create='yes')`);
  expect(flat.err).toContain("set tags='<column>'");
  expect(flat.err).toContain('3 row(s) read, 1 written, 0 repeated, 2 refused');
  const sql = `insert into csv.many file '${file}' with (tags='site,device', types='device int, v float')`;
  expect((await shell(`${sql}; insert into csv.many file '${file}'`)).out).toMatch(
    /3 of 3 row[^]*0 of 3 row/,
  );
  expect(await rows('select site, device, v from csv.many order by site, device')).toEqual([
    ['n', 1, 1.5],
    ['n', 2, 2.5],
    ['s', 1, null],
  ]);
  const exported = save('children.csv');
  await post('create table csv.copy (time timestamp, v float) tags (device int, site binary(8))');
  await post('create database csv2 keep 36500');
  await post('create table csv2.copy (time timestamp, v float) tags (device int, site binary(8))');
  await shell(
    `select tbname, * from csv.many >> ${exported}; insert into csv2.copy file ${exported}`,
  );
  const all = (table: string) =>
    rows(`select tbname, time, v, site, device from ${table} order by site, device`);
  expect(await all('csv2.copy')).toEqual(await all('csv.many'));
  const foreign = await shell(`insert into csv.copy file ${exported}`);
  expect(foreign.err).toContain('is not a child table of copy');
});

test.each([
  ['by_flag', '', ['--dialect', '3'], 99],
  ['by_statement', 'set dialect 3;', [], 99],
  ['by_default', '', [], 1],
])(
  "a new database has the update of the session's dialect: %s",
  async (db, before, flags, kept) => {
    const file = save('first.csv', 'ts,v\n2024-03-04T06:00:00Z,1\n');
    await shell(`${before} insert into ${db}.t file '${file}' with (create='yes')`, ...flags);
    await post(`insert into ${db}.t values ('2024-03-04T06:00:00Z', 99)`);
    expect(await rows(`select v from ${db}.t`)).toEqual([[kept]]);
  },
);

test('rows that repeat a time only late in a file fail the import, with advice that keeps them', async () => {
  const iso = (second: number) => new Date(Date.UTC(2024, 2, 4, 0, 0, second)).toISOString();
  const lines = Array.from(
    { length: 9000 },
    (_, i) => `${iso(i)},${i},${iso(Math.min(i, 7999))}\n`,
  );
  const file = save('frozen.csv', 'Stamp,CO2,Analyzer_DateTime\n', lines.join(''));
  const { err, status } = await shell(`insert into csv.frozen file '${file}' with (create='yes')`);
  expect(err).toContain("import into a new table: with (time='stamp')");
  expect(err).toContain('1000 of 9000 row(s) were refused');
  expect(status).toBe(1);
  const kept = await shell(`insert into csv.kept file '${file}' with (create='yes', time='stamp')`);
  expect(kept.out).toContain('9000 of 9000 row(s)');
});

test('a dry run states how times are read and writes nothing; the import states the same', async () => {
  const clocks = ['01:30', '02:00', '02:30', '02:00', '02:30', '03:00'];
  const file = save(
    'autumn.csv',
    'Date;Time;v\n',
    ...clocks.map((clock, i) => `27.10.2024;${clock};${i}\n`),
  );
  const insert = `insert into autumn file '${file}' with (create='yes', timezone='Europe/Berlin')`;
  const report = `autumn.csv: timestamp from date + time
  format: day-month-year, as in "27.10.2024 01:30"
  zone:   Europe/Berlin, from the option timezone
  first:  2024-10-26 17:30:00.000-06:00
  last:   2024-10-26 20:00:00.000-06:00
`;
  const create = 'create table autumn_copy (ts timestamp, v int)';
  const script = `use csv; ${create}; ${insert}`;
  const dry = await shell(script, '--dry-run', '-t', '-06:00');
  expect(dry.out).toContain(report);
  expect(dry.out).toMatch(/statement skipped[^]*would run: create table.*\nDry run, 6 of 6 row/);
  expect(await rows("show csv.tables like 'autumn%'")).toEqual([]);
  expect((await shell(script, '-t', '-06:00')).out).toContain(report);
  const expected = clocks.map((_, i) => [Date.UTC(2024, 9, 26, 23, 30 + 30 * i), i]);
  expect(await rows('select * from csv.autumn')).toEqual(expected);
  // Without offsets, the order 01:30, 02:30, 02:00 would suggest a second pass.
  await shell(
    `select * from csv.autumn where v < 3 order by v * 2 % 3 >> ${file}; insert into csv.autumn_copy file ${file}`,
    '-t',
    'Europe/Berlin',
  );
  expect(await rows('select * from csv.autumn_copy')).toEqual(expected.slice(0, 3));
});

test('the server refuses single rows; a user who may only write can import', async () => {
  await post('create database short keep 10');
  await post('create table short.s (ts timestamp, v tinyint) tags (g int)');
  await post("create user writer pass 'secret'");
  await post('grant write on short.* to writer');
  const file = save('mixed.csv', '"ts","v"\nnow-3s,1\n2001-01-01,2\nnow-2s,300\nnow-1s,4\n');
  const { err, status } = await shell(
    `insert into T using s tags (1) file '${file}'`,
    '-d',
    'Short',
    '-u',
    'writer',
    '-psecret',
  );
  expect(err).toMatch(
    /4 row\(s\) read, 2 written, 0 repeated, 2 refused\n  line 3: Timestamp data out of range.*\n  line 4: .*overflows TINYINT/,
  );
  expect(status).toBe(1);
  expect(await rows('select v from short.t')).toEqual([[1], [4]]);
});

test('insert into a supertable names the child table in each row', async () => {
  await post('create table csv.m (ts timestamp, v int, s nchar(9)) tags (city binary(9), g int)');
  await post('create table csv.plain (ts timestamp, v int)');
  const inserted = await rows(
    `insert into csv.m (ts, g, tbname, s, city, v) values (2, 1, 'a', 'x,)', 'it''s', 1) (1, 2, "B-1", null, null, 2),
      (1, 1, 'a', '', 'it''s', 3) csv.plain values (1, 1) csv.m (tbname, ts) values ('a', 3) ('c', 3)`,
  );
  expect(inserted).toEqual([[6]]);
  expect(await rows('select tbname, ts, v, s, city, g from csv.m order by g, ts')).toEqual([
    ['c', 3, null, null, null, null],
    ['a', 1, 3, '', "it's", 1],
    ['a', 2, 1, 'x,)', "it's", 1],
    ['a', 3, null, null, "it's", 1],
    ['B-1', 1, 2, null, null, 2],
  ]);
  for (const [sql, message] of [
    ['(ts, v) values (1, 1)', 'insert data into super table is not supported'],
    ["(tbname, ts) values ('plain', 9)", 'not a child table of m'],
    ['(tbname, ts) values (null, 9)', 'must be a quoted string'],
    ["(tbname, ts) values ('', 9)", 'table name invalid'],
    ["(tbname, ts, v) values ('a', 9)", '2 values for 3 listed columns'],
    ["(tbname, ts, g) values ('n', 9, 'x')", 'invalid int data'],
    ["(tbname, ts, v) values ('a', 8, 1) ('a', 9, 'x')", "column 'v', row 2 (at 62)"],
    ["(tbname, ts, w) values ('a', 9, 1)", 'invalid column/tag name'],
  ])
    await expect(post(`insert into csv.m ${sql}`)).rejects.toThrow(message);
  expect(await rows('select count(*) from csv.m')).toEqual([[5]]);
});

test('scripts: UTF-16, CR, named encodings, and invalid bytes', async () => {
  await post('create table csv.texts (ts timestamp, s nchar(9))');
  const insert = (ts: number) => `insert into csv.texts values (${ts}, '`;
  const gbk = save('gbk.sql', '-- ', GBK, `\n${insert(1)}a');\n${insert(2)}`, GBK, "');\n");
  const refused = await user.run(['-f', gbk]);
  expect(refused.err).toContain('gbk.sql: line 1 is not valid UTF-8');
  expect(await rows('select s from csv.texts')).toEqual([]);
  const wide = save(
    'wide.sql',
    Buffer.from(
      `\ufeff-- note\r${insert(3)}锅');\rsource ${gbk} with (encoding='gbk');\r`,
      'utf16le',
    ),
  );
  expect((await user.run(['-f', wide])).err).toBe('');
  const latin = save('latin.sql', insert(4), [0x80], "')");
  expect((await user.run(['--encoding', 'windows-1252', '-f', latin])).err).toBe('');
  expect(await rows('select s from csv.texts')).toEqual([['a'], ['锅炉'], ['锅'], ['€']]);
});

test("a dump of TDengine's taosdump: all its file names and escapes; a lost row is a failure", async () => {
  const dump = path.join(user.home, 'dump');
  mkdirSync(dump);
  save(
    'dump/dbs.sql',
    '#!UTF-8\nCREATE DATABASE IF NOT EXISTS m KEEP 36500;\n\nCREATE TABLE IF NOT EXISTS m.s (ts TIMESTAMP, b BINARY(20), n NCHAR(9)) TAGS (g BINARY(9));\n',
  );
  for (const [i, name] of ['m.tables.0.sql', 'm.tables.0-1.sql', 'm.1700000000.2.sql'].entries()) {
    save(
      `dump/${name}`,
      String.raw`CREATE TABLE IF NOT EXISTS m.t${i} USING m.s TAGS ('a\tb');
INSERT INTO m.t${i} VALUES (1, '\r\n\\n\'\"', 'c:\\t') ;
INSERT INTO m.t${i} VALUES (2, '\xe5\x8c\x97\x01', '北\xc3\xa9') ${'\n'}`,
    );
  }
  const loaded = await user.run(['-D', dump]);
  expect(loaded).toMatchObject({ err: '', status: 0 });
  expect(loaded.out).toMatch(/imported \(4 of 4 files\)\n$/);
  const table = [
    ['\r\n\\n\'"', 'c:\\t', 'a\tb'],
    ['北\x01', '北Ã©', 'a\tb'],
  ];
  expect(await rows('select b, n, g from m.s order by tbname, ts')).toEqual([
    ...table,
    ...table,
    ...table,
  ]);
  save(
    'dump/m.tables.1.sql',
    readFileSync(path.join(dump, 'm.tables.0.sql')),
    "INSERT INTO m.t0 VALUES (3, , 'x') ;\n",
  );
  const failed = await user.run(['-D', dump]);
  expect(failed.status).toBe(1);
  expect(failed.err).toMatch(/at line 4 of .*m\.tables\.1\.sql/);
});

test('duplicates of stored rows are reported as discarded, or overwrite them', async () => {
  await post('create table csv.fixed (ts timestamp, v int, other int)');
  await post("insert into csv.fixed values ('2024-01-31T08:00:00Z', 999, 5)");
  const dump = path.join(user.home, 'fixed');
  mkdirSync(dump);
  const taosdump = (...words: string[]) =>
    runTool('taosdump', ['-h', 'localhost', '-P', String(dnode.port), ...words], user.home);
  await taosdump('-o', dump, 'csv', 'fixed');
  const file = save('fixed.csv', 'ts,v\n2024-01-31T08:00:00Z,9\n2024-01-31T09:00:00Z,1\n');
  const said = JSON.stringify(
    await shell(
      `insert into csv.fixed file '${file}'; insert into csv.fixed select * from csv.fixed; insert or replace into csv.fixed file '${file}'`,
    ),
  );
  expect(said).toContain('2 row(s) read, 1 written, 1 discarded');
  expect(said).toContain('2 row(s) were discarded');
  expect(await rows('select v, other from csv.fixed limit 1')).toEqual([[9, 5]]);
  expect((await taosdump('-i', dump)).err).toContain('discarded 1 row(s)');
  await taosdump('-i', dump, '--overwrite');
  expect(await rows('select v from csv.fixed')).toEqual([[999], [1]]);
});

test('rows that a partly refused statement has stored are not duplicates', async () => {
  await post('create database csv_parts keep 36500 vgroups 2');
  const file = save('parts.csv', 'ts,site,v\n2024-01-31,a,1\n2024-01-31,b,2\n2200-01-31,b,3\n');
  const said = await shell(
    `insert into csv_parts.s file '${file}' with (create='yes', tags='site')`,
  );
  expect(JSON.stringify(said)).toContain('3 row(s) read, 2 written, 0 repeated, 1 refused');
});
