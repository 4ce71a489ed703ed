/**
 * Lets synchronous code read files without waiting for a disk. The code asks for its bytes ahead,
 * and yields; its driver resumes it when they are in the system's cache. See
 * docs/internals/decisions/0016-cold-reads.md.
 *
 * For example, a query reads directly until one read misses the cache. From then on it is *cold*:
 * it requests the blocks that it will need next, a *round* of bytes at a time, and yields while
 * Node.js's thread pool loads them. The engine serves other work in the meantime.
 */
import { MAX_LOAD_BYTES, type FileRange, type WantedRange } from './file-cache.ts';
import type { FinishedLoad, LoadQueue, ReadPriority } from './load-queue.ts';

/** The bytes that all readers of a thread ask for at a time, and the limits for one of them. */
const THREAD_ROUND_BYTES = 64 << 20;
const MAX_ROUND_BYTES = 16 << 20;
const MIN_ROUND_BYTES = 256 << 10;
/**
 * If the thread is wary (see `LoadQueue.isWary`), a query's first reads are checked against the
 * cache beforehand. Later ones are only timed.
 */
const CHECKED_READS = 32;
/**
 * After this many cached reads, only one in `SAMPLED_READS` is timed. Timing every read would slow
 * a scan of small blocks by 5 %.
 */
const TIMED_READS = 256;
const SAMPLED_READS = 4;

/** How a read finds out whether it misses the cache: beforehand, by its duration, or not at all. */
export type ReadWatch = 'checked' | 'timed' | 'unwatched';

/** Thrown by a read that has missed the cache, if the driver has offered to start the work again. */
export class ColdRestart extends Error {}

/** What a query or a job has taken from disks. */
export interface DiskReads {
  readonly diskBytes: number;
  /** The time in which it could not go on for lack of those bytes. */
  readonly diskWaitMs: number;
}

let current: Prefetcher | undefined;

/** The prefetcher of the work that is running. */
export function currentPrefetcher(): Prefetcher | undefined {
  return current;
}

/** The same, if that work should ask for its bytes ahead. */
export function coldPrefetcher(): Prefetcher | undefined {
  return current?.isCold === true ? current : undefined;
}

/** Whether the running work should yield now, because its next read would wait for a disk. */
export function isDiskWaitDue(): boolean {
  return current !== undefined && current.mustYield;
}

/**
 * The loads of one query or job. Its driver runs each step between `enter` and `leave`, and uses
 * `whenReady` while it `isWaiting`. Work that ignores a wait is still correct, but blocks its thread.
 */
export class Prefetcher implements DiskReads {
  readonly priority: ReadPriority;
  diskBytes = 0;
  diskWaitMs = 0;
  /** The reads that were not cached although the work had not waited for them. */
  misses = 0;
  readonly #queue: LoadQueue;
  #isCold = false;
  #mayRestart = false;
  #hasMissedInStep = false;
  #cachedReads = 0;
  /** The calls of `load` and `waitForSync` that are not done. */
  #loading = 0;
  #awaited: (() => boolean)[] = [];
  #onReady: (() => void) | undefined;
  #lastPath: string | undefined;
  #isClosed = false;
  #outer: Prefetcher | undefined;

  /** A query expects cached data until it misses. A background job asks ahead from its start. */
  constructor(queue: LoadQueue, priority: ReadPriority) {
    this.#queue = queue;
    this.priority = priority;
    if (priority === 'background') this.turnCold();
  }

  /** Whether the work asks for its bytes ahead. */
  get isCold(): boolean {
    return this.#isCold;
  }

  get isWaiting(): boolean {
    return this.#awaited.length > 0;
  }

  get mustYield(): boolean {
    return this.#hasMissedInStep || this.isWaiting;
  }

  /**
   * The most bytes to request at a time. It shrinks with the number of cold queries, so that the
   * system evicts nothing before it is read.
   */
  get roundBytes(): number {
    // Background jobs are not counted: every vnode is being scrubbed nearly all the time, so they
    // would always shorten the rounds.
    const share = THREAD_ROUND_BYTES / Math.max(1, this.#queue.coldReaders.query);
    return Math.max(MIN_ROUND_BYTES, Math.min(MAX_ROUND_BYTES, Math.floor(share)));
  }

  /** Makes this the prefetcher of the running work. With `mayRestart`, the driver handles `ColdRestart`. */
  enter(mayRestart = false): void {
    this.#mayRestart = mayRestart;
    this.#outer = current;
    this.#hasMissedInStep = false;
    setCurrent(this);
  }

  leave(): void {
    setCurrent(this.#outer);
  }

  turnCold(): void {
    if (this.#isCold || this.#isClosed) return;
    this.#isCold = true;
    this.#queue.coldReaders[this.priority]++;
  }

  /** Called before each read. */
  watchRead(): ReadWatch {
    if (this.#isCold) return 'timed';
    const reads = this.#cachedReads++;
    if (reads < CHECKED_READS) return 'checked';
    return reads < TIMED_READS || reads % SAMPLED_READS === 0 ? 'timed' : 'unwatched';
  }

  /** Turns cold, and ends the work's step. Throws ColdRestart if that is the first miss and the driver allows it. */
  noteMiss(bytes: number, waitedMs: number): void {
    const restarts = this.#mayRestart && !this.#isCold;
    this.turnCold();
    this.misses++;
    this.#hasMissedInStep = true;
    this.diskBytes += bytes;
    this.diskWaitMs += waitedMs;
    if (restarts) throw new ColdRestart();
  }

  /**
   * Brings ranges into the cache. `done` is always called from the event loop, unless the prefetcher
   * is closed by then. It gets the parts that are known to have come from a disk.
   */
  load(ranges: readonly WantedRange[], done: (loaded: FileRange[]) => void): void {
    if (this.#isClosed) return;
    const { cache } = this.#queue;
    const files = byFile(ranges.flatMap(requestsOf))
      .map((ofFile) =>
        ofFile[0]!.isUnopened === true ? ofFile : (cache.uncached(ofFile) ?? ofFile),
      )
      .filter((ofFile) => ofFile.length > 0);
    const loaded: FileRange[] = [];
    const finish = (): void => {
      if (this.#isClosed) return;
      this.#loading--;
      done(loaded);
      this.#reviewWaits();
    };
    this.#loading++;
    if (files.length === 0) return this.#queue.soon(finish);

    let left = files.reduce((sum, { length }) => sum + length, 0);
    const onLoaded = (load: FinishedLoad): void => {
      this.diskBytes += load.diskBytes;
      loaded.push(...load.missing);
      left -= load.ranges;
      if (left === 0) finish();
    };
    this.#lastPath = files[0]![0]!.path;
    for (const ofFile of files) this.#queue.add({ owner: this, ranges: ofFile, onLoaded });
  }

  /** Takes loaded bytes out of the cache again, so that they displace nothing that queries use. */
  evict(range: FileRange): void {
    this.#queue.cache.evict(range);
  }

  /** Asks the driver not to resume the work before `hasArrived` is true, or nothing is being loaded. */
  waitFor(hasArrived: () => boolean): void {
    if (this.#loading > 0 && !hasArrived()) this.#awaited.push(hasArrived);
  }

  /** As `LoadQueue.addSync`. */
  addSync(path: string, start: () => void): () => void {
    return this.#queue.addSync(path, start);
  }

  /** Asks the driver not to resume the work before the returned call is made, which must happen once. */
  waitForSync(): () => void {
    let hasEnded = false;
    this.#loading++;
    // The wait does not count as one for a read.
    this.#lastPath = undefined;
    this.waitFor(() => hasEnded);
    return () => {
      if (this.#isClosed) return;
      hasEnded = true;
      this.#loading--;
      this.#reviewWaits();
    };
  }

  /** Calls `onReady` once the work no longer `isWaiting`, which it must be now. `close` cancels the call. */
  whenReady(onReady: () => void): void {
    const { clock } = this.#queue;
    const began = clock.monotonic();
    this.#onReady = () => {
      this.#countWait(clock.monotonic() - began);
      onReady();
    };
  }

  /** Drops the loads that have not started. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    if (this.#isCold) this.#queue.coldReaders[this.priority]--;
    if (this.#loading === 0) return;
    this.#queue.cancel(this);
    this.#loading = 0;
    this.#awaited = [];
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #countWait(waitedMs: number): void {
    // Without a request to a disk, the work has only waited for its turn in the event loop.
    if (this.#lastPath === undefined) return;
    this.diskWaitMs += waitedMs;
    this.#queue.diskOf(this.#lastPath)?.countReadWait(this.priority, waitedMs);
  }

  #reviewWaits(): void {
    this.#awaited = this.#loading === 0 ? [] : this.#awaited.filter((hasArrived) => !hasArrived());
    const onReady = this.#onReady;
    if (this.isWaiting || onReady === undefined || this.#isClosed) return;
    this.#onReady = undefined;
    onReady();
  }
}

function setCurrent(prefetcher: Prefetcher | undefined): void {
  current = prefetcher;
}

/** Groups consecutive ranges of the same file. */
function byFile(ranges: readonly WantedRange[]): WantedRange[][] {
  const files: WantedRange[][] = [];
  for (const range of ranges)
    if (files.at(-1)?.[0]!.path === range.path) files.at(-1)!.push(range);
    else files.push([range]);
  return files;
}

/** Cuts a range into requests of at most `MAX_LOAD_BYTES`. */
function requestsOf(range: WantedRange): WantedRange[] {
  const end = range.position + range.length;
  const requests: WantedRange[] = [];
  for (let position = range.position; position < end; position += MAX_LOAD_BYTES)
    requests.push({ ...range, position, length: Math.min(MAX_LOAD_BYTES, end - position) });
  return requests;
}
