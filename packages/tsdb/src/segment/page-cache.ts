/**
 * The memory that the segment readers of one thread keep: index pages and decoded shared blocks
 * (those that hold several tables), up to a limit, and a few read buffers. Entries are evicted by
 * second chance (CLOCK), so that a hit only sets a flag.
 *
 * The operating system caches the files, and a scan that reads each page once gains nothing from a
 * large cache. So the cache's capacity starts small, and grows towards the limit only by the size
 * of items that readers need again after they were evicted.
 */
import { AlignedBytes } from '../codec/aligned-bytes.ts';

const DEFAULT_LIMIT_BYTES = 64 << 20;
const FIRST_CAPACITY_BYTES = 12 << 20;
/** Repeated scans that exceed the capacity by more than this do not make it grow. */
const NEAR_MISS_BYTES = 16 << 20;
/**
 * The number of read buffers, which is more than the files that a scan usually merges at a time.
 */
const BUFFERS = 24;

/** One cached item. Its owner sets `isUsed` at each hit. */
export class CacheEntry {
  isUsed = true;
  bytes = 0;
  /** Neighbours in the eviction queue. Both are the entry itself while it is not cached. */
  older: CacheEntry = this;
  newer: CacheEntry = this;
  /** Tells the owner to drop the item. */
  readonly onEvict: () => void;

  constructor(onEvict: () => void) {
    this.onEvict = onEvict;
  }
}

/** Bytes `[from, to)` of the file that `owner` reads. */
export class ReadBuffer {
  owner: object | undefined;
  memory = new AlignedBytes(0);
  from = 0;
  to = 0;
}

/** Shared by all stores of a thread. */
export class PageCache {
  /** The sentinel of the circular queue. Its `newer` is the oldest entry. */
  readonly #queue = new CacheEntry(() => {});
  readonly #buffers: ReadBuffer[] = [];
  #nextBuffer = 0;
  #limitBytes: number;
  #capacityBytes = FIRST_CAPACITY_BYTES;
  #entryBytes = 0;
  #displacedBytes = 0;

  constructor(limitBytes = DEFAULT_LIMIT_BYTES) {
    this.#limitBytes = limitBytes;
  }

  /** The limit for entries. The newest entry is kept even if it exceeds it. */
  get limitBytes(): number {
    return this.#limitBytes;
  }

  set limitBytes(bytes: number) {
    this.#limitBytes = bytes;
    this.#shrink(undefined);
  }

  /** Bytes of the entries and the read buffers. */
  get usedBytes(): number {
    return this.#buffers.reduce((sum, { memory }) => sum + memory.capacity, this.#entryBytes);
  }

  /** Adds bytes to an entry, which is cached from now on, and evicts others as needed. */
  charge(entry: CacheEntry, bytes: number): void {
    if (entry.newer === entry) this.#link(entry);
    entry.bytes += bytes;
    this.#entryBytes += bytes;
    this.#shrink(entry);
  }

  /**
   * Grows the capacity by the size of an item that is known to be needed again, unless the cache is
   * at most half full or at its limit.
   */
  growFor(bytes: number): void {
    const isTight = this.#entryBytes * 2 > this.#capacityBytes;
    if (isTight && this.#capacityBytes < this.#limitBytes) this.#capacityBytes += bytes;
  }

  /** The bytes that were evicted for lack of space so far. They measure how long ago an item left. */
  get displacedBytes(): number {
    return this.#displacedBytes;
  }

  /** Whether a moderately larger cache would still have an item that left at this `displacedBytes`. */
  isNearMiss(evictedAt: number): boolean {
    return this.#displacedBytes - evictedAt < NEAR_MISS_BYTES;
  }

  /** Evicts an entry, if it is cached. */
  evict(entry: CacheEntry): void {
    if (entry.newer === entry) return;
    unlink(entry);
    this.#entryBytes -= entry.bytes;
    entry.bytes = 0;
    entry.onEvict();
  }

  /** An empty read buffer, taken from the reader that has had it longest. */
  takeBuffer(owner: object): ReadBuffer {
    const buffer = (this.#buffers[this.#nextBuffer] ??= new ReadBuffer());
    this.#nextBuffer = (this.#nextBuffer + 1) % BUFFERS;
    buffer.owner = owner;
    buffer.from = buffer.to = 0;
    return buffer;
  }

  #link(entry: CacheEntry): void {
    entry.older = this.#queue.older;
    entry.newer = this.#queue;
    entry.older.newer = entry;
    this.#queue.older = entry;
  }

  #shrink(kept: CacheEntry | undefined): void {
    const most = Math.min(this.#limitBytes, this.#capacityBytes);
    while (this.#entryBytes > Math.max(most, kept?.bytes ?? 0)) {
      const oldest = this.#queue.newer;
      if (oldest !== kept && !oldest.isUsed) {
        this.#displacedBytes += oldest.bytes;
        this.evict(oldest);
      } else {
        oldest.isUsed = false;
        unlink(oldest);
        this.#link(oldest);
      }
    }
  }
}

function unlink(entry: CacheEntry): void {
  entry.older.newer = entry.newer;
  entry.newer.older = entry.older;
  entry.older = entry.newer = entry;
}
