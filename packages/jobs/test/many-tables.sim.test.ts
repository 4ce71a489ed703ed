/** No statement puts a database's whole list of tables into one record or one message. */
import { Sdb } from '@tdnode/mnode';
import { startCluster } from '@tdnode/testcluster';
import { endPoint, isFull, objectsOf, sql, until } from '@tdnode/testkit';
import { visitIntactRecords } from '@tdnode/wal';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ARCHIVING, clock, instant, newTarget } from './backup-setup.ts';
import { TABLES, before, openSite } from './direct-setup.ts';

/** Their names take 5 MiB or, in the full run, more than a replication frame. */
const COUNT = isFull ? 270_000 : 27_000;
const PER_STATEMENT = 3000;
/** The size of one part of a batch. */
const MAX_RECORD_BYTES = 4 * 1024 * 1024;

const nameOf = (n) => `${'n'.repeat(175)}${1e6 + n}`;

/** The mnode is on the first dnode, and the vnodes are on the others. */
async function clusterOf(dnodes, settings) {
  const common = { numOfMnodes: 1, balance: 0, sqlDialect: 3, ...settings };
  const backupTarget = `file://${newTarget()}`;
  const cluster = await startCluster({
    dnodes: 0,
    clock,
    settings: { ...common, backupTarget },
  });
  await cluster.join({ role: 1 });
  for (let i = 1; i < dnodes; i++) await cluster.join();
  return cluster;
}

async function createTables(dnode, count = COUNT) {
  await sql(dnode, 'create database d vgroups 1');
  await sql(dnode, 'create stable d.s (ts timestamp, v int) tags (k int)');
  for (let from = 0; from < count; from += PER_STATEMENT) {
    const numbers = Array.from({ length: Math.min(count, PER_STATEMENT) }, (_, i) => from + i);
    const tables = numbers.map((n) => `d.${nameOf(n)} using d.s tags (${n})`);
    await sql(dnode, `create table ${tables.join(' ')}`);
  }
  for (const n of [0, count - 1]) await sql(dnode, `insert into d.${nameOf(n)} values (now, ${n})`);
}

async function expectWhole(dnode, supertable, count = COUNT) {
  const tags = `select count(*), sum(k) from (select tags k from ${supertable})`;
  expect(await sql(dnode, tags)).toEqual([[count, (count * (count - 1)) / 2]]);
  expect(await sql(dnode, `select k, v from ${supertable} order by k`)).toEqual([
    [0, 0],
    [count - 1, count - 1],
  ]);
}

function largestRecordOf({ fs }) {
  let largest = 0;
  visitIntactRecords(fs, '/data/mnode/wal', ({ payload }) => {
    largest = Math.max(largest, payload.length);
  });
  return largest;
}

async function dropDnodeOf(cluster, db) {
  const [{ v1_dnode: id }] = await objectsOf(cluster.first, `show ${db}.vgroups`);
  const leaving = cluster.dnodes[id - 1];
  await sql(cluster.first, `drop database ${db}`);
  await sql(cluster.first, `drop dnode '${endPoint(leaving)}'`);
  await until(async () => (await cluster.stateOf(leaving)) === undefined);
}

test('a backup of many tables is restored, whole and as a supertable', async () => {
  const { first } = await clusterOf(2, ARCHIVING);
  await createTables(first);
  await sql(first, `alter table d.${nameOf(COUNT - 1)} comment 'the last'`);
  await sql(first, 'backup database d');
  await sql(first, 'restore database d as e');
  await sql(first, 'restore stable d.s as s2');
  expect(largestRecordOf(first)).toBeLessThan(MAX_RECORD_BYTES);
  // The replay of the WAL must publish the same tables.
  await first.kill();
  await first.startServing();
  for (const supertable of ['d.s', 'e.s', 'd.s2']) await expectWhole(first, supertable);
  const [[, definition]] = await sql(first, `show create table e.${nameOf(COUNT - 1)}`);
  expect(definition).toContain('the last');
}, 600_000);

test('a dropped database with many tables moves with drop dnode', async () => {
  const cluster = await clusterOf(3, ARCHIVING);
  await createTables(cluster.first);
  await dropDnodeOf(cluster, 'd');
  await sql(cluster.first, 'undrop database d');
  expect(largestRecordOf(cluster.first)).toBeLessThan(MAX_RECORD_BYTES);
  await expectWhole(cluster.first, 'd.s');
}, 600_000);

test('a lost vgroup with many tables is restored, also after its drop, and is split', async () => {
  const cluster = await clusterOf(4);
  const { first } = cluster;
  const loseVgroup = async () => {
    await sql(first, 'backup database d');
    const [vgroup] = await objectsOf(first, 'show d.vgroups');
    const host = cluster.dnodes[vgroup.v1_dnode - 1];
    await host.kill();
    await cluster.advanceUntil(
      1000,
      async () => (await cluster.stateOf(host))?.status === 'offline',
    );
    return String(Object.values(vgroup)[0]);
  };
  await createTables(first);
  await sql(first, `restore vgroup ${await loseVgroup()}`);
  const dropped = await loseVgroup();
  await sql(first, `drop vgroup ${dropped}`);
  await sql(first, `restore vgroup ${dropped}`);
  await sql(first, 'alter database d vgroups 2');
  expect(await sql(first, 'show d.vgroups')).toHaveLength(2);
  await expectWhole(first, 'd.s');
}, 600_000);

test('a dropped database keeps its rollup through drop dnode, and is restored', async () => {
  const cluster = await clusterOf(3, {});
  const { first } = cluster;
  await createTables(first, 4);
  await sql(first, 'create tsma hourly on d.s function(sum(v)) interval(1h)');
  await dropDnodeOf(cluster, 'd');
  await sql(first, 'undrop database d');
  await sql(first, 'backup database d');
  await sql(first, 'restore database d as e');
  for (const db of ['d', 'e']) {
    expect(await sql(first, `show ${db}.tsmas`)).toHaveLength(1);
    await expectWhole(first, `${db}.s`, 4);
  }
});

test('a batch in parts reaches a restore through the WAL archive', async () => {
  const { first } = await clusterOf(2, ARCHIVING);
  await createTables(first, 4);
  await sql(first, 'backup database d');
  // Statements need millions of tables for a batch in parts, so the test logs one itself.
  const { mnode } = first.core.dnode;
  const [{ uid }] = await mnode.tables('d', [nameOf(0)]);
  const comments = ['x'.repeat(MAX_RECORD_BYTES), 'the last'];
  const propose = vi.spyOn(Sdb.prototype, 'proposeAndAwaitOutcome');
  onTestFinished(() => propose.mockRestore());
  await sql(first, `alter table d.${nameOf(0)} comment 'the first'`);
  const sdb = propose.mock.contexts[0];
  await sdb.propose(comments.map((comment) => ({ kind: 'setComment', db: 'd', uid, comment })));
  await sql(first, `restore database d as e until '${await instant()}'`);
  const [[, definition]] = await sql(first, `show create table e.${nameOf(0)}`);
  expect(definition).toContain('the last');
});

test.each([
  'create table m2_a (ts timestamp, v int)',
  'create stable m2_a (ts timestamp, v int) tags (g int)',
  'create view m2_a as select ts from n',
])('a restore fails and leaves nothing after: %s', async (statement) => {
  const { run, column, refusal } = await openSite();
  await run(...TABLES, 'backup database d');
  before('finish', () => run(statement));
  expect(await refusal('restore stable m as m2')).toContain('m2_a exists');
  expect(await refusal('select * from m2_b')).toContain('no table d.m2_b');
  await run('restore stable m as m3');
  expect(await column('select v from m3 order by v')).toEqual([1, 2]);
});
