import { MAX_STEP_UNITS, boundedStep, workDone, type Claim } from '@tdnode/common';
import { compileRe2, type Re2Pattern } from '../../scalar/re2.ts';
import type { QueryMemory } from './query-memory.ts';

/**
 * The regular expressions of an InfluxQL statement or a Prometheus query. Each is compiled once, at
 * the request's expense, and all together take a limited time.
 */
export class RequestPatterns {
  readonly #memory: QueryMemory;
  readonly #compiled = new Map<string, Re2Pattern>();
  readonly #claims: Claim[] = [];
  /** Twice what a vnode would accept, since Prometheus' patterns are compiled in two forms. */
  #unitsLeft = 2 * MAX_STEP_UNITS;

  constructor(memory: QueryMemory) {
    this.#memory = memory;
  }

  /** Throws TaosError for an invalid pattern, and beyond the limits. So may the pattern's methods. */
  get(source: string): Re2Pattern {
    const known = this.#compiled.get(source);
    if (known !== undefined) return known;
    const claim = this.#memory.claim();
    this.#claims.push(claim);
    const before = workDone();
    const pattern = boundedStep(
      'compiling patterns',
      () => compileRe2(source, claim),
      this.#unitsLeft,
    );
    this.#unitsLeft -= workDone() - before;
    this.#compiled.set(source, pattern);
    return pattern;
  }

  /** The patterns must not be used afterwards. */
  release(): void {
    for (const claim of this.#claims) claim.set(0);
    this.#compiled.clear();
  }
}
