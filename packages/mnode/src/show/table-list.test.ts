/**
 * A long table list is a snapshot that is built incrementally, so other statements run meanwhile
 * and may drop its tables.
 */
import { MAX_BATCH_ROWS } from '@tdnode/common';
import { expect, test } from 'vitest';
import { answerOf, openHarness } from '../testing/harness.ts';

test('lists tables that are dropped during the listing, one page per event loop iteration', async () => {
  const { mnode } = await openHarness();
  const count = 2 * MAX_BATCH_ROWS + 10;
  await answerOf(mnode, 'create database d');
  await answerOf(mnode, 'create table d.m (ts timestamp, a int) tags (k int)');
  const tables = Array.from({ length: count }, (_, i) => `d.t${i} using d.m tags (${i})`);
  await answerOf(mnode, `create table ${tables.join(' ')}`);
  let turns = 0;
  let isListed = false;
  const list = answerOf(mnode, 'show d.tables').finally(() => (isListed = true));
  const dropped = answerOf(mnode, 'drop table d.m');
  while (!isListed) {
    turns++;
    await new Promise((resolve) => setImmediate(resolve));
  }
  const { data } = await list;
  expect(data?.map(([name, , , stable]) => `${String(name)} of ${String(stable)}`)).toEqual(
    Array.from({ length: count }, (_, i) => `t${i} of m`),
  );
  expect(turns).toBeGreaterThan(count / MAX_BATCH_ROWS);
  expect((await dropped).status).toBe('succ');
  expect((await answerOf(mnode, 'show d.tables')).rows).toBe(0);
});

test.each(['show tables', 'show stables', 'show vgroups'])(
  '%s without a database is 896, as in 2.1.2',
  async (sql) => {
    const { mnode } = await openHarness();
    expect(await answerOf(mnode, sql)).toMatchObject({ status: 'error', code: 896 });
  },
);
