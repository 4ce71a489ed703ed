/** Changes of the cluster's members and of its feature level. None of them may change a result. */
import { BUILD_LEVEL } from '@tdnode/contracts';
import { endPoint } from '@tdnode/testkit';
import { expect } from 'vitest';
import { MAX_DNODES, MIN_DNODES, type World } from '../world.ts';
import type { LifeEvent } from './event.ts';
import { untilServing } from './upkeep.ts';

/** Finishes an upgrade: the dnode that has held the level back restarts with a higher limit. */
export async function raiseLevel(world: World, level: number): Promise<void> {
  if (world.level === level) return;
  const { first } = world.cluster;
  world.note(`restart ${world.nameOf([first])} with maxFeatureLevel ${level}`);
  world.level = level;
  first.change({ maxFeatureLevel: level });
  await world.duringFault(async () => {
    await first.stop();
    await first.start();
    await untilServing(world);
    await world.untilReported();
  });
}

export const MEMBERS = {
  joinDnode: {
    weight: 1,
    mayOverlap: true,
    async play(world) {
      if (world.dnodes.length === MAX_DNODES) return;
      world.wasDisturbed = true;
      await world.load.during(() => world.join());
    },
  },
  /** The first dnode stays, because the pipes send to it. */
  dropDnode: {
    weight: 1,
    mayOverlap: true,
    async play(world, dice) {
      if (world.dnodes.length === MIN_DNODES) return;
      const dnode = dice.pick(world.dnodes.slice(1))!;
      world.wasDisturbed = true;
      world.leave(dnode);
      await world.load.during(async () => {
        await world.run(`drop dnode '${endPoint(dnode)}'`);
        await world.settle(async () => {
          const listed = (await world.read('show dnodes')).map(([, address]) => address);
          expect(listed).not.toContain(endPoint(dnode));
        });
      });
      await dnode.stop();
      await untilServing(world);
    },
  },
  raiseLevel: { weight: 1, isFault: true, play: (world) => raiseLevel(world, BUILD_LEVEL) },
} satisfies Record<string, LifeEvent>;
