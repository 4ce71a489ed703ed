import { MemoryFileSystem, SlowDisk, type SlowDiskOptions } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { CopyPrefetch, type NextRead } from './copy-prefetch.ts';

const MIB = 1 << 20;
const FILE_BYTES = 12 * MIB;
const PIECE_BYTES = 300_000;

function coldDisk(options?: SlowDiskOptions): SlowDisk {
  const disk = new SlowDisk(new MemoryFileSystem(), options);
  const handle = disk.fs.open('/a', 'create');
  handle.write(new Uint8Array(FILE_BYTES), 0);
  handle.close();
  disk.evictAll();
  return disk;
}

function pieceAt(position: number): NextRead {
  const length = Math.min(PIECE_BYTES, FILE_BYTES - position);
  return { path: '/a', position, length, fileBytes: FILE_BYTES };
}

function read({ fs }: SlowDisk, { path, position, length }: NextRead): void {
  const handle = fs.open(path, 'read');
  handle.read(new Uint8Array(length), position);
  handle.close();
}

function copyPiece(disk: SlowDisk, prefetch: CopyPrefetch, position: number): void {
  while (!prefetch.mayRead(pieceAt(position))) expect(disk.finishLoads()).toBe(true);
  read(disk, pieceAt(position));
  prefetch.pass();
}

const POSITIONS = Array.from({ length: FILE_BYTES / PIECE_BYTES + 1 }, (_, i) => i * PIECE_BYTES);

test.each([true, false])('a copy loads each byte once (the system tells: %s)', (tellsCached) => {
  const disk = coldDisk({ tellsCached });
  const prefetch = new CopyPrefetch(disk.fs.loads, () => {});
  for (const position of POSITIONS) copyPiece(disk, prefetch, position);
  expect(disk.blockingReads).toEqual([]);
  expect(disk.diskBytes).toBe(FILE_BYTES);
  expect(disk.waits).toBeLessThanOrEqual(4);
});

test('a copy evicts what it has loaded, and nothing else', () => {
  const disk = coldDisk();
  read(disk, { ...pieceAt(2 * MIB), length: MIB });
  const prefetch = new CopyPrefetch(disk.fs.loads, () => {});
  for (const position of POSITIONS) {
    copyPiece(disk, prefetch, position);
    expect(disk.cachedBytes('/a')).toBeLessThanOrEqual(6 * MIB);
  }
  prefetch.close();
  expect(disk.cachedBytes('/a')).toBe(MIB);
  expect(disk.fs.loads.coldReaders.background).toBe(0);
});

test('cached bytes of an opened file are allowed at once', () => {
  const disk = coldDisk();
  read(disk, pieceAt(0));
  expect(new CopyPrefetch(disk.fs.loads, () => {}).mayRead(pieceAt(0))).toBe(true);
  expect(disk.finishLoads()).toBe(false);
});

test('a copy may repeat and skip parts', () => {
  const disk = coldDisk();
  const prefetch = new CopyPrefetch(disk.fs.loads, () => {});
  for (const i of [0, 1, 1, 2, 0, 30, 31, 3, 4, 40]) copyPiece(disk, prefetch, POSITIONS[i]!);
  expect(disk.blockingReads).toEqual([]);
});

test('a copy loads again what another one has evicted', () => {
  const disk = coldDisk();
  const copies = [0, 1].map(() => new CopyPrefetch(disk.fs.loads, () => {}));
  for (const position of POSITIONS) for (const copy of copies) copyPiece(disk, copy, position);
  expect(disk.blockingReads).toEqual([]);
});

test('bytes that no load brings are read all the same', () => {
  const disk = coldDisk();
  disk.uncached = (ranges) => [...ranges];
  const prefetch = new CopyPrefetch(disk.fs.loads, () => {});
  const answers = [0, 1, 2].map(() => {
    const mayRead = prefetch.mayRead(pieceAt(0));
    while (disk.finishLoads());
    return mayRead;
  });
  expect(answers).toEqual([false, false, true]);
});

test('a waiting copy is resumed once, and not after it is closed', () => {
  const disk = coldDisk();
  let calls = 0;
  const prefetch = new CopyPrefetch(disk.fs.loads, () => calls++);
  expect([prefetch.mayRead(pieceAt(0)), prefetch.mayRead(pieceAt(0))]).toEqual([false, false]);
  while (disk.finishLoads());
  expect(calls).toBe(1);
  expect(prefetch.mayRead(pieceAt(10 * MIB))).toBe(false);
  prefetch.close();
  while (disk.finishLoads());
  expect(calls).toBe(1);
});
