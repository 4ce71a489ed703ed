import type { Clock, EngineLimits, EngineUse, MemoryLedger } from '@tdnode/common';
import type { PageCache } from '@tdnode/tsdb';

/**
 * Flushes start when the active memtables of all engines reach this share of the dnode's limit for
 * memtables. The rest absorbs writes during the flush.
 */
const FLUSH_SHARE = 2 / 3;
/**
 * This share of the limit is divided equally among the dnode's vnodes. A vnode within its part
 * accepts rows even while the limit is exceeded, so that a quiet database does not wait for a busy
 * one.
 */
const RESERVED_SHARE = 1 / 4;
/**
 * Followers cannot delay writes. At this multiple of the limit they drop incoming records, which
 * the leader resends later.
 */
const FOLLOWER_FACTOR = 5 / 4;
/**
 * If this engine's flushes are all stalled, as while they wait for other replicas, another may
 * start this long after the last one.
 */
const STALLED_MS = 100;

/** The part of a vnode that memory management looks at. */
export interface MemoryUser {
  /** Bytes of the active memtable, and of the frozen one that is being flushed. */
  readonly activeBytes: number;
  readonly frozenBytes: number;
  /** Whether a flush could begin now. */
  readonly canFlush: boolean;
  /** Whether a flush is in progress and waits only for CPU and disk. */
  readonly isFlushing: boolean;
  /** Why the current flush has failed, if it has. */
  readonly flushError: string | undefined;
  /** Whether the memtables have reached `cache` × `blocks`. */
  readonly isFull: boolean;
}

/** The parts of the engine that `EngineMemory` uses. */
export interface EngineMemoryHost<Vnode extends MemoryUser> {
  readonly ledger: MemoryLedger;
  /** The engine's row in the ledger. */
  readonly index: number;
  readonly clock: Pick<Clock, 'monotonic'>;
  readonly cache: Pick<PageCache, 'limitBytes' | 'usedBytes'>;
  /** The vnodes that may have changed since the last `balance`. */
  activeVnodes(): Iterable<Vnode>;
  /** Bytes of the delayed writes. */
  waitingBytes(): number;
  /**
   * Begins a flush. It must make `canFlush` false even if it fails, or `balance` would not
   * terminate.
   */
  flush(vnode: Vnode): void;
}

/** What a vnode held when it was last measured. */
interface VnodeUse {
  activeBytes: number;
  frozenBytes: number;
  /** `activeBytes` if a flush could begin, otherwise 0. */
  flushableBytes: number;
  isFlushing: boolean;
}

/**
 * One engine's part in the dnode's memory limit. It publishes the engine's usage, sizes its page
 * cache, starts flushes when the memtables of all engines grow too large, and decides which vnodes
 * may accept rows. Its figures are as of the last `balance`.
 */
export class EngineMemory<Vnode extends MemoryUser> {
  readonly #host: EngineMemoryHost<Vnode>;
  #limits: EngineLimits;
  #dnodeUse: EngineUse;
  readonly #uses = new Map<Vnode, VnodeUse>();
  /** This engine's row of the ledger. Its sums are kept equal to those over `#uses`. */
  readonly #own = { memtables: 0, flushing: 0, largest: 0, caches: 0, writes: 0, vnodes: 0 };
  #largest: Vnode | undefined;
  #frozenVnodeCount = 0;
  #flushingVnodeCount = 0;
  #lastFlushStartedAt = -Infinity;

  constructor(host: EngineMemoryHost<Vnode>) {
    this.#host = host;
    this.#limits = host.ledger.limits;
    this.#dnodeUse = host.ledger.sum();
  }

  /** Publishes the current figures and starts the flushes that are due; returns whether there were any. */
  balance(): boolean {
    const { ledger, clock } = this.#host;
    let hasStarted = false;
    for (const vnode of this.#host.activeVnodes()) this.#measure(vnode);
    for (;;) {
      this.#publish();
      const largest = this.#largest;
      if (largest === undefined || !this.#shouldFlush(largest)) return hasStarted;
      this.#host.flush(largest);
      this.#measure(largest);
      this.#lastFlushStartedAt = clock.monotonic();
      ledger.recordEvent('earlyFlushes');
      hasStarted = true;
    }
  }

  /** Whether the dnode's memtables exceed their limit. */
  get isOverLimit(): boolean {
    return this.#dnodeUse.memtables > this.#limits.memtables;
  }

  /**
   * Whether writes to other engines may soon make a flush due in this one: it has a memtable to
   * flush, and the dnode is past half its limit.
   */
  get isNearLimit(): boolean {
    return this.#largest !== undefined && this.#dnodeUse.memtables > this.#limits.memtables / 2;
  }

  /**
   * Whether a follower must stop accepting records. One whose flush waits for the leader is exempt,
   * because it may need more records to finish.
   */
  isOverloaded(vnode: Vnode): boolean {
    const isFarOver = this.#dnodeUse.memtables > this.#limits.memtables * FOLLOWER_FACTOR;
    const needsNoLeader = vnode.isFlushing || vnode.canFlush || vnode.flushError !== undefined;
    return isFarOver && this.#isLarge(vnode) && needsNoLeader;
  }

  /**
   * Whether the vnode's flush is falling behind the writes, or writes are being delayed for memory.
   */
  isUrgent(vnode: Vnode): boolean {
    if (!vnode.isFlushing) return false;
    return this.isOverLimit || vnode.isFull || vnode.activeBytes > vnode.frozenBytes / 4;
  }

  /** Whether the dnode's budget allows another delayed write. */
  get mayQueue(): boolean {
    return this.#dnodeUse.writes < this.#limits.writes;
  }

  /** Whether the vnode's memtables exceed its part of `RESERVED_SHARE`. */
  #isLarge({ activeBytes, frozenBytes }: Vnode): boolean {
    const reserved = (this.#limits.memtables * RESERVED_SHARE) / Math.max(1, this.#dnodeUse.vnodes);
    return activeBytes + frozenBytes > reserved;
  }

  /** Whether the vnode may accept rows now. */
  hasCapacity(vnode: Vnode): boolean {
    return !vnode.isFull && !(this.isOverLimit && this.#isLarge(vnode));
  }

  /** Describes which limit a vnode has reached, for error messages. */
  shortage(vnode: Vnode): string {
    return vnode.isFull
      ? `the vnode's memtables hold ${vnode.activeBytes + vnode.frozenBytes} bytes (cache × blocks)`
      : `the dnode's memtables hold ${this.#dnodeUse.memtables} of ${this.#limits.memtables} bytes (memoryLimit)`;
  }

  /** Removes a closed vnode from the figures. */
  forget(vnode: Vnode): void {
    const use = this.#uses.get(vnode);
    if (use === undefined) return;
    this.#count(use, -1);
    this.#uses.delete(vnode);
    if (vnode === this.#largest) this.#findLargest();
  }

  #measure(vnode: Vnode): void {
    let use = this.#uses.get(vnode);
    if (use === undefined) {
      use = { activeBytes: 0, frozenBytes: 0, flushableBytes: 0, isFlushing: false };
      this.#uses.set(vnode, use);
    }
    this.#count(use, -1);
    use.activeBytes = vnode.activeBytes;
    use.frozenBytes = vnode.frozenBytes;
    use.flushableBytes = vnode.canFlush ? use.activeBytes : 0;
    use.isFlushing = use.frozenBytes > 0 && vnode.isFlushing;
    this.#count(use, 1);
    if (vnode === this.#largest && use.flushableBytes < this.#own.largest) this.#findLargest();
    else this.#keepIfLargest(vnode, use);
  }

  #count({ activeBytes, frozenBytes, isFlushing }: VnodeUse, sign: 1 | -1): void {
    this.#own.memtables += sign * (activeBytes + frozenBytes);
    this.#own.flushing += sign * frozenBytes;
    if (frozenBytes > 0) this.#frozenVnodeCount += sign;
    if (isFlushing) this.#flushingVnodeCount += sign;
  }

  /** Searches all vnodes, which is needed only when the largest memtable is flushed or closed. */
  #findLargest(): void {
    this.#largest = undefined;
    this.#own.largest = 0;
    for (const [vnode, use] of this.#uses) this.#keepIfLargest(vnode, use);
  }

  #keepIfLargest(vnode: Vnode, { flushableBytes }: VnodeUse): void {
    if (flushableBytes <= this.#own.largest) return;
    this.#own.largest = flushableBytes;
    this.#largest = vnode;
  }

  #publish(): void {
    const { ledger, index, cache } = this.#host;
    const own = this.#own;
    own.vnodes = this.#uses.size;
    own.writes = this.#host.waitingBytes();
    this.#limits = ledger.limits;
    cache.limitBytes = Math.floor(this.#limits.caches / ledger.engines);
    own.caches = cache.usedBytes;
    ledger.publish(index, own);
    this.#dnodeUse = ledger.sum();
  }

  /**
   * Whether to flush `vnode`, which has this engine's largest active memtable. Past `FLUSH_SHARE`,
   * only the dnode's largest memtable is flushed. Past the limit, where writes are delayed, every
   * engine with a large memtable and no running flush starts one.
   */
  #shouldFlush(vnode: Vnode): boolean {
    const { memtables, flushing, largest } = this.#dnodeUse;
    const isDue = memtables - flushing > this.#limits.memtables * FLUSH_SHARE;
    if (isDue && vnode.activeBytes >= largest) return true;
    if (!this.isOverLimit || !this.#isLarge(vnode) || this.#flushingVnodeCount > 0) return false;
    return (
      this.#frozenVnodeCount === 0 ||
      this.#host.clock.monotonic() - this.#lastFlushStartedAt > STALLED_MS
    );
  }
}
