/** Vnodes on two disks: placement, lookup, vnode_bak, and two copies of one vnode. */
import { diskAccountOf, replicaIdOf, silentLogger, type VgId } from '@tdnode/common';
import { FaultyFileSystem, MemoryFileSystem } from '@tdnode/testkit';
import { beforeEach, expect, test } from 'vitest';
import { metersConfig } from '../fixtures/meters.ts';
import { findVnodes } from './vnode-copies.ts';
import { VnodeDisks } from './vnode-disks.ts';
import { createVnodeFolder, dropVnodeFolder, type VnodePlace } from './vnode-folder.ts';

const TWO = 2 as VgId;
let fs: FaultyFileSystem;
let free: Record<string, number>;
let disks: VnodeDisks;

function disk(dataDir: string): VnodePlace {
  return { fs, dataDir, keepDropped: true };
}

beforeEach(() => {
  fs = new FaultyFileSystem(new MemoryFileSystem());
  diskAccountOf(fs, '/').setMinimum({ bytes: 100 });
  free = { '/a': 1000, '/b': 2000 };
  fs.freeBytes = (path) => free[path]!;
  fs.makeFolder('/a');
  fs.makeFolder('/b/vnode');
  disks = new VnodeDisks({ place: disk('/a'), secondaryDirs: ['/b'], logger: silentLogger });
});

function createOn(place: VnodePlace, vgId: number, incarnation = 0): string {
  const owner = replicaIdOf(incarnation, 1);
  const config = { voters: [owner], learners: [], arbitrator: false };
  createVnodeFolder(place, metersConfig({}, vgId), { owner, config });
  return place.dataDir;
}

const create = (vgId: number): string => createOn(disks.forVnode(vgId as VgId), vgId);
const listed = (): number[] => disks.list(() => true).map(({ vgId }) => vgId);
const kept = (): string[] =>
  ['/a/vnode_bak', '/b/vnode_bak']
    .filter((folder) => fs.exists(folder))
    .flatMap((folder) => fs.list(folder).map((name) => `${folder}/${name}`));

test('a new vnode goes to the disk with the fewest vnodes, then the most free space', () => {
  expect([2, 3, 4, 5].map(create)).toEqual(['/b', '/a', '/b', '/a']);
  expect(listed()).toEqual([2, 3, 4, 5]);
  expect(disks.of(4 as VgId).dataDir).toBe('/b');
});

test('a seed counts as a vnode from the moment it is placed', () => {
  expect([disks.forSeed(TWO).dataDir, create(3)]).toEqual(['/b', '/a']);
});

test('a disk that is short of space gets vnodes only if all are', () => {
  free['/a'] = 50;
  expect([2, 3].map(create)).toEqual(['/b', '/b']);
  free['/b'] = 60;
  expect(create(4)).toBe('/b');
});

test('a disk that was unmounted or became read-only gets no vnodes', () => {
  fs.fail({ operation: 'makeFolder', code: 'EROFS', pathPart: '/b/' });
  expect(create(2)).toBe('/a');
  fs.removeFolder('/b/vnode');
  expect(create(3)).toBe('/a');
  expect(fs.list('/b')).toEqual([]);
});

test('a vnode whose folder has disappeared is on no disk', () => {
  create(2);
  fs.removeFolder('/b/vnode');
  expect(() => disks.of(TWO)).toThrow(
    expect.objectContaining({ detail: expect.stringContaining('vnode2 has disappeared') }),
  );
});

test('drop, attach and purge stay on the disk of the vnode', () => {
  create(2);
  disks.drop(TWO);
  expect(kept()).toEqual(['/b/vnode_bak/vnode2']);
  expect(disks.attach(metersConfig({}, 2))).toBe(true);
  expect(disks.of(TWO).dataDir).toBe('/b');
  disks.drop(TWO);
  disks.purge(TWO);
  expect([kept(), disks.attach(metersConfig({}, 2))]).toEqual([[], false]);
});

test('a drop replaces the copy that an earlier drop left on another disk', () => {
  createOn(disk('/a'), 2);
  disks.drop(TWO);
  createOn(disk('/b'), 2, 1);
  disks.drop(TWO);
  expect(kept()).toEqual(['/b/vnode_bak/vnode2']);
});

test('an outdated copy does not replace a newer dropped one', () => {
  createOn(disk('/a'), 2, 1);
  disks.drop(TWO);
  createOn(disk('/b'), 2);
  disks.drop(TWO);
  expect(kept()).toEqual(['/a/vnode_bak/vnode2', '/b/vnode_bak/vnode2.superseded-1']);
});

test('of two dropped copies, the newer one is attached', () => {
  for (const [incarnation, dataDir] of ['/a', '/b'].entries()) {
    createOn(disk(dataDir), 2, incarnation);
    dropVnodeFolder(disk(dataDir), TWO);
  }
  disks.attach(metersConfig({}, 2));
  expect(disks.of(TWO).dataDir).toBe('/b');
});

test.each([
  ['/a', '/b'],
  ['/b', '/a'],
])('the rebuilt copy on %s wins, and the one on %s is set aside', (newer, older) => {
  createOn(disk(newer), 2, 1);
  createOn(disk(older), 2);
  expect(findVnodes(fs, ['/a', '/b'])).toMatchObject([{ current: `${newer}/vnode/vnode2` }]);
  expect(listed()).toEqual([2]);
  expect(disks.of(TWO).dataDir).toBe(newer);
  expect(kept()).toEqual([`${older}/vnode_bak/vnode2.superseded-1`]);
});

test('two copies of the same replica are neither opened nor deleted', () => {
  createOn(disk('/a'), 2);
  createOn(disk('/b'), 2);
  expect(listed()).toEqual([2]);
  expect(() => disks.of(TWO)).toThrow('/a/vnode/vnode2: the same vnode is also in /b/vnode/vnode2');
  disks.drop(TWO);
  expect(kept()).toEqual(['/a/vnode_bak/vnode2.superseded-1', '/b/vnode_bak/vnode2.superseded-1']);
});
