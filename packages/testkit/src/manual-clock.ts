import type { Clock } from '@tdnode/common';

/**
 * A clock that moves only when the test advances it. Wall and monotonic time move together, except
 * in `jump`.
 */
export class ManualClock implements Clock {
  #now: number;
  #start: number;

  constructor(now = 1_600_000_000_000) {
    this.#now = now;
    this.#start = now;
  }

  now(): number {
    return this.#now;
  }

  monotonic(): number {
    return this.#now - this.#start;
  }

  /** Steps the wall clock by `ms` without affecting the monotonic clock. */
  jump(ms: number): void {
    this.#now += ms;
    this.#start += ms;
  }

  /** Advances both clocks. */
  advance(ms: number): void {
    this.#now += ms;
  }
}
