/** Schema changes and listings resolve each view once, and only those that they concern. */
import { Account, ResourcePool, errorMessageOf, workDone } from '@tdnode/common';
import { listViews } from '@tdnode/coordinator';
import { openWithTables, type DirectServer } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';

const VIEWS = 100;
/** About what it takes to parse a view of one line. */
const VIEW_UNITS = 8000;
let server: DirectServer;

const list = (length: number, item: (i: number) => string, separator = ', ') =>
  Array.from({ length }, (_, i) => item(i)).join(separator);

async function measure(text: string) {
  const before = workDone();
  const outcome = await server.sql(text).then(() => 'done', errorMessageOf);
  return { outcome, units: workDone() - before };
}

beforeAll(async () => {
  ({ server } = await openWithTables(new ManualClock()));
  for (const text of [
    'create database other',
    'create table other.t (ts timestamp, x int, y int)',
    `create table t (ts timestamp, site int, spare int, idle int, ${list(100, (i) => `c${i} double`)})`,
    'insert into t (ts, site, c0) values (now, 3, 4)',
    `create view scaled as select ts, site, ${list(100, (i) => `c${i} * 1.5 + 2 as k${i}`)} from t`,
    'create view plant as select ts, c0 as k0 from t',
    ...Array.from(
      { length: VIEWS },
      (_, i) => `create view v${i} as select k0 from plant where k0 > ${i}`,
    ),
    `create or replace view plant as ${list(20, (i) => `select * from scaled where site = ${i}`, ' union all ')}`,
    'show statements',
  ])
    await server.sql(text);
});
afterAll(() => server.close());

test.each([
  'alter table other.t drop column x',
  'alter table other.t modify column y double',
  'alter table other.t rename to u',
  'alter database other rename to another',
  'alter table m drop column f',
  'alter table a rename to first_child',
  'drop table b',
])('%s parses no view', async (text) => {
  expect(await measure(text)).toEqual({ outcome: 'done', units: 0 });
});

test.each([
  ['alter table t drop column spare', 'done'],
  ['alter table t rename column idle unused', 'done'],
  ['alter table t drop column c7', 'view d.v0 reads c7'],
  ['alter table t rename to readings', 'done'],
  ['show statements', 'done'],
  ["select column_name from information_schema.columns where table_name = 'v1'", 'done'],
  ["select column_name from information_schema.columns where table_name like 'V77%'", 'done'],
])('%s resolves the shared views once', async (text, expected) => {
  const { outcome, units } = await measure(text);
  expect(outcome).toContain(expected);
  expect(units).toBeLessThan(3 * VIEWS * VIEW_UNITS);
});

test('a listing holds no memory for the views that it has planned', async () => {
  const pool = ResourcePool.of({ queries: 0, buffers: 2 ** 30, disk: 0 });
  const session = { user: 'root', db: 'd', timezone: 'UTC', dialect: 2 } as const;
  const views = await listViews('d', session, { ...server.environment, pool }, new Account(pool));
  expect(await views.find(({ name }) => name === 'plant')!.columns()).toHaveLength(102);
  expect(pool.takenBytes('buffers')).toBe(0);
});

test('a select binds only its columns at each use of a view', async () => {
  const [narrow, whole] = [await measure('select * from v1'), await measure('select * from plant')];
  expect(narrow.units).toBeLessThan(whole.units / 3);
  expect(await server.sql('select * from v1')).toEqual([[8]]);
});

test('a chain of views that doubles at each level costs its text', async () => {
  await server.sql('create table base (ts timestamp, x int, y int)');
  // From the top down, so that each is small when it is checked.
  const store = (name: string, select: string) =>
    server.sql(`restore statement as create view ${name} as ${select}`);
  await store('top_level', 'select x from n14');
  for (let i = 14; i > 0; i--) await store(`n${i}`, `select * from n${i - 1} l, n${i - 1} r`);
  await store('n0', 'select * from base');
  const { outcome, units } = await measure('alter table base drop column y');
  expect(outcome).toBe('done');
  expect(units).toBeLessThan(3 * 16 * VIEW_UNITS);
  expect((await measure('alter table base rename column x z')).outcome).toContain(
    'd.top_level reads x',
  );
});
