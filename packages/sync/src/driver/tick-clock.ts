import type { Clock } from '@tdnode/common';
import type { IdleAction, IdleCore } from '../core/idle.ts';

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

  /** The ticks from the last one to a monotonic time; negative for an earlier time. */
  ticksTo(time = this.#clock.monotonic()): number {
    return (time - this.#at) / this.#tickMs;
  }

  /** Returns the ticks elapsed since the last call: at least 1, because a timer may fire early. */
  take(): number {
    const now = this.#clock.monotonic();
    const passed = this.#ticksUntil(now);
    this.#at = now;
    return passed;
  }

  /** Passes the elapsed ticks to an idle core. They stay for `take` if it asks for a step. */
  offer(core: IdleCore): IdleAction {
    const now = this.#clock.monotonic();
    const action = core.tick(this.#ticksUntil(now), Math.round(now / this.#tickMs));
    if (action !== 'step') this.#at = now;
    return action;
  }

  #ticksUntil(now: number): number {
    return Math.max(1, (now - this.#at) / this.#tickMs);
  }
}
