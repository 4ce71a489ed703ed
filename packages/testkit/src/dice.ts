/** Seeded random choices. Each client and the fault injector has its own sequence. */
import { seededRandom, type Random } from '@tdnode/common';

/** An entry of a table of choices. */
export interface Weighted {
  readonly weight: number;
}

/** A source of choices that depends only on its seed. */
export class Dice {
  readonly #random: Random;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }

  /** An integer in `[0, limit)`. */
  below(limit: number): number {
    return Math.floor(this.#random.next() * limit);
  }

  /** True with a probability of 1 in `count`. */
  oneIn(count: number): boolean {
    return this.below(count) === 0;
  }

  /** Undefined if there are no items. */
  pick<T>(items: readonly T[]): T | undefined {
    return items[this.below(items.length)];
  }

  /** Each item with a probability of one half. */
  subset<T>(items: readonly T[]): T[] {
    return items.filter(() => this.oneIn(2));
  }

  /** The items in random order. */
  shuffled<T>(items: readonly T[]): T[] {
    const result: T[] = [];
    for (const item of items) result.splice(this.below(result.length + 1), 0, item);
    return result;
  }

  /** An entry with a probability proportional to its weight. */
  weighted<T extends Weighted>(entries: readonly T[]): T {
    let rest = this.below(entries.reduce((sum, { weight }) => sum + weight, 0));
    return entries.find(({ weight }) => (rest -= weight) < 0)!;
  }
}
