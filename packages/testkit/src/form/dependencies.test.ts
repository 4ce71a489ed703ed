/** All workspaces share one node_modules, so nothing else notices a wrong list of dependencies. */
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import path from 'node:path';
import { expect, test } from 'vitest';
import { LAYERS } from './layers.ts';

const root = path.resolve(import.meta.dirname, '../../../..');
/** The package in a static import, or in a call of `import` or of a `require`. */
const IMPORT =
  /(?:^(?:import|export|\})[^\n']* from |\b(?:import|require)\(|\.url\)\()'((?:@[\w.-]+\/)?\w[\w.-]*)['/]/gm;
const FOR_TESTS = /\.test\.ts$|\/(?:test|testing|fixtures)\//;
/** They may list everything under `devDependencies`: one is built into a page, the other only tests. */
const BUILD_TIME_ONLY = new Set(['console', 'sim']);

function declared(folder: string, list: 'dependencies' | 'devDependencies'): string[] {
  const manifest = JSON.parse(readFileSync(path.join(root, folder, 'package.json'), 'utf8'));
  return Object.keys(manifest[list] ?? {});
}

function sourcesIn(folder: string): string[] {
  if (!existsSync(path.join(root, folder))) return [];
  return readdirSync(path.join(root, folder), { recursive: true, encoding: 'utf8' })
    .filter((file) => /\.tsx?$/.test(file))
    .map((file) => `${folder}/${file}`);
}

function importedBy(files: readonly string[]): string[] {
  const texts = files.map((file) => readFileSync(path.join(root, file), 'utf8'));
  const names = texts.flatMap((text) => Array.from(text.matchAll(IMPORT), ([, name]) => name!));
  return [...new Set(names)].filter((name) => !isBuiltin(name)).sort();
}

test.each(Object.keys(LAYERS))('%s declares what it imports', (name) => {
  const folder = `packages/${name}`;
  const files = [...sourcesIn(`${folder}/src`), ...sourcesIn(`${folder}/test`)];
  const dependencies = declared(folder, 'dependencies').sort();
  const product = files.filter((file) => !FOR_TESTS.test(file));
  if (!BUILD_TIME_ONLY.has(name)) expect.soft(dependencies).toEqual(importedBy(product));

  const known = new Set([
    'tdnode',
    `@tdnode/${name}`,
    ...dependencies,
    ...declared(folder, 'devDependencies'),
    ...declared('.', 'devDependencies'),
  ]);
  expect(importedBy(files).filter((one) => !known.has(one))).toEqual([]);
});
