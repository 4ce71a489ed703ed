import type { Clock } from '@tdnode/common';

/** Times the planning of one statement, and the queries whose results the planner needs. */
export class PlanningTime {
  readonly startMs: number;
  /**
   * The number of the planner's queries, such as subqueries in conditions, the sizes of joined
   * tables, and comparisons of tags.
   */
  queries = 0;
  /** The time in which at least one of them ran. */
  queriesMs = 0;
  readonly #clock: Clock;
  #running = 0;
  #runningSinceMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.startMs = clock.monotonic();
  }

  /** Runs one of the planner's queries. Several may run at once. */
  async timed<Result>(query: () => Promise<Result>): Promise<Result> {
    this.queries++;
    if (this.#running++ === 0) this.#runningSinceMs = this.#clock.monotonic();
    try {
      return await query();
    } finally {
      if (--this.#running === 0) this.queriesMs += this.#clock.monotonic() - this.#runningSinceMs;
    }
  }
}
