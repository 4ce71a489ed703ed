import { BoundedCache, type Clock } from '@tdnode/common';

const HALF_LIFE_MS = 10_000;
/**
 * Hashing is too slow to charge this many keys before a charge has decayed, so an eviction loses no
 * significant cost.
 */
const KEYS_MAX = 10_000;

/**
 * Counts the password hashes recently caused per key (a host, user or connection), with a half-life
 * of ten seconds. When full, it evicts the least recently charged key.
 */
export class RecentCosts {
  readonly #clock: Clock;
  readonly #costs = new BoundedCache<string, { readonly weight: number; readonly at: number }>(
    KEYS_MAX,
  );

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Charges one hash to each key. */
  charge(keys: readonly string[]): void {
    for (const key of keys) {
      const weight = this.#weigh(key) + 1;
      this.#costs.set(key, { weight, at: this.#clock.monotonic() });
    }
  }

  /** Returns the cost rounded to whole hashes, so that old activity does not break ties. */
  of(key: string): number {
    return Math.round(this.#weigh(key));
  }

  #weigh(key: string): number {
    const cost = this.#costs.get(key);
    if (cost === undefined) return 0;
    return cost.weight * 2 ** ((cost.at - this.#clock.monotonic()) / HALF_LIFE_MS);
  }
}
