/**
 * Explicit garbage collection, for when a thread goes idle or memory is tight. V8 collects only
 * under allocation pressure, so on an idle server the garbage of a startup or a large query would
 * stay for hours and make up a sixth of the server's memory. A collection pauses the thread for 10
 * to 30 ms regardless of the number of tables, because rows and names are in typed arrays.
 */
import { performance } from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';
import { Ticker } from './ticker.ts';

/** Interval at which the event loop utilization is sampled. */
const SAMPLE_MS = 5000;
/**
 * A thread is busy above `BUSY_UTILIZATION` and idle up to `IDLE_UTILIZATION`; in between, its
 * state is unchanged.
 */
const BUSY_UTILIZATION = 0.1;
const IDLE_UTILIZATION = 0.03;

/** Decides when to collect garbage: once after each busy period. */
export class IdleDetector {
  #hasWorked = true;

  /**
   * Records one sample, and returns true if it is the first idle one since the start or since a
   * busy one. `utilization` is the fraction of the time since the last sample that the thread was
   * busy.
   */
  shouldCollect(utilization: number): boolean {
    if (utilization > BUSY_UTILIZATION) this.#hasWorked = true;
    if (!this.#hasWorked || utilization > IDLE_UTILIZATION) return false;
    this.#hasWorked = false;
    return true;
  }
}

/**
 * Collects this thread's garbage whenever it becomes idle. Has no effect unless `--expose-gc` was
 * set before the thread started. Does not keep the process alive.
 */
export function collectWhenIdle(): void {
  const { gc: collect } = globalThis;
  if (collect === undefined) return;
  const detector = new IdleDetector();
  let before = performance.eventLoopUtilization();
  const poll = (): void => {
    const now = performance.eventLoopUtilization();
    const { utilization } = performance.eventLoopUtilization(now, before);
    before = now;
    if (detector.shouldCollect(utilization)) collect();
  };
  setInterval(poll, SAMPLE_MS).unref();
}

/** Polling interval while memory is tight. */
const TIGHT_POLL_MS = 100;
/**
 * After a collection, the thread must be active for this many times the collection's duration
 * before the next one, which bounds the share of time spent collecting.
 */
const WORK_PER_COLLECTION = 15;
/**
 * If `heldBytes` has grown by less than this since its lowest value after the last collection,
 * collecting is not worthwhile.
 */
const GROWTH_BYTES = 16 * 1024 ** 2;

/**
 * Returns the bytes of buffers and old-generation objects; V8 collects young objects often enough.
 */
function heldBytes(): number {
  const old = getHeapSpaceStatistics().find(({ space_name: name }) => name === 'old_space');
  return getHeapStatistics().external_memory + (old?.space_used_size ?? 0);
}

/**
 * Collects this thread's garbage early while `memory.isTight`, that is, while the process uses much
 * of the dnode's memory limit. V8 is unaware of that limit, and lets tens of MiB of dead buffers
 * accumulate in each thread.
 */
export function collectWhenTight(memory: { readonly isTight: boolean }): void {
  const { gc: collect } = globalThis;
  if (collect === undefined) return;
  let earliestActiveMs = 0;
  let lowestHeldBytes = Infinity;
  void new Ticker(TIGHT_POLL_MS, () => {
    if (!memory.isTight) return false;
    const held = heldBytes();
    lowestHeldBytes = Math.min(lowestHeldBytes, held);
    const { active } = performance.eventLoopUtilization();
    if (held - lowestHeldBytes > GROWTH_BYTES && active >= earliestActiveMs) {
      const began = performance.now();
      collect();
      earliestActiveMs = active + (performance.now() - began) * (1 + WORK_PER_COLLECTION);
      lowestHeldBytes = heldBytes();
    }
    return true;
  });
}
