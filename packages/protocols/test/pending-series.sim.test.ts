/** A write of a series whose table is on its way to the vnode (docs/internals/protocols/series.md). */
import { OLDEST_LEVEL } from '@tdnode/contracts';
import { startCluster, type ClusterOptions, type LocalDnode } from '@tdnode/testcluster';
import { sql, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { ProtocolClient } from './protocol-client.ts';

const SYNC_MS = 100;
/** Long enough for a statement to reach the mnode, and far shorter than its sync. */
const HEAD_START_MS = 20;

/** The series `old` has a table, so that the vgroup is searched. */
async function open(options: ClusterOptions = {}) {
  const { dnodes = 1 } = options;
  const settings = { numOfMnodes: dnodes, balance: 0 };
  const cluster = await startCluster({ ...options, hasSlowDisks: true, settings });
  const { first } = cluster;
  const write = async (pod: string, v: number, dnode: LocalDnode = first): Promise<void> =>
    expect(await new ProtocolClient(dnode).write('d', [`m,pod=${pod} v=${v} ${v}`])).toEqual([]);
  const durability = `replica ${dnodes} quorum ${Math.min(dnodes, 2)} wal 2 fsync 0`;
  await sql(first, `create database d keep 36500 vgroups 1 ${durability}`);
  await sql(first, 'create table d.m (ts timestamp, v double) tags (pod nchar(9))');
  await write('old', 0);
  for (const dnode of cluster.dnodes) dnode.syncMs = SYNC_MS;
  return {
    cluster,
    first,
    write,
    /** Begins `later` while the mnode syncs the record of `earlier`. */
    async overlap(earlier: Promise<unknown>, later: () => Promise<unknown>): Promise<void> {
      await Promise.all([earlier, cluster.clock.sleep(HEAD_START_MS).then(later)]);
    },
    /** The tag and the number of rows of each table. */
    async tables(dnode: LocalDnode = first): Promise<string[]> {
      const counts = new Map(
        (await sql(dnode, 'select tbname, count(*) from d.m group by tbname')) as [
          string,
          number,
        ][],
      );
      const all = await sql(dnode, 'select tags tbname, pod from d.m');
      return all.map(([name, pod]) => `${String(pod)} ${counts.get(String(name)) ?? 0}`).toSorted();
    },
  };
}

test.each([[{}], [{ dnodes: 3, level: OLDEST_LEVEL }]])(
  'a series that the last round has created gets no second table, in a cluster with %j',
  async (options) => {
    const { write, overlap, tables } = await open(options);
    await overlap(write('new', 1), () => write('new', 2));
    expect(await tables()).toEqual(['new 2', 'old 1']);
  },
);

test('a series gets the table that a statement is creating, under any name', async () => {
  const { first, write, overlap, tables } = await open();
  await overlap(sql(first, "create table d.t using d.m tags ('new')"), () => write('new', 1));
  expect(await tables()).toEqual(['new 1', 'old 1']);
});

test('a series gets the table that is being undropped', async () => {
  const { first, write, overlap, tables } = await open();
  await sql(first, "insert into d.t using d.m tags ('new') values (5000, 5)");
  await sql(first, 'drop table d.t');
  await overlap(sql(first, 'undrop table d.t'), () => write('new', 1));
  expect(await tables()).toEqual(['new 2', 'old 1']);
});

test('a series whose table is being dropped gets a new one', async () => {
  const { first, write, overlap, tables } = await open();
  await sql(first, "insert into d.t using d.m tags ('new') values (5000, 5)");
  await overlap(sql(first, 'drop table d.t'), () => write('new', 1));
  expect(await tables()).toEqual(['new 1', 'old 1']);
});

test('a series whose record is rolled back gets one table from the next leader', async () => {
  const { cluster, first, write, tables } = await open({ dnodes: 3 });
  const others = cluster.dnodes.slice(1);
  // A table that is named needs no search, which the isolated leader could not make.
  for (const other of others) cluster.cut(first, other);
  const lost = first.sql("create table d.t using d.m tags ('new')");
  await until(() => write('new', 1, others[0]));
  expect(await lost).toMatchObject({ status: 'error' });
  for (const other of others) cluster.heal(first, other);
  await until(() => write('new', 2));
  expect(await tables()).toEqual(['new 2', 'old 1']);
});
