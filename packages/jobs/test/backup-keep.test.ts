/** `backupKeep` removes only what no restore within that time needs. */
import { rmSync, writeFileSync } from 'node:fs';
import { MS_PER_DAY } from '@tdnode/common';
import { expect, test } from 'vitest';
import { ARCHIVING, objectsIn } from './backup-setup.ts';
import { TABLES, openSite } from './direct-setup.ts';

async function open(settings: object = { backupKeep: '10d' }) {
  const site = await openSite(settings);
  const { run, clock } = site;
  await run(...TABLES);
  const startedAt = clock.now();
  const onDay = (day: number, ...statements: string[]): Promise<unknown[][]> => {
    clock.advance(Math.max(0, startedAt + day * MS_PER_DAY - clock.now()));
    return run(...statements);
  };
  /** The days on which a database's backups were taken. */
  const days = async (db = 'd'): Promise<number[]> =>
    (await run('show backups'))
      .filter((row) => row[1] === db)
      .map((row) => Math.round((Number(row[3]) - startedAt) / MS_PER_DAY));
  return { ...site, onDay, days };
}

test('the last backup before that time stays, and restores', async () => {
  const { run, column, onDay, days } = await open();
  for (const day of [0, 5, 14])
    await onDay(day, `insert into n values (now, ${day})`, 'backup database d');
  expect(await days()).toEqual([0, 5, 14]);
  await onDay(16, 'backup database d');
  expect(await days()).toEqual([5, 14, 16]);
  const [id] = await column('show backups');
  await run(`restore database d as e from '${String(id)}'`);
  expect(await column('select v from e.n')).toEqual([3, 0, 5]);
});

test('by default, every backup stays', async () => {
  const { onDay, days } = await open({});
  for (const day of [0, 1, 900]) await onDay(day, 'backup database d');
  expect(await days()).toEqual([0, 1, 900]);
});

test('a dropped database keeps its last backup', async () => {
  const { run, column, onDay, days } = await open();
  await run('backup cluster');
  await onDay(1, 'backup cluster', 'drop database d', 'purge dropped');
  for (const day of [30, 60]) await onDay(day, 'backup cluster');
  expect(await days()).toEqual([1]);
  await run('restore database d');
  expect(await column('select v from m order by v')).toEqual([1, 2]);
});

test('backups of one database leave the last cluster backup restorable', async () => {
  const { run, column, onDay, days } = await open();
  await run('backup cluster');
  for (const day of [1, 20, 40])
    await onDay(day, 'delete from n where ts < now', 'backup database d');
  expect(await days()).toEqual([0, 20, 40]);
  await run('drop database d', 'restore cluster');
  expect(await column('select v from n')).toEqual([3]);
});

test('a time between two kept backups is restored from the archive', async () => {
  const { run, column, clock, onDay, days } = await open({ backupKeep: '10d', ...ARCHIVING });
  await run('backup database d');
  await onDay(1, 'insert into n values (now, 4)', 'backup database d');
  await onDay(3, 'insert into n values (now, 5)');
  const time = clock.now();
  await onDay(4, 'delete from n where ts < now');
  await onDay(12, 'backup database d');
  expect(await days()).toEqual([1, 12]);
  await run(`restore database d as e until ${time}`);
  expect(await column('select v from e.n')).toEqual([3, 4, 5]);
});

test('a damaged manifest stops the pruning, but not the backup', async () => {
  const { server, target, onDay, days } = await open();
  for (const day of [0, 1]) await onDay(day, 'backup database d');
  const damaged = `${target}/databases/d/damaged.json`;
  writeFileSync(damaged, '{');
  const before = objectsIn(target);
  await onDay(30, 'backup database d');
  expect(objectsIn(target)).toEqual(expect.arrayContaining(before));
  expect(server.dnode.log.text).toContain('old backups of d were not removed');
  rmSync(damaged);
  expect(await days()).toEqual([0, 1, 30]);
});
