/** What a repair marks, keeps and refuses, depending on whether other replicas exist. */
import { CorruptionError } from '@tdnode/common';
import { inspectReplica } from '@tdnode/sync';
import { MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import {
  CONFIG,
  FOLDER,
  contentsOf,
  copyOf,
  corrupt,
  makeExample,
  openExample,
} from '../../test/damaged-vnode.ts';
import { createVnodeFolder } from '../engine/vnode-folder.ts';
import { PARTS, rebuiltMark } from '../heal/open-files.ts';
import { repairVnode } from './repair.ts';

const example = makeExample();
const vnode = { folder: FOLDER, vgId: 2, mnodeConfig: CONFIG };
const META_LOG = `meta/${example.fs.list(`${FOLDER}/meta`).find((name) => name.endsWith('.log'))}`;

/** The example's files, in one of three replicas. */
function withPeers(): MemoryFileSystem {
  const fs = new MemoryFileSystem();
  const config = { voters: [1, 2, 3], learners: [], arbitrator: false };
  createVnodeFolder({ fs, dataDir: '/data', keepDropped: false }, CONFIG, { owner: 1, config });
  for (const part of [...PARTS, 'wal'])
    for (const name of example.fs.list(`${FOLDER}/${part}`)) {
      const path = `${FOLDER}/${part}/${name}`;
      if (fs.exists(path)) continue;
      const handle = fs.open(path, 'create');
      handle.write(example.fs.readFile(path), 0);
      handle.close();
    }
  return fs;
}

const marksOn = (fs: MemoryFileSystem): string[] =>
  PARTS.filter((part) => fs.exists(rebuiltMark(FOLDER, part)));

test.each([
  ['tsdb/manifest', ['tsdb']],
  [META_LOG, ['meta']],
  ['config.json', []],
])('a replica with peers and a damaged %s marks %j as rebuilt', (file, marks) => {
  const fs = withPeers();
  const path = `${FOLDER}/${file}`;
  corrupt(fs, path, { kind: 'flip', at: fs.readFile(path).length >> 1 });
  const damaged = fs.readFile(path).slice(-8);
  const { aside } = repairVnode({ fs, ...vnode });
  expect(marksOn(fs)).toEqual(marks);
  expect(aside.map((kept) => fs.readFile(kept).slice(-8))).toContainEqual(damaged);
});

test.each(['corrupt', 'missing'])('a repair of a %s WAL records that its tail is cut', (kind) => {
  const fs = withPeers();
  const paths = fs.list(`${FOLDER}/wal`).map((name) => `${FOLDER}/wal/${name}`);
  if (kind === 'corrupt') corrupt(fs, paths[0]!, { kind: 'flip', at: 40 });
  else for (const path of paths) fs.unlink(path);
  expect(inspectReplica(fs, FOLDER)!.hasCutTail).toBe(false);
  expect(repairVnode({ fs, ...vnode }).lost).toHaveLength(1);
  expect(inspectReplica(fs, FOLDER)!.hasCutTail).toBe(true);
});

test('a damaged last record of the meta log is kept', () => {
  const fs = copyOf(example.fs);
  const path = `${FOLDER}/${META_LOG}`;
  corrupt(fs, path, { kind: 'flip', at: fs.readFile(path).length - 5 });
  const damaged = fs.readFile(path).slice(-8);
  const { aside, lost } = repairVnode({ fs, ...vnode });
  expect(lost).toHaveLength(1);
  expect(aside.map((kept) => fs.readFile(kept).slice(-8))).toEqual([damaged]);
});

test('a sole replica loses its marks, since nobody has better files', () => {
  const fs = copyOf(example.fs);
  for (const part of PARTS) fs.open(rebuiltMark(FOLDER, part), 'create').close();
  expect(repairVnode({ fs, ...vnode })).toMatchObject({ lost: [], failed: [] });
  expect(marksOn(fs)).toEqual([]);
  const opened = openExample(fs);
  expect(contentsOf(opened)).toEqual(example.after.at(-1));
  opened.close();
});

test('a replica that has lost its WAL with its manifest does not open on placeholders', () => {
  const fs = withPeers();
  corrupt(fs, `${FOLDER}/tsdb/manifest`, { kind: 'cut', at: 5 });
  for (const name of fs.list(`${FOLDER}/wal`))
    if (name.endsWith('.log')) fs.unlink(`${FOLDER}/wal/${name}`);
  expect(() => openExample(fs)).toThrow(CorruptionError);
  expect(fs.list(`${FOLDER}/tsdb`).toSorted()).toEqual(
    example.fs.list(`${FOLDER}/tsdb`).toSorted(),
  );
});
