/** The oracle of a widened column is a table that had the wide type from the start. */
import { ErrorCode, SqlType, assert } from '@tdnode/common';
import { encodeChanges, type VnodeService } from '@tdnode/contracts';
import { DirectServer, copyFiles, openWithTables, rowsOf } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished, test, vi } from 'vitest';

/** The extremes of each type, and values that need all its precision. */
const VALUES = {
  tinyint: ['-127', '127'],
  smallint: ['-32767', '32767', '-128', '255'],
  int: ['-2147483647', '2147483647', '-32768', '65535'],
  bigint: ['-9223372036854775807', '9223372036854775807', '-2147483648', '4294967295'],
  'tinyint unsigned': ['0', '254'],
  'smallint unsigned': ['255', '65534'],
  'int unsigned': ['65535', '4294967294'],
  'bigint unsigned': ['4294967295', '18446744073709551614'],
  float: ['-0.5', '1099511627776', '0.100000001490116119384765625'],
  double: ['-0.1', '4294967295.5'],
};
const TYPES = Object.keys(VALUES);

function holds(type: string, value: string): boolean {
  if (type === 'float')
    return Math.fround(Number(value)) === Number(value) && holds('double', value);
  if (value.includes('.')) return type === 'double';
  if (type === 'double') return BigInt(Number(value)) === BigInt(value);
  const max = BigInt(VALUES[type][1]);
  return BigInt(value) <= max && BigInt(value) >= (type.endsWith('unsigned') ? 0n : -max);
}

const PAIRS = TYPES.flatMap((from) =>
  TYPES.map((to) => ({
    from,
    to,
    isExact: from !== to && VALUES[from].every((value) => holds(to, value)),
  })),
);
const WIDENINGS = PAIRS.filter(({ isExact }) => isExact);

/** Each has one column per widening. */
const declared = (side: 'from' | 'to'): string =>
  WIDENINGS.map((pair, i) => `c${i} ${pair[side]}`).join();

const QUERIES = [
  'select * from $ order by g, ts',
  'select last_row(*) from $ group by g',
  'select first(*), last(*) from $ group by g',
  ...WIDENINGS.flatMap((_, i) => [
    `select count(c${i}), min(c${i}), max(c${i}) from $ group by g`,
    `select count(*), sum(c${i}) from $ where c${i} > 20.5 and c${i} <= 255`,
    `select count(*) from $ where c${i} < 7`,
    `select sum(c${i}) from $0 interval(100a)`,
  ]),
];

const NOW = Date.UTC(2024, 5, 1, 12);

async function open(options = '') {
  const clock = new ManualClock(NOW);
  const opened = { ...(await openWithTables(clock, options)), clock };
  onTestFinished(() => opened.server.close());
  return opened;
}

/** Table 0 gets long runs that can be packed, table 1 long runs with extremes and NULLs, and the others share blocks. */
async function insert(server: DirectServer, side: 'from' | 'to', round: number): Promise<void> {
  for (const [g, length] of [520, 260, 5, 6].entries()) {
    const rows = Array.from({ length }, (_, row) => {
      const values = WIDENINGS.map((pair) => {
        const awkward = ['null', ...VALUES[pair[side]]];
        return g === 0 ? (row * 37) % 101 : awkward[(row + round) % awkward.length];
      });
      const overlap = g === 3 ? 3 : 0;
      return `(${NOW + round * (length - overlap) + row}, ${values.join()})`;
    });
    for (const name of ['widened', 'oracle'])
      await server.sql(`insert into ${name}${g} using ${name} tags (${g}) values ${rows.join('')}`);
  }
}

async function expectSame(server: DirectServer): Promise<void> {
  const printed = async (sql: string): Promise<string> => (await server.sql(sql)).join('\n');
  for (const sql of QUERIES)
    expect(await printed(sql.replace('$', 'widened')), sql).toBe(
      await printed(sql.replace('$', 'oracle')),
    );
}

test('every widening reads right from memtables, the WAL, files and compacted files', async () => {
  const { server, fs, clock } = await open('update 2');
  await server.sql(`create table widened (ts timestamp, ${declared('from')}) tags (g int)`);
  await server.sql(`create table oracle (ts timestamp, ${declared('to')}) tags (g int)`);
  await insert(server, 'from', 0);
  await server.sql('flush database d');
  await insert(server, 'from', 1);
  for (const [i, { to }] of WIDENINGS.entries())
    await server.sql(`alter stable widened modify column c${i} ${to}`);
  await expectSame(server);
  await insert(server, 'to', 2);
  const replayed = await DirectServer.open(copyFiles(fs), clock);
  onTestFinished(() => replayed.close());
  await expectSame(replayed);
  await server.sql('flush database d');
  await expectSame(server);
  await server.sql('compact database d');
  await expectSame(server);
});

test('every other change of a number type is refused with its cause', async () => {
  const { server } = await open();
  await server.sql(
    `create table t (ts timestamp, ${TYPES.map((type, i) => `c${i} ${type}`).join()})`,
  );
  const others = ['bool', 'timestamp', 'binary(30)'].map((to) => ({ from: 'int', to }));
  const inexact = PAIRS.filter(
    ({ from, to, isExact }) => !isExact && !(from.startsWith('bigint') && to === 'double'),
  );
  for (const { from, to } of [...inexact, ...others])
    await expect(
      server.sql(`alter table t modify column c${TYPES.indexOf(from)} ${to}`),
    ).rejects.toThrow('can only be widened');
  await expect(server.sql('alter table m modify column v float')).rejects.toMatchObject({
    detail: 'v is INT, and FLOAT would round some values; it can become BIGINT, DOUBLE',
  });
});

test.each([
  ['bigint', '-9007199254740993', 'flush database d'],
  ['bigint unsigned', '18446744073709551614', 'flush database d'],
  ['bigint', '9007199254740993', 'select 1'],
])('%s becomes DOUBLE once %s is deleted (%s)', async (type, large, storing) => {
  const { server, fs, clock } = await open("cachemodel 'both'");
  await server.sql(`create table w (ts timestamp, v ${type}) tags (g int)`);
  // A long run has a block of its own, and short ones share one.
  const sizes = [600, 3, 3];
  for (const [g, size] of sizes.entries()) {
    const rows = Array.from(
      { length: size },
      (_, i) => `(${NOW - i}, ${i === 0 ? large : i === 1 ? 'null' : i})`,
    );
    await server.sql(`insert into w${g} using w tags (${g}) values ${rows.join(' ')}`);
  }
  await server.sql('select last(v) from w group by g');
  await server.sql(storing);
  const alter = 'alter table w modify column v double';
  await expect(server.sql(alter)).rejects.toMatchObject({
    detail: expect.stringContaining(`v has the value ${large},`),
  });
  await server.sql(`delete from w where ts = ${NOW}`);
  expect(await server.sql(alter)).toEqual([]);
  await server.sql(`insert into w1 values (${NOW - 9}, 0.5)`);

  const expectValues = async (one: DirectServer): Promise<void> => {
    expect(await one.sql('select count(v), sum(v), max(v), last(v) from w group by g')).toEqual([
      [598, 179_699, 599, 2, 0],
      [2, 2.5, 2, 2, 1],
      [1, 2, 2, 2, 2],
    ]);
    expect(await one.sql('select v from w1')).toEqual([[0.5], [2], [null]]);
    expect(await one.sql(`select v from w0 where ts > ${NOW - 3}`)).toEqual([[2], [null]]);
  };
  await expectValues(server);
  const restarted = await DirectServer.open(copyFiles(fs), clock);
  onTestFinished(() => restarted.close());
  await expectValues(restarted);
  await server.sql('compact database d');
  await expectValues(server);
});

test('an integer that is written while its column becomes DOUBLE is reported, and read as a double', async () => {
  const { server } = await open("cachemodel 'both'");
  await server.sql('create table w (ts timestamp, v bigint unsigned)');
  const { mnode } = server.dnode.core.coordinatorOptions;
  const execute = mnode.execute.bind(mnode);
  vi.spyOn(mnode, 'execute').mockImplementationOnce(async (...request) => {
    await server.sql(`insert into w values (${NOW}, 18446744073709551614) (${NOW - 1}, 1)`);
    await server.sql('select last(v) from w');
    return execute(...request);
  });
  const { coordinator } = server;
  const alter = Buffer.from('alter table w modify column v double');
  expect((await coordinator.execute(alter, { ...CLIENT, dialect: 3 })).warning).toContain(
    'may have rounded',
  );
  await server.sql(`insert into w values (${NOW - 2}, 0.5)`);
  for (const step of ['select 1', 'flush database d']) {
    await server.sql(step);
    expect(await server.sql('select v from w')).toEqual([[0.5], [1], [2 ** 64]]);
    expect(await server.sql('select last(v) from w')).toEqual([[2 ** 64]]);
  }
});

const CLIENT = { user: 'root', password: '', pathDb: 'd', signal: undefined, clientAddress: '' };

test('a write that a widening overtakes is converted again', async () => {
  const { server } = await open();
  let altering: Promise<unknown> | undefined;
  const write: VnodeService['write'] = async (...request) => {
    await (altering ??= server.sql('alter table m modify column v double'));
    return server.vnodes.write(...request);
  };
  const writer = server.newCoordinator({ vnodes: { ...server.vnodes, write } });
  await writer.execute(Buffer.from('insert into a (ts, v) values (now, 1.25)'), CLIENT);
  expect(await server.sql('select v from a')).toEqual([[1.25]]);
});

/** Gives the vnode, but not the mnode, a later schema of `m` in which `v` has this type. */
async function setVnodeType(server: DirectServer, type: SqlType): Promise<void> {
  const [{ uid, schema: old }, { vgId }] = await server.coordinator
    .catalog('root')
    .tables('d', ['m', 'a']);
  const schema = {
    ...old,
    version: old.version + 1,
    columns: old.columns.with(1, { ...old.columns[1], type }),
  };
  await server.vnodes.write(
    vgId,
    'change',
    encodeChanges([{ kind: 'putSchema', uid, name: 'm', isStable: true, schema }]),
  );
}

test('a write waits for a vnode that lacks the widening', async () => {
  const { server } = await open();
  await setVnodeType(server, SqlType.SMALLINT);
  let attempts = 0;
  const write: VnodeService['write'] = async (...request) => {
    if (++attempts === 4) await setVnodeType(server, SqlType.INT);
    return server.vnodes.write(...request);
  };
  const writer = server.newCoordinator({ vnodes: { ...server.vnodes, write } });
  await writer.execute(Buffer.from('insert into a (ts, v) values (now, 100000)'), CLIENT);
  expect(await server.sql('select v from a')).toEqual([[100_000]]);
});

test('a query that was planned before a widening fails if it reads the column', async () => {
  const { server } = await open();
  await server.sql("insert into a values (now, 1, 2, 'x')");
  await setVnodeType(server, SqlType.DOUBLE);
  for (const sql of ['select v from a', 'select last_row(v) from m', 'select sum(v + 1) from m'])
    await expect(server.sql(sql)).rejects.toMatchObject({
      code: ErrorCode.TDB_IVD_TB_SCHEMA_VERSION,
    });
  expect(await server.sql('select f from m')).toEqual([[2]]);
});

test('the feed, views and schemaless writes take the new type', async () => {
  const { server } = await open('wal_retention_period 3600');
  await server.sql('create topic doubled as select ts, v * 2 from m');
  await server.sql('create view seen as select ts, v from m');
  await server.writeLines(`m,g=7 v=-5i ${NOW}\nm,g=7 f=1 ${NOW + 1}`);
  await server.sql('alter table m modify column v double');
  await server.writeLines(`m,g=7 v=0.25 ${NOW + 2}`);
  expect(await server.sql('select v from seen')).toEqual([[-5], [null], [0.25]]);
  await server.sql('flush database d');
  const result = await server.coordinator.execute(
    Buffer.from('subscribe topic doubled from earliest'),
    CLIENT,
  );
  assert(result.kind === 'rows', 'a subscription has rows');
  const values: unknown[] = [];
  for await (const batch of result.batches) {
    values.push(...rowsOf(batch).map((row) => row[1]));
    if (values.length >= 3) break;
  }
  expect(values).toEqual([-10, null, 0.5]);
});

test('line protocol keeps writing the old kind of number', async () => {
  const { server } = await open();
  await server.sql(
    'create table p (ts timestamp, i int, u int unsigned, w tinyint unsigned) tags (g int)',
  );
  await server.writeLines(`p,g=1 i=-1i,u=2u,w=3u ${NOW}`);
  for (const column of ['i double', 'u bigint', 'w float'])
    await server.sql(`alter table p modify column ${column}`);
  await server.writeLines(`p,g=1 i=${2n ** 60n}i,u=${2n ** 60n + 1n}u,w=6u ${NOW + 1}`);
  expect((await server.sql('select i, u, w from p')).map(String)).toEqual([
    '-1,2,3',
    `${2 ** 60},${2n ** 60n + 1n},6`,
  ]);
  await expect(server.writeLines(`p,g=1 i=${2n ** 53n + 1n}i`)).rejects.toThrow('cannot hold');
  await expect(server.writeLines(`p,g=1 u=${2n ** 63n}u`)).rejects.toThrow('takes');
});
