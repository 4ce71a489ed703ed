/** Integers of up to 32 bits have their whole range. The oracle is a twin whose columns have 64 bits. */
import { errorMessageOf, type SqlDialect } from '@tdnode/common';
import { DirectServer, copyFiles } from '@tdnode/testcluster';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import * as fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';

const NOW = Date.UTC(2024, 0, 1);
const TYPES = [
  { name: 'a', type: 'tinyint', extreme: -128, other: 127 },
  { name: 'b', type: 'smallint', extreme: -32_768, other: 32_767 },
  { name: 'c', type: 'int', extreme: -(2 ** 31), other: 2 ** 31 - 1 },
  { name: 'e', type: 'tinyint unsigned', extreme: 255, other: 0 },
  { name: 'f', type: 'smallint unsigned', extreme: 65_535, other: 0 },
  { name: 'g', type: 'int unsigned', extreme: 2 ** 32 - 1, other: 0 },
];
const NARROW = TYPES.map(({ name, type }) => `${name} ${type}`).join();
const WIDE = NARROW.replaceAll(/\w*int\b/gu, 'bigint');
const EXTREMES = TYPES.map(({ extreme }) => extreme);

async function open(settings = {}, fs = new MemoryFileSystem()) {
  const server = await DirectServer.open(fs, new ManualClock(NOW), settings);
  onTestFinished(() => server.close());
  const run = (sql: string, dialect: SqlDialect = 3) =>
    server.coordinator.execute(Buffer.from(sql), {
      user: 'root',
      password: '',
      pathDb: 'd',
      dialect,
      signal: undefined,
      clientAddress: '127.0.0.1',
    });
  const refusal = (sql: string, dialect?: SqlDialect): Promise<string> =>
    run(sql, dialect).then(() => 'accepted', errorMessageOf);
  const rowsOf = async (sql: string) => (await server.query(sql)).rows;
  return { server, fs, run, refusal, rowsOf };
}

const anyValues = fc.tuple(
  ...TYPES.map(({ extreme, other }) =>
    fc.constantFrom(extreme, extreme, null, other, extreme - Math.sign(extreme), 1),
  ),
);
const anyRows = fc.array(fc.tuple(fc.nat(40), anyValues), { minLength: 1, maxLength: 30 });
const anyColumn = fc.constantFrom(...TYPES);

/** Statements for the table `@`, or its points. */
const anyStep = fc.oneof(
  fc.tuple(fc.constantFrom('', 'or ignore', 'or replace'), anyRows).map(([rule, rows]) => {
    const values = rows.map(([ms, row]) => `(${NOW + ms}, ${row.map(String).join()})`);
    return { sql: `insert ${rule} into @1 using @ tags ('1') values ${values.join(' ')}` };
  }),
  fc.tuple(anyColumn, fc.nat(40)).map(([{ name, extreme }, ms]) => ({
    sql: `insert into @1 (ts, ${name}) values (${NOW + ms}, '${extreme}') @1 (ts, a) values (${NOW + 1}, null)`,
  })),
  anyRows.map((rows) => {
    const fieldsOf = (row: readonly (number | null)[]): string[] =>
      TYPES.flatMap(({ name, extreme }, i) =>
        row[i] === null ? [] : `${name}=${row[i]}${extreme < 0 ? 'i' : 'u'}`,
      );
    const points = rows.filter(([, row]) => fieldsOf(row).length > 0);
    return { lines: points.map(([ms, row]) => `@,k=2 ${fieldsOf(row).join()} ${NOW + ms}`) };
  }),
  fc.tuple(anyColumn, anyColumn).map(([set, tested]) => ({
    sql: `update @ set ${set.name} = ${set.extreme} where ${tested.name} is null`,
  })),
  anyColumn.map(({ name, extreme }) => ({
    sql: `delete from @ where ${name} = ${extreme} and ts > ${NOW + 30}`,
  })),
  fc.constant({
    sql: `insert into @1 select ts + 5a, a, b, c, e, f, g from @1 where ts < ${NOW + 9}`,
  }),
  fc.constant({ sql: 'flush database d' }),
);

const QUERIES = [
  'select * from @ order by k, ts',
  'select last(*), last_row(*) from @ partition by k order by k',
  ...TYPES.flatMap(({ name, extreme }) => [
    `select count(${name}), min(${name}), max(${name}), sum(${name}), first(${name}) from @`,
    `select count(*) from @ where ${name} between ${extreme - 1} and ${extreme + 1}`,
    `select count(*) from @ where ${name} = ${extreme}`,
    `select ${name}, count(*) from @ group by ${name} order by ${name}`,
  ]),
];

test.each([
  { update: 0, comp: 0 },
  { update: 1, comp: 1 },
  { update: 2, comp: 2 },
])('writes, corrections, flushes and a restart keep them: %j', async ({ update, comp }) => {
  const first = await open({ walLevel: 2, fsync: 0 });
  await first.run(`create database d update ${update} comp ${comp} cachemodel 'both'`);
  for (const [table, columns] of [
    ['narrow', NARROW],
    ['wide', WIDE],
  ]) {
    await first.run(`create table ${table} (ts timestamp, ${columns}) tags (k binary(1))`);
    await first.run(`create table ${table}1 using ${table} tags ('1')`);
  }
  const expectEqual = async (
    { rowsOf }: typeof first,
    queries: readonly string[],
    after: string,
  ) => {
    for (const sql of queries)
      expect(await rowsOf(sql.replace('@', 'narrow')), `${sql}, after ${after}`).toEqual(
        await rowsOf(sql.replace('@', 'wide')),
      );
  };
  for (const [i, step] of (await fc.sample(anyStep, { seed: update, numRuns: 40 })).entries()) {
    const text = 'sql' in step ? step.sql : step.lines.join('\n');
    for (const table of ['narrow', 'wide']) {
      const own = text.replaceAll('@', table);
      await ('sql' in step ? first.run(own) : first.server.writeLines(own));
    }
    await expectEqual(first, i % 8 === 7 ? QUERIES : QUERIES.slice(0, 2), text);
  }
  await first.run(`insert into narrow1 values (${NOW + 99}, ${EXTREMES.join()})`);
  await first.run(`insert into wide1 values (${NOW + 99}, ${EXTREMES.join()})`);
  const restarted = await open({}, copyFiles(first.fs));
  await expectEqual(restarted, QUERIES, 'a kill');
  expect(await restarted.rowsOf('select last_row(*) from narrow1')).toEqual([
    [NOW + 99, ...EXTREMES],
  ]);
});

test('a range that reaches the extreme leaves out NULL, in rows that have no extreme', async () => {
  const { run, rowsOf } = await open();
  await run('create database d');
  await run(`create table t (ts timestamp, ${NARROW})`);
  await run(`insert into t values (${NOW}, 1, 1, 1, 1, 1, 1) (${NOW + 1}${', null'.repeat(6)})`);
  for (const { name, extreme } of TYPES) {
    const sql = `select count(*) from t where ${name} ${extreme < 0 ? '< 5' : '> 0'}`;
    expect(await rowsOf(sql), sql).toEqual([[1]]);
  }
});

test.each(TYPES)(
  '$type takes $extreme as a value and a tag, except in dialect 2',
  async (column) => {
    const { type, extreme } = column;
    const { run, refusal, rowsOf } = await open();
    await run('create database d');
    await run(`create table m (ts timestamp, v ${type}) tags (k ${type})`);
    await run('create table t using m tags (1)');
    const statementsOf = (value: number): string[] => [
      `insert into t values (${NOW}, ${value})`,
      `insert into t values (${NOW + 1}, '${value}')`,
      `insert into u using m tags (${value}) values (${NOW}, null)`,
      `create table w using m tags (${value})`,
      `alter table t set tag k = ${value}`,
    ];
    for (const sql of statementsOf(extreme))
      expect(await refusal(sql, 2), sql).toContain('overflow');
    for (const sql of statementsOf(extreme + Math.sign(extreme)))
      expect(await refusal(sql), sql).toContain('overflow');
    for (const sql of statementsOf(extreme)) await run(sql);

    expect(await rowsOf(`select count(v), count(*) from m where k = ${extreme}`)).toEqual([[2, 3]]);
    expect(await rowsOf(`select distinct v, k, cast(${extreme} as ${type}) from t`)).toEqual([
      [extreme, extreme, extreme],
    ]);
  },
);

test('the absolute value of the least integer is an error that names the remedy', async () => {
  const { server, run, rowsOf } = await open();
  await run('create database d');
  await run('create table t (ts timestamp, v smallint)');
  await run(`insert into t values (${NOW}, -32768) (${NOW + 1}, -5)`);
  expect(await server.query('select abs(v) from t').catch(errorMessageOf)).toContain(
    'abs(-32768) overflows SMALLINT: use abs(cast(... as bigint))',
  );
  expect(await rowsOf('select abs(v) from t where v > -100')).toEqual([[5]]);
  expect(await rowsOf('select abs(cast(v as bigint)), -v from t limit 1')).toEqual([
    [32_768, 32_768],
  ]);
});
