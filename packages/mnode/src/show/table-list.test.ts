/**
 * A long table list is a snapshot that is built incrementally, so other statements run meanwhile
 * and may drop its tables.
 */
import { MAX_BATCH_ROWS } from '@tdnode/common';
import { expect, test } from 'vitest';
import { responseOf, openHarness, rootSession } from '../testing/harness.ts';

test('lists tables that are dropped during the listing, one page per event loop iteration', async () => {
  const { mnode } = await openHarness();
  const count = 2 * MAX_BATCH_ROWS + 10;
  await responseOf(mnode, 'create database d');
  await responseOf(mnode, 'create table d.m (ts timestamp, a int) tags (k int)');
  const tables = Array.from({ length: count }, (_, i) => `d.t${i} using d.m tags (${i})`);
  await responseOf(mnode, `create table ${tables.join(' ')}`);
  let iterations = 0;
  let isListed = false;
  const list = responseOf(mnode, 'show d.tables').finally(() => (isListed = true));
  const dropped = responseOf(mnode, 'drop table d.m');
  while (!isListed) {
    iterations++;
    await new Promise((resolve) => setImmediate(resolve));
  }
  const { data } = await list;
  expect(data?.map(([name, , , supertable]) => `${String(name)} of ${String(supertable)}`)).toEqual(
    Array.from({ length: count }, (_, i) => `t${i} of m`),
  );
  expect(iterations).toBeGreaterThan(count / MAX_BATCH_ROWS);
  expect((await dropped).status).toBe('succ');
  expect((await responseOf(mnode, 'show d.tables')).rows).toBe(0);
});

test.each(['show tables', 'show stables', 'show vgroups'])(
  '%s without a database is 896, as in 2.1.2',
  async (sql) => {
    const { mnode } = await openHarness();
    expect(await responseOf(mnode, sql)).toMatchObject({ status: 'error', code: 896 });
  },
);

test.each([
  ['show normal d.tables', ['n1', 'n2']],
  ["show normal tables like '%2'", ['n2']],
  ['show child `d`.tables', ['c1']],
])('%s lists only that kind', async (sql, names) => {
  const { mnode } = await openHarness();
  const session = { ...rootSession, db: 'd' };
  for (const statement of [
    'create database d',
    'create table m (ts timestamp, v int) tags (g int)',
    'create table c1 using m tags (1)',
    'create table n1 (ts timestamp, v int)',
    'create table n2 (ts timestamp, v int)',
  ])
    await responseOf(mnode, statement, session);
  const { data } = await responseOf(mnode, sql, session);
  expect(data?.map(([name]) => name)).toEqual(names);
});
