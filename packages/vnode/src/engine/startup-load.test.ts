import type { VgId } from '@tdnode/common';
import { SlowDisk, type MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { TestCluster } from '../../test/test-cluster.ts';
import { createMeters, metersConfig, submitMeters } from '../fixtures/meters.ts';
import { loadVnodeFiles, type StartingEngine } from './startup-load.ts';

const VG_IDS = Array.from({ length: 12 }, (_, i) => (i + 2) as VgId);

/** A dnode that was killed, with flushed and unflushed rows in each vnode. */
async function stoppedDnode(): Promise<TestCluster> {
  const cluster = new TestCluster();
  const { client } = await cluster.start(1);
  for (const vgId of VG_IDS) {
    const insert = (at: number) =>
      cluster.wait(
        client.vnodes.write(vgId, 'submit', submitMeters([{ uid: 7, rows: [[at, 1]] }])),
      );
    await cluster.wait(client.create(metersConfig({}, vgId)));
    await cluster.wait(client.vnodes.write(vgId, 'change', createMeters([7])));
    await insert(cluster.clock.now());
    await cluster.wait(client.flush(vgId));
    await insert(cluster.clock.now() + 1);
  }
  cluster.kill(1);
  return cluster;
}

function engineOn(files: MemoryFileSystem, disk: SlowDisk): StartingEngine {
  const folders = {
    list: async (folder: string) => files.list(folder),
    sizeOf: async (path: string) => files.readFile(path).length,
  };
  return { fs: disk.fs, folders, dataDirs: ['/data'], index: 0, count: 1 };
}

function coldDisk(files: MemoryFileSystem): SlowDisk {
  const disk = new SlowDisk(files, { isAutomatic: true });
  disk.evictAll();
  return disk;
}

test('a cold start waits for one file, and loads all others that it reads side by side', async () => {
  const cluster = await stoppedDnode();
  const node = cluster.node(1);
  const disk = coldDisk(node.fs);
  await loadVnodeFiles(engineOn(node.fs, disk));
  node.fs = disk.fs as never;
  await cluster.start(1);
  expect(disk.blockingReads).toHaveLength(1);
  expect(disk.requests).toHaveLength(5 * VG_IDS.length - 1);
  expect(disk.waits).toBe(4);
});

test('a cached start loads nothing', async () => {
  const { fs } = (await stoppedDnode()).node(1);
  expect(loadVnodeFiles(engineOn(fs, new SlowDisk(fs)))).toBeUndefined();
});

test('an engine loads only its own vnodes, and skips what is missing', async () => {
  const { fs } = (await stoppedDnode()).node(1);
  fs.unlink('/data/vnode/vnode2/config.json');
  fs.removeFolder('/data/vnode/vnode8/meta');
  const disk = coldDisk(fs);
  await loadVnodeFiles({ ...engineOn(fs, disk), index: 2, count: 6 });
  const vnodes = disk.requests.map(({ path }) => path.split('/')[3]);
  expect(new Set(vnodes)).toEqual(new Set(['vnode2', 'vnode8']));
});

test('a file that exceeds the budget is left out', async () => {
  const { fs } = (await stoppedDnode()).node(1);
  const disk = coldDisk(fs);
  const engine = engineOn(fs, disk);
  const sizeOf = async (path: string): Promise<number> =>
    path.includes('/wal/') ? 2 ** 30 : engine.folders.sizeOf(path);
  await loadVnodeFiles({ ...engine, folders: { ...engine.folders, sizeOf } });
  expect(disk.requests).toHaveLength(4 * VG_IDS.length - 1);
});
