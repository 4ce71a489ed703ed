/** Tests that staged files are written in order, resumed and verified. */
import { crc32 } from 'node:zlib';
import { expect, test } from 'vitest';
import { CrashError, FaultyFileSystem, MemoryFileSystem } from '@tdnode/testkit';
import { NoRoomError, diskAccountOf } from '@tdnode/common';
import type { KeptFile, SnapshotFile } from '../driver/state-machine.ts';
import { Staging, isSafeName } from './staging.ts';

const contents = [
  Uint8Array.from({ length: 1000 }, (_, i) => i),
  new Uint8Array(0),
  new Uint8Array(300).fill(7),
];
const files: SnapshotFile[] = contents.map((bytes, i) => ({
  name: `tsdb/${i}.seg`,
  size: bytes.length,
  crc: crc32(bytes),
}));

function fill(staging: Staging, pieceBytes: number, pieces = Infinity): void {
  for (let i = 0; i < pieces; i++) {
    const { next } = staging;
    if (next === undefined) return;
    const { file, offset } = next;
    const piece = contents[file]!.subarray(offset, offset + pieceBytes);
    expect(staging.write(file, offset, piece)).toBe(true);
  }
}

function expectWhole(fs: MemoryFileSystem, staging: Staging): void {
  expect(staging.next).toBeUndefined();
  const staged = staging.staged();
  expect(staged.map(({ name }) => name)).toEqual(files.map(({ name }) => name));
  staged.forEach(({ path }, i) => expect(fs.readFile(path)).toEqual(contents[i]));
}

test('stages files chunk by chunk and ignores chunks out of order', () => {
  const fs = new MemoryFileSystem();
  const staging = new Staging(fs, '/restore', files);
  expect(staging.write(0, 100, new Uint8Array(10))).toBe(false);
  expect(staging.write(2, 0, new Uint8Array(10))).toBe(false);
  expect(staging.write(0, 0, new Uint8Array(1001))).toBe(false);
  fill(staging, 128);
  expectWhole(fs, staging);
  staging.remove();
  expect(fs.exists('/restore')).toBe(false);
  expect(fs.openPaths).toEqual([]);
});

test('resumes where the last attempt stopped', () => {
  const fs = new MemoryFileSystem();
  const first = new Staging(fs, '/restore', files);
  fill(first, 128, 3);
  first.close();
  const second = new Staging(fs, '/restore', files);
  expect(second.next).toEqual({ file: 0, offset: 384, left: 616 });
  fill(second, 500);
  expectWhole(fs, second);
  second.close();
});

test('refetches a file whose sync has failed, although its checksum matches', () => {
  const disk = new MemoryFileSystem();
  const failing = new FaultyFileSystem(disk);
  failing.fail({ operation: 'sync', code: 'EIO' });
  const first = new Staging(failing, '/restore', files);
  expect(() => fill(first, 128)).toThrow('EIO');
  first.close();
  const second = new Staging(disk, '/restore', files);
  fill(second, 128);
  expectWhole(disk.crash({ data: 'drop', names: 'drop' }), second);
});

test('refetches a file that a power failure corrupted', () => {
  const fs = new MemoryFileSystem();
  const first = new Staging(fs, '/restore', files);
  fill(first, 128, 3);
  first.close();
  const part = fs.list('/restore').find((name) => name.endsWith('.part'))!;
  fs.damage(`/restore/${part}`, (bytes) => void bytes.fill(0));
  const second = new Staging(fs, '/restore', files);
  fill(second, 128);
  expectWhole(fs, second);
  second.close();
});

/**
 * Stages the files, killing the process after `operations` disk operations. Returns whether it was
 * killed.
 */
function killedWhileStaging(fs: MemoryFileSystem, operations: number): boolean {
  const faulty = new FaultyFileSystem(fs);
  faulty.stopAfter(operations);
  try {
    fill(new Staging(faulty, '/d/restore', files), 500);
    return false;
  } catch (error) {
    if (error instanceof CrashError) return true;
    throw error;
  }
}

test('files resumed after a kill at any point survive a power failure once installed', () => {
  let kills = 0;
  for (let isKilled = true; isKilled; kills++) {
    const fs = new MemoryFileSystem();
    fs.makeFolder('/d');
    fs.syncAll();
    isKilled = killedWhileStaging(fs, kills);
    const staging = new Staging(fs, '/d/restore', files);
    fill(staging, 500);
    staging.staged().forEach(({ path }, i) => fs.rename(path, `/d/${i}`));
    fs.syncFolder('/d');
    staging.remove();
    const after = fs.crash({ data: 'drop', names: 'drop' });
    contents.forEach((bytes, i) =>
      expect(after.readFile(`/d/${i}`), `kill ${kills}`).toEqual(bytes),
    );
  }
  expect(kills).toBeGreaterThan(3 * contents.length);
});

/** Creates the files in a local store. */
function keptIn(fs: MemoryFileSystem): KeptFile[] {
  fs.makeFolder('/tsdb');
  return files.map((file, i) => {
    const path = `/tsdb/${i}.seg`;
    const handle = fs.open(path, 'create');
    handle.write(contents[i]!, 0);
    handle.close();
    return { ...file, path };
  });
}

test('reuses local files with the same name, size and checksum', () => {
  const fs = new MemoryFileSystem();
  const kept = keptIn(fs);
  const others = [{ ...kept[0]!, crc: 1 }, kept[1]!, kept[2]!];
  const staging = new Staging(fs, '/restore', files, others);
  expect(staging.next).toEqual({ file: 0, offset: 0, left: 1000 });
  for (const { path } of kept) fs.unlink(path); // the store deletes them meanwhile
  fill(staging, 1000, 1);
  expect(staging.next).toBeUndefined();
  expect(staging.check(Infinity)).toEqual([]);
  expectWhole(fs, staging);
  staging.close();
});

test("fetches a corrupt local file and leaves the store's copy unchanged", () => {
  const fs = new MemoryFileSystem();
  const kept = keptIn(fs);
  fs.damage(kept[0]!.path, (bytes) => void (bytes[999]! ^= 1));
  const damaged = fs.readFile(kept[0]!.path);
  const staging = new Staging(fs, '/restore', files, kept);
  expect(staging.next).toBeUndefined();
  expect(staging.check(600)).toEqual([]);
  expect(staging.isChecking).toBe(true);
  expect(staging.check(Infinity)).toEqual([files[0]!.name]);
  expect(staging.next).toEqual({ file: 0, offset: 0, left: 1000 });
  fill(staging, 128);
  expectWhole(fs, staging);
  staging.remove();
  expect(fs.readFile(kept[0]!.path)).toEqual(damaged);
  expect(fs.openPaths).toEqual([]);
});

test('removes the files of another offer', () => {
  const fs = new MemoryFileSystem();
  const first = new Staging(fs, '/restore', files);
  fill(first, 1000);
  first.close();
  const second = new Staging(fs, '/restore', files.slice(2));
  expect(second.next).toBeUndefined();
  expect(fs.list('/restore')).toHaveLength(1);
});

test.each([
  ['tsdb/1-2.seg', true],
  ['manifest', true],
  ['../etc/passwd', false],
  ['/etc/passwd', false],
  ['a/../b', false],
  ['a//b', false],
  ['.hidden', false],
  ['', false],
])('%j is a safe name: %s', (name, isSafe) => {
  expect(isSafeName(name)).toBe(isSafe);
});

test('reserves what is missing before it receives, and gives that back', () => {
  const fs = new MemoryFileSystem();
  const account = diskAccountOf(fs, '/');
  fs.capacity = 1299;
  expect(() => new Staging(fs, '/restore', files)).toThrow(NoRoomError);
  fs.capacity = 1300;
  const first = new Staging(fs, '/restore', files);
  expect(account.roomFor('copy')).toBe(0);
  fill(first, 100, 4);
  first.close();
  expect(account.roomFor('copy')).toBe(900);
  const second = new Staging(fs, '/restore', files);
  fill(second, 100);
  expectWhole(fs, second);
  second.remove();
  expect(account.roomFor('copy')).toBe(1300);
});
