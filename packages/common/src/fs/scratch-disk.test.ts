/** Tests the accounting, limits and error messages of scratch files. */
import { FaultyFileSystem, MemoryFileSystem, assertNothingOpen } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { Account } from '../accounts/account.ts';
import { ResourcePool } from '../accounts/resource-pool.ts';
import { freeMinimumOf } from '../config/free-minimum.ts';
import { defaultConfig } from '../config/load.ts';
import { ErrorCode } from '../errors/codes.ts';
import { ScratchDisk } from './scratch-disk.ts';

const MIB = 1024 * 1024;

function diskOf(fs: MemoryFileSystem | FaultyFileSystem): ScratchDisk {
  return new ScratchDisk({ fs, folder: '/data/tmp', minimum: { bytes: MIB } });
}

test('files share the budget and are unlinked', () => {
  const fs = new MemoryFileSystem();
  const pool = ResourcePool.of({ queries: 0, buffers: 0, disk: MIB });
  const disk = diskOf(fs);
  const [one, two] = [disk.newFile(new Account(pool)), disk.newFile(new Account(pool))];
  expect(one.append(new Uint8Array(MIB / 2).fill(1))).toBe(0);
  expect(one.append(Uint8Array.of(2, 3))).toBe(MIB / 2);
  const back = new Uint8Array(3);
  one.read(back, MIB / 2 - 1);
  expect([...back]).toEqual([1, 2, 3]);
  expect(() => two.append(new Uint8Array(0.75 * MIB))).toThrow(
    expect.objectContaining({
      code: ErrorCode.QRY_NO_DISKSPACE,
      detail: expect.stringContaining('maxTmpDirGB'),
    }),
  );
  one.close();
  two.append(new Uint8Array(0.75 * MIB));
  two.close();
  expect(pool.takenBytes('disk')).toBe(0);
  expect(fs.list('/data/tmp')).toEqual([]);
  assertNothingOpen(fs);
});

test('a disk error is quoted in the detail', () => {
  const fs = new FaultyFileSystem(new MemoryFileSystem());
  const file = diskOf(fs).newFile(new Account());
  fs.fail({ operation: 'write', code: 'EIO' });
  expect(() => file.append(new Uint8Array(10))).toThrow(
    expect.objectContaining({
      detail: expect.stringContaining('writing to /data/tmp failed: EIO'),
    }),
  );
  file.close();
});

test('by default, files that grow side by side take most of a small disk, but not all', () => {
  const fs = new MemoryFileSystem();
  fs.capacity = 20 * MIB;
  const minimum = freeMinimumOf(defaultConfig(), 'minimalTmpDirGB');
  const disk = new ScratchDisk({ fs, folder: '/tmp', minimum });
  expect(disk.spareBytes()).toBe(19 * MIB);
  const files = Array.from({ length: 4 }, () => disk.newFile(new Account()));
  const piece = new Uint8Array(MIB / 16);
  let writtenBytes = 0;
  const fill = (): void => {
    for (;;)
      for (const file of files) {
        file.append(piece);
        writtenBytes += piece.length;
        // This file system does not count files without a name.
        fs.free = fs.capacity - writtenBytes;
      }
  };
  expect(fill).toThrow(
    expect.objectContaining({ detail: expect.stringContaining(`${MIB} stay free`) }),
  );
  expect(writtenBytes / MIB).toBeCloseTo(19, 0);
  for (const file of files) file.close();
});
