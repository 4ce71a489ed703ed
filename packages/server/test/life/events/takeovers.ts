/** An operator declares hosts lost, and lets the others take over. The lost hosts return later. */
import type { LocalDnode } from '@tdnode/testcluster';
import { endPoint, pause, type Dice } from '@tdnode/testkit';
import { prepareTakeOver, scheduleTakeOver } from '../../../../dnode/src/take-over/take-over.ts';
import { LOAD_DB } from '../load.ts';
import type { World } from '../world.ts';
import type { LifeEvent } from './event.ts';
import { restart } from './faults.ts';
import { untilServing } from './upkeep.ts';

/** Long enough for an election, and for the mnode's background work. */
const ROUNDS_ALONE = 3;
/** Without a fault, a follower gets each write within this time. */
const REPLICATION_MS = 200;

async function kill(world: World, dnode: LocalDnode): Promise<void> {
  world.note(`kill ${world.nameOf([dnode])}`);
  await dnode.kill();
  await world.round();
}

/** Does what `taosd --take-over` and the restart around it do. */
async function takeOver(world: World, heir: LocalDnode, lost: LocalDnode[]): Promise<void> {
  const names = lost.map(endPoint).join();
  // An operator would not restart a host that has nothing to take over.
  if (heir.isRunning && prepareTakeOver(heir.fs, '/data', [], names).taken.length === 0) return;
  await heir.stop();
  const plan = prepareTakeOver(heir.fs, '/data', [], names);
  const vgIds = plan.taken.map(({ vgId }) => vgId);
  world.note(`${world.nameOf([heir])} takes over the vgroups [${vgIds.join()}]`);
  scheduleTakeOver(heir.fs, plan);
  await heir.start();
}

async function bringBack(world: World, lost: LocalDnode[]): Promise<void> {
  for (let round = 0; round < ROUNDS_ALONE; round++) await world.round();
  world.note(`start ${world.nameOf(lost)}`);
  await restart(world, lost);
  await untilServing(world);
}

/** A vgroup of the load, with the hosts of its two replicas. */
async function pickPair(world: World, dice: Dice) {
  const { vgId, tables } = dice.pick(await world.list(`show ${LOAD_DB}.vgroups`))!;
  const vnodes = (await world.read('show cluster vnodes')).filter(([id]) => id === vgId);
  const dnodes = await world.read('show dnodes');
  const hostOf = (wanted: string): LocalDnode => {
    const [, dnodeId] = vnodes.find(([, , , role]) => role === wanted)!;
    const [, address] = dnodes.find(([id]) => id === dnodeId)!;
    return world.dnodes.find((dnode) => endPoint(dnode) === address)!;
  };
  return { vgId, tables, leader: hostOf('master'), follower: hostOf('slave') };
}

export const TAKEOVERS = {
  /** The second host is lost some seconds after the first. So with `quorum 2`, the third has every acknowledged write. */
  takeOver: {
    weight: 1,
    isFault: true,
    play: (world, dice) =>
      world.duringFault(async () => {
        const lost = dice.shuffled(world.dnodes).slice(0, 2);
        const mayLose = world.load.remember();
        await pause(REPLICATION_MS);
        for (const dnode of lost) await kill(world, dnode);
        if (world.load.replicas === 2) mayLose();
        for (const heir of world.dnodes)
          if (!lost.includes(heir)) await takeOver(world, heir, lost);
        if (world.reference.replicas === 3) await world.untilReadable();
        await bringBack(world, lost);
      }),
  },
  /** A follower of the load misses writes, and perhaps a split or a flush, before it takes over. */
  takeOverBehind: {
    weight: 1,
    async play(world, dice) {
      if (world.load.replicas !== 2) return;
      await untilServing(world);
      const { vgId, tables, leader, follower } = await pickPair(world, dice);
      const upkeep = dice.subset([`flush database ${LOAD_DB}`]);
      if (Number(tables) > 1 && !dice.oneIn(4)) upkeep.push(`split vgroup ${Number(vgId)}`);
      await world.duringFault(async () => {
        const mayLose = world.load.remember();
        await pause(REPLICATION_MS);
        await kill(world, follower);
        for (const text of upkeep) await world.requests.runIfPossible(text);
        for (let round = 0; round < ROUNDS_ALONE; round++) await world.round();
        await kill(world, leader);
        mayLose();
        await takeOver(world, follower, [leader]);
        await bringBack(world, [leader]);
      });
    },
  },
} satisfies Record<string, LifeEvent>;
