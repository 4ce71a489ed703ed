/** Changes of the cluster's members and of its feature level. None of them may change a result. */
import { endPoint } from '@tdnode/testkit';
import { expect } from 'vitest';
import { MAX_DNODES, MIN_DNODES } from '../world.ts';
import type { LifeEvent } from './event.ts';
import { untilServing } from './upkeep.ts';

export const MEMBERS = {
  joinDnode: {
    weight: 1,
    mayOverlap: true,
    async play(world) {
      if (world.dnodes.length === MAX_DNODES) return;
      world.wasDisturbed = true;
      await world.join();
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
      await world.run(`drop dnode '${endPoint(dnode)}'`);
      await world.settle(async () => {
        const listed = (await world.read('show dnodes')).map(([, address]) => address);
        expect(listed).not.toContain(endPoint(dnode));
      });
      await dnode.stop();
      await untilServing(world);
    },
  },
  /** Finishes an upgrade: the dnode that has held the level back restarts without that line. */
  raiseLevel: {
    weight: 1,
    isFault: true,
    async play(world) {
      if (!world.isLevelHeld) return;
      const { first } = world.cluster;
      world.note(`restart ${world.nameOf([first])} without maxFeatureLevel`);
      world.releaseLevel();
      await world.duringFault(async () => {
        await first.stop();
        await first.start();
        await untilServing(world);
      });
    },
  },
} satisfies Record<string, LifeEvent>;
