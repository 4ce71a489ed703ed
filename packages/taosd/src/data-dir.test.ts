/** The choice among several `dataDir` lines, on real folders. */
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { readConfigFile } from './config-file.ts';
import { chooseDataDir, type DataDirChoice } from './data-dir.ts';

let root = '';
beforeEach(() => void (root = fs.mkdtempSync(path.join(tmpdir(), 'tdnode-dirs-'))));
afterEach(() => fs.rmSync(root, { recursive: true }));

function choose(lines: readonly string[], files: readonly string[] = []): DataDirChoice {
  for (const file of files) {
    fs.mkdirSync(path.dirname(`${root}/${file}`), { recursive: true });
    fs.writeFileSync(`${root}/${file}`, '');
  }
  fs.writeFileSync(`${root}/taos.cfg`, lines.map((line) => `dataDir ${root}/${line}\n`).join(''));
  return chooseDataDir(readConfigFile(root, true));
}

test.each([
  [['a', 'b'], [], 'b'],
  [['a 0 1', 'b 0 0'], [], 'a'],
  [['a 0 1', 'b'], [], 'a'],
  [['a', 'b 1 0'], [], 'a'],
  [['a 0 0', 'b 0 0'], [], 'b'],
  [['a', 'b'], ['a/dnode/dnodeCfg.json', 'b/dnode/.lock'], 'a'],
  [['a 0 0', 'b 0 1'], ['a/mnode/checkpoint'], 'a'],
  [['a 0 1', 'b 0 0'], ['b/vnode/vnode2/config'], 'b'],
])('lines %j with files %j choose %s', (lines, files, chosen) => {
  const { config, ignored, problems } = choose(lines, files);
  expect(config.dataDir).toBe(`${root}/${chosen}`);
  expect(ignored.map(({ text }) => text)).toEqual([
    expect.stringContaining(`using ${root}/${chosen} (`),
  ]);
  expect(problems).toEqual(ignored);
});

test('two folders with data are refused by name and line', () => {
  expect(() => choose(['a', 'b', 'c'], ['a/mnode/x', 'c/mnode/x'])).toThrow(
    `hold data: ${root}/a (line 1), ${root}/c (line 3)`,
  );
});

test('two names of one folder are one folder', () => {
  fs.symlinkSync(`${root}/a`, `${root}/link`);
  expect(choose(['a', 'link', 'a/'], ['a/mnode/x']).ignored).toEqual([]);
});

test('a folder that cannot be inspected is not taken for an empty one', () => {
  expect(() => choose(['a', 'b'], ['a'])).toThrow(
    `cannot tell whether dataDir ${root}/a holds data`,
  );
});
