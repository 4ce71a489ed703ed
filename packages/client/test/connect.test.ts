/** `connect()` against one dnode. */
import {
  TdnodeError,
  connect,
  type ConnectOptions,
  type Connection,
  type Row,
  type Subscription,
} from '@tdnode/client';
import { ErrorCode } from '@tdnode/common';
import { startDnode } from '@tdnode/testcluster';
import { until } from '@tdnode/testkit';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';

const T0 = Date.UTC(2024, 0, 1);
const dnode = await startDnode({ restfulRowLimit: 10_240 });
const db = await connect(`${dnode.rest}/d`);
await db.execute('create database d keep 36500');
afterAll(() => db.close());

async function open(options: ConnectOptions = {}): Promise<Connection> {
  const connection = await connect(dnode.rest, { database: 'd', ...options });
  onTestFinished(() => connection.close());
  return connection;
}

async function take(
  subscription: Subscription,
  count: number,
): Promise<{ rows: Row[]; token: string }> {
  const rows: Row[] = [];
  for await (const message of subscription) {
    rows.push(...message.rows);
    if (rows.length >= count) return { rows, token: message.token };
  }
  throw new Error(`the subscription ended after ${rows.length} rows`);
}

describe('values', () => {
  const COLUMNS = {
    b: ['bool', true, false],
    i8: ['tinyint', -127, 127],
    u32: ['int unsigned', 0, 4_294_967_294],
    i64: ['bigint', 9_007_199_254_740_993n, 1n - 2n ** 63n],
    u64: ['bigint unsigned', 2n ** 64n - 2n, 1n],
    f: ['float', 10.3, -3.4e38],
    d: ['double', 0.1 + 0.2, -Infinity],
    e: ['double', 2 ** 70, 5e-324],
    z: ['double', -0, 1e-7],
    s: ['binary(20)', "\uFEFFit's \\n ?\0", 'NULL'],
    n: ['nchar(3)', '电😀\uFFFD', ''],
    v: ['varbinary(4)', Buffer.of(0, 255, 39, 92), Buffer.from('ok')],
  } as const;
  const definitions = Object.entries(COLUMNS).map(([name, [type]]) => `${name} ${type}`);
  const info = { id: 2n ** 63n + 1n, kw: 7.5, note: 'a "b" \\ 12345678901234567', spare: null };

  test.each([
    ['ms', 2, (i: number) => new Date(T0 + i)],
    ['us', 3, (i: number) => BigInt(T0) * 1000n + BigInt(i)],
    ['ns', 2, (i: number) => BigInt(T0) * 1_000_000n + BigInt(i)],
  ] as const)('return as they were written: %s, dialect %i', async (precision, dialect, timeOf) => {
    const own = await open({ database: precision, dialect });
    await own.execute(`create database ${precision} keep 36500 precision ?`, [precision]);
    await own.execute(`create table every (ts timestamp, ${definitions.join()}) tags (info json)`);
    const rows = [1, 2, 3].map((i) => ({
      ts: timeOf(i),
      ...Object.fromEntries(Object.entries(COLUMNS).map(([name, one]) => [name, one[i] ?? null])),
    }));
    const subscription = await own.subscribe('select * from every');

    const insert = `insert into bound using every tags (?) values (?${', ?'.repeat(definitions.length)})`;
    for (const row of rows) await own.execute(insert, [info, ...Object.values(row)]);
    const writer = await own.writer('every');
    await writer.write(rows.map((row) => ({ ...row, tbname: 'written', info })));
    await writer.close();

    const tagged = rows.map((row) => ({ ...row, info }));
    for (const table of ['bound', 'written'])
      expect(await own.query('select * from every where tbname = ?', [table])).toEqual(tagged);
    expect((await take(subscription, 6)).rows).toEqual([...tagged, ...tagged]);
    for (const row of rows.slice(0, 2))
      for (const [name, value] of Object.entries(row)) {
        const found = await own.query(`select ts from written where ${name} = ?`, [value]);
        expect.soft(found, name).toEqual([{ ts: row.ts }]);
      }
    const later = await own.query('select ts from written where ts > ?', [new Date(T0)]);
    expect(later).toHaveLength(3);
    expect(later.columns).toEqual([{ name: 'ts', type: 'TIMESTAMP', precision }]);
  });

  test('none is lost in a number, a string or an object', async () => {
    await db.execute('create table lossy (ts timestamp, v bigint, s binary(2))');
    const writer = await db.writer('lossy');
    await writer.write({ ts: '2024-01-01 00:00:00', v: 2n ** 53n + 1n, s: Buffer.of(255) });
    await writer.close();
    expect(await db.query('select ts, s from lossy')).toEqual([
      { ts: new Date(T0), s: Buffer.of(255) },
    ]);

    const numbers = await open({ bigintAsNumber: true });
    const [row] = await numbers.query('select count(*) as __proto__ from lossy');
    expect(Object.entries(row!)).toEqual([['__proto__', 1]]);
    await expect(numbers.query('select v from lossy')).rejects.toThrow('"v" has 9007199254740993');

    const grouped = 'select v, count(*) as n from lossy group by v';
    expect(await db.query(grouped)).toEqual([{ v: 2n ** 53n + 1n, n: 1n }]);
    const twice = 'select 1 as a, 2 as a from lossy';
    await expect(db.query(twice)).rejects.toThrow('two columns named "a"');
    expect(await numbers.query(twice, [], { rowMode: 'array' })).toEqual([[1, 2]]);
  });
});

describe('parameters', () => {
  test.each([2, 3] as const)('any string stays a value in dialect %i', async (dialect) => {
    const own = await open({ dialect });
    const table = `texts${dialect}`;
    await own.execute(
      `create table ${table} (ts timestamp, s nchar(99), q binary(1)) tags (t nchar(99))`,
    );
    const unit = fc.constantFrom(...'\'"`\\?;()%_nx \n\0é', '--', '/*', '*/', 'null', ' or 1=1');
    let i = 0;
    const property = fc.property(fc.string({ unit }), async (text) => {
      const ts = T0 + ++i;
      await own.execute(
        `/* it's ? */ insert into ${table}_${i} using ${table} tags (?) values (?, ?, '?') -- ?`,
        [text, ts, text],
      );
      const select = `select s, t, q as \`?\` from ${table} -- it's ?\n where s = ? and t in (?) and ts = ?`;
      expect(await own.query(select, [text, [text, 'other'], ts])).toEqual([
        { s: text, t: text, '?': '?' },
      ]);
    });
    await fc.assert(property, { numRuns: 40, examples: [['null'], [''], ['\\']] });
  });

  test.each(['binary', 'varbinary'])('any bytes are exact in %s, or refused', async (type) => {
    const table = `bytes_${type}`;
    await db.execute(
      `create table ${table} (ts timestamp, b ${type}(256), n nchar(256)) tags (t ${type}(256))`,
    );
    const bytes = Buffer.from(Array.from({ length: 256 }, (_, i) => i));
    const insert = `insert into ${table}_1 using ${table} tags (?) values (?, ?, ?)`;
    await db.execute(insert, [bytes, T0, bytes, '电']);
    expect(await db.query(`select b, n, t from ${table}`)).toEqual([
      { b: bytes, n: '电', t: bytes },
    ]);
    const found = db.query(`select n from ${table} where b = ? and t in (?)`, [bytes, [bytes]]);
    if (type === 'varbinary') expect(await found).toEqual([{ n: '电' }]);
    else await expect(found).rejects.toThrow('argument types');
    await expect(db.execute(insert, [bytes, T0, null, bytes])).rejects.toThrow(TdnodeError);
    await expect(db.execute(`update ${table} set b = ?`, [bytes])).rejects.toThrow('not text');

    const hexLike = Buffer.from('\\x41');
    await expect(db.execute(insert, [null, T0, hexLike, null])).rejects.toThrow('use a writer');
    const writer = await db.writer(`${table}_1`);
    await writer.write({ ts: T0 + 1, b: hexLike });
    await writer.close();
    const [last] = await db.query<{ b: string | Buffer }>(`select last(b) as b from ${table}`);
    expect(Buffer.from(last!.b)).toEqual(hexLike);
  });

  test('a regular expression keeps its backslashes', async () => {
    await db.execute('create table paths (ts timestamp, s binary(9))');
    await db.execute('insert into paths values (?, ?)', [T0, "1'\\'"]);
    const select = 'select s from paths where s match ? limit?';
    expect(await db.query(select, [String.raw`^\d\'\\'$`, 1])).toHaveLength(1);
    await expect(db.query(select, ['a\\', 1])).rejects.toThrow('ends in a backslash');
  });

  test.each([
    [[undefined], 'parameter 1 is undefined'],
    [[NaN], 'parameter 1 is NaN'],
    [[new Date(NaN)], 'parameter 1 is Invalid Date'],
    [[new Map()], 'parameter 1 is Map'],
    [[[1, 2]], 'parameter 1 is a list'],
    [[], '1 placeholders, but 0 values'],
    ['a', 'parameters are an array'],
  ])('%o is refused', async (parameters, message) => {
    await expect(db.query('select ?', parameters as never)).rejects.toThrow(message);
  });
});

describe('a large result', () => {
  const ROWS = 100_000;
  const ENDLESS = 'select a.v from many a join many b on a.k = b.k';
  const untilNoQuery = () => until(async () => (await db.query('show queries')).length === 0);
  beforeAll(async () => {
    await db.execute('create table many (ts timestamp, v int, k int)');
    const writer = await db.writer('d.many');
    for (let v = 0; v < ROWS; v++) await writer.write({ ts: T0 + v, v, k: v % 10 });
    await writer.close();
  });

  test('is whole', async () => {
    expect(await db.query('select * from many')).toHaveLength(ROWS);
    let next = 0;
    for await (const { v } of db.stream('select v from many')) if (v === next) next++;
    expect(next).toBe(ROWS);
  });

  test('is cancelled when its loop is left', async () => {
    const rows = db.stream(ENDLESS);
    await rows.next();
    expect(await db.query('show queries')).toHaveLength(1);
    await rows.return!();
    await untilNoQuery();
  });

  test('fails when it is aborted', async () => {
    const stop = new AbortController();
    const rows = db.stream(ENDLESS, [], { signal: stop.signal });
    await rows.next();
    stop.abort();
    await expect(rows.next()).rejects.toMatchObject({ code: ErrorCode.TSC_QUERY_CANCELLED });
    await untilNoQuery();
  });
});

describe('a writer', () => {
  beforeAll(async () => {
    await db.execute(
      'create table meters (ts timestamp, v tinyint, big bigint) tags (groupId int, site binary(2))',
    );
  });

  test.each([
    [{ volt: 1 }, 'meters has no "volt"'],
    [{ v: 128 }, '"v" is TINYINT and cannot hold 128'],
    [{ v: 1.5 }, 'cannot hold 1.5'],
    [{ v: NaN }, 'cannot hold NaN'],
    [{ v: '1' }, "cannot hold '1'"],
    [{ big: 2 ** 53 }, 'pass a bigint'],
    [{ big: 2n ** 63n }, 'cannot hold 9223372036854775808n'],
    [{ ts: undefined }, 'the timestamp "ts" is missing'],
    [{ ts: '2024-01-01 00:00:00.0001' }, 'finer'],
    [{ site: '电' }, 'its length is 3'],
    [{ tbname: undefined, site: 'a' }, 'needs "tbname"'],
    [{ tbname: 'a\r' }, 'control characters'],
    [{ tbname: 7 }, 'not 7'],
  ])('refuses %o, and continues', async (change, message) => {
    const writer = await db.writer('meters');
    await expect(writer.write({ tbname: 'bad', big: 1, ts: T0, ...change })).rejects.toThrow(
      message,
    );
    await writer.write({ tbname: 'good', ts: T0, groupId: 2 });
    await writer.close();
    expect(await db.query('select * from meters')).toEqual([
      { ts: new Date(T0), v: null, big: null, groupid: 2, site: null },
    ]);
    await db.execute('drop table good');
  });

  test('writes to a child table, but not through another supertable', async () => {
    await db.execute('create table pumps (ts timestamp, v int) tags (g int)');
    await db.execute('create table taken using pumps tags (1)');
    const wrong = await db.writer('meters');
    await wrong.write({ tbname: 'taken', ts: T0, v: 1 });
    await expect(wrong.close()).rejects.toThrow('is not a child table of meters');
    const right = await db.writer('taken');
    await right.write({ ts: T0, v: 2 });
    await right.close();
    expect(await db.query('select v from taken')).toEqual([{ v: 2 }]);
  });

  test('reports expired and duplicate rows', async () => {
    const notices: string[] = [];
    const own = await open({ onWarning: (message) => void notices.push(message) });
    await own.execute('create database brief keep 30 update 0');
    await own.execute('create table brief.t (ts timestamp, v int)');
    const rows = [{ ts: T0 }, { ts: new Date() }];
    const refusal = "1 of 2 rows were refused: 1 older than the database's keep";

    const strict = await own.writer('brief.t');
    await strict.write(rows);
    await expect(strict.flush()).rejects.toThrow(refusal);
    expect(strict.writtenRows).toBe(1);

    const lenient = await own.writer('brief.t', {
      onRefused: ({ message }) => void notices.push(message),
    });
    await lenient.write(rows);
    await lenient.close();
    expect(notices).toEqual([expect.stringContaining('1 rows for t were discarded'), refusal]);
  });

  test('is flushed by its connection, which throws its failure', async () => {
    const own = await connect(dnode.rest);
    await own.execute('create table d.gone (ts timestamp, v int)');
    const options = { flushIntervalMs: Infinity };
    await (await own.writer('d.gone', options)).write({ ts: T0 });
    await (await own.writer('d.meters', options)).write({ tbname: 'late', ts: T0 });
    await own.execute('drop table d.gone');
    await expect(own.close()).rejects.toMatchObject({ code: 866 });
    expect(await db.query('select * from late')).toHaveLength(1);
    await expect(own.query('select 1')).rejects.toThrow('the connection is closed');
  });
});

test('a subscription resumes from a token, and ends with its connection or its topic', async () => {
  await db.execute('create table feed (ts timestamp, v int)');
  await db.execute('create topic thirds as select v / 3 as third from feed');
  const own = await open({ database: undefined });
  await db.execute('insert into feed values (?, 1)', [T0]);
  const first = await take(await own.subscribe({ topic: 'thirds', from: 'earliest' }), 1);
  await db.execute('insert into feed values (?, 2)', [T0 + 1]);
  const second = await take(await own.subscribe({ topic: 'thirds', resume: first.token }), 1);
  expect([...first.rows, ...second.rows]).toEqual([{ third: 1 / 3 }, { third: 2 / 3 }]);

  const waiting = take(await own.subscribe({ topic: 'thirds' }), 1);
  await Promise.all([expect(waiting).rejects.toThrow('ended after 0 rows'), own.close()]);
  const orphan = await db.subscribe({ topic: 'thirds' });
  await db.execute('drop topic thirds');
  await expect(take(orphan, 1)).rejects.toMatchObject({ name: 'TdnodeError', code: 914 });
  await expect(db.subscribe('select * from nothing')).rejects.toMatchObject({ code: 866 });
});

test('an error has its code and detail', async () => {
  const failing = db.query('select * from `电表`');
  await expect(failing).rejects.toBeInstanceOf(TdnodeError);
  await expect(failing).rejects.toMatchObject({
    code: 866,
    message: expect.stringMatching(/^Table does not exist: .*电表/u),
    detail: expect.stringContaining('电表'),
    isOutcomeUnknown: false,
  });
});
