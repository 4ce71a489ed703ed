// Part of `npm run build`: turns the pages under docs into the site that taosd serves (packages/manual).
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { build } from 'esbuild';
import { assetUrl, buildSite } from '../packages/manual/dist/site/site.js';
import { ASSET_TYPES, siteFile } from './site-file.mjs';

/** Returns the site's files, and the sources of its script and style sheet. */
export async function buildManual(root, version) {
  const folder = path.join(root, 'packages/manual');
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    metafile: true,
    entryPoints: ['main.ts', 'page.css'].map((file) => path.join(folder, 'src/browser', file)),
    outdir: path.join(folder, 'dist'),
    entryNames: '[name]-[hash]',
    bundle: true,
    minify: true,
    write: false,
    format: 'iife',
    target: 'es2022',
    loader: { '.woff2': 'dataurl' },
    logLevel: 'warning',
    legalComments: 'none',
  });
  const assets = outputFiles.map(({ path: file, contents }) => ({
    url: assetUrl(path.basename(file)),
    type: ASSET_TYPES[path.extname(file)],
    content: contents,
  }));
  const urlOf = (extension) => assets.find(({ url }) => url.endsWith(extension)).url;
  const read = (file) => readFileSync(path.join(root, file));
  const pages = buildSite(read, { version, scriptUrl: urlOf('.js'), styleUrl: urlOf('.css') });
  return {
    files: [...pages, ...assets].map(({ url, type, content }) => siteFile(url, type, content)),
    inputs: Object.keys(metafile.inputs),
  };
}
