/**
 * The memory use of each engine thread and the limits for all of them, in a buffer that the threads
 * of a dnode share. The buffer has a header and one row of usage figures per engine. Each engine
 * writes its own row. In the header, the main thread writes the limits, and any thread may count
 * events. A restarted engine overwrites the row of its predecessor.
 */

/** The memory use of one engine, or the sum over all engines. */
export interface EngineUse {
  /** Bytes of all memtables, and of those among them that are being flushed. */
  readonly memtables: number;
  readonly flushing: number;
  /**
   * Bytes of the largest memtable whose flush could begin now (its vnode has not failed and has no
   * flush running or requested); in a sum, the maximum.
   */
  readonly largest: number;
  readonly caches: number;
  /** Bytes of writes that are delayed, before they reach the WAL, until a flush frees memory. */
  readonly writes: number;
  readonly vnodes: number;
}

/**
 * The events that the ledger counts since the process started: flushes begun early to stay within
 * the memory limit, writes that had to wait for a flush, and writes that were rejected instead of
 * waiting any longer.
 */
export type MemoryEvent = 'earlyFlushes' | 'delayedWrites' | 'refusedWrites';

/** The limits of all engines together, in bytes. */
export interface EngineLimits {
  readonly memtables: number;
  readonly caches: number;
  /** The limit on delayed writes (`EngineUse.writes`). */
  readonly writes: number;
}

/**
 * The initial cache limit per engine; a cache grows towards it as it is used. It can be small
 * because the operating system caches the files, and an engine only needs to keep what scans read
 * repeatedly.
 */
const CACHE_BYTES = 256 * 1024 ** 2;

/** Sizes are kept in KiB, which lets 32 bits count 4 TiB. */
const UNIT = 1024;
const MAX_CELL = 2 ** 32 - 1;

const Header = {
  memtables: 0,
  caches: 1,
  writes: 2,
  earlyFlushes: 3,
  delayedWrites: 4,
  refusedWrites: 5,
  length: 6,
} as const;
const Row = {
  memtables: 0,
  flushing: 1,
  largest: 2,
  caches: 3,
  writes: 4,
  vnodes: 5,
  length: 6,
} as const;

/** One thread's view of the shared buffer. */
export class MemoryLedger {
  /** May be sent to another thread. */
  readonly buffer: SharedArrayBuffer;
  readonly engines: number;
  readonly #cells: Uint32Array;

  /** Creates a ledger that limits only the caches, to `CACHE_BYTES` per engine. */
  static of(engines: number): MemoryLedger {
    const ledger = new MemoryLedger(new SharedArrayBuffer(4 * rowAt(engines)));
    ledger.limits = { memtables: Infinity, caches: engines * CACHE_BYTES, writes: Infinity };
    return ledger;
  }

  constructor(buffer: SharedArrayBuffer) {
    this.buffer = buffer;
    this.#cells = new Uint32Array(buffer);
    this.engines = (this.#cells.length - Header.length) / Row.length;
  }

  get limits(): EngineLimits {
    return {
      memtables: this.#bytes(Header.memtables),
      caches: this.#bytes(Header.caches),
      writes: this.#bytes(Header.writes),
    };
  }

  set limits({ memtables, caches, writes }: EngineLimits) {
    this.#setBytes(Header.memtables, memtables);
    this.#setBytes(Header.caches, caches);
    this.#setBytes(Header.writes, writes);
  }

  /** Replaces the recorded memory use of one engine. */
  publish(engine: number, use: EngineUse): void {
    const at = rowAt(engine);
    this.#setBytes(at + Row.memtables, use.memtables);
    this.#setBytes(at + Row.flushing, use.flushing);
    this.#setBytes(at + Row.largest, use.largest);
    this.#setBytes(at + Row.caches, use.caches);
    this.#setBytes(at + Row.writes, use.writes);
    Atomics.store(this.#cells, at + Row.vnodes, use.vnodes);
  }

  /**
   * Returns the memory use of all engines together. Each engine's sizes are rounded down to KiB.
   */
  sum(): EngineUse {
    const sum = { memtables: 0, flushing: 0, largest: 0, caches: 0, writes: 0, vnodes: 0 };
    for (let at = Header.length; at < this.#cells.length; at += Row.length) {
      sum.memtables += this.#bytes(at + Row.memtables);
      sum.flushing += this.#bytes(at + Row.flushing);
      sum.largest = Math.max(sum.largest, this.#bytes(at + Row.largest));
      sum.caches += this.#bytes(at + Row.caches);
      sum.writes += this.#bytes(at + Row.writes);
      sum.vnodes += Atomics.load(this.#cells, at + Row.vnodes);
    }
    return sum;
  }

  /** Counts one event. Any thread may call this. */
  recordEvent(event: MemoryEvent): void {
    Atomics.add(this.#cells, Header[event], 1);
  }

  count(event: MemoryEvent): number {
    return Atomics.load(this.#cells, Header[event]);
  }

  #bytes(cell: number): number {
    return Atomics.load(this.#cells, cell) * UNIT;
  }

  #setBytes(cell: number, bytes: number): void {
    Atomics.store(this.#cells, cell, Math.min(MAX_CELL, Math.floor(bytes / UNIT)));
  }
}

function rowAt(engine: number): number {
  return Header.length + engine * Row.length;
}
