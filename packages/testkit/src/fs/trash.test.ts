/** How long `Trash` (package common) keeps removed files. */
import { Trash, silentLogger, type FileSystem } from '@tdnode/common';
import { expect, test } from 'vitest';
import { ManualClock } from '../clocks/manual-clock.ts';
import { FaultyFileSystem } from './faulty-file-system.ts';
import { MemoryFileSystem } from './memory-file-system.ts';

const HOUR = 3_600_000;

function open(fs: FileSystem, clock: ManualClock): Trash {
  const folder = '/data/bak';
  const keepMs = 24 * HOUR;
  const isSpaceNeeded = (): boolean => fs.freeBytes() < 1000;
  return new Trash({ fs, clock, logger: silentLogger, folder, keepMs, isSpaceNeeded });
}

function newDisk(): MemoryFileSystem {
  const fs = new MemoryFileSystem();
  for (const name of ['a', 'b', 'c']) {
    fs.makeFolder(`/data/${name}/inner`);
    fs.open(`/data/${name}/inner/file`, 'create').close();
  }
  return fs;
}

const kept = (fs: FileSystem): string[] =>
  fs.list('/data/bak').filter((name) => !name.startsWith('ages'));

/** Advances the clock, ticking the trash every ten minutes. */
function run(trash: Trash, clock: ManualClock, hours: number): void {
  for (let i = 0; i < hours * 6; i++) {
    clock.advance(HOUR / 6);
    trash.tick();
  }
}

test('files stay for a day of uptime, regardless of the wall clock and restarts', () => {
  const fs = newDisk();
  const clock = new ManualClock();
  let trash = open(fs, clock);
  trash.tick();
  trash.put('/data/a');
  expect(fs.exists('/data/a')).toBe(false);
  run(trash, clock, 10);
  clock.jump(400 * 24 * HOUR);
  trash.put('/data/b');
  run(trash, clock, 10);
  trash = open(fs, clock);
  trash.tick();
  clock.jump(-800 * 24 * HOUR);
  run(trash, clock, 3);
  expect(kept(fs)).toEqual(['a', 'b']);
  run(trash, clock, 2);
  expect(kept(fs)).toEqual(['b']);
  run(trash, clock, 10);
  expect(kept(fs)).toEqual([]);
});

test('nothing is kept when the disk is short of space', () => {
  const fs = newDisk();
  const clock = new ManualClock();
  const trash = open(fs, clock);
  trash.put('/data/a');
  run(trash, clock, 1);
  trash.put('/data/b');
  expect(kept(fs)).toEqual(['a', 'b']);
  fs.free = 999;
  trash.put('/data/c');
  expect(fs.exists('/data/c')).toBe(false);
  expect(kept(fs)).toEqual(['a', 'b']);
  run(trash, clock, 1);
  expect(kept(fs)).toEqual([]);
});

test('files are still purged when writes to the disk fail', () => {
  const memory = newDisk();
  const fs = new FaultyFileSystem(memory);
  const clock = new ManualClock();
  const trash = open(fs, clock);
  trash.put('/data/a');
  fs.fail({ operation: 'write', code: 'ENOSPC', times: 1000 });
  fs.fail({ operation: 'removeFolder', code: 'EIO' });
  run(trash, clock, 25);
  expect(kept(memory)).toEqual([]);
});
