/**
 * What the operating system reports is read in one place for each subject, because the plain reading
 * is wrong on some hosts: an exhausted quota has no `code`, and `bsize` is not the unit of `statfs`.
 */
import { readFileSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { LAYERS } from './layers.ts';

const packages = path.resolve(import.meta.dirname, '../../..');

/** The product's sources, by path below `packages`. */
const files = Object.keys(LAYERS)
  .filter((name) => !name.startsWith('test'))
  .flatMap((name) =>
    readdirSync(path.join(packages, name, 'src'), { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.ts') && !file.endsWith('.test.ts'))
      .map((file) => ({
        name: `${name}/${file.replace(/\.ts$/u, '')}`,
        code: readFileSync(path.join(packages, name, 'src', file), 'utf8'),
      })),
  );

function filesWith(pattern: RegExp): string[] {
  return files
    .filter(({ code }) => pattern.test(code))
    .map(({ name }) => name)
    .toSorted();
}

test('only system-errors.ts classifies the errors of disks', () => {
  const byCode = /[=!]== '(?:ENOSPC|EDQUOT|EIO|ENOENT|EMFILE|ESTALE|ENOTSUP)'|startsWith\('E'\)/u;
  expect(filesWith(byCode)).toEqual(['common/fs/system-errors']);
});

test('an error is not taken for a system error because it has a code', () => {
  // These look for the codes of Node.js itself, or of a socket.
  expect(filesWith(/'code' in (?:error|cause)/u)).toEqual([
    'common/input/compression',
    'common/threads/bugs',
    'coordinator/merge/merge-threads',
    'sync/transport/dialler',
  ]);
});

test('only volume-space.ts calls statfs, and only try-link.ts makes links', () => {
  expect(filesWith(/\bstatfs(?:Sync)?\(/u)).toEqual(['common/fs/volume-space']);
  expect(filesWith(/\bfs\.link[?!.]{0,2}\(/u)).toEqual(['common/fs/try-link']);
});
