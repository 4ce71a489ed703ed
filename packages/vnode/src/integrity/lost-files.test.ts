import { MemoryFileSystem } from '@tdnode/testkit';
import { createEmptyLog } from '@tdnode/wal';
import { expect, test } from 'vitest';
import { lostLogError, lostManifestError } from './lost-files.ts';

function diskWith(paths: readonly string[]): MemoryFileSystem {
  const fs = new MemoryFileSystem();
  for (const path of paths) {
    fs.makeFolder(`/v/${path.split('/')[0]}`);
    fs.open(`/v/${path}`, 'create').close();
  }
  return fs;
}

test.each([
  ['an unfinished first flush', ['tsdb/1.seg'], 0, false],
  ['a flush of one version', ['tsdb/1.seg'], 1, true],
  ['segments without a WAL', ['tsdb/1.seg'], undefined, true],
  ['neither segments nor a WAL', ['tsdb/other'], undefined, false],
  ['a flush with its manifest', ['tsdb/1.seg', 'tsdb/manifest'], 1, false],
])('whether the manifest counts as lost after %s', (_, paths, logAfter, isLost) => {
  const fs = diskWith(paths);
  if (logAfter !== undefined) {
    fs.makeFolder('/v/wal');
    createEmptyLog(fs, '/v/wal', logAfter);
  }
  expect(lostManifestError(fs, '/v') !== undefined).toBe(isLost);
});

test.each([
  [[], 0, false],
  [[], 1, true],
  [['wal/1.log.damaged-1'], 1, true],
  [['wal/1.log'], 1, false],
  [['wal/1.log.cut'], 1, false],
])('whether the WAL counts as lost with %j and flushed version %i', (paths, flushed, isLost) => {
  expect(lostLogError(diskWith(paths), '/v', flushed) !== undefined).toBe(isLost);
});
