import { expect, test } from 'vitest';
import { responseOf, openHarness, rootSession } from '../testing/harness.ts';

const session = { ...rootSession, db: 'd' };

test('a continuous query reuses an existing table only if its columns match and it has no query', async () => {
  const { mnode } = await openHarness();
  const run = (sql: string) => responseOf(mnode, sql, session);
  await run('create database d');
  await run('create table m (ts timestamp, v int)');
  await run('create table restored (ts timestamp, n bigint)');
  const query = 'as select count(*) from m interval(1s)';
  expect(await run(`create table restored (ts timestamp, n bigint) ${query}`)).toMatchObject({
    status: 'succ',
  });
  expect(mnode.streams().map(({ table }) => table)).toEqual(['restored']);
  const codes = [
    `create table restored (ts timestamp, n bigint) ${query}`, // It already has a query.
    `create table m (ts timestamp, n bigint) ${query}`, // Different columns.
  ].map(async (sql) => (await run(sql)).code);
  expect(await Promise.all(codes)).toEqual([864, 864]);
});
