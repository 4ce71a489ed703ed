import { silentLogger, systemClock } from '@tdnode/common';
import { MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { CheckpointFile } from './checkpoint-file.ts';
import { checkpointImage } from './checkpoint.ts';
import { EarlyCheckpoint } from './early-checkpoint.ts';
import { SdbMachine } from './sdb-machine.ts';
import { emptyState } from './state.ts';

const DIR = '/mnode';

test('a preloaded checkpoint is used by the first open only', () => {
  const fs = new MemoryFileSystem();
  fs.makeFolder(DIR);
  const write = (version: number): void =>
    new CheckpointFile(fs, DIR, checkpointImage(emptyState(), version)).finish();
  const opened = (early: EarlyCheckpoint): number =>
    new SdbMachine({
      fs,
      dir: DIR,
      early,
      clock: systemClock,
      logger: silentLogger,
      soon: () => {},
      onRole: () => {},
      checkpointAfterWalBytes: undefined,
    }).filesVersion;
  write(7);
  const early = new EarlyCheckpoint(fs, DIR);
  write(8);
  expect([opened(early), opened(early)]).toEqual([7, 8]);
});

test('preloading ignores a corrupt checkpoint', () => {
  const fs = new MemoryFileSystem();
  fs.makeFolder(DIR);
  const file = fs.open(`${DIR}/checkpoint`, 'create');
  file.write(Uint8Array.of(1, 2, 3), 0);
  file.close();
  expect(new EarlyCheckpoint(fs, DIR).take()).toBeUndefined();
});
