import { statfsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { readDiskSpace } from './disk-space.ts';

const here = import.meta.dirname;
const missing = `${here}/missing`;

test('a file system is counted once, and a missing folder is skipped', async () => {
  const { blocks, bsize } = statfsSync(here);
  const space = await readDiskSpace([here, `${here}/..`, missing]);
  expect(space.totalBytes).toBe(blocks * bsize);
  expect(space.freeBytes).toBe(space.mostFreeBytes);
});

test('rejects if every folder fails', async () => {
  await expect(readDiskSpace([missing])).rejects.toThrow('ENOENT');
});
