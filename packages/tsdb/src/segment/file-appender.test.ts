/** The syncs of a long file in background work. */
import { FaultyFileSystem, MemoryFileSystem, SlowDisk } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { BackgroundSteps } from '../prefetch/background-steps.ts';
import { FileAppender } from './file-appender.ts';

const MIB = 1 << 20;

/** Writes 34 MiB, and ends a sync only when the writer is parked. Returns the operations. */
function writeLongFile(prepare?: (fs: FaultyFileSystem) => void): string[] {
  const memory = new MemoryFileSystem();
  const syncs: (() => void)[] = [];
  memory.later = (sync) => void syncs.push(sync);
  const faulty = new FaultyFileSystem(memory);
  const events: string[] = [];
  faulty.onOperation = (operation) => {
    if (operation.startsWith('sync')) events.push(operation);
  };
  prepare?.(faulty);
  const { fs } = new SlowDisk(faulty);

  function* write(): Generator<void, void> {
    const file = new FileAppender(fs, '/a.seg');
    for (let piece = 0; piece < 17; piece++) {
      file.out.reserve(2 * MIB);
      file.out.size = 2 * MIB;
      file.writeIfFull();
      yield;
    }
    file.out.size = 8;
    file.end();
    file.beginSync();
    yield* file.awaitSync();
    file.commit();
  }

  const steps = new BackgroundSteps(write(), fs.loads);
  while (steps.next().done !== true) {
    if (steps.isParked) events.push('parked');
    while (steps.isParked) syncs.shift()!();
  }
  return events;
}

test('a writer that is faster than the disk is parked, and its last sync follows the running one', () => {
  expect(writeLongFile()).toEqual(['syncLater', 'parked', 'syncLater', 'parked', 'syncLater']);
});

test('the failed sync of a piece fails the file, although the last one succeeds', () => {
  expect(() => writeLongFile((fs) => fs.fail({ operation: 'sync', code: 'EIO' }))).toThrow('EIO');
});
