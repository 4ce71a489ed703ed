import { threadWatch, type Clock } from '@tdnode/common';

/**
 * Tells the thread's watchdog (`threadWatch`) which query is running each time that the query
 * resumes. Create it while its statement is the thread's current activity.
 */
export class QueryWork {
  readonly #name = threadWatch.current;
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Call this whenever the query resumes after waiting. */
  goesOn(): void {
    threadWatch.at(this.#name, this.#clock.monotonic());
  }
}
