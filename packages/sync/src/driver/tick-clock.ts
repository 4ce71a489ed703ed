import type { Clock } from '@tdnode/common';

/** After this many missed ticks, the replica must process a tick before anything else. */
const OVERDUE_TICKS = 2;

/**
 * Measures the time between a replica's ticks on the monotonic clock. A timer alone cannot reveal a
 * pause of the process or machine, because it fires only once afterwards.
 */
export class TickClock {
  readonly #clock: Clock;
  readonly #tickMs: number;
  #at: number;

  constructor(clock: Clock, tickMs: number) {
    this.#clock = clock;
    this.#tickMs = tickMs;
    this.#at = clock.monotonic();
  }

  /** Whether ticks have been missed. */
  get isOverdue(): boolean {
    return this.#clock.monotonic() - this.#at >= OVERDUE_TICKS * this.#tickMs;
  }

  /** Returns the ticks elapsed since the last call: at least 1, because a timer may fire early. */
  take(): number {
    const now = this.#clock.monotonic();
    const passed = (now - this.#at) / this.#tickMs;
    this.#at = now;
    return Math.max(1, passed);
  }
}
