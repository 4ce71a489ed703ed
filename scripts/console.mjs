// Part of `npm run build`: bundles packages/console into a module of compressed files that taosd
// serves. The files are self-contained, and their names include a content hash so that browsers can
// cache them indefinitely.
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { build } from 'esbuild';
import { Keyword } from '../packages/sql/dist/lexer/keyword.js';
import { ASSET_TYPES, siteFile } from './site-file.mjs';

/** Extracts the name, usage and first sentence of every function from the generated manual. */
function functionsOf(manual) {
  const section = /^## (?<name>[\w ]+)\n\n`(?<usage>[^`\n]+)`\n\n(?<help>.+)$/gmu;
  return Array.from(manual.matchAll(section), ({ groups: { name, usage, help } }) => [
    name,
    usage,
    help.replaceAll(/`|\[|\]\([^)]*\)/gu, '').replace(/(?<=\.) .*/u, ''),
  ]);
}

/** An esbuild plugin that resolves the modules shared by the page and the server. */
function sharedModules(root) {
  return {
    name: 'modules shared with the server',
    setup(page) {
      page.onResolve({ filter: /^console:placement$/ }, () => ({
        path: path.join(root, 'packages/mnode/dist/allocate/placement.js'),
      }));
      // The page uses only pure modules of these packages. The others, and the libraries that they
      // import, are dropped as unused.
      const packages = ['codec', 'common', 'contracts', 'sql'];
      const shared = packages.map((name) => path.join(root, 'packages', name, 'dist'));
      page.onResolve({ filter: /./ }, ({ path: name, resolveDir }) => {
        if (!shared.some((folder) => resolveDir.startsWith(folder))) return undefined;
        if (name.startsWith('@tdnode/') || name.startsWith('@exodus/bytes/')) return undefined;
        if (!name.startsWith('.')) return { external: true, sideEffects: false };
        return { path: path.join(resolveDir, name), sideEffects: false };
      });
      const filter = /^console:dialect$/;
      page.onResolve({ filter }, ({ path: name }) => ({ path: name, namespace: 'console' }));
      page.onLoad({ filter, namespace: 'console' }, () => {
        const manual = readFileSync(path.join(root, 'docs/reference/functions.md'), 'utf8');
        const contents = JSON.stringify({
          keywords: Object.keys(Keyword),
          functions: functionsOf(manual),
        });
        return { contents, loader: 'json' };
      });
    },
  };
}

/**
 * An esbuild plugin that keeps the Parquet writer out of the files that the page loads at its start.
 * esbuild puts a module wherever an index that exports it is imported, and the importer imports that
 * of `parquet`. So the console's own imports get a copy of the writer, by a suffix to its path.
 */
function lateParquetWriter(root) {
  const source = path.join(root, 'packages/console/src');
  const contents = `export { distinctNames } from './names.js';
    export { ParquetWriter } from './writer.js?console';`;
  return {
    name: 'Parquet writer on first use',
    setup(page) {
      const filter = /^@tdnode\/parquet$/;
      const namespace = 'parquet-writer';
      page.onResolve({ filter }, ({ path: name, importer }) =>
        importer.startsWith(source) ? { path: name, namespace } : undefined,
      );
      page.onLoad({ filter, namespace }, () => ({
        contents,
        resolveDir: path.join(root, 'packages/parquet/dist'),
      }));
    },
  };
}

/** Builds the page and returns its source files. */
export async function buildConsole(root) {
  const folder = path.join(root, 'packages/console');
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    metafile: true,
    entryPoints: ['src/main.tsx', 'src/style/page.css'].map((file) => ({
      in: path.join(folder, file),
      out: 'app',
    })),
    outdir: path.join(folder, 'dist'),
    entryNames: '[name]-[hash]',
    // What the page imports dynamically, such as the reader of a file format, is fetched on first use.
    splitting: true,
    chunkNames: 'part-[hash]',
    bundle: true,
    minify: true,
    write: false,
    format: 'esm',
    target: 'es2022',
    jsx: 'automatic',
    jsxImportSource: 'preact',
    loader: { '.woff2': 'dataurl', '.svg': 'text' },
    logLevel: 'warning',
    legalComments: 'none',
    plugins: [sharedModules(root), lateParquetWriter(root)],
  });
  const missing = Object.values(metafile.outputs)
    .flatMap(({ imports }) => imports)
    .find(({ external, kind }) => external && kind !== 'url-token');
  if (missing !== undefined)
    throw new Error(`the console imports ${missing.path}, which browsers do not have`);
  const assets = outputFiles.map(({ path: file, contents }) =>
    siteFile(`/console/${path.basename(file)}`, ASSET_TYPES[path.extname(file)], contents),
  );
  const entries = assets
    .map((asset) => asset.path)
    .filter((url) => url.startsWith('/console/app-'));
  let page = readFileSync(path.join(folder, 'src/page.html'), 'utf8');
  for (const url of entries) page = page.replace(`app${path.extname(url)}`, url);
  const list = [siteFile('/', 'text/html; charset=utf-8', page), ...assets];
  writeFileSync(
    path.join(folder, 'dist/site.js'),
    `export const files = ${JSON.stringify(list)};\n`,
  );
  return Object.keys(metafile.inputs);
}
