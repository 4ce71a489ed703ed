/** Encrypted backups, in a folder that already has an unencrypted one. */
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { startDnode, type LocalDnode } from '@tdnode/testcluster';
import { FastClock, refusal, sql, temporaryFolder } from '@tdnode/testkit';
import { expect, test } from 'vitest';

test('backups and WAL are encrypted, and restore only with their key', async () => {
  const folder = temporaryFolder('encryption');
  const target = `${folder}/target`;
  mkdirSync(target);
  const [key, otherKey] = [randomBytes(32).toString('hex'), randomBytes(32).toString('hex')];
  writeFileSync(`${folder}/key`, key);
  writeFileSync(`${folder}/other`, otherKey);
  const files = (): string[] =>
    readdirSync(target, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => `${parentPath}/${name}`);
  const clock = new FastClock();
  const start = (settings: object): Promise<LocalDnode> =>
    startDnode({ backupTarget: `file://${target}`, ...settings }, clock);

  const dnode = await start({ backupWal: 1 });
  await sql(dnode, 'create database d');
  await sql(dnode, 'create table d.visible (ts timestamp, v int)');
  await sql(dnode, 'insert into d.visible values (now - 1m, 1)');
  await sql(dnode, "create user ann pass 'secret'");
  await sql(dnode, 'backup cluster');
  const plainId = String((await sql(dnode, 'show backups'))[0]![0]);
  await dnode.stop();
  const plain = files();
  dnode.change({ backupKeyFile: `${folder}/key` });
  await dnode.startServing();
  await sql(dnode, 'backup cluster');
  await sql(dnode, 'insert into d.visible values (now, 2)');
  await sql(dnode, 'drop database d');
  const result = async (text: string): Promise<string> => String(await sql(dnode, text));
  for (const text of ['verify backup', "restore database d as recent until 'latest'"])
    expect(await result(text)).not.toContain('encrypted');
  await sql(dnode, 'drop user ann');
  await sql(dnode, 'alter cluster backupWal 0');
  for (const text of [
    'verify backup',
    'restore database d as old from',
    'restore table d.visible as part.t from',
    'restore cluster from',
  ])
    expect(await result(`${text} '${plainId}'`)).toMatch(/warning: \d+ objects are not encrypted/u);
  expect(await result('show users')).not.toContain('ann');
  expect(await result(`restore users from '${plainId}'`)).toMatch(/not encrypted.*: ann$/u);
  expect(await result('show users')).toContain('ann');
  expect(await sql(dnode, 'select v from old.visible')).toEqual([[1]]);
  const variables = JSON.stringify(await sql(dnode, 'show variables'));
  await dnode.stop();
  expect(variables + dnode.log.text).not.toContain(key);

  const all = files();
  for (const file of all.filter((one) => !plain.includes(one)))
    expect(readFileSync(file, 'latin1')).not.toMatch(/visible|crc32|root/);
  for (const [fault, settings] of [
    ['missing', {}],
    ['wrong', { backupKeyFile: `${folder}/other` }],
  ] as const) {
    const other = await start({ ...settings, backupKeep: 1 });
    for (const statement of [
      'restore database d',
      'restore cluster',
      'verify backup',
      'backup cluster',
    ])
      expect(await refusal(other, statement)).toContain(`the backup key is ${fault}`);
    await other.stop();
    expect(other.log.text).not.toContain(otherKey);
  }
  expect(files()).toEqual(all);

  for (const file of plain) rmSync(file, { force: true });
  const last = await start({ backupKeyFile: `${folder}/key` });
  await sql(last, 'verify backup');
  await sql(last, "restore database d until 'latest'");
  expect(await sql(last, 'select v from d.visible')).toEqual([[1], [2]]);
});
