/** What becomes of a file's rows on a real server. */
import { MS_PER_DAY } from '@tdnode/common';
import { expect, test } from 'vitest';
import { openSite } from './import-site.ts';

const { dnode, run, load, preview, clientOf } = await openSite();
const T = Date.UTC(2024, 2, 1);
const lines = (...objects: object[]): string =>
  objects.map((one) => JSON.stringify(one)).join('\n');
const typesOf = async (table: string) => (await run(`describe ${table}`)).map(([, type]) => type);

test('the first fraction widens its column, also that of a supertable through a child', async () => {
  await run(
    'create table rain (ts timestamp, a int, b smallint) tags (k int)',
    'create table rain1 using rain tags (1)',
  );
  const file = `ts,a,b\n${T},0,1\n${T + 1},0.4,2\n${T + 2},3,3`;
  expect((await preview('rain1', file)).statements).toEqual([
    'alter table `d`.`rain` modify column `a` double',
  ]);
  expect(await typesOf('rain')).toEqual(['TIMESTAMP', 'INT', 'SMALLINT', 'INT']);

  expect((await load('rain1', file)).notes).toEqual([
    expect.stringContaining('column a was changed from INT to DOUBLE, because line 3 has 0.4'),
  ]);
  expect(await typesOf('rain')).toEqual(['TIMESTAMP', 'DOUBLE', 'SMALLINT', 'INT']);
  expect(await run('select a from rain')).toEqual([[0], [0.4], [3]]);
});

test('a locked schema and a limit of tables refuse only their rows', async () => {
  await run(
    'create table locked (ts timestamp, v int) tags (k int) schema_lock 1 keep 3650',
    "create user small pass 'Secret-12345' privilege write max_tables 1",
  );
  const file = `ts,v,k\n${T},1,1\n${T + 1},1.5,1\n${T},3,2\n${T + 2},4,1`;
  const { refusedRows } = await load('locked', file, {}, clientOf('small', 'Secret-12345'));
  expect(refusedRows).toEqual([
    { line: 3, reason: expect.stringContaining('locked has schema_lock 1') },
    { line: 4, reason: expect.stringContaining('user small may have 1 (max_tables)') },
  ]);
  expect(await run('select v from locked')).toEqual([[1], [4]]);
});

test('a fraction is refused if its column must not or cannot be widened, unless it is to be rounded', async () => {
  await run(
    'create table fixed (ts timestamp, v bigint)',
    `insert into fixed values (${T}, 9007199254740993)`,
    "create user collector pass 'Secret-12345' privilege none",
    'grant insert on d.* to collector',
  );
  const file = `ts,v\n${T + 1},1.5\n${T + 2},2\n${T + 3},2.5`;
  const collector = clientOf('collector', 'Secret-12345');
  for (const [options, client] of [[{ fractions: 'refuse' }], [{}], [{}, collector]] as const) {
    const { refusedRows } = await load('fixed', file, options, client);
    expect(refusedRows).toEqual([
      { line: 2, reason: expect.stringContaining('column v: "1.5" has a fraction') },
      { line: 4, reason: expect.stringContaining("fractions='round'") },
    ]);
  }
  expect((await load('fixed', file, { fractions: 'round' })).notes).toEqual([
    'column v: 2 value(s) were rounded to integers',
  ]);
  expect(await run('select v from fixed')).toEqual([[9_007_199_254_740_993n], [2n], [2n], [3n]]);
});

test('a heading keeps its column in any order and alone, and is not taken for its opposite', async () => {
  await load('energy', `ts,A+,A-,P (%),P ($)\n${T},1,2,3,4`, { create: 'yes' });
  await load('energy', `ts,P ($),P (%),A-,A+\n${T + 1},4,3,2,1`);
  await load('energy', `ts,A-,P ($)\n${T + 2},2,4`);
  expect(await run('select * from energy')).toEqual([
    [T, 1, 2, 3, 4],
    [T + 1, 1, 2, 3, 4],
    [T + 2, null, 2, null, 4],
  ]);
  await load('drawn', `ts,A+\n${T},1`, { create: 'yes' });
  await expect(load('drawn', `ts,A-\n${T + 1},2`)).rejects.toThrow('the header names a_minus');
});

test('a table with the names of release 0.4.0 still takes its files, with a note', async () => {
  await run('create table former (ts timestamp, a_ int, a__2 int)');
  const { notes } = await load('former', `ts,A+,A-,B+\n${T},1,2,3`, { ignore: 'b_' });
  expect(notes).toEqual([
    expect.stringContaining('"A+" goes to column a_,'),
    expect.stringContaining('"A-" goes to column a__2,'),
  ]);
  expect(await run('select * from former')).toEqual([[T, 1, 2]]);
});

test('overwriting erases with null, and leaves what a line or a later header omits', async () => {
  await run(
    'create table kept (ts timestamp, a int, b int)',
    `insert into kept values ${[0, 1, 2, 3].map((i) => `(${T + i}, 1, 2)`).join(' ')}`,
  );
  const options = { overwrite: 'yes' };
  await load('kept', lines({ ts: T, a: 7 }, { ts: T + 1, a: null }, { ts: T, b: 8 }), options);
  await load('kept', `ts,a,b\n${T + 2},,5\nts,a\n${T + 3},6`, options);
  expect(await run('select a, b from kept')).toEqual([
    [7, 8],
    [null, 2],
    [null, 5],
    [6, 2],
  ]);
});

test('a column of milliseconds is named as the cause of repeats, and then used', async () => {
  const file = 'Date,Time,Millitm,v\n2024-03-01,00:00:00,5,1\n2024-03-01,00:00:00,500,2';
  expect(await preview('fast', file, { create: 'yes' })).toMatchObject({
    refused: 1,
    notes: [expect.stringContaining("set time='date,time,millitm'")],
  });
  await load('fast', file, { create: 'yes', time: 'date,time,millitm' });
  expect(await run('select * from fast')).toEqual([
    [T + 5, 1],
    [T + 500, 2],
  ]);
});

test('a row that meets another only because its time is cut is refused', async () => {
  await run('create table coarse (ts timestamp, v int)');
  const times = ['0001', '0002', '00010', '0011'];
  const file = `ts,v\n${times.map((digits) => `2024-03-01 00:00:00.${digits},1`).join('\n')}`;
  expect(await load('coarse', file)).toMatchObject({
    written: 2,
    repeated: 1,
    refusedRows: [{ line: 3, reason: expect.stringContaining("precision 'ns'") }],
  });
});

test('rows and tables that the server refuses are listed by line, and the others are stored', async () => {
  await run(
    'create table recent (ts timestamp, v tinyint) tags (k int) keep 30',
    'create table other (ts timestamp, v int)',
  );
  const ago = (days: number): number => dnode.clock.now() - days * MS_PER_DAY;
  const file = [
    'tbname,k,ts,v',
    `a,1,${ago(90)},1`,
    `other,2,${ago(1)},1`,
    `b,3,${ago(-9999)},1`,
    `a,1,${ago(1)},-128`,
  ];
  expect(await load('recent', file.join('\n'))).toMatchObject({
    written: 1,
    refusedRows: [
      { line: 2, reason: expect.stringContaining('older than keep 30 (days) of their supertable') },
      { line: 3, reason: expect.stringContaining('is not a child table of recent') },
      { line: 4, reason: expect.stringContaining('in the future') },
    ],
  });
  expect(await run('select tbname, v from recent')).toEqual([['a', -128]]);
});

test('rows go to the table that has their tags, and stored times are counted over several batches', async () => {
  await run('create table series (ts timestamp, v int) tags (site binary(8), k smallint)');
  await run("create table own using series tags ('a', -32768)", `insert into own values (${T}, 0)`);
  const rows = Array.from(
    { length: 600 },
    (_, i) => `${T + (i >> 1)},${i % 2 === 0 ? 'a' : 'b'},-32768,1`,
  );
  expect(await load('series', ['ts,site,k,v', ...rows, rows[1]].join('\n'))).toMatchObject({
    written: 599,
    discarded: 1,
    repeated: 1,
    firstRepeatedLine: 602,
  });
  expect(await run('select count(*), sum(v) from own')).toEqual([[300, 299]]);
});

test('a user who may only insert can import into a new child table', async () => {
  await run(
    'create table granted (ts timestamp, v int) tags (k int)',
    "create user sensor pass 'Secret-12345' privilege none",
    'grant insert on d.granted with k = 1 to sensor',
  );
  const sensor = clientOf('sensor', 'Secret-12345');
  const supertable = { db: 'd', name: 'granted' };
  const target = (k: number) => ({
    db: 'd',
    name: `g${k}`,
    using: { sql: `using d.granted tags (${k})`, supertable },
  });
  expect(await load(target(1), `${T},1`, {}, sensor)).toMatchObject({ written: 1 });
  await expect(load(target(2), `${T},1`, {}, sensor)).rejects.toThrow(/privilege/iu);
  expect(await load('granted', `ts,v,k\n${T + 1},1,1`, {}, sensor)).toMatchObject({ written: 1 });
  expect(await run('select tbname, count(*) from granted group by tbname')).toEqual([['g1', 2]]);
});
