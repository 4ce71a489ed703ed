/** `show create table` returns SQL that recreates the table, whatever its tag values. */
import { expect, test } from 'vitest';
import { responseOf, openHarness, rootSession } from '../testing/harness.ts';

const session = { ...rootSession, db: 'd' };

test('tag values are printed so that they parse back', async () => {
  const { mnode } = await openHarness();
  const run = (sql: string) => responseOf(mnode, sql, session);
  await run('create database d');
  await run(
    'create table s (ts timestamp, v int) tags (b binary(20), n nchar(20), f float, d double)',
  );
  const tags = String.raw`("it's \"c:\\temp\"",null,0.1,1e-12)`;
  expect(await run(`create table a using s tags ${tags}`)).toMatchObject({ status: 'succ' });
  const { data } = await run('show create table a');
  expect(data).toEqual([['a', `CREATE TABLE a USING s TAGS ${tags.replace('null', 'NULL')}`]]);
});
