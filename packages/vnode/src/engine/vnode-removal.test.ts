/** Which folders a start, a drop and a purge remove, and which files a restore overwrites. */
import { CorruptionError, diskAccountOf, replaceFile, type VgId } from '@tdnode/common';
import { MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { ALONE } from '../../test/damaged-vnode.ts';
import { metersConfig } from '../fixtures/meters.ts';
import {
  attachDropped,
  createVnodeFolder,
  dropVnodeFolder,
  hasDropped,
  listVnodes,
  purgeDropped,
  readConfig,
  restoreConfig,
  setVnodeAside,
} from './vnode-folder.ts';

const [TWO, THREE] = [2, 3] as [VgId, VgId];
const FOLDER = '/data/vnode/vnode2';
const configOf = (vgId: VgId) => ({ ...metersConfig(), vgId });

function open() {
  const fs = new MemoryFileSystem();
  const place = { fs, dataDir: '/data', keepDropped: true };
  const create = (vgId: VgId): void => createVnodeFolder(place, configOf(vgId), ALONE);
  const names = (folder: string): string[] =>
    fs.exists(`/data/${folder}`) ? fs.list(`/data/${folder}`).toSorted() : [];
  create(TWO);
  create(THREE);
  fs.syncAll();
  return { fs, place, create, names };
}

test("a start removes its own leftovers, but no other engine's, and no vnode that has a WAL", () => {
  const { fs, place, names } = open();
  const others = ['vnode5', 'vnode5.dropped', 'vnode5.seed', 'vnode6.seed.copy'];
  for (const name of ['vnode4/wal', 'vnode4.dropped', 'vnode4.seed', ...others])
    fs.makeFolder(`/data/vnode/${name}`);
  fs.unlink(`${FOLDER}/config.json`);
  fs.open(`${FOLDER}/wal/1.log`, 'create').close();
  expect(listVnodes(place, (vgId) => vgId % 2 === 0)).toEqual([
    { vgId: 2, config: expect.any(CorruptionError) },
  ]);
  expect(names('vnode')).toEqual(['vnode2', 'vnode3', ...others]);
});

test.each([
  [true, 1000, ['vnode2']],
  [true, 999, []],
  [false, 1000, []],
])('a drop with vnodeBak %s and %i of 1000 reserved bytes keeps %j', (keepDropped, free, kept) => {
  const { fs, place, names } = open();
  fs.freeBytes = () => free;
  diskAccountOf(fs, place.dataDir).setMinimum({ bytes: 1000 });
  dropVnodeFolder({ ...place, keepDropped }, TWO);
  expect([names('vnode'), names('vnode_bak')]).toEqual([['vnode3'], kept]);
});

test('a repeated drop leaves the kept copy, which comes back with the new configuration', () => {
  const { fs, place, names } = open();
  dropVnodeFolder(place, TWO);
  dropVnodeFolder(place, TWO);
  const config = { ...metersConfig({ days: 3 }), vgId: TWO };
  attachDropped(place, config);
  expect(readConfig(fs.crash({ data: 'drop', names: 'drop' }), FOLDER, TWO)).toEqual(config);
  expect(names('vnode_bak')).toEqual([]);
});

test('a purge spares superseded copies, the live vnode and other dropped ones', () => {
  const { place, create, names } = open();
  for (const remove of [setVnodeAside, setVnodeAside, dropVnodeFolder]) {
    remove(place, TWO);
    create(TWO);
  }
  dropVnodeFolder(place, THREE);
  purgeDropped(place, TWO);
  expect(names('vnode_bak')).toEqual(['vnode2.superseded-1', 'vnode2.superseded-2', 'vnode3']);
  expect(names('vnode')).toEqual(['vnode2']);
});

test('a vnode whose purge was interrupted cannot be undropped', () => {
  const { fs, place } = open();
  dropVnodeFolder(place, TWO);
  expect(hasDropped(place, TWO)).toBe(true);
  fs.removeFolder = () => {
    throw new Error('interrupted');
  };
  expect(() => purgeDropped(place, TWO)).toThrow('interrupted');
  expect(hasDropped(place, TWO)).toBe(false);
});

test('only an unreadable configuration is overwritten, and a copy of it stays', () => {
  const { fs } = open();
  expect(restoreConfig(fs, FOLDER, configOf(THREE))).toBe(false);
  expect(readConfig(fs, FOLDER, TWO)).toEqual(configOf(TWO));
  expect(readConfig(fs, FOLDER, THREE)).toBeInstanceOf(CorruptionError);
  replaceFile(fs, `${FOLDER}/config.json`, Buffer.from('{'));
  expect(restoreConfig(fs, FOLDER, configOf(TWO))).toBe(true);
  expect(readConfig(fs, FOLDER, TWO)).toEqual(configOf(TWO));
  expect(Buffer.from(fs.readFile(`${FOLDER}/config.json.damaged-1`)).toString()).toBe('{');
});
