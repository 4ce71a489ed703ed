import { threadWatch, type Clock } from '@tdnode/common';

/**
 * Tells the thread's watchdog (`threadWatch`) which query is running each time that the query
 * resumes. Create it while its statement is the thread's current activity.
 */
export class QueryActivity {
  readonly #name = threadWatch.current;
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Call this whenever the query resumes after waiting. */
  markActive(): void {
    threadWatch.begin(this.#name, this.#clock.monotonic());
  }
}
