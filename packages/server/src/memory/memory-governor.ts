/**
 * Keeps a dnode within `memoryLimit`: compares the process's resident memory with it, and sets the
 * limits of the parts.
 */
import {
  MemoryLedger,
  PAGE_BYTES,
  Ticker,
  memoryPressure,
  isOutOfDescriptors,
  partLimits,
} from '@tdnode/common';
import type { Clock, Logger, MemoryCaps, MemoryParts, ResourcePool } from '@tdnode/common';
import type { MemoryReport } from '@tdnode/monitor';

const MIB = 1024 ** 2;
/**
 * Time between two measurements, ms, while more than half of the limit is in use. Below that, the
 * fixed caps suffice, so measurements are rarer and an idle server can sleep.
 */
const PERIOD_MS = 50;
/** The log reports an exceeded limit at most this often, ms. */
const WARNING_MS = 600_000;
/** Heaps are trimmed from this resident size on, whenever its peak has grown by a step. */
const FIRST_TRIM_BYTES = 256 * 1024 ** 2;
const TRIM_STEP_BYTES = 16 * 1024 ** 2;
/** The resources that work can wait for. */
const AWAITED = ['queries', 'buffers', 'input', 'threads'] as const;

/** The limits and dependencies of a `MemoryGovernor`. */
export interface GovernorOptions {
  readonly caps: MemoryCaps;
  readonly engines: number;
  readonly pool: ResourcePool;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The resident memory of the process, in bytes; undefined if the system does not tell. */
  readonly resident: () => number | undefined;
  /** Asks the allocator to give up freed memory. Called as the peak grows, and for as long as memtables have to shrink. */
  readonly trimHeaps: () => void;
}

/** Enforces the memory limit from the main thread. */
export class MemoryGovernor {
  readonly ledger: MemoryLedger;
  readonly #options: GovernorOptions;
  #limits: MemoryParts;
  #warnedAt = -Infinity;
  #lastResident = 0;
  #nextTrimBytes = FIRST_TRIM_BYTES;
  #lacksDescriptors = false;

  constructor(options: GovernorOptions) {
    this.ledger = MemoryLedger.of(options.engines);
    const caches = Math.min(options.caps.caches, this.ledger.limits.caches);
    const caps = { ...options.caps, caches };
    this.#options = { ...options, caps };
    this.#limits = this.ledger.limits = caps;
  }

  get limitBytes(): number {
    return this.#options.caps.total;
  }

  /** Starts periodic adjustment, without keeping the process alive. */
  start(): void {
    if (this.#options.resident() === undefined)
      this.#options.logger.warn(
        'DND',
        'the resident memory cannot be measured without /proc: memoryLimit covers only memtables, caches, queries and buffers',
      );
    this.adjust();
    // oxlint-disable-next-line no-new -- it starts itself, and is never stopped
    new Ticker(this.#options.clock, PERIOD_MS, () => this.adjust() > this.#options.caps.total / 2);
  }

  /** Sets the limits for the memory in use now; returns the resident bytes. */
  adjust(): number {
    const { caps, pool } = this.#options;
    const resident = this.#resident();
    this.#limits = partLimits(caps, {
      resident,
      queries: pool.takenBytes('queries'),
      buffers: pool.takenBytes('buffers'),
    });
    this.ledger.limits = { ...this.#limits, writes: caps.writes };
    pool.pressure = memoryPressure(caps, resident);
    pool.setLimit('queries', this.#limits.queries);
    pool.setLimit('buffers', this.#limits.buffers);
    // Much of a computing thread's memory is untracked, so restrict such threads when memory is
    // short.
    pool.setLimit('threads', pool.isNearlyFull ? PAGE_BYTES : Infinity);
    if (this.#limits.memtables < caps.memtables || this.#hasGrown(resident))
      this.#options.trimHeaps();
    if (resident > caps.total) this.#warn();
    return resident;
  }

  /**
   * Whether the resident peak has grown by `TRIM_STEP_BYTES`, so that heaps should be trimmed.
   * Without trimming, the pages that one thread has freed are of no use to another.
   */
  #hasGrown(resident: number): boolean {
    if (resident < this.#nextTrimBytes) return false;
    this.#nextTrimBytes = resident + TRIM_STEP_BYTES;
    return true;
  }

  /** The figures for `/metrics` and the console. */
  report(): MemoryReport {
    const { caps, pool } = this.#options;
    const { memtables, caches, writes } = this.ledger.sum();
    const queries = pool.takenBytes('queries');
    const buffers = pool.takenBytes('buffers');
    const other = Math.max(0, this.#resident() - this.#trackedBytes());
    return {
      limitBytes: caps.total,
      parts: {
        memtables: { usedBytes: memtables, limitBytes: this.#limits.memtables },
        caches: { usedBytes: caches, limitBytes: this.#limits.caches },
        queries: { usedBytes: queries, limitBytes: this.#limits.queries },
        buffers: { usedBytes: buffers, limitBytes: this.#limits.buffers },
        writes: { usedBytes: writes, limitBytes: caps.writes },
        other: { usedBytes: other },
      },
      earlyFlushes: this.ledger.count('earlyFlushes'),
      delayedWrites: this.ledger.count('delayedWrites'),
      refusedWrites: this.ledger.count('refusedWrites'),
      waiting: Object.fromEntries(AWAITED.map((resource) => [resource, pool.waiting(resource)])),
      waits: pool.count('waits'),
      waitTimeouts: pool.count('timeouts'),
    };
  }

  #trackedBytes(): number {
    const { pool } = this.#options;
    const { memtables, caches, writes } = this.ledger.sum();
    return memtables + caches + writes + pool.takenBytes('queries') + pool.takenBytes('buffers');
  }

  #resident(): number {
    try {
      this.#lastResident = this.#options.resident() ?? this.#trackedBytes();
      this.#lacksDescriptors = false;
    } catch (error) {
      // Measuring opens a file. While no descriptor is free, the previous measurement is used.
      if (!isOutOfDescriptors(error)) throw error;
      const warning = 'no file descriptor is free: if this lasts, raise the limit of open files';
      if (!this.#lacksDescriptors) this.#options.logger.warn('DND', warning);
      this.#lacksDescriptors = true;
    }
    return this.#lastResident;
  }

  #warn(): void {
    const { clock, logger } = this.#options;
    if (clock.monotonic() - this.#warnedAt < WARNING_MS) return;
    this.#warnedAt = clock.monotonic();
    const { limitBytes, parts } = this.report();
    const uses = Object.entries(parts).map(
      ([name, { usedBytes }]) => `${name} ${Math.round(usedBytes / MIB)}`,
    );
    logger.warn(
      'DND',
      `memory use exceeds the limit of ${Math.round(limitBytes / MIB)} MiB (${uses.join(', ')} MiB): if this lasts, raise memoryLimit or add dnodes`,
    );
  }
}
