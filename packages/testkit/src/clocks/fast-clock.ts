import { performance } from 'node:perf_hooks';
import type { Timer } from '@tdnode/common';
import { TestClock } from './test-clock.ts';

/**
 * How much faster than reality time passes while the process is idle. Sockets, their timers and
 * Node.js's thread pool stay real, and a wait for them also counts as idle. At this speed they still
 * answer long before an election timeout.
 */
const IDLE_SPEED = 10;

const idleMs = (): number => performance.eventLoopUtilization().idle;

/** A clock that shows the real time at first, and gains on it whenever the process only waits. */
export class FastClock extends TestClock {
  readonly #idleSpeed: number;
  #aheadMs = 0;
  /** The process's idle time that is already in `#aheadMs`. */
  #countedIdleMs = idleMs();
  #alarm: { readonly dueAt: number; readonly timeout: NodeJS.Timeout } | undefined;

  /** At a speed of 1, it keeps the time of the other programs that a test starts. */
  constructor({ idleSpeed = IDLE_SPEED } = {}) {
    super();
    this.#idleSpeed = idleSpeed;
  }

  now(): number {
    return Math.floor(Date.now() + this.#aheadMs);
  }

  monotonic(): number {
    return performance.now() + this.#aheadMs;
  }

  override after(ms: number, task: () => void): Timer {
    return this.#withAlarm(super.after(ms, task));
  }

  override every(ms: number, task: () => void): Timer {
    return this.#withAlarm(super.every(ms, task));
  }

  protected skip(ms: number): void {
    this.#aheadMs += ms;
  }

  #withAlarm(timer: Timer): Timer {
    this.#setAlarm();
    return timer;
  }

  #setAlarm(): void {
    const dueAt = this.nextDueAt;
    if (dueAt >= (this.#alarm?.dueAt ?? Infinity)) return;
    clearTimeout(this.#alarm?.timeout);
    // What was idle before a timer was set must not shorten that timer.
    this.#countedIdleMs = idleMs();
    const realMs = (dueAt - this.monotonic()) / this.#idleSpeed;
    this.#alarm = { dueAt, timeout: setTimeout(() => this.#ring(), Math.max(1, realMs)).unref() };
  }

  #ring(): void {
    this.#alarm = undefined;
    const gainedMs = (idleMs() - this.#countedIdleMs) * (this.#idleSpeed - 1);
    // Never past a timer, so that none sees a pause that did not happen.
    const untilDueMs = Math.max(0, this.nextDueAt - this.monotonic());
    this.advance(Math.min(gainedMs, untilDueMs));
    this.#setAlarm();
  }
}
