import { FairQueue } from '../accounts/fair-queue.ts';
import type { Clock } from '../clock/clock.ts';
import type { DiskHealth } from '../disks/disk-health.ts';
import { MAX_LOAD_BYTES, type FileCache, type FileRange, type WantedRange } from './file-cache.ts';

/** Background loads that run at once if no query needs the disk. One always may, so that no job starves. */
const MAX_BACKGROUND_LOADS = 4;
/**
 * One load combines up to this many small ranges, and the number grows only while loads take less
 * than `QUICK_LOAD_MS`. A fast disk thus gets a deep queue, while on a slow one no sync or short
 * query waits behind a long load.
 */
const MAX_LOAD_RANGES = 8;
const QUICK_LOAD_MS = 25;
/** The share of the slots that syncs may take, so that loads go on during slow ones. */
const SYNC_SHARE = 1 / 4;
/**
 * After a read that needed the disk, the thread is *wary* for this long: it asks whether bytes are
 * cached before it reads them.
 */
const WARY_MS = 10_000;
/** Load numbers wrap at this, to fit their cell in `DiskHealth`. */
const MAX_LOAD_NUMBER = 2 ** 30;

/** Whether a user waits for a read. */
export type ReadPriority = 'query' | 'background';

/** Ranges of one file that are wanted. None is longer than `MAX_LOAD_BYTES`. */
export interface FileLoads {
  /** Owners take turns. */
  readonly owner: { readonly priority: ReadPriority };
  readonly ranges: readonly WantedRange[];
  /** Called for each load that the ranges are divided into. */
  readonly onLoaded: (load: FinishedLoad) => void;
}

/** The outcome of one load. */
export interface FinishedLoad {
  /** How many ranges it had. */
  readonly ranges: number;
  /** The parts that are known to have come from the disk. */
  readonly missing: readonly FileRange[];
  /** Their bytes. All bytes count if the system cannot tell. */
  readonly diskBytes: number;
}

/** The dependencies and settings of a `LoadQueue`. */
export interface LoadQueueOptions {
  readonly cache: FileCache;
  readonly clock: Pick<Clock, 'monotonic'>;
  /** Runs a task from the event loop. */
  readonly soon: (task: () => void) => void;
  /** The most loads at once. */
  readonly slots: number;
  /** The disks that count reads and watch for hung ones, and this thread's number there. */
  readonly disks?: {
    readonly of: (path: string) => DiskHealth | undefined;
    readonly thread: number;
  };
}

interface RunningLoad {
  readonly number: number;
  readonly priority: ReadPriority | 'sync';
  readonly disk: DiskHealth | undefined;
}

/** Runs the loads of one thread, a few at a time. Queries go first. It is used through `Prefetcher`. */
export class LoadQueue {
  readonly cache: FileCache;
  readonly clock: LoadQueueOptions['clock'];
  readonly soon: LoadQueueOptions['soon'];
  /** The open prefetchers that are cold. Those of queries share the memory for reading ahead. */
  readonly coldReaders: Record<ReadPriority, number> = { query: 0, background: 0 };
  readonly #slots: number;
  readonly #disks: LoadQueueOptions['disks'];
  readonly #waiting: Record<ReadPriority, FairQueue<FileLoads['owner'], FileLoads>> = {
    query: new FairQueue(),
    background: new FairQueue(),
  };
  /** Oldest first. */
  readonly #running: RunningLoad[] = [];
  #rangesPerLoad = 1;
  readonly #waitingSyncs = new Set<() => void>();
  #lastNumber = 0;
  #waryUntil = -Infinity;

  constructor({ cache, clock, soon, slots, disks }: LoadQueueOptions) {
    this.cache = cache;
    this.clock = clock;
    this.soon = soon;
    this.#slots = slots;
    this.#disks = disks;
  }

  /** Whether the thread has recently needed a disk, so that a read may have to queue for it. */
  isWary(now: number): boolean {
    return now < this.#waryUntil;
  }

  /** Whether a read would not wait for the disk. Undefined if the system cannot tell. */
  isCached(range: FileRange): boolean | undefined {
    const uncached = range.length > 0 ? this.cache.uncached([range]) : [];
    return uncached && uncached.length === 0;
  }

  diskOf(path: string): DiskHealth | undefined {
    return this.#disks?.of(path);
  }

  add(loads: FileLoads): void {
    this.#waiting[loads.owner.priority].push(loads.owner, loads);
    this.#startLoads();
  }

  /** Drops the loads of an owner that have not started. */
  cancel(owner: FileLoads['owner']): void {
    this.#waiting[owner.priority].removeAll(owner);
  }

  /**
   * Calls `start` once a background job may sync a file on the pool. The sync takes a slot, and so no
   * thread from the WAL. The returned call, made once, frees that slot or withdraws the request.
   */
  addSync(path: string, start: () => void): () => void {
    let running: RunningLoad | undefined;
    const run = (): void => {
      running = this.#takeSlot('sync', this.diskOf(path));
      start();
    };
    this.#waitingSyncs.add(run);
    this.#startLoads();
    return () => {
      this.#waitingSyncs.delete(run);
      if (running !== undefined) this.#freeSlot(running);
    };
  }

  /** Counts a read for which the thread itself has waited. */
  countBlockingRead(path: string, bytes: number, tookMs: number): void {
    this.#waryUntil = this.clock.monotonic() + WARY_MS;
    this.diskOf(path)?.countRead(bytes, tookMs);
    this.diskOf(path)?.countReadWait('thread', tookMs);
  }

  #startLoads(): void {
    this.#startSyncs();
    while (this.#hasFreeSlot) {
      const loads = this.#nextFile();
      if (loads === undefined) return;
      const { owner, ranges } = loads;
      const count = this.#rangesToTake(ranges);
      if (count < ranges.length)
        this.#waiting[owner.priority].unshift(owner, { ...loads, ranges: ranges.slice(count) });
      this.#start({ ...loads, ranges: ranges.slice(0, count) });
    }
  }

  #rangesToTake(ranges: readonly FileRange[]): number {
    let count = Math.min(ranges.length, this.#rangesPerLoad);
    while (bytesOf(ranges.slice(0, count)) > MAX_LOAD_BYTES) count--;
    return count;
  }

  get #hasFreeSlot(): boolean {
    return this.#running.length < this.#slots;
  }

  #countRunning(wanted: RunningLoad['priority']): number {
    return this.#running.filter(({ priority }) => priority === wanted).length;
  }

  /** Syncs go before loads, because writes may be waiting for a flush. */
  #startSyncs(): void {
    for (const run of this.#waitingSyncs) {
      if (!this.#hasFreeSlot || this.#countRunning('sync') >= this.#slots * SYNC_SHARE) return;
      this.#waitingSyncs.delete(run);
      run();
    }
  }

  #nextFile(): FileLoads | undefined {
    const { query, background } = this.#waiting;
    const inBackground = this.#countRunning('background');
    const forQueries = this.#countRunning('query');
    // While queries keep the disk busy, background jobs get one slot.
    if (inBackground === 0 && forQueries > 0) return background.shift() ?? query.shift();
    if (!query.isEmpty) return query.shift();
    return forQueries === 0 && inBackground < MAX_BACKGROUND_LOADS ? background.shift() : undefined;
  }

  #start({ owner, ranges, onLoaded }: FileLoads): void {
    const disk = this.diskOf(ranges[0]!.path);
    const running = this.#takeSlot(owner.priority, disk);
    const began = this.clock.monotonic();
    this.cache.load(ranges, (missing) => {
      const now = this.clock.monotonic();
      const diskBytes = bytesOf(missing ?? ranges);
      if (diskBytes > 0) {
        this.#waryUntil = now + WARY_MS;
        disk?.countRead(diskBytes, now - began);
        // The depth does not grow on a system that cannot tell what is cached. That has no
        // `posix_fadvise` either, so it would read the ranges one after another.
        this.#adaptDepth(missing !== undefined && now - began < QUICK_LOAD_MS);
      }
      this.#freeSlot(running);
      onLoaded({ ranges: ranges.length, missing: missing ?? [], diskBytes });
    });
  }

  #adaptDepth(mayGrow: boolean): void {
    const ranges = mayGrow ? this.#rangesPerLoad + 1 : Math.ceil(this.#rangesPerLoad / 2);
    this.#rangesPerLoad = Math.min(MAX_LOAD_RANGES, ranges);
  }

  #takeSlot(priority: RunningLoad['priority'], disk: DiskHealth | undefined): RunningLoad {
    this.#lastNumber = (this.#lastNumber % MAX_LOAD_NUMBER) + 1;
    const running = { number: this.#lastNumber, priority, disk };
    this.#running.push(running);
    this.#markOldest(disk);
    return running;
  }

  #freeSlot(running: RunningLoad): void {
    this.#running.splice(this.#running.indexOf(running), 1);
    this.#markOldest(running.disk);
    this.#startLoads();
  }

  /** Shows the watchdog which load has waited longest for a disk. */
  #markOldest(disk: DiskHealth | undefined): void {
    const oldest = this.#running.find((load) => load.disk === disk);
    disk?.markLoad(this.#disks!.thread, oldest?.number ?? 0);
  }
}

function bytesOf(ranges: readonly FileRange[]): number {
  return ranges.reduce((sum, { length }) => sum + length, 0);
}
