import { Prefetcher } from '@tdnode/common';
import { checksum } from '@tdnode/kernels';
import { MemoryFileSystem, SlowDisk } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { BlockFetcher } from './block-fetcher.ts';
import { PageCache } from './page-cache.ts';

const BLOCK_BYTES = 1024;
const BLOCKS = 2048;
const CRC = checksum(new Uint8Array(BLOCK_BYTES));

/** A file of small blocks of zeros, which counts its reads and the questions about its cache. */
function openFile() {
  const file = {
    path: '/segment',
    cached: true,
    reads: 0,
    checks: 0,
    size: () => BLOCKS * BLOCK_BYTES,
    read(into: Uint8Array) {
      file.reads++;
      return into.fill(0).length;
    },
    isCached() {
      file.checks++;
      return file.cached;
    },
  };
  const fetcher = new BlockFetcher(file, new PageCache());
  const scan = (): number => {
    file.reads = 0;
    for (let block = 0; block < BLOCKS; block++) {
      const extent = { offset: block * BLOCK_BYTES, size: BLOCK_BYTES, crc: CRC };
      fetcher.fetch(extent, extent, true);
    }
    return file.reads;
  };
  return { file, fetcher, scan };
}

function asColdQuery<T>(work: () => T): T {
  const prefetcher = new Prefetcher(new SlowDisk(new MemoryFileSystem()).fs.loads, 'query');
  prefetcher.turnCold();
  prefetcher.enter();
  try {
    return work();
  } finally {
    prefetcher.leave();
  }
}

test('a file that no query has found cold is read ahead without asking the system', () => {
  const { file, scan } = openFile();
  expect(scan()).toBeLessThan(BLOCKS / 50);
  expect(file.checks).toBe(0);
});

test('after a cold query, a file is read ahead again once it is cached', () => {
  const { file, scan } = openFile();
  file.cached = false;
  expect(asColdQuery(scan)).toBe(BLOCKS);
  expect(scan()).toBe(BLOCKS);
  expect(file.checks).toBeLessThan(BLOCKS / 30);

  file.cached = true;
  expect(scan()).toBeLessThan(BLOCKS / 25);
  file.checks = 0;
  expect(scan()).toBeLessThan(BLOCKS / 50);
  expect(file.checks).toBe(0);
});

test('every part of a block is verified, however many were verified before it', () => {
  const { fetcher } = openFile();
  const parts = 20;
  const block = { offset: 0, size: (parts + 1) * BLOCK_BYTES };
  const part = (i: number, crc: number) => ({ offset: i * BLOCK_BYTES, size: BLOCK_BYTES, crc });
  for (let i = 0; i < parts; i++) fetcher.fetch(block, part(i, CRC), true);
  expect(() => fetcher.fetch(block, part(parts, CRC + 1), true)).toThrow('wrong checksum');
});
