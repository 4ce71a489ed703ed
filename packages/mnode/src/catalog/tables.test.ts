import { expect, test } from 'vitest';
import { responseOf, openHarness, rootSession } from '../testing/harness.ts';

test("dropping a vgroup's last table drops the vgroup, and the next table gets a new one", async () => {
  const { mnode, vnodes } = await openHarness();
  const run = (sql: string) => responseOf(mnode, sql, { ...rootSession, db: 'd' });
  for (const sql of [
    'create database d',
    'create table st (ts timestamp, v int) tags (g int)',
    'create table a using st tags (1)',
    'create table b using st tags (2)',
    'drop table a',
  ])
    expect(await run(sql)).toMatchObject({ status: 'succ' });
  expect([...vnodes.vnodes.keys()]).toEqual([2]);
  expect(await run('drop table b')).toMatchObject({ status: 'succ' });
  expect([...vnodes.vnodes.keys()]).toEqual([]);
  expect(await run('show vgroups')).toMatchObject({ rows: 0 });
  expect(await run('create table c using st tags (3)')).toMatchObject({ status: 'succ' });
  expect([...vnodes.vnodes.keys()]).toEqual([3]);
  expect(vnodes.vnodes.get(3)!.schemas.size).toBe(1);
});
