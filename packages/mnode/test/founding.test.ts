/** The first start of a cluster, which a crash can cut short at any step. */
import { DirectServer, copyFiles } from '@tdnode/testcluster';
import { FaultyFileSystem, ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { readLoneCluster } from '../src/index.ts';

async function settingsOn(fs): Promise<unknown[][]> {
  const server = await DirectServer.open(fs, new ManualClock());
  try {
    return await server.sql('show cluster settings');
  } finally {
    await server.close();
  }
}

test('a new cluster is never taken for an upgraded one', async () => {
  const disk = new MemoryFileSystem();
  // A server also asks its disk in memory for these.
  const { lister, capacity } = disk;
  const watched = Object.assign(new FaultyFileSystem(disk), { lister, capacity });
  const crashes: MemoryFileSystem[] = [];
  watched.onOperation = (operation, path) => {
    if (operation === 'write' && path.includes('/mnode/wal/')) crashes.push(copyFiles(disk));
  };
  const settings = await settingsOn(watched);
  expect(settings).toContainEqual(expect.arrayContaining(['autoSplit', '1']));
  expect(crashes.length).toBeGreaterThan(2);
  for (const crashed of crashes) expect(await settingsOn(crashed)).toEqual(settings);
});

test('a new cluster has no user data, so its dnode may leave it for another', async () => {
  const disk = new MemoryFileSystem();
  await settingsOn(disk);
  expect(readLoneCluster(disk, '/data/mnode')).toMatchObject({ userData: undefined });
});
