// Part of `npm run build`: what a program gets from `import … from 'tdnode'`, and its types.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { build } from 'esbuild';

/** The modules whose exports are public, below ./packages. */
const PUBLIC_MODULES = [
  'client/dist/api/connect',
  'client/dist/api/quote-name',
  'client/dist/api/tdnode-error',
  'client/dist/api/types',
  'launch/dist/start',
  'launch/dist/types',
];

/** What `Connections` uses of undici. Its index would replace the dispatcher of the program's `fetch`. */
const UNDICI_PARTS = `
  import Pool from 'undici/lib/dispatcher/pool.js';
  import request from 'undici/lib/api/api-request.js';
  import buildConnector from 'undici/lib/core/connect.js';
  Pool.prototype.request = request;
  export { Pool, buildConnector };`;

const onlyWhatIsUsed = {
  name: 'the library has only the modules whose exports it uses',
  setup(bundler) {
    bundler.onResolve({ filter: /^\./ }, ({ path: id, resolveDir, kind }) =>
      kind === 'import-statement'
        ? { path: path.resolve(resolveDir, id), sideEffects: false }
        : undefined,
    );
    bundler.onLoad({ filter: /node_modules\/undici\/index\.js$/ }, () => ({
      contents: UNDICI_PARTS,
    }));
  },
};

const exportsFrom = (folder, names) =>
  names.map((name) => `export * from '${folder}/${name}.js';\n`).join('');
const shippedName = (name) => name.replace('/dist', '');

/** Builds index.js with esbuild's `options`. */
export function buildLibrary({ outdir, ...options }) {
  return build({
    ...options,
    stdin: {
      contents: exportsFrom('./packages', PUBLIC_MODULES),
      resolveDir: options.absWorkingDir,
    },
    outfile: path.join(outdir, 'index.js'),
    format: 'esm',
    inject: [path.join(import.meta.dirname, 'real-timers.mjs')],
    // undici is CommonJS, and requires only built-in modules. Any path will do for those, and a
    // program that is bundled as CommonJS has no `import.meta`.
    banner: {
      js: "import { createRequire as newRequire } from 'node:module';\nconst require = newRequire(process.execPath);",
    },
    plugins: [onlyWhatIsUsed],
  });
}

/** Writes index.d.ts, and copies the declarations that it names. Throws if they import any others. */
export function writeLibraryTypes(root, folder) {
  for (const name of PUBLIC_MODULES) {
    const declared = readFileSync(path.join(root, 'packages', `${name}.d.ts`), 'utf8');
    for (const [, id] of declared.matchAll(/(?:from |import\()['"]([^'"]+)/gu))
      if (!PUBLIC_MODULES.includes(path.join(name, '..', id.replace(/\.ts$/u, ''))))
        throw new Error(`${name}.d.ts imports ${id}, which users do not have`);
    const file = path.join(folder, 'types', `${shippedName(name)}.d.ts`);
    mkdirSync(path.dirname(file), { recursive: true });
    writeFileSync(file, declared.replaceAll(".ts';", ".js';").replace(/^\/\/# sourceMap.*/mu, ''));
  }
  writeFileSync(
    path.join(folder, 'index.d.ts'),
    exportsFrom('./types', PUBLIC_MODULES.map(shippedName)),
  );
}
