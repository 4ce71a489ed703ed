/** Implements `FileCache` with reads on Node.js's pool of threads. */
import * as fs from 'node:fs';
import { isSystemError } from '../fs/system-errors.ts';
import { Advice, CacheCalls } from './cache-calls.ts';
import { MAX_LOAD_BYTES, type FileCache, type FileRange, type WantedRange } from './file-cache.ts';

/**
 * The size of Node.js's thread pool unless `UV_THREADPOOL_SIZE` is set. This many threads are left
 * to other work than loads.
 */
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
  #discarded = new Uint8Array(0);
  #diskReads = process.resourceUsage().fsRead;

  constructor(openCalls = (): CacheCalls | undefined => CacheCalls.open()) {
    this.#openCalls = openCalls;
  }

  get #calls(): CacheCalls | null {
    if (this.#openedCalls === undefined) this.#openedCalls = this.#openCalls() ?? null;
    return this.#openedCalls;
  }

  uncached<Range extends FileRange>(ranges: readonly Range[]): Range[] | undefined {
    if (this.#calls === null) return undefined;
    const missing = withFile(ranges[0]!.path, (descriptor) =>
      this.#missingParts(descriptor, ranges),
    );
    return missing && ranges.filter((_, i) => missing[i]!.length > 0);
  }

  load(ranges: readonly WantedRange[], done: LoadDone): void {
    const { path, isUnopened = false } = ranges[0]!;
    const load = (descriptor: number | undefined): void => {
      if (descriptor === undefined) setImmediate(done, []);
      else this.#loadFrom(descriptor, ranges, done);
    };
    if (!isUnopened) return load(tryOpen(path));
    fs.open(path, 'r', (error, descriptor) => load(error === null ? descriptor : undefined));
  }

  /**
   * The first range is read. The others are requested with `posix_fadvise`, which takes a fifth of
   * the CPU time and no thread. The disk serves them in parallel, so they have usually arrived when
   * the first has.
   */
  #loadFrom(descriptor: number, ranges: readonly FileRange[], done: LoadDone): void {
    const missing = this.#missingParts(descriptor, ranges);
    const wanted = missing === undefined ? ranges : envelopesOf(missing);
    // Otherwise the kernel would read ahead of each range, and cut a long one into several requests.
    this.#calls?.advise(descriptor, 0, 0, Advice.random);
    for (const { position, length } of wanted.slice(1))
      this.#calls?.advise(descriptor, position, length, Advice.willNeed);
    this.#readAll(descriptor, wanted, (hasFailed) => {
      fs.closeSync(descriptor);
      done(hasFailed ? [] : missing?.flat());
    });
  }

  /** Reads one range after another, except those that arrive meanwhile. */
  #readAll(
    descriptor: number,
    ranges: readonly FileRange[],
    done: (hasFailed: boolean) => void,
  ): void {
    const [first, ...rest] = ranges;
    if (first === undefined) return void setImmediate(done, false);
    // Whole pages may be a little longer than a load.
    if (this.#discarded.length < first.length) this.#discarded = new Uint8Array(2 * MAX_LOAD_BYTES);
    fs.read(descriptor, this.#discarded, 0, first.length, first.position, (error) => {
      if (error !== null || rest.length === 0) return done(error !== null);
      const missing = this.#missingParts(descriptor, rest);
      const left = missing === undefined ? rest : envelopesOf(missing);
      if (left.length === 0) done(false);
      else this.#readAll(descriptor, left, done);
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

  /** By range. */
  #missingParts(descriptor: number, ranges: readonly FileRange[]): FileRange[][] | undefined {
    const { path } = ranges[0]!;
    const spans = ranges.map(({ position, length }) => ({ from: position, to: position + length }));
    return this.#calls
      ?.missingSpans(descriptor, spans)
      ?.map((parts) => parts.map(({ from, to }) => ({ path, position: from, length: to - from })));
  }
}

/** For each list that has parts, the range from its first part to its last. */
function envelopesOf(lists: readonly (readonly FileRange[])[]): FileRange[] {
  return lists
    .filter((parts) => parts.length > 0)
    .map((parts) => {
      const { path, position } = parts[0]!;
      const last = parts.at(-1)!;
      return { path, position, length: last.position + last.length - position };
    });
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
