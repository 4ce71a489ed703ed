import { FairQueue } from '../accounts/fair-queue.ts';
import type { Clock } from '../clock/clock.ts';
import type { DiskHealth } from '../disks/disk-health.ts';
import type { FileCache, FileRange, WantedRange } from './file-cache.ts';

/** Background loads that run at once if no query needs the disk. One always may, so that no job starves. */
const MAX_BACKGROUND_LOADS = 4;
/** The share of the slots that syncs may take, so that loads go on during slow ones. */
const SYNC_SHARE = 1 / 4;
/** After a read from a disk, reads are checked beforehand for this long. */
const WARY_MS = 10_000;
/** Load numbers wrap at this, to fit their cell in `DiskHealth`. */
const MAX_LOAD_NUMBER = 2 ** 30;

/** Whether a user waits for a read. */
export type ReadPriority = 'query' | 'background';

/** One request to a disk. */
export interface Load {
  /** Owners take turns. */
  readonly owner: { readonly priority: ReadPriority };
  readonly range: WantedRange;
  /** As for `FileCache.load`. */
  readonly done: (missing: readonly FileRange[] | undefined) => void;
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

/** The bytes that a load has read from the disk. All count if the system cannot tell. */
export function diskBytesOf(range: FileRange, missing: readonly FileRange[] | undefined): number {
  return missing?.reduce((sum, { length }) => sum + length, 0) ?? range.length;
}

/** Runs the loads of one thread, a few at a time. Queries go first. It is used through `Prefetcher`. */
export class LoadQueue {
  readonly cache: FileCache;
  readonly clock: LoadQueueOptions['clock'];
  readonly soon: LoadQueueOptions['soon'];
  /** The open prefetchers of queries that are cold. They share the memory for reading ahead. */
  coldReaders = 0;
  readonly #slots: number;
  readonly #disks: LoadQueueOptions['disks'];
  readonly #waiting: Record<ReadPriority, FairQueue<Load['owner'], Load>> = {
    query: new FairQueue(),
    background: new FairQueue(),
  };
  /** Oldest first. */
  readonly #running: RunningLoad[] = [];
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

  diskOf(path: string): DiskHealth | undefined {
    return this.#disks?.of(path);
  }

  add(load: Load): void {
    this.#waiting[load.owner.priority].push(load.owner, load);
    this.#startLoads();
  }

  /** Drops the loads of an owner that have not started. */
  cancel(owner: Load['owner']): void {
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
      const load = this.#nextLoad();
      if (load === undefined) return;
      this.#start(load);
    }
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

  #nextLoad(): Load | undefined {
    const { query, background } = this.#waiting;
    const inBackground = this.#countRunning('background');
    const forQueries = this.#countRunning('query');
    // While queries keep the disk busy, background jobs get one slot.
    if (inBackground === 0 && forQueries > 0) return background.shift() ?? query.shift();
    if (!query.isEmpty) return query.shift();
    return forQueries === 0 && inBackground < MAX_BACKGROUND_LOADS ? background.shift() : undefined;
  }

  #start({ owner, range, done }: Load): void {
    const disk = this.diskOf(range.path);
    const running = this.#takeSlot(owner.priority, disk);
    const began = this.clock.monotonic();
    this.cache.load(range, (missing) => {
      const now = this.clock.monotonic();
      const bytes = diskBytesOf(range, missing);
      if (bytes > 0) {
        this.#waryUntil = now + WARY_MS;
        disk?.countRead(bytes, now - began);
      }
      this.#freeSlot(running);
      done(missing);
    });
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
