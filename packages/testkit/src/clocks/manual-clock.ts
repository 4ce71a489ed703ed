import { systemClock, type Timer } from '@tdnode/common';
import { TestClock } from './test-clock.ts';

/**
 * A clock that moves only when the test advances it. Wall and monotonic time move together, except
 * in `jump`. Periodic work runs only then, too. A single wait also ends after its time in reality, so
 * that a statement that retries or polls does not hang.
 */
export class ManualClock extends TestClock {
  #now: number;
  #start: number;

  constructor(now = 1_600_000_000_000) {
    super();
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

  override after(ms: number, task: () => void): Timer {
    const cancel = (): void => timers.forEach((timer) => timer.cancel());
    const run = (): void => {
      cancel();
      task();
    };
    const timers = [super.after(ms, run), systemClock.after(ms, run)];
    return { cancel };
  }

  protected skip(ms: number): void {
    this.#now += ms;
  }
}
