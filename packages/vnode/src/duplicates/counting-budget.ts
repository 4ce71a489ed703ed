import type { Clock } from '@tdnode/common';

/** The share of a thread's time that counting may take, and the most that it can save up. */
const SHARE = 0.01;
const MAX_CREDIT_MS = 50;

/** By clock, since the vnodes of a thread share one. */
const budgets = new WeakMap<Clock, CountingBudget>();

/**
 * Limits the time spent on looking for duplicates only to count them in a metric, so that rows
 * which arrive out of order are not slowed down.
 */
export class CountingBudget {
  readonly #clock: Clock;
  /** The monotonic time by which the time spent so far is earned. */
  #earnedAt = -Infinity;

  private constructor(clock: Clock) {
    this.#clock = clock;
  }

  static of(clock: Clock): CountingBudget {
    if (!budgets.has(clock)) budgets.set(clock, new CountingBudget(clock));
    return budgets.get(clock)!;
  }

  /** Runs `work` and returns true, unless the budget is used up. */
  run(work: () => void): boolean {
    const start = this.#clock.monotonic();
    if (start < this.#earnedAt) return false;
    work();
    const spentMs = this.#clock.monotonic() - start;
    this.#earnedAt = Math.max(this.#earnedAt, start - MAX_CREDIT_MS / SHARE) + spentMs / SHARE;
    return true;
  }
}
