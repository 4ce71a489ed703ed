/** When the engine removes an unfinished vnode. */
import { silentLogger } from '@tdnode/common';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { metersConfig } from '../fixtures/meters.ts';
import { EngineImages } from './engine-images.ts';

const IDLE_MS = 600_000;
const FILE = { name: 'tsdb/manifest', size: 2 };

test('a seed is removed ten minutes after its last call, or on request', async () => {
  const [fs, clock] = [new MemoryFileSystem(), new ManualClock()];
  const images = new EngineImages({
    disks: { forSeed: () => ({ fs, dataDir: '/data', keepDropped: false }) },
    files: { fs, clock, logger: silentLogger },
  } as never);
  const { beginSeed, writeSeed, discardSeed } = images.handlers();
  const write = async (vgId: number) =>
    writeSeed({ vgId, file: FILE, offset: 0, bytes: Uint8Array.of(1) } as never);
  const seedsAfter = (ms: number): string[] => {
    clock.advance(ms);
    images.expire(clock.monotonic());
    return fs.list('/data/vnode').toSorted();
  };
  for (const vgId of [2, 3, 4]) await beginSeed({ vgId, options: metersConfig().options } as never);
  await discardSeed({ vgId: 4 } as never);
  expect(seedsAfter(IDLE_MS - 1)).toEqual(['vnode2.seed', 'vnode3.seed']);
  await write(2);
  expect(seedsAfter(1)).toEqual(['vnode2.seed']);
  await expect(write(3)).rejects.toMatchObject({ detail: expect.stringContaining('was removed') });
  expect(seedsAfter(IDLE_MS - 2)).toEqual(['vnode2.seed']);
  expect(seedsAfter(1)).toEqual([]);
});
