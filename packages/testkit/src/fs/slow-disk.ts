import {
  LoadQueue,
  type FileCache,
  type FileHandle,
  type FileRange,
  type FileSystem,
  type Prefetcher,
} from '@tdnode/common';

const PAGE_BYTES = 4096;
const READ_MS = 8;

/** Settings of a `SlowDisk`. */
export interface SlowDiskOptions {
  /** Whether loads end by themselves, in the event loop. By default they end in `finishLoads`. */
  readonly isAutomatic?: boolean;
  /** Whether the system tells what it has cached, as Linux with koffi does. Default: true. */
  readonly tellsCached?: boolean;
  readonly slots?: number;
}

/**
 * Puts a simulated cache of the operating system before a file system, and counts the reads that
 * miss it. Files are cached until `evictAll`, and so is whatever is written or read afterwards.
 */
export class SlowDisk<Inner extends FileSystem = FileSystem> implements FileCache {
  /** The file system to use. It has `loads`. */
  readonly fs: Inner & { readonly loads: LoadQueue };
  /** The reads for which the thread has waited. */
  blockingReads: FileRange[] = [];
  /** The loads that have reached the disk. */
  requests: FileRange[] = [];
  /** The bytes of the pages that both kinds have read. */
  diskBytes = 0;
  /** The calls of `finishLoads` that have waited for the disk. */
  waits = 0;
  readonly #options: SlowDiskOptions;
  readonly #cached = new Map<string, Set<number>>();
  #isAllCached = true;
  #pending: (() => void)[] = [];
  #hasUsedDisk = false;
  #nowMs = 0;

  constructor(inner: Inner, options: SlowDiskOptions = {}) {
    this.#options = options;
    const loads = new LoadQueue({
      cache: this,
      clock: { monotonic: () => this.#nowMs },
      soon: (task) => this.#later(task),
      slots: options.slots ?? 16,
    });
    this.fs = withMembers(inner, {
      loads,
      open: (path: string, mode: 'read') => this.#observed(path, inner.open(path, mode)),
      readFile: (path: string) => {
        const bytes = inner.readFile(path);
        this.#readBlocking({ path, position: 0, length: bytes.length });
        return bytes;
      },
      rename: (from: string, to: string) => {
        inner.rename(from, to);
        this.#cached.set(to, this.#pagesOf(from));
        this.#cached.delete(from);
      },
    });
  }

  /** Empties the cache, resets the counts, and lets the thread forget its earlier misses. */
  evictAll(): void {
    this.#isAllCached = false;
    this.#cached.clear();
    this.resetCounts();
    this.#nowMs += 3_600_000;
  }

  resetCounts(): void {
    this.blockingReads = [];
    this.requests = [];
    this.diskBytes = 0;
    this.waits = 0;
  }

  /** The bytes of a file that have been cached since `evictAll`. */
  cachedBytes(path: string): number {
    return this.#pagesOf(path).size * PAGE_BYTES;
  }

  /** Ends the loads that are running now. Returns false if there are none. */
  finishLoads(): boolean {
    const pending = this.#pending.splice(0);
    const before = this.requests.length;
    for (const finish of pending) finish();
    if (this.requests.length > before) this.waits++;
    return pending.length > 0;
  }

  /** Runs work to its end as a driver would, and returns what it has yielded. */
  drive<T>(prefetcher: Prefetcher, work: Iterator<T>): T[] {
    const values: T[] = [];
    for (;;) {
      prefetcher.enter();
      try {
        const step = work.next();
        if (step.done === true) return values;
        values.push(step.value);
      } finally {
        prefetcher.leave();
      }
      while (prefetcher.isWaiting)
        if (!this.finishLoads()) throw new Error('the work waits, but nothing is being loaded');
    }
  }

  uncached<Range extends FileRange>(ranges: readonly Range[]): Range[] | undefined {
    if (this.#options.tellsCached === false) return undefined;
    return ranges.filter((range) => this.#missing(range).length > 0);
  }

  load(ranges: readonly FileRange[], done: Parameters<FileCache['load']>[1]): void {
    this.#later(() => {
      this.requests.push(...ranges.filter((range) => this.#missing(range).length > 0));
      const missing = ranges.flatMap((range) => this.#fetch(range));
      done(this.#options.tellsCached === false ? undefined : missing);
    });
  }

  evict(range: FileRange): void {
    for (const page of pagesIn(range)) this.#pagesOf(range.path).delete(page);
  }

  hasUsedDisk(): boolean {
    const hasUsed = this.#hasUsedDisk;
    this.#hasUsedDisk = false;
    return hasUsed;
  }

  #later(task: () => void): void {
    const isFirst = this.#pending.push(task) === 1;
    if (isFirst && this.#options.isAutomatic === true) setImmediate(() => this.finishLoads());
  }

  #observed(path: string, handle: FileHandle): FileHandle {
    const noteWritten = (position: number, length: number): void => {
      for (const page of pagesIn({ path, position, length })) this.#pagesOf(path).add(page);
    };
    return withMembers(handle, {
      read: (into: Uint8Array, position: number) => {
        const length = handle.read(into, position);
        this.#readBlocking({ path, position, length });
        return length;
      },
      write: (bytes: Uint8Array, position: number) => {
        handle.write(bytes, position);
        noteWritten(position, bytes.length);
      },
      writev: (parts: readonly Uint8Array[], position: number) => {
        handle.writev(parts, position);
        noteWritten(position, Buffer.concat(parts).length);
      },
    });
  }

  #readBlocking(range: FileRange): void {
    if (this.#fetch(range).length === 0) return;
    this.blockingReads.push(range);
    this.#nowMs += READ_MS;
  }

  /** Caches a range, and returns the pages that were missing. */
  #fetch(range: FileRange): FileRange[] {
    const { path } = range;
    const missing = this.#missing(range);
    for (const page of missing) this.#pagesOf(path).add(page);
    this.diskBytes += missing.length * PAGE_BYTES;
    this.#hasUsedDisk ||= missing.length > 0;
    return missing.map((page) => ({ path, position: page * PAGE_BYTES, length: PAGE_BYTES }));
  }

  #missing(range: FileRange): number[] {
    if (this.#isAllCached) return [];
    const cached = this.#pagesOf(range.path);
    return pagesIn(range).filter((page) => !cached.has(page));
  }

  #pagesOf(path: string): Set<number> {
    return this.#cached.getOrInsertComputed(path, () => new Set());
  }
}

function pagesIn({ position, length }: FileRange): number[] {
  const first = Math.floor(position / PAGE_BYTES);
  const end = length === 0 ? first : Math.ceil((position + length) / PAGE_BYTES);
  return Array.from({ length: end - first }, (_, i) => first + i);
}

/** An object with some members replaced. The other methods keep their `this`, for its private fields. */
function withMembers<Base extends object, Own extends object>(base: Base, own: Own): Base & Own {
  const get = (_: object, name: string | symbol): unknown => {
    if (Object.hasOwn(own, name)) return Reflect.get(own, name);
    const member: unknown = Reflect.get(base, name);
    return typeof member === 'function' ? member.bind(base) : member;
  };
  return new Proxy(base, { get }) as Base & Own;
}
