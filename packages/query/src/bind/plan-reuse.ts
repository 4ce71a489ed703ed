import type { Expr } from '../logical/expr.ts';
import type { PlanEnvironment } from '../types/metadata.ts';

/** The parts of the environment that differ between runs, and are not in the plan cache's key. */
const PER_RUN = ['now', 'user', 'db', 'version'] as const;

/**
 * Records, while a statement is bound, whether its plan depends on anything that the plan cache
 * does not work out again: the clock, the session, or the time range.
 */
export class PlanReuse {
  isAllowed = true;
  /** The conditions of the where clause. */
  where: readonly Expr[] = [];

  forbid(): void {
    this.isAllowed = false;
  }

  /** Runs a part of binding that the cache repeats for each use of the plan. */
  rebound<T>(bind: () => T): T {
    const { isAllowed } = this;
    const result = bind();
    this.isAllowed = isAllowed;
    return result;
  }

  /** The environment, with every read of a value that differs between runs recorded. */
  watch(environment: PlanEnvironment): PlanEnvironment {
    const watched = { ...environment };
    for (const name of PER_RUN)
      Object.defineProperty(watched, name, {
        get: () => {
          this.forbid();
          return environment[name];
        },
      });
    return watched;
  }
}
