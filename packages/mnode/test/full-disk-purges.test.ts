/** A full disk makes final only the drops that it holds, or that cannot be undone without it. */
import { startCluster, type LocalDnode } from '@tdnode/testcluster';
import { sql } from '@tdnode/testkit';
import { expect, test } from 'vitest';

async function start(dnodes: number) {
  const settings = { numOfMnodes: 1, dropGrace: 86_400, balance: 0 };
  const cluster = await startCluster({ dnodes: 0, settings });
  const first = await cluster.join({ role: 1 });
  const holders: LocalDnode[] = [];
  for (let i = 0; i < dnodes; i++) holders.push(await cluster.join());
  const create = async (db: string, replicas: number): Promise<void> => {
    await sql(first, `create database ${db} replica ${replicas}`);
    await sql(first, `create table ${db}.t (ts timestamp, v int)`);
    await sql(first, `insert into ${db}.t values (now, 1)`);
  };
  const dropped = async (): Promise<string[]> =>
    (await sql(first, 'show dropped')).map((row) => row.slice(1, 3).join('.')).toSorted();
  /** Fills a disk, and returns what is still dropped a few rounds after `purged` has gone. */
  const fill = async (dnode: LocalDnode, purged: string): Promise<string[]> => {
    dnode.fs.free = 0;
    await cluster.advanceUntil(1000, async () => !(await dropped()).includes(purged));
    await cluster.advance(2000);
    return dropped();
  };
  return { cluster, first, holders, create, fill };
}

test('one full replica of three purges a table, and a second one a database', async () => {
  const { first, holders, create, fill } = await start(3);
  await create('d', 3);
  await create('e', 3);
  await sql(first, 'drop table d.t');
  await sql(first, 'drop database e');
  expect(await fill(holders[0]!, 'd.t')).toEqual(['e.e']);
  expect(await fill(holders[1]!, 'e.e')).toEqual([]);
});

test('a table and a database on another dnode can still be undropped', async () => {
  const { cluster, first, create, fill } = await start(1);
  await create('d', 1);
  await create('e', 1);
  await sql(first, 'drop database e');
  const other = await cluster.join();
  await create('f', 1);
  expect(other.fs.list('/data/vnode').filter((name) => /^vnode\d/u.test(name))).toHaveLength(1);
  for (const db of ['d', 'f']) await sql(first, `drop table ${db}.t`);
  expect(await fill(other, 'f.t')).toEqual(['d.t', 'e.e']);
  await sql(first, 'undrop table d.t');
  await sql(first, 'undrop database e');
  for (const db of ['d', 'e']) expect(await sql(first, `select v from ${db}.t`)).toEqual([[1]]);
});

test('one full replica of two purges a database', async () => {
  const { first, holders, create, fill } = await start(2);
  await create('e', 2);
  await sql(first, 'drop database e');
  expect(await fill(holders[0]!, 'e.e')).toEqual([]);
});
