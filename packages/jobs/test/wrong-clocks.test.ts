/** Backups and restores when a clock is wrong for a while. */
import { Repository } from '@tdnode/backup-store';
import { contentsOf, createMeters, sql } from '@tdnode/testkit';
import { expect, test, vi } from 'vitest';
import { ARCHIVING, clock, clusterWith, instant, newTarget } from './backup-setup.ts';

const MINUTE = 60_000;
const ERRORS_MS = [2 * MINUTE, -2 * MINUTE, 400 * 24 * 60 * MINUTE];
/** `t0` and `t7` are in different vgroups. */
const TABLES = 8;

async function open(settings = {}, dnodes = 1) {
  const target = newTarget();
  const cluster = await clusterWith(dnodes, target, { backupKeep: 0, ...settings });
  const { first } = cluster;
  await sql(first, 'create database d');
  await createMeters(first, 'd', TABLES);
  let time = Math.floor(clock.now()) - 60 * MINUTE;
  return {
    cluster,
    first,
    target,
    write: (table) => sql(first, `insert into d.${table} (ts, v) values (${time++}, 1)`),
    async withClockOff(errorMs, work) {
      first.clockAheadMs = errorMs;
      await work();
      await cluster.advance(2000);
      first.clockAheadMs = 0;
    },
    async expectRestored(clause, wanted) {
      const [row] = await sql(first, `restore database d as back ${clause}`);
      expect(await contentsOf(first, 'back')).toEqual(wanted ?? (await contentsOf(first, 'd')));
      await sql(first, 'drop database back');
      return row.join(' ');
    },
  };
}

test.each(ERRORS_MS)(
  "'latest' has all rows and columns after an error of %i ms",
  async (errorMs) => {
    const { first, write, withClockOff, expectRestored } = await open(ARCHIVING);
    await sql(first, 'backup database d');
    await withClockOff(errorMs, async () => {
      await write('t0');
      await sql(first, 'create table d.new using d.meters tags (9)');
    });
    await sql(first, 'alter stable d.meters add column w int');
    for (const table of ['t0', 't7', 'new']) await write(table);
    expect(await expectRestored("until 'latest'")).not.toMatch(/later|missing/u);
    await withClockOff(errorMs, () => sql(first, 'backup database d'));
    await write('t0');
    expect(await expectRestored("until 'latest'")).not.toMatch(/later|missing/u);
  },
);

test("'latest' of a dropped database has the rows of a host whose clock is ahead", async () => {
  const { cluster, first, write, expectRestored } = await open(ARCHIVING, 2);
  await sql(first, 'backup database d');
  for (const dnode of cluster.dnodes.slice(1)) dnode.clockAheadMs = 90_000;
  for (const table of ['t0', 't7']) await write(table);
  const wanted = await contentsOf(first, 'd');
  await sql(first, 'drop database d');
  await expectRestored("until 'latest'", wanted);
});

test('a time after the clock was set back has the rows up to it', async () => {
  const { cluster, first, write, withClockOff, expectRestored } = await open(ARCHIVING);
  await sql(first, 'backup database d');
  await withClockOff(2 * MINUTE, async () => {});
  await cluster.advance(2000);
  await write('t7');
  const [wanted, time] = [await contentsOf(first, 'd'), await instant()];
  await write('t7');
  await expectRestored(`until '${time}'`, wanted);
});

test.each(ERRORS_MS)('the last backup is the newest after an error of %i ms', async (errorMs) => {
  const { cluster, first, write, withClockOff, expectRestored } = await open();
  await sql(first, 'backup database d');
  await write('t0');
  await withClockOff(errorMs, () => sql(first, 'backup database d'));
  await expectRestored('');
  await first.kill();
  await first.start();
  await cluster.untilReady(first);
  await write('t0');
  await sql(first, 'backup database d');
  expect(await expectRestored('')).not.toContain('later backup');
});

test('a new cluster gets a database that was created after the clock was set back', async () => {
  const { first, target, withClockOff } = await open(ARCHIVING);
  await withClockOff(2 * MINUTE, () => sql(first, 'backup cluster'));
  await withClockOff(MINUTE, () => sql(first, 'create database e'));
  await sql(first, 'backup database e');
  await first.kill();
  const other = (await clusterWith(1, target)).first;
  await sql(other, "restore cluster until 'latest'");
  expect((await sql(other, 'show databases')).map(([name]) => name).toSorted()).toEqual(['d', 'e']);
});

test("'latest' ends before a column that was widened during the last step", async () => {
  const { first, write } = await open({ ...ARCHIVING, backupWalInterval: 3600 });
  await sql(first, 'backup database d');
  await sql(first, 'create table d.new using d.meters tags (9)');
  await write('t0');
  const wanted = await contentsOf(first, 'd');
  const { putBytes } = Repository.prototype;
  const put = vi.spyOn(Repository.prototype, 'putBytes');
  // A step stores the mnode's records before it reads the vgroups.
  put.mockImplementation(async function (key, bytes) {
    if (key.endsWith('.wal')) {
      put.mockRestore();
      await sql(first, 'alter stable d.meters modify column v double');
      await sql(first, 'insert into d.t0 values (now, 0.5)');
    }
    return putBytes.call(this, key, bytes);
  });
  await sql(first, "restore database d as back until 'latest'");
  expect(await sql(first, 'select max(v), min(v) from d.t0')).toEqual([[1, 0.5]]);
  expect(await contentsOf(first, 'back')).toEqual(wanted);
});
