// Module hooks that load the packages' source. Types are replaced with spaces, so positions stay and need no source map.
// Node.js can do this itself, but would repeat the work in every process, where these hooks keep a cache.
import { hash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { threadId } from 'node:worker_threads';

const require = createRequire(import.meta.url);
const { version } = require('@swc/wasm-typescript/package.json');
const cache = path.resolve(import.meta.dirname, `../../node_modules/.cache/strip-types-${version}`);
mkdirSync(cache, { recursive: true });

function stripped(file) {
  const source = readFileSync(file, 'utf8');
  const entry = path.join(cache, hash('sha1', source));
  if (existsSync(entry)) return readFileSync(entry, 'utf8');
  const code = strip(source, file);
  // Other processes may read or write the same entry now.
  const draft = `${entry}.${process.pid}-${threadId}`;
  writeFileSync(draft, code);
  renameSync(draft, entry);
  return code;
}

function strip(source, filename) {
  const { transformSync } = require('@swc/wasm-typescript');
  try {
    return transformSync(source, { mode: 'strip-only', module: true, filename }).code;
  } catch (cause) {
    // It throws a plain object, which would be printed without its place.
    throw new SyntaxError(`${filename}:${cause.startLine}: ${cause.message}`, { cause });
  }
}

const RELATIVE_SOURCE = /^\.\.?\/.*\.ts$/u;
/** By the name under which a package of the project is imported. */
const packageUrls = new Map();

/**
 * The project's packages name their `source` first in `exports`. Other packages keep their build.
 * A server has thousands of imports, so those that need no search of the disk are resolved here.
 */
export function resolve(specifier, context, nextResolve) {
  if (RELATIVE_SOURCE.test(specifier) && context.parentURL?.startsWith('file:'))
    return { url: new URL(specifier, context.parentURL).href, shortCircuit: true };
  if (!specifier.startsWith('@tdnode/')) return nextResolve(specifier, context);
  if (packageUrls.has(specifier)) return { url: packageUrls.get(specifier), shortCircuit: true };
  const conditions = ['source', ...context.conditions];
  const found = nextResolve(specifier, { ...context, conditions });
  packageUrls.set(specifier, found.url);
  return found;
}

export function load(url, context, nextLoad) {
  if (!url.startsWith('file:') || !new URL(url).pathname.endsWith('.ts'))
    return nextLoad(url, context);
  return { format: 'module', source: stripped(fileURLToPath(url)), shortCircuit: true };
}
