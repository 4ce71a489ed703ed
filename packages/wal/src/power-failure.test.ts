/** A power failure during or after each change that removes or replaces records. */
import { seededRandom, silentLogger, type FileSystem } from '@tdnode/common';
import { CrashError, FaultyFileSystem, ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { firstLogVersion } from './check.ts';
import { Log } from './log.ts';

const SEEDS = 12;

/** Opens the log at its first segment, so that any gap is an error. */
function open(fs: FileSystem): Log {
  const flushedVersion = (firstLogVersion(fs, '/') ?? 1) - 1;
  const clock = new ManualClock();
  return Log.open(fs, '/', { clock, logger: silentLogger, segmentBytes: 200, flushedVersion });
}

/** Appends synced records, five to a segment. */
function fill(log: Log, count: number): void {
  for (let i = 0; i < count; i++) {
    log.append(1, new Uint8Array(8).fill(1));
    log.sync();
  }
}

/**
 * Runs `change` on a log of 20 records, with a power failure at each of its steps and after it.
 * Returns the last versions that the restarts find.
 */
function outcomesOf(change: (log: Log) => void): { during: number[]; after: number[] } {
  const found = { during: new Set<number>(), after: new Set<number>() };
  for (let steps = 0; found.after.size === 0; steps++) {
    const disk = new MemoryFileSystem();
    const fs = new FaultyFileSystem(disk);
    const log = open(fs);
    fill(log, 20);
    fs.stopAfter(steps);
    try {
      change(log);
    } catch (error) {
      expect(fs.crashed, String(error)).toBe(true);
    }
    for (let seed = 0; seed < SEEDS; seed++) {
      const left = disk.crash({ data: 'drop', names: 'random', random: seededRandom(seed) });
      found[fs.crashed ? 'during' : 'after'].add(open(left).lastVersion);
    }
  }
  return { during: [...found.during].sort((a, b) => a - b), after: [...found.after] };
}

test('a truncation across segments leaves no gap, and its records do not return', () => {
  expect(outcomesOf((log) => log.truncateAfter(7))).toEqual({ during: [10, 15, 20], after: [7] });
});

test('dropping segments leaves no gap', () => {
  expect(outcomesOf((log) => log.dropBefore(16))).toEqual({ during: [20], after: [20] });
});

test('a replacement is durable before the first old segment is removed', () => {
  const disk = new MemoryFileSystem();
  const fs = new FaultyFileSystem(disk);
  const log = open(fs);
  fill(log, 7);
  const lastVersions: number[] = [];
  fs.onOperation = (operation) => {
    if (operation === 'unlink')
      lastVersions.push(open(disk.crash({ data: 'drop', names: 'drop' })).lastVersion);
  };
  const steps = log.replaceBy([{ type: 1, payload: new Uint8Array(8) }]);
  while (steps.next().done !== true);
  expect(lastVersions).toEqual([8, 8]);
});

test('records that replace truncated ones do not count as synced, and may be torn', () => {
  const disk = new MemoryFileSystem();
  const log = open(disk);
  fill(log, 4);
  log.truncateAfter(1);
  for (let i = 0; i < 2; i++) log.append(1, new Uint8Array(8));
  expect(log.syncedVersion).toBe(1);
  const torn = disk.crash({ data: 'keep', names: 'keep' });
  torn.damage(`/${torn.list('/')[0]!}`, (bytes) => bytes.fill(0, 72, 112));
  expect(open(torn).lastVersion).toBe(1);
});

test('a torn tail is never removed before its copy is durable', () => {
  for (let steps = 0, isOpen = false; !isOpen; steps++) {
    const disk = new MemoryFileSystem();
    fill(open(disk), 3);
    const segment = `/${disk.list('/')[0]!}`;
    disk.damage(segment, (bytes) => bytes.subarray(0, -3));
    const whole = Buffer.from(disk.readFile(segment));
    const fs = new FaultyFileSystem(disk);
    fs.stopAfter(steps);
    try {
      open(fs);
      isOpen = true;
    } catch (error) {
      expect(error).toBeInstanceOf(CrashError);
    }
    const left = disk.crash({ data: 'drop', names: 'drop' });
    const kept = Buffer.concat(left.list('/').map((name) => left.readFile(`/${name}`)));
    expect(kept.subarray(0, whole.length)).toEqual(whole);
  }
});

test('a sync covers an earlier segment whose background sync is still running', () => {
  const disk = new MemoryFileSystem();
  disk.later = () => {};
  const log = open(disk);
  for (let i = 0; i < 7; i++) log.append(1, new Uint8Array(8));
  log.sync();
  expect(open(disk.crash({ data: 'drop', names: 'drop' })).lastVersion).toBe(7);
});
