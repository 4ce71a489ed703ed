/**
 * Structural rules for the source: imports go downwards and through a package's index, pure folders
 * do no I/O, and files and exports are documented.
 */
import { readFileSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { DOCUMENTED, LAYERS, PURE_FOLDERS } from './layers.ts';

const root = path.resolve(path.dirname(fileURLToPath(import.meta.url)), '../../../..');

interface SourceFile {
  /** From the project's root, with `/`. */
  readonly path: string;
  readonly package: string;
  readonly text: string;
  readonly isTest: boolean;
  readonly imports: readonly string[];
}

function* filesUnder(folder: string, ending: RegExp): Generator<string> {
  for (const entry of readdirSync(path.join(root, folder), { withFileTypes: true })) {
    if (entry.name === 'dist' || entry.name === 'node_modules') continue;
    const at = `${folder}/${entry.name}`;
    if (entry.isDirectory()) yield* filesUnder(at, ending);
    else if (ending.test(entry.name)) yield at;
  }
}

function readSource(file: string): SourceFile {
  const text = readFileSync(path.join(root, file), 'utf8');
  const imports = [...text.matchAll(/(?:from|import)\s*\(?\s*'([^']+)'/g)].map((m) => m[1]!);
  const isTest = /\.test\.ts$|\/(test|clients)\//.test(file);
  return { path: file, package: file.split('/')[1]!, text, isTest, imports };
}

/** Tests, what only they import, the simulator and the test cluster may import the packages for tests. */
function isForTests(file: SourceFile): boolean {
  return (
    file.isTest ||
    ['sim', 'testcluster'].includes(file.package) ||
    /\/(testing|fixtures)\//.test(file.path)
  );
}

const sources = [...filesUnder('packages', /\.ts$/)].map(readSource);
const productive = sources.filter((file) => !file.isTest);

test('every package has its layer', () => {
  const names = readdirSync(path.join(root, 'packages')).filter((name) => name !== 'README.md');
  expect(names.sort()).toEqual(Object.keys(LAYERS).sort());
});

test('packages/README.md has a line for each package', () => {
  const page = readFileSync(path.join(root, 'packages/README.md'), 'utf8');
  const listed = Array.from(page.matchAll(/^\| \[([\w-]+)\]\(\1\)/gmu), ([, name]) => name);
  expect(listed.sort()).toEqual(Object.keys(LAYERS).sort());
});

const OTHER_ENTRIES = [
  // The simulation must start before the index loads any package.
  '@tdnode/testkit/simulation',
  // Only tests write this format, so the index would put it into the server for nothing.
  '@tdnode/mnode/encode-checkpoint',
];

test('imports between packages go to a lower layer, through its index', () => {
  const wrong: string[] = [];
  for (const file of sources) {
    for (const name of file.imports) {
      const target = /^@tdnode\/([^/]+)(\/.*)?$/.exec(name);
      if (target === null) continue;
      const isEntry = target[2] === undefined || OTHER_ENTRIES.includes(name);
      if (!isEntry) wrong.push(`${file.path}: ${name} bypasses the index`);
      const isDown = LAYERS[target[1]!]! < LAYERS[file.package]!;
      const isTestTool = target[1] === 'testkit' || target[1] === 'testcluster';
      const isAllowed = isTestTool ? isForTests(file) : isDown || file.isTest;
      if (!isAllowed) wrong.push(`${file.path}: ${name} is not below ${file.package}`);
    }
  }
  expect(wrong).toEqual([]);
});

test('a package does not import its own index', () => {
  const wrong = productive.filter((file) =>
    file.imports.some(
      (name) => /^\.\.?\/(.*\/)?index\.ts$/.test(name) && !file.path.endsWith('index.ts'),
    ),
  );
  expect(wrong.map((file) => file.path)).toEqual([]);
});

test.each(['query/src', 'query/src/exec', 'http/src', 'dnode/src', 'taosd/src'])(
  'the folders of %s import each other without cycles',
  (name) => {
    const top = `packages/${name}/`;
    const folderOf = (file: string): string => file.slice(top.length).split('/')[0]!;
    const edges = productive
      .filter((file) => file.path.startsWith(top))
      .flatMap((file) =>
        file.imports
          .filter((name) => name.startsWith('.'))
          .map((name) => path.posix.join(path.posix.dirname(file.path), name))
          .filter((target) => target.startsWith(top))
          .map((target) => ({ from: folderOf(file.path), to: folderOf(target) })),
      );
    // Removes imports of folders that import nothing, until only cycles and their users remain.
    let rest = edges.filter(({ from, to }) => from !== to);
    expect(rest.length).toBeGreaterThan(0);
    for (let before = Infinity; rest.length < before;) {
      before = rest.length;
      const importers = new Set(rest.map(({ from }) => from));
      rest = rest.filter(({ to }) => importers.has(to));
    }
    expect([...new Set(rest.map(({ from, to }) => `${from} -> ${to}`))]).toEqual([]);
  },
);

test('pure folders use no disk, clock, randomness, socket or timer', () => {
  const banned =
    /\bDate\.now\b|\bMath\.random\b|\bsetTimeout\b|\bsetInterval\b|'node:(?!zlib|crypto|assert)[^']*'|'(ws|undici|fastify|pino)'/;
  const wrong: string[] = [];
  for (const file of productive) {
    const isPure = PURE_FOLDERS.some((folder) => file.path.startsWith(`packages/${folder}`));
    const found = banned.exec(file.text.replaceAll(/\/\*[\s\S]*?\*\/|\/\/.*/g, ''));
    if (isPure && found !== null) wrong.push(`${file.path}: ${found[0]}`);
  }
  expect(wrong).toEqual([]);
});

test('a switch over statements or types has no default, so the lint finds a case that is left out', () => {
  const switches = /^( *)switch \((.*)\) \{\n([\s\S]*?)\n\1\}/gm;
  const wrong = productive.flatMap((file) =>
    [...file.text.matchAll(switches)]
      .filter(([, , subject, body]) => /^statement\./.test(subject) || /case SqlType\./.test(body))
      .filter(([, indent, , body]) => body.includes(`\n${indent}  default:`))
      .map(([, , subject]) => `${file.path}: switch (${subject})`),
  );
  expect(wrong).toEqual([]);
});

test('the write path from parser to disk uses no JSON', () => {
  const wrong = productive.filter(
    (file) =>
      /^packages\/(tsdb|wal)\/|^packages\/sql\/src\/insert\//.test(file.path) &&
      /JSON\.(parse|stringify)/.test(file.text),
  );
  expect(wrong.map((file) => file.path)).toEqual([]);
});

test('pipes and continuous queries change tables only through the coordinator', () => {
  const direct = /\b(encodeChanges|vnodes\.write|mnode\.(execute|ensure\w+)|dropCopies)\b/;
  const wrong = productive.filter(
    (file) => ['pipes', 'streams'].includes(file.package) && direct.test(file.text),
  );
  expect(wrong.map((file) => file.path)).toEqual([]);
});

test('every file has a header comment or a documented export', () => {
  const described = /^(#!.*\n)?\/[*/]|\*\/\nexport /;
  const wrong = productive.filter(
    (file) => !described.test(file.text) && !file.path.endsWith('/index.ts'),
  );
  expect(wrong.map((file) => file.path)).toEqual([]);
});

test('every export has a docstring', () => {
  // A type that is derived from a declaration is described there.
  const bare =
    /(?<!\*\/)\nexport (?:abstract |async )*(?:function\*?|const|class|interface|type) \w+\b(?! = (?:TypeOf|ObjectOf|Member|RequestOf|Service)<)/g;
  const wrong = productive
    .filter((file) => DOCUMENTED.has(file.package) && !/\.bench\./.test(file.path))
    .flatMap((file) => [...file.text.matchAll(bare)].map(([at]) => `${file.path}: ${at.trim()}`));
  expect(wrong).toEqual([]);
});

test('nothing is called utils, helpers or misc', () => {
  const wrong = sources.filter((file) =>
    /\/(utils?|helpers?|misc|common2|manager2)[./]/.test(file.path),
  );
  expect(wrong.map((file) => file.path)).toEqual([]);
});
