#!/usr/bin/env node
// Part of `npm run build`: writes ./dist, the files that the package, scripts/install.sh and the image all ship.
//
//   dist/index.js, dist/**/*.d.ts  what programs import (library.mjs)
//   dist/launcher.js               starts a program or a thread (packages/common/src/launch)
//   dist/<program>.cjs             one bundle per program
//   dist/taosd-offline.cjs         taosd's commands for a stopped dnode, so that a server does not hold their code
//   dist/threads/<thread>.cjs.gz   one per kind of worker thread
//   dist/lib/<library>.cjs.gz      one per library, the console, and each optional package; each is loaded when it is first needed
//   dist/**/<name>.code            V8's code cache of a program or thread
//   dist/**/<name>.cjs.map.gz      the source map of each bundle of this project's code, read only to log a bug
//   dist/manual.json               the manual's web site (manual.mjs)
//   dist/THIRD-PARTY-NOTICES.txt
//
// Only native addons stay outside: they are the `dependencies` of the top package.json. Bundling halves the CPU time of a start; the
// code cache takes a third off the rest, and half off the first query.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';
import { isCompressed, wrapBundle } from '../packages/common/dist/launch/bundles.js';
import { MANUAL_FILE } from '../packages/common/dist/launch/manual-file.js';
import { commitOf } from './commit.mjs';
import { buildConsole } from './console.mjs';
import { buildLibrary, writeLibraryTypes } from './library.mjs';
import { buildManual } from './manual.mjs';
import { noticesFor } from './notices.mjs';
import { optionalPackage } from './optional-package.mjs';

const root = path.resolve(path.dirname(fileURLToPath(import.meta.url)), '..');
const compiled = (file) => path.join(root, 'packages', file);
const folder = path.join(root, 'dist');
const manifest = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8'));

const entries = {
  ...Object.fromEntries(
    Object.keys(manifest.bin).map((name) => [name, compiled(`${name}/dist/main.js`)]),
  ),
  'taosd-offline': compiled('taosd/dist/offline.js'),
  // Named like the modules that `threadEntry` is called with.
  'threads/engine-thread': compiled('vnode/dist/engine/engine-thread.js'),
  'threads/journal-thread': compiled('taosd/dist/disks/journal-thread.js'),
  'threads/merge-thread': compiled('coordinator/dist/merge/merge-thread.js'),
  'threads/urgent-log-thread': compiled('taosd/dist/watchdog/urgent-log-thread.js'),
  'threads/watchdog-thread': compiled('taosd/dist/watchdog/watchdog-thread.js'),
  'threads/worker-thread': compiled('taosd/dist/http-workers/worker-thread.js'),
};

const common = {
  absWorkingDir: root,
  outdir: folder,
  write: false,
  bundle: true,
  metafile: true,
  platform: 'node',
  target: 'node26',
  logLevel: 'warning',
};
// CommonJS, because V8's code cache can be kept only for scripts.
const script = {
  ...common,
  format: 'cjs',
  outExtension: { '.js': '.cjs' },
  supported: { 'dynamic-import': false },
  // V8 keeps the source in memory. Names stay, for stack traces and profiles.
  minifyWhitespace: true,
  minifySyntax: true,
  lineLimit: 200,
};
const mappedScript = { ...script, sourcemap: 'external', sourcesContent: false };
const builtAt = new Date().toISOString().slice(0, 19).replace('T', ' ');

/**
 * Libraries that are imported by name, and loaded at their first use. Do not `import()` the module that uses one:
 * esbuild would wrap everything that the module imports in lazy initializers. That keeps unused code, and turns constants and
 * classes into variables, which V8 loads and checks at each use.
 */
const DEFERRED = new Set([
  're2js',
  'pbf',
  'prom-client',
  'hyparquet-writer',
  'flatbuffers',
  '@aws-sdk/client-s3',
  '@exodus/bytes/encoding-browser.js',
]);
/** What fastify requires only for features that are not used here, or shares with the programs. */
const FASTIFY_PARTS = [
  '@fastify/ajv-compiler',
  '@fastify/fast-json-stringify-compiler',
  'light-my-request',
  'pino',
];
const libraryName = (id) => `lib/${id.replace('@', '').replaceAll('/', '-')}`;

const fromFastify = createRequire(createRequire(compiled('http/package.json')).resolve('fastify'));
/** Bundle name → entry file, for each library that the programs and threads import. */
const libraries = Object.fromEntries(
  FASTIFY_PARTS.map((id) => [libraryName(id), fromFastify.resolve(id)]),
);
const separateLibraries = {
  name: 'libraries are bundles of their own',
  setup(bundler) {
    bundler.onResolve({ filter: /^[^./]/ }, async ({ path: id, resolveDir, pluginData }) => {
      if (pluginData?.isResolving || isBuiltin(id)) return undefined;
      if (id in manifest.dependencies) return { external: true };
      if (id.startsWith('@tdnode/') && id !== '@tdnode/console') return undefined;
      const options = { kind: 'import-statement', resolveDir, pluginData: { isResolving: true } };
      const required = await bundler.resolve(id, { ...options, kind: 'require-call' });
      const entry = required.errors.length === 0 ? required : await bundler.resolve(id, options);
      if (entry.errors.length > 0) return { errors: entry.errors };
      const name = libraryName(id);
      libraries[name] = entry.path;
      return { path: `${DEFERRED.has(id) ? 'deferred' : 'bundle'}:${name}`, external: true };
    });
  },
};

const ownModules = {
  name: 'a bundle has only the modules whose exports it uses, and taosd not its offline commands',
  setup(bundler) {
    bundler.onResolve({ filter: /^\./ }, ({ path: id, resolveDir, kind }) => {
      const file = path.resolve(resolveDir, id);
      return file === entries['taosd-offline'] && kind !== 'entry-point'
        ? { path: 'bundle:taosd-offline', external: true }
        : { path: file, sideEffects: false };
    });
  },
};

const consoleInputs = await buildConsole(root);
const optionalEntries = [
  ...['postgres', 'mqtt', 'pipes', 'influxql'].map((name) => ({
    name,
    entry: compiled(`${name}/dist/index.js`),
  })),
  // Every server starts the runners of this package, but only some give them a query.
  { name: 'streams', entry: compiled('streams/dist/job-index.js') },
];
const optional = await Promise.all(
  optionalEntries.map((one) =>
    optionalPackage(one, { ...mappedScript, plugins: [separateLibraries] }),
  ),
);
const own = await build({
  ...mappedScript,
  entryPoints: entries,
  define: {
    'import.meta.url': 'importMetaUrl',
    TDNODE_RELEASE: JSON.stringify({
      version: manifest.version,
      commit: commitOf(root),
      builtAt,
    }),
  },
  banner: {
    js: "'use strict';const importMetaUrl = require('node:url').pathToFileURL(__filename).href;",
  },
  plugins: [...optional.map(({ plugin }) => plugin), separateLibraries, ownModules],
});
for (const [file, { imports }] of Object.entries(own.metafile.inputs)) {
  const lazy = imports.find(({ kind, external }) => kind === 'dynamic-import' && !external);
  if (lazy !== undefined)
    throw new Error(`${file} must import ${lazy.path} statically: see DEFERRED in this script`);
}
const foreign = await build({
  ...script,
  entryPoints: libraries,
  alias: Object.fromEntries(FASTIFY_PARTS.map((id) => [id, `bundle:${libraryName(id)}`])),
  external: ['bundle:*'],
});
const launcher = await build({
  ...common,
  format: 'esm',
  entryPoints: { launcher: compiled('common/dist/launch/launcher.js') },
});
const index = await buildLibrary(common);

/** Names the sources from the project's root, and marks the map with its build (source-maps.ts). */
function writeSourceMap(file, map) {
  const from = path.dirname(file);
  const sources = map.sources.map((source) => path.relative(root, path.resolve(from, source)));
  const marked = { ...map, sourceRoot: path.relative(from, root), sources, x_built_at: builtAt };
  writeFileSync(`${file}.gz`, gzipSync(JSON.stringify(marked)));
}

rmSync(folder, { recursive: true, force: true });
const escaped = (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
const results = [own, ...optional.map(({ library }) => library), foreign, launcher, index];
for (const { path: file, text } of results.flatMap((one) => one.outputFiles)) {
  mkdirSync(path.dirname(file), { recursive: true });
  if (file.endsWith('.map')) {
    writeSourceMap(file, JSON.parse(text));
    continue;
  }
  const code = file.endsWith('.cjs') ? wrapBundle(text) : text;
  const ascii = code.replaceAll(/[\u0080-\uffff]/g, escaped);
  if (isCompressed(path.relative(folder, file))) writeFileSync(`${file}.gz`, gzipSync(ascii));
  else writeFileSync(file, ascii);
}
writeLibraryTypes(root, folder);

const manual = await buildManual(root, manifest.version);
writeFileSync(path.join(folder, MANUAL_FILE), JSON.stringify(manual.files));

const inputs = [...consoleInputs, ...manual.inputs, ...Object.keys(foreign.metafile.inputs)];
writeFileSync(path.join(folder, 'THIRD-PARTY-NOTICES.txt'), noticesFor(root, inputs));

/** Writes the code caches of some bundles, in a process that is started as their program is. */
function writeCodeCaches(names, program, words) {
  const writer = pathToFileURL(path.join(root, 'scripts/code-caches.mjs'));
  const env = {
    ...process.env,
    NODE: process.execPath,
    NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --import=${writer}`,
    TDNODE_BUNDLES: names.join(' '),
  };
  execFileSync(program, words, { env, stdio: 'inherit' });
}

const tools = Object.keys(manifest.bin).filter((name) => name !== 'taosd');
const server = Object.keys(entries).filter((name) => !tools.includes(name));
writeCodeCaches(tools, process.execPath, [compiled('taos/bin/taos.mjs')]);
// The server's caches need the flags that its start script sets. A server without them only starts more slowly.
const hasShell = spawnSync('sh', ['-c', ':']).error === undefined;
// `-c /dev/null` keeps the machine's own taos.cfg out.
if (hasShell) writeCodeCaches(server, 'sh', [compiled('taosd/bin/taosd'), '-c', '/dev/null']);
else console.warn('There is no sh on the PATH, so taosd is built without its code caches.');
