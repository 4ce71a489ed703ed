/** A log that is reopened after a failed sync, and a power failure after that. */
import { TaosError, seededRandom, silentLogger, type FileSystem } from '@tdnode/common';
import { CrashError, FaultyFileSystem, ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { Log } from './log.ts';

function newDisk(): MemoryFileSystem {
  const disk = new MemoryFileSystem();
  disk.makeFolder('/wal');
  disk.syncAll();
  return disk;
}

function open(fs: FileSystem): Log {
  return Log.open(fs, '/wal', {
    clock: new ManualClock(),
    logger: silentLogger,
    segmentBytes: 300,
  });
}

function appendSynced(log: Log, count: number): void {
  for (let i = 0; i < count; i++) {
    log.append(1, new Uint8Array(40).fill(1));
    log.sync();
  }
}

/** A disk with 3 synced records, and `count` more of `bytes` each whose sync has failed. */
function diskAfterFailedSync(count: number, bytes = 40): MemoryFileSystem {
  const disk = newDisk();
  disk.later = (work) => work();
  const fs = new FaultyFileSystem(disk);
  const log = open(fs);
  appendSynced(log, 3);
  log.beginBatch();
  for (let i = 0; i < count; i++) log.add(new Uint8Array(32 + bytes).fill(2), 0, bytes, 1);
  log.writeBatch();
  fs.fail({ operation: 'sync', code: 'EIO' });
  log.syncLater();
  expect(log.failure).toBeInstanceOf(TaosError);
  log.close();
  return disk;
}

function lastVersionAfterPowerFailure(disk: MemoryFileSystem): number {
  return open(disk.crash({ data: 'drop', names: 'drop' })).lastVersion;
}

test.each([
  { count: 1, bytes: 40 },
  { count: 700, bytes: 1000 },
  { count: 2, bytes: 600_000 },
])('$count records of $bytes bytes whose sync has failed leave no hole', ({ count, bytes }) => {
  const disk = diskAfterFailedSync(count, bytes);
  appendSynced(open(disk), 2);
  expect(lastVersionAfterPowerFailure(disk)).toBe(3 + count + 2);
});

test('a failed sync of an earlier segment leaves no hole', () => {
  const disk = newDisk();
  const due: (() => void)[] = [];
  disk.later = (work) => void due.push(work);
  const fs = new FaultyFileSystem(disk);
  const log = open(fs);
  fs.fail({ operation: 'sync', code: 'EIO', pathPart: '01.log' });
  for (let i = 0; i < 12; i++) log.append(1, new Uint8Array(40));
  for (const work of due.splice(0)) work();
  expect([log.segmentCount, log.failure]).toEqual([3, expect.any(TaosError)]);
  log.close();
  appendSynced(open(disk), 1);
  expect(lastVersionAfterPowerFailure(disk)).toBe(13);
});

test('a segment whose header could not be synced, nor the segment removed, is usable', () => {
  const disk = newDisk();
  const fs = new FaultyFileSystem(disk);
  fs.fail({ operation: 'sync', code: 'EIO' });
  fs.fail({ operation: 'unlink', code: 'EIO' });
  expect(() => open(fs)).toThrow('EIO');
  appendSynced(open(disk), 2);
  expect(lastVersionAfterPowerFailure(disk)).toBe(2);
});

test('opening needs no space', () => {
  const disk = diskAfterFailedSync(5);
  disk.capacity = disk.usedBytes;
  open(disk);
  expect(lastVersionAfterPowerFailure(disk)).toBe(8);
});

test('opening fails while syncs fail, and the next attempt saves the records', () => {
  const disk = diskAfterFailedSync(5);
  const fs = new FaultyFileSystem(disk);
  fs.fail({ operation: 'sync', code: 'ENOSPC' });
  expect(() => open(fs)).toThrow('ENOSPC');
  expect(disk.openPaths).toEqual([]);
  open(fs);
  expect(lastVersionAfterPowerFailure(disk)).toBe(8);
});

test('a kill at any point of opening loses no record, and a power failure no synced one', () => {
  for (let operations = 0, isOpen = false; !isOpen; operations++) {
    const disk = diskAfterFailedSync(5);
    const dying = new FaultyFileSystem(disk);
    dying.stopAfter(operations);
    try {
      open(dying);
      isOpen = true;
    } catch (error) {
      expect(error).toBeInstanceOf(CrashError);
    }
    const torn = disk.crash({ data: 'random', names: 'random', random: seededRandom(operations) });
    expect(open(torn).lastVersion).toBeGreaterThanOrEqual(3);
    open(disk);
    expect(lastVersionAfterPowerFailure(disk)).toBe(8);
  }
});

test('opening writes nothing that is known to be synced', () => {
  const disk = newDisk();
  const log = open(disk);
  const writesOfOpening = (): number => {
    const fs = new FaultyFileSystem(disk);
    let writes = 0;
    fs.onOperation = (operation) => void (writes += Number(operation === 'write'));
    open(fs).close();
    return writes;
  };
  appendSynced(log, 19);
  expect(writesOfOpening()).toBe(1); // no record vouches for the last one
  const steps = log.replaceBy([{ type: 1, payload: new Uint8Array(8) }]);
  while (steps.next().done !== true);
  const fs = new FaultyFileSystem(disk);
  fs.fail({ operation: 'write', code: 'EIO' });
  const options = { clock: new ManualClock(), logger: silentLogger, flushedVersion: 19 };
  expect(Log.open(fs, '/wal', options).lastVersion).toBe(20);
});
