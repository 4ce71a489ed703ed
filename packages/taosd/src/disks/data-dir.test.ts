/** Several `dataDir` lines, on real folders. */
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { readConfigFile } from '../config/config-file.ts';
import { chooseDataDirs, type DataDirs } from './data-dir.ts';
import { markAtJoin, openDisks } from './data-disks.ts';

const IDENTITY = 'a/dnode/dnodeCfg.json';
const OWNER = 'b/dnode/owner.json';
const SELF = { dnodeId: 1, clusterId: 'c1' };

let root = '';
beforeEach(() => void (root = fs.mkdtempSync(path.join(tmpdir(), 'tdnode-dirs-'))));
afterEach(() => fs.rmSync(root, { recursive: true }));

function write(file: string, content: object = SELF): void {
  fs.mkdirSync(path.dirname(`${root}/${file}`), { recursive: true });
  fs.writeFileSync(`${root}/${file}`, JSON.stringify(content));
}

function choose(lines: readonly string[], files: readonly string[] = []): DataDirs {
  for (const file of files) write(file);
  fs.writeFileSync(`${root}/taos.cfg`, lines.map((line) => `dataDir ${root}/${line}\n`).join(''));
  const { config, dirs } = chooseDataDirs(readConfigFile(root, true));
  expect(config.dataDir).toBe(dirs.primary);
  return dirs;
}

/** Applies the folder changes of one server start and stop. */
function start(lines = ['a', 'b']): DataDirs {
  const disks = openDisks(choose(lines));
  disks[Symbol.dispose]();
  return disks;
}

test.each([
  [['a', 'b'], [], 'b'],
  [['a 0 1', 'b 0 0'], [], 'a'],
  [['a 0 1', 'b'], [], 'a'],
  [['a', 'b 1 0'], [], 'a'],
  [['a 0 0', 'b 0 0'], [], 'b'],
  [['a', 'b'], [IDENTITY, 'b/dnode/.lock'], 'a'],
  [['a 0 0', 'b 0 1'], ['a/mnode/checkpoint'], 'a'],
  [['a 0 1', 'b 0 0'], ['b/vnode/vnode2/config'], 'b'],
  [['a 0 0', 'b 0 1'], [IDENTITY, OWNER, 'b/vnode/vnode2/config'], 'a'],
])('of lines %j with files %j, %s is primary', (lines, files, chosen) => {
  expect(choose(lines, files)).toEqual({
    primary: `${root}/${chosen}`,
    secondary: [`${root}/${chosen === 'a' ? 'b' : 'a'}`],
    failures: [],
  });
});

test('two folders with metadata are refused by name and line', () => {
  expect(() => choose(['a', 'b', 'c'], ['a/mnode/x', 'c/mnode/x'])).toThrow(
    `or an mnode: ${root}/a (line 1), ${root}/c (line 3)`,
  );
});

test('two names of one folder are one folder, also before it exists', () => {
  fs.symlinkSync(`${root}/a`, `${root}/link`);
  const lines = ['a', 'link', 'a/', 'a/new', 'link/new'];
  expect(choose(lines, ['a/mnode/x']).secondary).toEqual([`${root}/link/new`]);
});

test('an unreadable folder stops the start only if it may be the primary one', () => {
  expect(() => choose(['a', 'b'], ['b'])).toThrow(
    `cannot tell whether dataDir ${root}/b holds data`,
  );
  expect(choose(['a', 'b'], [IDENTITY])).toMatchObject({
    secondary: [],
    failures: [expect.stringMatching(/\/b is not used.*ENOTDIR/)],
  });
});

test.each([
  { dnodeId: 2, clusterId: 'c1' },
  { dnodeId: 1, clusterId: 'c2' },
])('the disk of %j is refused', (owner) => {
  write(OWNER, owner);
  expect(() => choose(['a', 'b'], [IDENTITY])).toThrow(
    `${root}/b belongs to dnode ${owner.dnodeId} of cluster ${owner.clusterId}, but ${root}/a to dnode 1 of cluster c1`,
  );
});

test('vnodes without an owner are refused', () => {
  expect(() => choose(['a', 'b'], [IDENTITY, 'b/vnode/vnode2/config'])).toThrow(
    `${root}/b holds vnodes, but no dnode/owner.json`,
  );
});

test.each([[['a', 'b']], [['b']]])('lines %j without the primary disk are refused', (lines) => {
  expect(() => choose(lines, [OWNER])).toThrow(
    `${root}/b is a secondary folder of dnode 1 of cluster c1`,
  );
});

test('an empty mount point stays untouched until the operator confirms a new disk', () => {
  write(IDENTITY);
  expect(start().secondary).toEqual([`${root}/b`]);
  fs.rmSync(`${root}/b`, { recursive: true });
  fs.mkdirSync(`${root}/b`);
  start(['a']);
  expect(start()).toMatchObject({
    secondary: [],
    failures: [expect.stringContaining(`create the folder ${root}/b/vnode`)],
  });
  expect(fs.readdirSync(`${root}/b`)).toEqual([]);
  fs.mkdirSync(`${root}/b/vnode`);
  expect(start()).toMatchObject({ secondary: [`${root}/b`], failures: [] });
  expect(JSON.parse(fs.readFileSync(`${root}/${OWNER}`, 'utf8'))).toEqual(SELF);
});

test('a dnode that has not joined yet can restart with its disks', () => {
  start(['a 0 1', 'b']);
  expect(start(['a 0 1', 'b'])).toMatchObject({ secondary: [`${root}/b`], failures: [] });
});

test('a disk that cannot be marked at the join stops the dnode', () => {
  const errors: string[] = [];
  markAtJoin([`${root}/b`], SELF, ({ message }) => errors.push(message));
  expect(errors).toEqual([expect.stringContaining(`${root}/${OWNER} cannot be written`)]);
});

test('a faulty line does not fall back to the default folder', () => {
  expect(() => choose(['my data'])).toThrow('"data" is not understood');
});

test('a dnode does not start empty while the folder that 0.2.0 read from its line holds data', () => {
  choose(['b'], [IDENTITY]);
  const file = readConfigFile(root, true);
  const withFormer = (name: string): DataDirs =>
    chooseDataDirs({
      ...file,
      dataDirs: [{ ...file.dataDirs[0]!, formerFolder: `${root}/${name}` }],
    }).dirs;
  expect(() => withFormer('a')).toThrow('which TDnode 0.2.0 used for this line');
  expect(withFormer('c').primary).toBe(`${root}/b`);
});

test.each([
  ['a/dnode/dnodeEps.json', { dnodeInfos: [{ dnodeId: 1, dnodeFqdn: 'h', dnodePort: 6030 }] }],
  ['b/dnode/dnode.json', { dnodeId: 1 }],
])("a folder with TDengine's %s is refused", (file, content) => {
  write(file, content);
  expect(() => choose(['a', 'b'], [IDENTITY])).toThrow(`${root}/${file[0]} holds TDengine's data`);
});
