/** Implements `FileCache` with reads on Node.js's pool of threads. */
import * as fs from 'node:fs';
import { isSystemError } from '../fs/system-errors.ts';
import { Advice, CacheCalls } from './cache-calls.ts';
import { MAX_LOAD_BYTES, type FileCache, type FileRange, type WantedRange } from './file-cache.ts';

/** The threads of the pool unless `UV_THREADPOOL_SIZE` is set. So many are never used for loads. */
const DEFAULT_POOL_THREADS = 4;
/** More requests at once make a disk no faster, and delay the syncs of the WAL. */
const MAX_LOADS = 16;

/** How many loads each of `engines` may run at once, so that threads remain for the syncs of the WAL. */
export function loadsPerEngine(
  engines: number,
  poolSize = process.env['UV_THREADPOOL_SIZE'],
): number {
  const spareThreads = (Number(poolSize) || DEFAULT_POOL_THREADS) - DEFAULT_POOL_THREADS;
  return Math.max(1, Math.min(MAX_LOADS, Math.floor(spareThreads / engines)));
}

type LoadDone = Parameters<FileCache['load']>[1];

/** The real cache. It costs nothing until a file is asked for. */
export class NodeFileCache implements FileCache {
  readonly #openCalls: () => CacheCalls | undefined;
  /** Null if there are none. */
  #openedCalls: CacheCalls | null | undefined;
  /** All loads read into this buffer, and nothing reads from it. */
  #discarded: Uint8Array | undefined;
  #diskReads = process.resourceUsage().fsRead;

  constructor(openCalls = (): CacheCalls | undefined => CacheCalls.open()) {
    this.#openCalls = openCalls;
  }

  get #calls(): CacheCalls | null {
    if (this.#openedCalls === undefined) this.#openedCalls = this.#openCalls() ?? null;
    return this.#openedCalls;
  }

  has(range: FileRange): boolean | undefined {
    if (this.#calls === null) return undefined;
    const missing = withFile(range.path, (descriptor) => this.#missingParts(descriptor, range));
    return missing && missing.length === 0;
  }

  load(range: WantedRange, done: LoadDone): void {
    const read = (descriptor: number | undefined): void => {
      if (descriptor === undefined) setImmediate(done, []);
      else this.#read(descriptor, range, done);
    };
    if (range.isUnopened !== true) return read(tryOpen(range.path));
    fs.open(range.path, 'r', (error, descriptor) => read(error === null ? descriptor : undefined));
  }

  /** Reads from the first missing byte to the last, and closes the file. */
  #read(descriptor: number, range: FileRange, done: LoadDone): void {
    const missing = this.#missingParts(descriptor, range);
    if (missing?.length === 0) {
      fs.closeSync(descriptor);
      setImmediate(done, missing);
      return;
    }
    const first = missing?.[0] ?? range;
    const last = missing?.at(-1) ?? range;
    const position = Math.max(range.position, first.position);
    const length = Math.min(range.position + range.length, last.position + last.length) - position;
    // Otherwise the kernel would read ahead of each range, and cut a long one into several requests.
    this.#calls?.advise(descriptor, 0, 0, Advice.random);
    this.#discarded ??= new Uint8Array(MAX_LOAD_BYTES);
    fs.read(descriptor, this.#discarded, 0, length, position, (error) => {
      fs.closeSync(descriptor);
      done(error === null ? missing : []);
    });
  }

  evict({ path, position, length }: FileRange): void {
    const calls = this.#calls;
    if (calls === null) return;
    withFile(path, (descriptor) => calls.advise(descriptor, position, length, Advice.dontNeed));
  }

  hasUsedDisk(): boolean {
    const before = this.#diskReads;
    this.#diskReads = process.resourceUsage().fsRead;
    return this.#diskReads > before;
  }

  #missingParts(descriptor: number, range: FileRange): FileRange[] | undefined {
    const { path, position, length } = range;
    return this.#calls
      ?.missingSpans(descriptor, { from: position, to: position + length })
      ?.map(({ from, to }) => ({ path, position: from, length: to - from }));
  }
}

function tryOpen(path: string): number | undefined {
  try {
    return fs.openSync(path, 'r');
  } catch (error) {
    // The read of the file reports it; see `FileCache`.
    if (isSystemError(error)) return undefined;
    throw error;
  }
}

function withFile<T>(path: string, use: (descriptor: number) => T): T | undefined {
  const descriptor = tryOpen(path);
  if (descriptor === undefined) return undefined;
  try {
    return use(descriptor);
  } finally {
    fs.closeSync(descriptor);
  }
}
