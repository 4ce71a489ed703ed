/** Puts Node.js's timers and clocks on a task queue. */
import { performance } from 'node:perf_hooks';
import timers from 'node:timers';
import timerPromises from 'node:timers/promises';
import type { Task, TaskQueue } from './task-queue.ts';

/** The wall clock at the start of every simulation. */
const START_MS = Date.UTC(2027, 0, 1);
/** Node.js takes a delay outside this range as 1 ms. */
const MAX_DELAY_MS = 2 ** 31 - 1;

type Callback = (...parameters: unknown[]) => void;

/** Stands in for Node.js's `Timeout` and `Immediate`. */
export class SimulatedTimer {
  readonly #queue: TaskQueue;
  readonly #delayMs: number;
  readonly #fire: () => void;
  #task: Task | undefined;

  constructor(queue: TaskQueue, delayMs: number, run: () => void, repeats = false) {
    this.#queue = queue;
    this.#delayMs = delayMs;
    this.#fire = () => {
      if (repeats) this.refresh();
      run();
    };
    this.refresh();
  }

  refresh(): this {
    this.close();
    this.#task = this.#queue.after(this.#delayMs, this.#fire);
    return this;
  }

  close(): void {
    if (this.#task !== undefined) this.#task.run = undefined;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  hasRef(): boolean {
    return true;
  }
}

/** Replaces the process's timers and clocks. */
export function simulateTimers(queue: TaskQueue): void {
  const start = (delayMs: number, repeats: boolean, run: Callback, parameters: unknown[]) =>
    new SimulatedTimer(queue, delayMs, () => run(...parameters), repeats);
  const clear = (timer: unknown): void => {
    if (timer instanceof SimulatedTimer) timer.close();
  };
  const callbacks = {
    setTimeout: (run: Callback, ms = 0, ...rest: unknown[]) => start(delayOf(ms), false, run, rest),
    setInterval: (run: Callback, ms = 0, ...rest: unknown[]) => start(delayOf(ms), true, run, rest),
    setImmediate: (run: Callback, ...rest: unknown[]) => start(0, false, run, rest),
    clearTimeout: clear,
    clearInterval: clear,
    clearImmediate: clear,
  };
  Object.assign(globalThis, callbacks);
  Object.assign(timers, callbacks);

  const wait = (delayMs: number, value: unknown, signal?: AbortSignal): Promise<unknown> =>
    new Promise((resolve, reject) => {
      const abort = (): void => reject(new DOMException('The operation was aborted', 'AbortError'));
      if (signal?.aborted === true) return abort();
      signal?.addEventListener('abort', abort, { once: true });
      queue.after(delayMs, () => {
        signal?.removeEventListener('abort', abort);
        resolve(value);
      });
    });
  Object.assign(timerPromises, {
    setTimeout: (ms = 0, value?: unknown, options?: { signal?: AbortSignal }) =>
      wait(delayOf(ms), value, options?.signal),
    setImmediate: (value?: unknown) => wait(0, value),
  });
  AbortSignal.timeout = (ms) => {
    const controller = new AbortController();
    queue.after(ms, () => controller.abort(new DOMException('timed out', 'TimeoutError')));
    return controller.signal;
  };

  Date.now = () => START_MS + Math.floor(queue.nowMs);
  Object.defineProperty(performance, 'timeOrigin', { value: START_MS });
  performance.now = () => queue.readClock();
  performance.eventLoopUtilization = () => {
    const { idleMs, nowMs } = queue;
    return { idle: idleMs, active: nowMs - idleMs, utilization: 1 - idleMs / nowMs };
  };
  process.cpuUsage = () => ({ user: 0, system: 0 });
}

function delayOf(ms: number): number {
  return ms >= 1 && ms <= MAX_DELAY_MS ? ms : 1;
}
