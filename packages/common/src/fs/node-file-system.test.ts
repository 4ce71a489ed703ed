import { randomBytes } from 'node:crypto';
import { linkSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { temporaryFolder } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { nodeFileSystem } from './node-file-system.ts';

test('a removal frees a file only if it takes all of its links', () => {
  const root = temporaryFolder();
  mkdirSync(`${root}/inner`);
  writeFileSync(`${root}/inner/file`, randomBytes(65_536));
  const bytes = statSync(`${root}/inner/file`).blocks * 512;
  const ownBytes = (path: string): number => nodeFileSystem.ownBytes!(`${root}/${path}`);
  expect([ownBytes('inner/file'), ownBytes('inner'), ownBytes('missing')]).toEqual([
    bytes,
    bytes,
    0,
  ]);
  linkSync(`${root}/inner/file`, `${root}/link`);
  expect([ownBytes('inner/file'), ownBytes('inner'), ownBytes('.')]).toEqual([0, 0, bytes]);
});
