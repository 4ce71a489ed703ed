/** Bound values and the options of `connect()`, on a whole server. */
import { startCluster } from '@tdnode/testcluster';
import { afterAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import {
  connect,
  quoteName,
  type ConnectOptions,
  type Connection,
  type Parameter,
  type Row,
} from '../src/index.ts';

const cluster = await startCluster({ settings: { timezone: 'UTC' } });
const url = cluster.first.rest;
const T0 = cluster.clock.now() - 60_000;
const db = await connect(url, { database: 'd' });
afterAll(async () => {
  await db.close();
  await cluster.close();
});

async function open(options: ConnectOptions): Promise<Connection> {
  const connection = await connect(url, { database: 'd', ...options });
  onTestFinished(() => connection[Symbol.asyncDispose]());
  return connection;
}

async function column(
  own: Connection,
  sql: string,
  ...parameters: Parameter[]
): Promise<unknown[]> {
  return (await own.query<unknown[]>(sql, parameters, { rowMode: 'array' })).map(
    ([value]) => value,
  );
}

beforeEach(async () => {
  await db.execute('drop database if exists d');
  await db.execute('create database d keep 30');
  await db.execute('create table m (ts timestamp, v int) tags (customer binary(8))');
  const customers = { SN1: 'north', sn1: '12a', SN2: '12', sn3: '9' };
  for (const [i, [name, customer]] of Object.entries(customers).entries())
    await db.execute(`insert into ${quoteName(name)} using m tags (?) values (?, ?)`, [
      customer,
      T0 + i,
      i + 1,
    ]);
});

describe.each([2, 3, 3.3] as const)('in dialect %s', (dialect) => {
  test.each<[string, Parameter[], number[]]>([
    ['customer = ?', [0], []],
    ['customer = ?', [12n], [3]],
    ['? = customer', [12], [3]],
    ['lower(customer) = (?)', [-0], []],
    ['customer <> ?', [12], [1, 2, 4]],
    ['customer in (?)', [[0, 12]], [3]],
    ['? in (customer, tbname)', [0], []],
    ['customer between ? and ?', [0, 0], []],
    ['customer is not distinct from ?', [0], []],
    ['case customer when ? then true else false end', [0], []],
    ['customer > ?', [10], [3]],
    ['v = ?', [2], [2]],
    ['? is null or customer = ?', ['customer', 'customer'], []],
    ['tbname = ?', ['SN1'], [1]],
    ['tbname in (?)', [['SN1', 'SN3']], dialect !== 2 ? [1] : [1, 4]],
    ['ts > now - ?h and customer like ?', [1, 'n%'], [1]],
  ])('%s with %o', async (condition, parameters, rows) => {
    const own = await open({ dialect });
    // The later runs come from the caches.
    for (let run = 0; run < 4; run++)
      expect(
        await column(own, `select v from m where ${condition} order by v`, ...parameters),
      ).toEqual(rows);
  });

  test('a number keeps its meaning in changes, views and subscriptions', async () => {
    const own = await open({ dialect });
    await own.execute('create view mine as select v from m where customer = ?', [12]);
    expect(await column(own, 'select v from mine')).toEqual([3]);
    await own.execute('update m set v = ? where customer = ?', [30, 12]);
    await own.execute('delete from m where customer = ?', [0]);
    expect(await column(own, 'select v from m order by ts')).toEqual([1, 2, 30, 4]);

    const feed = await own.subscribe({
      sql: 'select v from m where customer = ?',
      parameters: [12],
    });
    await own.execute('insert into sn1 values (?, 5) ? values (?, 6)', [T0 + 9, 'SN2', T0 + 9]);
    expect((await feed[Symbol.asyncIterator]().next()).value.rows).toEqual([{ v: 6 }]);
    await feed[Symbol.asyncDispose]();
  });
});

test('other stored statements take bound values', async () => {
  const own = await open({ dialect: 3 });
  await own.execute(
    'create table sums as select sum(v) from m where customer = ? interval(?s)',
    [12, 10],
  );
  await own.execute(
    'create alert mine every 1m as select v from m where customer = ? and ts > now - 1m',
    [12],
  );
  await own.execute('create topic mine as stable m where customer = ?', [12]);
  const feed = await own.subscribe({ topic: 'mine' });
  await own.execute('insert into sn1 values (?, 5) `SN2` values (?, 6)', [T0 + 9, T0 + 9]);
  expect((await feed[Symbol.asyncIterator]().next()).value.rows).toMatchObject([{ v: 6 }]);
  feed.close();
  const stored = (await own.query('show statements')).map(({ sql }) => sql);
  expect(stored).toEqual(
    Array.from({ length: 3 }, () => expect.stringContaining('customer = /*?*/12')),
  );
  await own.execute('drop topic mine');
  await own.execute('drop alert mine');
});

test("a literal keeps dialect 3.3's comparison after a bound number was cached", async () => {
  const own = await open({ dialect: 3.3 });
  for (let run = 0; run < 4; run++) {
    expect(await column(own, 'select v from m where customer = ?', 0)).toEqual([]);
    expect(await column(own, 'select v from m where customer = 0')).toEqual([1]);
  }
});

test('a bound name takes the exact table, and otherwise the lower-case one', async () => {
  const own = await open({});
  for (const [name, value] of [
    ['SN1', 1],
    ['sn1', 2],
    ['Sn1', 2],
    ['d.SN1', 1],
    ['SN3', 4],
  ] as const)
    expect(await column(own, 'select v from ?', name), name).toEqual([value]);
  await own.execute("insert into ? using m tags ('x') values (?, 5)", ['SN2', T0 + 9]);
  const writer = await own.writer('SN2');
  await writer.write({ ts: T0 + 10, v: 6 });
  await writer[Symbol.asyncDispose]();
  expect(await column(own, 'select v from `SN2`')).toEqual([3, 5, 6]);
  await own.execute('create view `Mine` as select v from sn3');
  expect(await column(own, 'select v from ?', 'Mine')).toEqual([4]);
  await own.execute('drop table ?', ['SN1']);
  expect(await column(own, 'select distinct tbname from m order by tbname')).toEqual([
    'SN2',
    'sn1',
    'sn3',
  ]);
});

test.each(['us', 'ns'])('Date.now() is not stored as a time in %s', async (precision) => {
  const own = await open({ database: precision, dialect: 3 });
  await own.execute('create database ? keep 36500 precision ?', [precision, precision]);
  await own.execute('create table m (ts timestamp, n bigint, at timestamp) tags (since timestamp)');
  const writer = await own.writer('m');
  const [now, date] = [Date.now(), new Date(T0)];
  for (const row of [{ ts: now }, { ts: date, at: now }, { ts: date, since: now }])
    await expect(writer.write({ tbname: 't', ...row })).rejects.toThrow('a time in 1970');
  const insert = 'insert into t using m tags (?) (n, at, ts) values (?, ?, ?)';
  for (const values of [
    [now, 1, date, date],
    [date, 1, now, date],
    [date, 1, date, now],
  ])
    await expect(own.execute(insert, values)).rejects.toThrow('a time in 1970');
  await own.execute(insert, [5, now, BigInt(now), date]);
  for (const change of [
    'update t set n = 1, at = ? where true',
    'alter table t set tag since = ?',
    'create table if not exists u using m tags (?)',
  ])
    await expect(own.execute(change, [now]), change).rejects.toThrow('a time in 1970');
  await own.execute('update t set n = ? where n = ?', [now, now]);
  expect(await own.query('select n, at from t')).toEqual([{ n: BigInt(now), at: BigInt(now) }]);
});

test('onRefused gets every refused row, as it was written', async () => {
  const refused: Row[] = [];
  const writer = await db.writer('m', { onRefused: (_error, rows) => void refused.push(...rows) });
  const expected: Row[] = [];
  const row = { tbname: '', customer: 'x', ts: new Date(0), v: 0 };
  for (let v = 0; v < 450; v++) {
    const ts = new Date([v, T0 + v, T0 + 1e10 + v][v % 3]!);
    await writer.write(Object.assign(row, { tbname: `w${v % 2}`, ts, v }));
    if (v % 3 !== 1) expected.push({ ...row });
  }
  await writer.close();
  expect(refused.sort((a, b) => Number(a['v']) - Number(b['v']))).toEqual(expected);
  expect(writer.writtenRows).toBe(150);
});

test('a statement can have its own zone, and a connection keeps the one it began with', async () => {
  const noon = `${new Date(T0).toISOString().slice(0, 10)} 12:00:00`;
  const select = 'select cast(? as timestamp) as at from sn3';
  const [tokyo] = await db.query(select, [noon], { timezone: 'Asia/Tokyo' });
  expect(tokyo).toEqual({ at: new Date(`${noon}+09:00`) });
  await expect(db.query('select 1', [], { timezone: 'Mars' })).rejects.toThrow(
    "no time zone 'Mars'",
  );

  await db.execute("alter cluster timezone 'Asia/Tokyo'");
  const writer = await db.writer('sn3');
  await writer.write({ ts: noon, v: 7 });
  await writer.close();
  expect(await column(db, 'select v from sn3 where ts = ?', noon)).toEqual([7]);
});

test('quoteName refuses what cannot be a name', () => {
  expect(quoteName('a`b.C')).toBe('`a``b.C`');
  for (const name of ['', 'a\0', 7])
    expect(() => quoteName(name as string)).toThrow('a name is a string');
});
