/**
 * Loads the CommonJS bundles that scripts/bundle.mjs writes to `dist`: programs directly in that
 * folder, worker threads in `threads/` and libraries in `lib/`. A bundle is named by its path
 * without the extension, such as `taosd` or `lib/fastify`.
 */
import {
  closeSync,
  existsSync,
  fstatSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { Script } from 'node:vm';
import { gunzipSync } from 'node:zlib';
import { openCodeCache } from './code-cache.ts';

const EXTENSION = '.cjs';
/** Folders of the bundles that a running server may load at any time. */
const LAZY_FOLDERS = ['threads', 'lib'];
/** Their files are compressed, since a server holds them all and uses few. */
const LAZY_EXTENSION = '.cjs.gz';

/** Compressed bundles by name, pinned: read once at startup into memory that all threads share. */
export type PinnedSources = ReadonlyMap<string, SharedArrayBuffer>;

/** Whether the file of a bundle is gzipped. */
export function isCompressed(name: string): boolean {
  return LAZY_FOLDERS.includes(path.dirname(name));
}

/**
 * Reads every thread and library bundle now, so that a later upgrade of the files cannot mix two
 * releases in one process.
 */
export function pinSources(folder: string): PinnedSources {
  const sources = new Map<string, SharedArrayBuffer>();
  for (const below of LAZY_FOLDERS) {
    for (const file of readdirSync(path.join(folder, below))) {
      if (!file.endsWith(LAZY_EXTENSION)) continue;
      const shared = readShared(path.join(folder, below, file));
      sources.set(`${below}/${path.basename(file, LAZY_EXTENSION)}`, shared);
    }
  }
  return sources;
}

/** Reads without a temporary copy, which would leave a gap of equal size in the C heap. */
function readShared(file: string): SharedArrayBuffer {
  const descriptor = openSync(file, 'r');
  try {
    const shared = new SharedArrayBuffer(fstatSync(descriptor).size);
    for (let at = 0; at < shared.byteLength;) {
      const count = readSync(descriptor, new Uint8Array(shared, at));
      if (count === 0) throw new Error(`${file} was truncated while it was read`);
      at += count;
    }
    return shared;
  } finally {
    closeSync(descriptor);
  }
}

/**
 * Turns CommonJS code into the text of a bundle, which is a function expression. The build does
 * this, since at load time it would cost each thread another copy of the text.
 */
export function wrapBundle(code: string): string {
  return `(function (module, exports, require, __filename, __dirname) {${code}\n})`;
}

/** The bundles of one thread; each is evaluated once. */
export class Bundles {
  /** The loaded bundles that had no code cache for this Node.js and its flags. */
  readonly uncached = new Set<string>();
  readonly #folder: string;
  readonly #pinned: PinnedSources;
  readonly #modules = new Map<string, { exports: unknown }>();

  constructor(folder: string, pinned: PinnedSources = new Map()) {
    this.#folder = folder;
    this.#pinned = pinned;
  }

  /** Runs a bundle and returns its exports. */
  load(name: string): unknown {
    const loaded = this.#modules.get(name);
    if (loaded !== undefined) return loaded.exports;
    const filename = this.#fileOf(name);
    const requireOutside = createRequire(filename);
    const require = (id: string): unknown => {
      const [scheme, other = ''] = id.split(':');
      if (scheme === 'bundle') return this.load(other);
      return scheme === 'deferred' ? this.#deferred(other) : requireOutside(id);
    };
    const module = { exports: {} };
    const script = this.compile(name);
    if (script.cachedDataRejected !== false) this.uncached.add(name);
    const run = script.runInThisContext() as (...scope: unknown[]) => void;
    run(module, module.exports, require, filename, path.dirname(filename));
    this.#modules.set(name, module);
    return module.exports;
  }

  /**
   * Compiles a bundle. If its V8 code cache (`<name>.code`) is valid, the cache is used and the
   * script's `cachedDataRejected` is false.
   */
  compile(name: string): Script {
    const filename = this.#fileOf(name);
    const source = this.source(name);
    const cacheFile = path.join(this.#folder, `${name}.code`);
    const cachedData = existsSync(cacheFile)
      ? openCodeCache(source, readFileSync(cacheFile))
      : undefined;
    // Bundles are ASCII, so V8 keeps one byte per character.
    const text = source.toString('latin1');
    return new Script(text, cachedData === undefined ? { filename } : { filename, cachedData });
  }

  /** Reads the text of a bundle. */
  source(name: string): Buffer {
    if (!isCompressed(name)) return readFileSync(this.#fileOf(name));
    const pinned = this.#pinned.get(name);
    const file = path.join(this.#folder, name + LAZY_EXTENSION);
    const packed = pinned === undefined ? readFileSync(file) : Buffer.from(pinned);
    // gzip ends with the original size. One chunk above that size saves a copy.
    return gunzipSync(packed, { chunkSize: packed.readUInt32LE(packed.length - 4) + 64 });
  }

  /** Stands in for the named exports of a bundle, which is run when one of them is first read. */
  #deferred(name: string): object {
    return new Proxy({}, { get: (_, key): unknown => Reflect.get(this.load(name) as object, key) });
  }

  #fileOf(name: string): string {
    return path.join(this.#folder, name + EXTENSION);
  }
}
