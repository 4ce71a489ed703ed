import { crc32 } from 'node:zlib';
import { CorruptionError } from '@tdnode/common';
import { FaultyFileSystem, MemoryFileSystem } from '@tdnode/testkit';
import type { SegmentEntry } from '@tdnode/tsdb';
import { expect, test } from 'vitest';
import { UndoFiles } from './undo-files.ts';

const SEGMENT = { seq: 4, info: { crc: 99 } } as SegmentEntry;
const BYTES = Uint8Array.of(1, 2, 3);
const CRC = crc32(BYTES);

function open() {
  const disk = new MemoryFileSystem();
  disk.makeFolder('/v');
  disk.open('/v/segment', 'create').close();
  disk.syncAll();
  const fs = new FaultyFileSystem(disk);
  return { disk, fs, files: new UndoFiles(fs, '/v'), names: () => fs.list('/v/undo').sort() };
}

/** Statement 1 has a link, sealed files of the versions 5 and 7, and an unsealed one of 9. */
function withStatement() {
  const rig = open();
  for (const version of [5, 7, 9]) {
    rig.files.seal(1);
    rig.files.append(1, version, BYTES);
    expect(rig.files.link(1, SEGMENT, '/v/segment')).toBe(true);
  }
  return rig;
}

test.each([
  ['keeps files up to that version', ['1-5-9-0.undo', '2-10-10-0.undo'], []],
  ['keeps their links', ['1-4-99.seg', '1-5-9-0.undo'], []],
  ['removes a file that ends later', ['1-5-9-0.undo'], ['1-10-11-0.undo']],
  ['removes an unsealed file', [], ['1-5.open']],
  ['removes links without a file', ['1-5-9-0.undo'], ['2-4-99.seg', '2-11-11-0.undo']],
])('loading at the flushed version 10 %s', (_, kept, removed) => {
  const { fs, files, names } = open();
  fs.makeFolder(files.dir);
  for (const name of [...kept, ...removed]) fs.open(`${files.dir}/${name}`, 'create').close();
  files.load(10);
  expect(names()).toEqual(kept);
  files.remove(files.ids());
  expect(names()).toEqual([]);
});

test('loaded files are ordered by version, not by name', () => {
  const { fs, files } = open();
  fs.makeFolder(files.dir);
  for (const name of ['1-10-10-0.undo', '1-9-9-0.undo'])
    fs.open(`${files.dir}/${name}`, 'create').close();
  files.load(10);
  expect(files.filesOf(1).map(({ first }) => first)).toEqual([9, 10]);
});

test('a seal names the versions and the checksum, and survives a power failure, like a removal', () => {
  const { disk, files } = open();
  const afterPowerFailure = () => disk.crash({ data: 'drop', names: 'drop' });
  files.append(1, 5, BYTES.subarray(0, 1));
  files.append(1, 7, BYTES.subarray(1));
  expect([files.seal(1), files.seal(1), files.seal(2)]).toEqual([true, false, false]);
  files.syncNames();
  expect(afterPowerFailure().readFile(`/v/undo/1-5-7-${CRC}.undo`)).toEqual(BYTES);
  files.remove([1]);
  expect(afterPowerFailure().list('/v/undo')).toEqual([]);
  expect(disk.openPaths).toEqual([]);
});

test('a file system without hard links refuses them, with whatever code', () => {
  const { fs, files } = open();
  const link = () => files.link(1, SEGMENT, '/v/segment');
  files.append(1, 5, BYTES);
  for (const code of ['EPERM', 'ENOTSUP', 'ENOSYS', 'EMLINK', 'EIO']) {
    fs.fail({ operation: 'link', code });
    expect(link(), code).toBe(false);
  }
  Object.assign(fs, { link: undefined });
  expect(link()).toBe(false);
  expect(files.missingFileOf(1)).toBeUndefined();
});

const sealed = (version: number) => ({
  name: `undo/1-${version}-${version}-${CRC}.undo`,
  size: 3,
  crc: CRC,
});
const LINK = { name: 'undo/1-4-99.seg', size: 0, crc: 99 };

test.each([
  [4, []],
  [5, [sealed(5), LINK]],
  [7, [sealed(5), sealed(7), LINK]],
  [9, [sealed(5), sealed(7), LINK]],
])('a snapshot of version %i has the sealed files up to it', (version, expected) => {
  const { files } = withStatement();
  expect(files.pin(version, []).files).toMatchObject(expected);
  files.load(9);
  expect(files.pin(version, []).files).toMatchObject(expected);
});

test('removed files stay until the last snapshot is released', () => {
  const { disk, files, names } = withStatement();
  const [first, second] = [files.pin(5, []), files.pin(5, [])];
  files.remove([1]);
  expect(files.ids()).toEqual([]);
  first.release();
  first.release();
  const bytes = new Uint8Array(2);
  second.files[0]!.read(bytes, 1);
  expect(bytes).toEqual(BYTES.subarray(1));
  second.release();
  expect([names(), disk.openPaths]).toEqual([[], []]);
});

test('a removal that waits for a snapshot spares the files that were loaded since', () => {
  const { files } = withStatement();
  const snapshot = files.pin(7, []);
  files.remove([1]);
  files.load(7);
  snapshot.release();
  expect(files.ids()).toEqual([1]);
  expect(files.missingFileOf(1)).toBeUndefined();
});

test.each([
  ['EIO', CorruptionError],
  ['EBADF', 'the read failed'],
])('only a bad sector makes a pinned file corrupt: %s', (code, expected) => {
  const { fs, files } = withStatement();
  const [file] = files.pin(5, []).files;
  const read = (): never => {
    throw Object.assign(new Error('the read failed'), { code });
  };
  Object.assign(fs, { open: () => ({ read, close: () => {}, [Symbol.dispose]: () => {} }) });
  expect(() => file!.read(new Uint8Array(1), 0)).toThrow(expected);
});

test.each<[string, (files: UndoFiles) => unknown]>([
  ['in WAL order', (files) => files.append(1, 8, BYTES)],
  ['no undo frames after its seal', (files) => files.append(1, 9, BYTES)],
  ['a link must belong to an unsealed undo file', (files) => files.link(1, SEGMENT, '/v/segment')],
])('an invariant is asserted: %s', (message, misuse) => {
  const { files } = withStatement();
  files.seal(1);
  expect(() => misuse(files)).toThrow(message);
});
