/**
 * Explicit garbage collection, for when a thread goes idle. V8 collects only
 * under allocation pressure, so on an idle server the garbage of a startup or a large query would
 * stay for hours and make up a sixth of the server's memory. A collection takes 10 to 30 ms
 * regardless of the number of tables, because rows and names are in typed arrays.
 */
import { performance } from 'node:perf_hooks';
import { measureMemory } from 'node:vm';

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
 * Starts an ordinary, incremental collection, as a measurement of the heap does. A forced one would
 * also drop the hidden classes of all objects that exist only during a query, and with them the
 * optimized code of the query's operators.
 */
export function collectKeepingCode(): void {
  const emitWarning = process.emitWarning.bind(process);
  // Node.js reports the first call as experimental, which is nothing that an operator could act on.
  process.emitWarning = () => {};
  try {
    void measureMemory({ execution: 'eager' });
  } finally {
    process.emitWarning = emitWarning;
  }
}

/**
 * Collects this thread's garbage whenever it becomes idle. Has no effect unless `--expose-gc` was
 * set before the thread started. Does not keep the process alive.
 */
export function collectWhenIdle(): void {
  if (globalThis.gc === undefined) return;
  const detector = new IdleDetector();
  let before = performance.eventLoopUtilization();
  const poll = (): void => {
    const now = performance.eventLoopUtilization();
    const { utilization } = performance.eventLoopUtilization(now, before);
    before = now;
    if (detector.shouldCollect(utilization)) collectKeepingCode();
  };
  setInterval(poll, SAMPLE_MS).unref();
}
