/** An injectable source of random numbers in [0, 1). */
export interface Random {
  next(): number;
}

/**
 * A small seeded generator (mulberry32), for tests, simulation and anything else that must be
 * reproducible.
 */
export function seededRandom(seed: number): Random {
  let state = seed >>> 0;
  return {
    next() {
      state = (state + 0x6d2b79f5) >>> 0;
      let t = state;
      t = Math.imul(t ^ (t >>> 15), t | 1);
      t ^= t + Math.imul(t ^ (t >>> 7), t | 61);
      return ((t ^ (t >>> 14)) >>> 0) / 4294967296;
    },
  };
}

/** `Math.random`. Only programs' entry points use it directly; other code takes a `Random`. */
export const systemRandom: Random = { next: () => Math.random() };
