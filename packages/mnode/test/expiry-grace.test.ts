/** The mnode's orders to remove expired rows, and what stays although it is old. */
import { MS_PER_DAY } from '@tdnode/common';
import { startCluster } from '@tdnode/testcluster';
import { sql } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { openSite } from './direct-setup.ts';

const HOUR_MS = 3_600_000;

async function open(settings = {}) {
  const site = await openSite('days 1', settings);
  const { server, run } = site;
  await run('insert into a (ts, v) values (now - 50d, 0)');
  const passHours = async (hours: number): Promise<void> => {
    for (let i = 0; i < 4; i++) {
      await run('flush database d');
      await server.advance((hours * HOUR_MS) / 4);
    }
    await run('compact database d');
  };
  return { ...site, passHours };
}

test.each([
  ['database d', 23, [0, 1]],
  ['database d', 96, [1]],
  ['stable m', 23, [0, 1]],
  ['stable m', 96, [1]],
])('a longer keep of %s after %i hours finds %j', async (owner, hours, values) => {
  const { run, column, passHours } = await open();
  await run(`alter ${owner} keep 10`);
  await passHours(hours);
  await run(`alter ${owner} keep 100`);
  expect(await column('select v from a')).toEqual(values);
});

test('the keep of a supertable touches no other, and outlasts the keep of another', async () => {
  const { run, column, passHours } = await open();
  for (const name of ['k', 'l'])
    await run(
      `create table ${name} (ts timestamp, v int) tags (g int)`,
      `insert into ${name}1 using ${name} tags (1) values (now - 50d, 5)`,
    );
  await run('alter stable m keep 10', 'alter stable k keep 90');
  await passHours(96);
  await run('alter stable m keep 100');
  expect(await column('select v from a')).toEqual([1]);
  expect([await column('select v from k'), await column('select v from l')]).toEqual([[5], [5]]);
});

test("a supertable's keep is from a day to its database's", async () => {
  const { refusal } = await openSite('keep 30');
  for (const days of [0, 31])
    expect(await refusal(`alter stable m keep ${days}`)).toContain('from 1 to 30 days');
  for (const days of [1, 30]) expect(await refusal(`alter stable m keep ${days}`)).toBe('accepted');
});

test('altering one option of retention leaves the others', async () => {
  const { server, run, column } = await openSite(
    'keep 5000 expire_tables 1 wal_retention_period 600 wal_retention_size 2048',
  );
  await run('alter database d wal_retention_period 900', 'alter database d update 1');
  const [text] = await column('show create database d', 1);
  for (const option of [/EXPIRE_TABLES 1/u, /PERIOD 900/u, /SIZE 2048/u])
    expect(text).toMatch(option);
  expect(String(await server.sql('show databases'))).toContain('5000,5000,5000');
});

test('a ttl spares the result of a continuous query, its source, and a later table of its name', async () => {
  const { server, clock, run, column } = await openSite();
  await run('create table r as select sum(v) from a interval(1d)');
  await run('create table c using m tags (3) ttl 1', 'drop table c');
  await run('create table c using m tags (3)');
  await run('alter table a ttl 1', 'alter table b ttl 1', 'alter table r ttl 1');
  clock.advance(3 * MS_PER_DAY);
  await server.advanceUntil(HOUR_MS, async () => !(await column('show tables')).includes('b'));
  expect((await column('show tables')).toSorted()).toEqual(['a', 'c', 'r']);
});

test('a full disk ends the grace period, but only while its dnode is online', async () => {
  const settings = { numOfMnodes: 1, dropGrace: 3600 };
  const cluster = await startCluster({ dnodes: 3, settings });
  const [first, , third] = cluster.dnodes;
  await sql(first, 'create database d replica 3');
  await sql(first, 'create table d.t (ts timestamp, v int)');
  const { vnodes } = first.core.dnode;
  let lastGraceMs: number | undefined;
  vnodes.removeExpired = async ({ graceMs }) => void (lastGraceMs = graceMs);
  const untilGrace = (ms: number) => cluster.advanceUntil(5000, () => lastGraceMs === ms);

  await untilGrace(HOUR_MS);
  third.fs.free = 0;
  await untilGrace(0);
  await third.kill();
  await untilGrace(HOUR_MS);
  expect(await cluster.stateOf(third)).toMatchObject({ status: 'offline' });
});
