import type { FileSystem } from '@tdnode/common';
import { decodeManifest, encodeManifest } from '@tdnode/tsdb';
import { expect, test } from 'vitest';
import { FOLDER, copyOf, makeExample } from '../../test/damaged-vnode.ts';
import { hasOtherHoles, keepReplaced } from './keep-replaced.ts';

const example = makeExample();
const MANIFEST = `${FOLDER}/tsdb/manifest`;

function filesOf(fs: FileSystem, folder: string): [string, string][] {
  return ['meta', 'tsdb', 'wal']
    .flatMap((part) => fs.list(`${folder}/${part}`).map((name) => `${part}/${name}`))
    .filter((name) => /(?:\.seg|\.log|manifest)$/u.test(name))
    .toSorted()
    .map((name) => [name, Buffer.from(fs.readFile(`${folder}/${name}`)).toString('hex')]);
}

test.each([true, false])('the kept files survive a power failure (hard links: %s)', (hasLinks) => {
  const fs = copyOf(example.fs);
  if (!hasLinks)
    fs.link = () => {
      throw Object.assign(new Error('not supported'), { code: 'EPERM' });
    };
  const kept = keepReplaced(fs, FOLDER, 40);
  const after = fs.crash({ data: 'drop', names: 'drop' });
  expect(filesOf(after, kept)).toEqual(filesOf(example.fs, FOLDER));
  expect(filesOf(after, FOLDER)).toEqual(filesOf(example.fs, FOLDER));
});

test('a repeated install does not overwrite the kept files, and an unfinished copy is not kept', () => {
  const fs = copyOf(example.fs);
  fs.makeFolder(`${FOLDER}/replaced.new/wal`);
  fs.open(`${FOLDER}/replaced.new/wal/stale.log`, 'create').close();
  const kept = keepReplaced(fs, FOLDER, 40);
  fs.unlink(MANIFEST);
  expect(keepReplaced(fs, FOLDER, 40)).toBe(kept);
  expect(keepReplaced(fs, FOLDER, 41)).not.toBe(kept);
  expect(filesOf(fs, kept)).toEqual(filesOf(example.fs, FOLDER));
});

const hole = (from: number, to: number) =>
  ({ partition: 0, seq: 1, tidFirst: 1, tidLast: 2, version: 3, from, to }) as never;

test.each([
  ['no hole', [], [hole(1, 9)], false],
  ['a hole that the replica lacks', [hole(1, 9)], [], true],
  ['a hole within one of its own', [hole(2, 8)], [hole(20, 30), hole(1, 9)], false],
  ['a hole around its own', [hole(1, 9)], [hole(2, 8)], true],
  ['its own hole and another', [hole(1, 9), hole(20, 30)], [hole(1, 9)], true],
])('whether files are kept for a snapshot with %s', (_, holes, own, isKept) => {
  const fs = copyOf(example.fs);
  fs.damage(MANIFEST, (bytes) => encodeManifest({ ...decodeManifest(bytes, MANIFEST), holes }));
  expect(hasOtherHoles(fs, [{ name: 'tsdb/manifest', path: MANIFEST }], own)).toBe(isKept);
});
