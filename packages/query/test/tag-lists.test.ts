/** Lists of tag values, in every spelling, cost tables plus values. */
import { workDone } from '@tdnode/common';
import { openWithTables, type DirectServer } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';

const TABLES = 400;
const VALUES = 150;
let server: DirectServer;

const list = (length: number, item: (i: number) => string, separator = ', ') =>
  Array.from({ length }, (_, i) => item(i)).join(separator);

/** For each type, the literal of table `i`. */
const TYPES: [string, (i: number) => string][] = [
  ['binary(8)', (i) => `'h${i}'`],
  ['nchar(8)', (i) => `'ü${i}'`],
  ['varbinary(8)', (i) => `'b${i}'`],
  ['int', (i) => `${i - 10}`],
  ['bigint', (i) => `${2n ** 53n - 20n + BigInt(i)}`],
  ['bigint unsigned', (i) => `${2n ** 63n - 20n + BigInt(i)}`],
  ['float', (i) => `${i}.1`],
  ['double', (i) => `-${i}.0`],
  ['timestamp', (i) => `${1_700_000_000_000 + i}`],
];
const member = (i: number) => (i % 4 === 0 ? `${i}` : `"k${i}"`);

/** A supertable whose name ends in `_few` has only the first table. Each has one of NULL tags. */
beforeAll(async () => {
  ({ server } = await openWithTables(new ManualClock()));
  const create = async (
    name: string,
    tags: string,
    valuesOf: (i: number) => string,
    nulls: string,
  ) => {
    for (const [own, count] of [
      [name, TABLES],
      [`${name}_few`, 1],
    ] as const) {
      await server.sql(`create stable ${own} (ts timestamp, v int) tags (${tags})`);
      const row = (i: number) =>
        `${own}${i} using ${own} tags (${i < count ? valuesOf(i) : nulls}) values (now, ${i})`;
      await server.sql(`insert into ${list(count + 1, row, ' ')}`);
    }
  };
  // Dialect 2 has no timestamp tags.
  await server.sql('alter user root dialect 3');
  const tags = TYPES.map(([type], at) => `t${at} ${type}`).join();
  await create(
    'typed',
    tags,
    (i) => TYPES.map(([, of]) => of(i)).join(),
    list(TYPES.length, () => 'null'),
  );
  await create('docs', 'j json', (i) => `'{"k":${member(i)}}'`, 'null');
  await server.sql('alter user root dialect 2');
});
afterAll(() => server.close());

/** The number of tables that pass. Checks that further tables cost less than a unit for each value. */
async function count(table: string, where: string, dialect: 2 | 3): Promise<unknown> {
  const run = async (name: string) => {
    const text = `select count(*) from ${name} where ${where}`;
    const before = workDone();
    const rows = dialect === 2 ? await server.sql(text) : (await server.query(text)).rows;
    return { passing: rows[0]?.[0] ?? 0, units: workDone() - before };
  };
  // The first run fills the tag's index, and the second uses it.
  const [few, first, second] = [await run(`${table}_few`), await run(table), await run(table)];
  expect(first.units - few.units, where.slice(0, 60)).toBeLessThan(TABLES * VALUES);
  expect(second.passing).toBe(first.passing);
  return first.passing;
}

/** The values of every second table. */
const each = (item: (i: number) => string, separator?: string) =>
  list(VALUES, (i) => item(2 * i), separator);

test.each([
  ...TYPES.map(([type, of], at) => ({ type, subject: `t${at}`, of })),
  { type: 'a computed value', subject: 'upper(t0)', of: (i: number) => `'H${i}'` },
])('lists of $type', async ({ subject, of }) => {
  const anyEqual = each((i) => `${subject} = ${of(i)}`, ' or ');
  const others = TABLES - VALUES;
  for (const dialect of [2, 3] as const) {
    const passing = (where: string) => count('typed', where, dialect);
    expect(await passing(`${subject} in (${each(of)})`)).toBe(VALUES);
    expect(await passing(`${subject} not in (${each(of)})`)).toBe(others);
    expect(await passing(`${subject} not in (${each(of)}, null)`)).toBe(0);
    expect(await passing(`${anyEqual} or v = 1`)).toBe(VALUES + 1);
    expect(await passing(`not (${anyEqual})`)).toBe(others);
    const nulls = dialect === 2 && /^t\d$/.test(subject) ? 1 : 0;
    expect(await passing(each((i) => `${subject} <> ${of(i)}`, ' and '))).toBe(others + nulls);
  }
});

test.each([2, 3] as const)('names, pairs and subqueries in dialect %i', async (dialect) => {
  const passing = (where: string) => count('typed', where, dialect);
  expect(await passing(each((i) => `tbname = 'typed${i}'`, ' or '))).toBe(VALUES);
  expect(await passing(each((i) => `tbname <> 'typed${i}'`, ' and '))).toBe(TABLES + 1 - VALUES);
  expect(await passing(each((i) => `t0 = 'h${i}' and t3 = ${i - 10}`, ' or '))).toBe(VALUES);
  expect(await passing(`${each((i) => `tbname = 'typed${i}' and v < 20`, ' or ')} or v = 1`)).toBe(
    11,
  );
  expect(await passing('t3 in (select v from typed where v < 300)')).toBe(300);
});

test('excluded pairs', async () => {
  const pairs = each((i) => `t0 = 'h${i}' and t3 = ${i % 4 === 0 ? i - 10 : 0.5}`, ' or ');
  // One value of t0 is in two pairs.
  expect(await count('typed', `not (${pairs} or t0 = 'h0' and t3 = 7)`, 3)).toBe(
    TABLES - VALUES / 2,
  );
  // The table with NULL tags passes if the other tests are false.
  const never = each((i) => `t0 = 'h${i}' and tbname = 'none'`, ' or ');
  expect(await count('typed', `not (${never})`, 3)).toBe(TABLES + 1);
});

test('members of a JSON tag are compared within their kind', async () => {
  const passing = (where: string) => count('docs', where, 3);
  const literal = (i: number) => member(i).replaceAll('"', "'");
  expect(await passing(`j->'k' in (${each(literal)})`)).toBe(VALUES);
  expect(await passing(`j->'k' not in (${each(literal)})`)).toBe(TABLES - VALUES);
  expect(await passing(each((i) => `j->'k' = ${literal(i)}`, ' or '))).toBe(VALUES);
  expect(await passing(each((i) => `j->'k' <> ${i}`, ' and '))).toBe(TABLES / 4 - VALUES / 2);
  expect(await passing("j->'k' in (false, '4')")).toBe(0);
});

test('a topic takes a list', async () => {
  await server.sql(`create topic listed as select v from docs where j->'k' in (${each(String)})`);
  const context = {
    user: 'root',
    password: '',
    pathDb: 'd',
    signal: undefined,
    clientAddress: '127.0.0.1',
  };
  const subscription = await server.coordinator.subscribe({ topic: 'listed' }, 'latest', context);
  await server.sql(`insert into ${list(TABLES, (i) => `docs${i} values (now + 1s, 0)`, ' ')}`);
  const before = workDone();
  let rows = 0;
  while (rows < VALUES / 2) rows += (await subscription.poll(1000))!.batch.rows;
  subscription.close();
  expect(rows).toBe(VALUES / 2);
  expect(workDone() - before).toBeLessThan(TABLES * VALUES);
});

test('a delete takes a list', async () => {
  const cost = async (table: string) => {
    const before = workDone();
    await server.sql(`delete from ${table} where t0 not in (${each((i) => `'h${i}'`)})`);
    return workDone() - before;
  };
  expect((await cost('typed')) - (await cost('typed_few'))).toBeLessThan(TABLES * VALUES);
  expect(await server.sql('select count(*) from typed')).toEqual([[VALUES + 1]]);
});
