/**
 * Explicit garbage collection, mostly while the process uses much of the dnode's memory limit. V8 is
 * unaware of that limit, and lets each thread keep 32 MiB of dead young buffers, and more of old ones.
 */
import { performance } from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';
import { systemClock } from '../clock/clock.ts';
import { Ticker } from './ticker.ts';

const MIB = 1024 ** 2;
/** Short, because a busy thread drops tens of MB of buffers within a second. */
const POLL_MS = 25;
/** The growth that is worth a collection of the young generation, and one of the whole heap. */
const MINOR_GROWTH_BYTES = 4 * MIB;
const MAJOR_GROWTH_BYTES = 16 * MIB;
/**
 * After a collection, the thread must be active for this many times the collection's duration
 * before the next one of its kind, which bounds the share of time spent collecting. The figure falls
 * with the pressure, since a process that is full would be killed.
 */
const WORK_PER_COLLECTION = { atFirst: 20, whenFull: 2 };
/**
 * What survives a collection may die without further growth, as the cursors of a large query do. A
 * full process therefore collects again after this time, or after the longest pause above if that is more.
 */
const SURVIVAL_MS = 1000;

/** The measurements of one thread. */
export interface HeapGauge {
  /** Buffers and old-generation objects, dead or alive. */
  heldBytes(): number;
  /** The time that the thread has not been idle. */
  activeMs(): number;
  /** Monotonic time. */
  nowMs(): number;
}

/** Runs one kind of collection, when the heap has grown and enough other work has been done. */
export class PacedCollector {
  readonly #gauge: HeapGauge;
  readonly #growthBytes: number;
  readonly #collect: () => void;
  /** Since the last collection. Before the first, everything may be garbage. */
  #lowestBytes = 0;
  /** When the last collection ended, in active time, and its duration. */
  #endedMs = 0;
  #tookMs = 0;
  /** The monotonic time from which the survivors of the last collection may be garbage. */
  #doubtfulAt = 0;

  constructor(gauge: HeapGauge, growthBytes: number, collect: () => void) {
    this.#gauge = gauge;
    this.#growthBytes = growthBytes;
    this.#collect = collect;
  }

  collectIfDue(pressure: number): void {
    const gauge = this.#gauge;
    const held = gauge.heldBytes();
    this.#lowestBytes = Math.min(this.#lowestBytes, held);
    if (pressure === 1 && gauge.nowMs() >= this.#doubtfulAt) this.#lowestBytes = 0;
    if (held - this.#lowestBytes <= this.#growthBytes) return;
    const began = gauge.activeMs();
    const { atFirst, whenFull } = WORK_PER_COLLECTION;
    const workMs = this.#tookMs * (atFirst - (atFirst - whenFull) * pressure);
    if (began < this.#endedMs + workMs) return;
    this.#collect();
    this.#endedMs = gauge.activeMs();
    this.#tookMs = this.#endedMs - began;
    this.#lowestBytes = gauge.heldBytes();
    this.#doubtfulAt = gauge.nowMs() + Math.max(SURVIVAL_MS, this.#tookMs * atFirst);
  }
}

const ownHeap: HeapGauge = {
  heldBytes() {
    const old = getHeapSpaceStatistics().find(({ space_name: name }) => name === 'old_space');
    return getHeapStatistics().external_memory + (old?.space_used_size ?? 0);
  },
  activeMs: () => performance.eventLoopUtilization().active,
  nowMs: () => performance.now(),
};

/** Collects this thread's garbage early while there is `memoryPressure`. Needs `--expose-gc`. */
export function collectWhenTight(memory: { readonly pressure: number }): void {
  const { gc: collect } = globalThis;
  if (collect === undefined) return;
  const minor = new PacedCollector(ownHeap, MINOR_GROWTH_BYTES, () => collect({ type: 'minor' }));
  const major = new PacedCollector(ownHeap, MAJOR_GROWTH_BYTES, () => collect());
  // oxlint-disable-next-line no-new -- it starts itself, and is never stopped
  new Ticker(systemClock, POLL_MS, () => {
    const { pressure } = memory;
    if (pressure === 0) return false;
    minor.collectIfDue(pressure);
    major.collectIfDue(pressure);
    return true;
  });
}

/**
 * Returns a function that is told the bytes of buffers which are about to die young, and that collects
 * the young generation for every few MiB of them. Needs `--expose-gc`.
 */
export function youngCollector(): (deadBytes: number) => void {
  let bytes = 0;
  return (deadBytes) => {
    bytes += deadBytes;
    if (bytes < MINOR_GROWTH_BYTES) return;
    bytes = 0;
    globalThis.gc?.({ type: 'minor' });
  };
}
