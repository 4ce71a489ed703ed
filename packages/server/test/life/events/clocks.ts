/** Wall clocks that are wrong, and that step. None of it may change a result. */
import type { Dice } from '@tdnode/testkit';
import type { World } from '../world.ts';
import type { LifeEvent } from './event.ts';

/** Any two stay within the five minutes that a cluster accepts. */
export const CLOCK_ERRORS_MS = [0, 0, 0, 40, -40, 10_000, -10_000, 120_000, -120_000];

/** Sets the clock of one dnode, or of all. */
export function stepClocks(world: World, dice: Dice): void {
  const aheadMs = dice.pick(CLOCK_ERRORS_MS)!;
  for (const dnode of dice.oneIn(2) ? world.dnodes : [dice.pick(world.dnodes)!])
    world.setClock(dnode, aheadMs);
}

export const CLOCKS = {
  stepClock: {
    weight: 3,
    mayOverlap: true,
    play: async (world, dice) => stepClocks(world, dice),
  },
} satisfies Record<string, LifeEvent>;
