/** `verify backup` reads the backup that was meant, with all that its restore needs. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { objectsIn } from './backup-setup.ts';
import { TABLES, openSite } from './direct-setup.ts';

test('it takes the newest backup, or the one with the id', async () => {
  const { run, column, refusal, target } = await openSite();
  await run(...TABLES, 'backup database d');
  const catalog = objectsIn(target).find((name) => name.includes('-catalog'))!;
  await run('drop table a', 'backup database d');
  rmSync(catalog);
  const [older] = await column('show backups');
  expect(await refusal('verify backup')).toBe('accepted');
  expect(await refusal(`verify backup '${String(older)}'`)).toContain('is missing');
  expect(await refusal("verify backup 'nosuch'")).toContain('has no backup nosuch');
});

test('damaged users fail it, and the restore of the cluster leaves nothing', async () => {
  const { run, refusal, target } = await openSite();
  await run(...TABLES, 'backup cluster', 'drop database d');
  const users = objectsIn(target).find((name) => name.endsWith('.users'))!;
  writeFileSync(users, readFileSync(users).toReversed());
  for (const text of ['verify backup', 'restore cluster'])
    expect(await refusal(text), text).toContain('.users has a wrong checksum');
  expect(await run('show databases')).toEqual([]);
});
