/** INSERT and COPY over PostgreSQL's protocol (docs/connect/postgres/writes.md). */
import { readFileSync } from 'node:fs';
import { startDnode } from '@tdnode/testcluster';
import { WITH_POSTGRES } from '@tdnode/testkit';
import pg from 'pg';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { runCopy } from './copy.ts';

const dnode = await startDnode(WITH_POSTGRES);
const client = new pg.Client({
  connectionString: dnode.postgresUrl(),
  types: { getTypeParser: () => String },
});

async function rows(text: string, values: unknown[] = []): Promise<unknown[][]> {
  return (await client.query({ text, values, rowMode: 'array' })).rows;
}

const copy = (text: string, data?: string | Uint8Array, session = client) =>
  runCopy(session, text, data);

const ALL_TYPES = `(ts timestamp, b bool, i tinyint, l bigint, u bigint unsigned, f real, d double,
  s binary(16), n nchar(2), y varbinary(4), t timestamp) tags (j json)`;

beforeAll(async () => {
  await client.connect();
  await client.query(`create database pg_writes keep 36500 precision 'us'; use pg_writes; set time zone 'UTC';
    create table empty (ts timestamp, i int, s varchar(2), t timestamp);
    create table st (ts timestamp, v int) tags (site varchar(8), floor int);
    create table typed ${ALL_TYPES}`);
  await client.query(
    String.raw`insert into "Typed" using typed tags ($1) values
      ('2024-01-02 03:04:05.123456+01'::timestamptz, 't', -127, -9223372036854775807, $2, 0.1, '-inf'::float,
        E'a\t"\\N,\n', '😀é', '\x5c7800'::bytea, '1969-12-31 23:59'),
      ($3, $4, default, 7, 0, 'NaN'::float, 5e-324, $5, '', 'a\377', null)`,
    [{ k: 'v' }, '18446744073709551614', new Date('2024-02-01Z'), false, "'); -- $1"],
  );
});

afterAll(() => client.end());

describe('insert', () => {
  test('of duplicates erases with NULL, but not with default', async () => {
    await client.query(`create table twice (ts timestamp, a int, b int, c int);
      insert into twice values ('2024-01-01', 1, 2, 3);
      insert into twice (ts, a, b) values ('2024-01-01', null, default)`);
    const ignored = await client.query(
      "insert or ignore into twice values ('2024-01-01', 7, 7, 7)",
    );
    expect(ignored.rowCount).toBe(0);
    expect(await rows('select a, b, c from twice')).toEqual([[null, '2', '3']]);
  });

  test('stores literals and parameters of every type', async () => {
    expect(
      (await rows('select * from typed order by ts')).map((row) => row.map(String).join('|')),
    ).toEqual([
      '2024-01-02 02:04:05.123456+00|t|-127|-9223372036854775807|18446744073709551614|0.1|-Infinity|a\t"\\N,\n|😀é|\\x5c7800|1969-12-31 23:59:00+00|{"k":"v"}',
      `2024-02-01 00:00:00+00|f|null|7|0|null|5e-324|'); -- $1||\\x61ff|null|{"k":"v"}`,
    ]);
  });

  test("runs the page's example", async () => {
    const page = readFileSync(
      new URL('../../../docs/connect/postgres/writes.md', import.meta.url),
      'utf8',
    );
    await client.query(page.split('```sql')[1]!.split('```')[0]!);
    expect((await rows('select tbname, current from meters order by ts')).join(' ')).toBe(
      'd1,10.5 d1,11 d1, d2,9.5',
    );
  });

  test('writes several tables, including one that it creates', async () => {
    const { rowCount } = await client.query(`insert into
      public.a using st (floor) tags (1 + 1) values ('2024-01-01', 1) ('2024-01-02', 2)
      a (v, ts) values (3, 1704240000000000 + 1s)
      st (tbname, floor, ts, v) values ('B', 5, now, 4), ('a', 9, now, 5)`);
    expect(rowCount).toBe(5);
    await client.query('insert into "B" (ts, v) select ts, 6 from a where v = 1');
    expect((await rows('select tbname, floor from st order by v')).join(' ')).toBe(
      'a,2 a,2 a,2 B,5 a,2 B,5',
    );
  });

  test('takes more operators than a select, and reads the clock once', async () => {
    await client.query('create table many (ts timestamp, v int, t timestamp)');
    const values = Array.from(
      { length: 1500 },
      (_, i) => `(now - ${i}u, ${i} * $1::int, now() - interval '1 hour')`,
    );
    await client.query(`insert into many values ${values.join()}`, [2]);
    expect(await rows('select count(*), max(v), count(distinct t) from many')).toEqual([
      ['1500', '2998', '1'],
    ]);
  });

  test.each([
    ['2.7::int', 'float8'],
    ['0.1::real', 'float8'],
    ['1.256::numeric(5, 2)', 'float8'],
    ["'12'::int8", 'int8'],
    ["'2024-01-02 03:04:05.123456+05'::timestamp", 'timestamptz'],
    ["'2024-01-02 03:04+05'::timestamptz", 'timestamptz'],
    ["'2024-01-02 03:04:05'::date", 'timestamptz'],
  ])('stores %s as a select computes it', async (value, type) => {
    await client.query(`drop table if exists one; create table one (ts timestamp, v ${type});
      insert into one values (now, ${value})`);
    expect(await rows('select v from one')).toEqual(await rows(`select (${value})::${type}`));
  });

  test.each([
    [
      "empty (ts, i) values (now, 1), (now, 'x')",
      '22P02',
      'row 2 of "empty": column "i" is INT and cannot hold "x"',
    ],
    ['empty (ts, i) values (now, 2147483648)', '22003', 'overflow'],
    ["empty (ts, s) values (now, 'abc')", '22001', 'BINARY(2)'],
    ["empty (ts, t) values (now, '01-02-03 04:05:06')", '22007', '01-02-03'],
    ["empty (ts, t) values (now, '9999-01-01')", '22008', 'precision'],
    ["empty (ts) values ('1800-01-01')", '22008', 'keep'],
    ['empty (ts) values (default)', '23502', '"ts"'],
    ['empty values (now)', '42601', 'instead of 4'],
    ['empty (ts, ts) values (now, now)', '42701', 'twice'],
    ['empty (ts, x) values (now, 1)', '42703', '"x"'],
    ['empty (ts) values (now) nosuch values (now)', '42P01', 'nosuch'],
    ['empty (ts) values (now) returning i + 1', '0A000', 'returning'],
    ['empty (ts) values (now) on conflict (i) do nothing', '42P10', 'is (ts), not (i)'],
    ['st (ts, v) values (now, 1)', '23502', 'supertable'],
    ["st (tbname, ts) values ('empty', now)", '42000', 'another supertable'],
  ])('refuses %s', async (text, code, message) => {
    await expect(client.query(`insert into ${text}`)).rejects.toMatchObject({
      code,
      message: expect.stringContaining(message),
    });
    expect(await rows('select * from empty')).toEqual([]);
  });

  test('points at the expression that fails', async () => {
    const text = 'insert into empty (ts, i) values (now, 1 + 1), (now, nosuch(1))';
    await expect(client.query(text)).rejects.toHaveProperty(
      'position',
      String(text.indexOf('nosuch') + 1),
    );
  });
});

describe('copy', () => {
  test.each(['text', 'csv', 'binary'])('reads back every type as %s', async (format) => {
    await client.query(`create table as_${format} ${ALL_TYPES}`);
    await copy(
      `copy as_${format} from stdin (format ${format})`,
      await copy(`copy public.typed to stdout (format ${format})`),
    );
    expect(await rows(`select * from as_${format} order by ts`)).toEqual(
      await rows('select * from typed order by ts'),
    );
  });

  test('keeps nanoseconds', async () => {
    await client.query(
      "create database pg_writes_ns keep 36500 precision 'ns'; create table pg_writes_ns.t (ts timestamp, t timestamp)",
    );
    const data =
      '2024-01-01 00:00:00.000000001+00\t\\N\n2024-01-01 00:00:00.000000002+00\t1969-12-31 23:59:59.999999999+00\n';
    await copy('copy pg_writes_ns.t from stdin', data);
    expect(String(await copy('copy pg_writes_ns.t (ts, t) to stdout'))).toBe(data);
    await expect(copy('copy pg_writes_ns.t to stdout binary')).rejects.toThrow('nanoseconds');
  });

  test('names child tables as the importer does', async () => {
    await client.query(
      'create table sensors (ts timestamp, v int) tags (site varchar(8), floor int)',
    );
    await copy(
      'copy sensors from stdin csv',
      "2024-01-01,1,it's,007\n2024-01-01,2,,7\n2024-01-02,3,it's,7",
    );
    expect((await rows('select tbname from sensors order by v')).flat()).toEqual([
      'sensors_7_it_s_724f32b915927d15',
      'sensors_7_fe872d309ec719a5',
      'sensors_7_it_s_724f32b915927d15',
    ]);
  });

  test('refuses different rows of one time, like insert, unless a rule chooses one', async () => {
    await client.query('create table devices (ts timestamp, device int)');
    const linesOf = (device: number): string =>
      Array.from({ length: 5000 }, (_, i) => `${1704067200000000 + i},${device}\n`).join('');
    await copy('copy devices from stdin csv', linesOf(1) + linesOf(1));
    await expect(copy('copy devices from stdin csv', linesOf(1) + linesOf(2))).rejects.toThrow(
      /different rows for "devices" have the same timestamp.*tags.*on conflict.*first 4096 rows/u,
    );
    const insert = "insert into devices values ('2024-02-01', 3), ('2024-02-01', 4)";
    await expect(client.query(insert)).rejects.toHaveProperty('code', '23505');
    const select = "insert into devices select cast('2024-02-01' as timestamp), device from";
    const union = '(select 5 as device union all select 6) as both_devices';
    await expect(client.query(`${select} ${union}`)).rejects.toThrow('different rows');
    expect(await rows('select count(*), max(device) from devices')).toEqual([['5000', '1']]);
    await client.query(`${insert} on conflict do nothing`);
    expect(await rows('select max(device) from devices')).toEqual([['3']]);
  });

  test('names the invalid value, and counts the rows that stay', async () => {
    await client.query('create table partly (ts timestamp, v int)');
    const lines = Array.from({ length: 5000 }, (_, i) => `${1704067200000000 + i},${i}\n`);
    await expect(
      copy('copy partly from stdin csv header', `ts,v\n${lines.join('')}2024-01-02,n/a\n`),
    ).rejects.toThrow(
      'line 5002: column "v" is INT and cannot hold "n/a": invalid int data; the first 4096 rows stay stored',
    );
    expect(await rows('select count(*), max(v) from partly')).toEqual([['4096', '4095']]);
    await expect(copy('copy empty (ts, s) from stdin', '2024-01-01\t\\351')).rejects.toThrow(
      'invalid UTF-8; no rows were stored',
    );
  });
});

test('both need the right to write', async () => {
  await client.query(
    "create user pg_writes pass 'Reader_123'; alter user pg_writes privilege read",
  );
  const reader = new pg.Client(dnode.postgresUrl('pg_writes', 'pg_writes:Reader_123'));
  await reader.connect();
  onTestFinished(() => reader.end());
  await expect(reader.query('insert into empty (ts) values (now)')).rejects.toHaveProperty(
    'code',
    '42501',
  );
  await expect(copy('copy empty (ts) from stdin', '2024-01-01', reader)).rejects.toHaveProperty(
    'code',
    '42501',
  );
  expect(await copy('copy empty to stdout', '', reader)).toHaveLength(0);
});
