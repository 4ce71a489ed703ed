/** What the next mnode leader does with a restore that a crash has interrupted. */
import { DirectServer, copyFiles } from '@tdnode/testcluster';
import type { MemoryFileSystem } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { TABLES, before, openSite } from './direct-setup.ts';

/** Returns the server after that many crashes, each just before the restored table would appear. */
async function afterCrashes(crashes: number) {
  const site = await openSite();
  let { server } = site;
  let disk: MemoryFileSystem | undefined;
  const job = async () => (await server.sql('show jobs')).at(-1)!.join(' ');
  await site.run(...TABLES, 'backup database d');
  before('finish', async () => (disk = copyFiles(server.dnode.fs)), crashes);
  await site.run('restore table n as x');
  onTestFinished(() => server.close());
  for (let i = 0; i < crashes; i++) {
    await server.close();
    const settings = { backupTarget: `file://${site.target}`, walLevel: 2, fsync: 0 };
    server = await DirectServer.open(disk!, site.clock, settings);
    await server.advanceUntil(1000, async () => / (done|failed) /u.test(await job()));
  }
  return { server, job };
}

test('it is run again in the database of its session, and a finished job is not', async () => {
  const { server, job } = await afterCrashes(2);
  expect(await job()).toMatch(/restore table .* done /u);
  expect(await server.sql('select v from x')).toEqual([[3]]);
  expect(await server.sql('show jobs')).toHaveLength(2);
  expect(await server.sql('show backups')).toHaveLength(1);
});

test('it fails after the third interruption, and leaves no table', async () => {
  const { server, job } = await afterCrashes(3);
  expect(await job()).toMatch(/ failed .*stopped 3 times/u);
  expect(await server.sql("show tables like 'x'")).toEqual([]);
});
