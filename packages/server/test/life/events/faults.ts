/** What goes wrong with hosts, links and disks. Each fault ends by itself, and none may lose an acknowledged write. */
import { seededRandom } from '@tdnode/common';
import { SOUND_LINK, type LinkState, type LocalDnode } from '@tdnode/testcluster';
import { pause, type Dice } from '@tdnode/testkit';
import type { World } from '../world.ts';
import type { LifeEvent } from './event.ts';
import { untilServing } from './upkeep.ts';

const SILENT: LinkState = { isSilent: true, delayMs: 0 };
/** From less than a heartbeat to several election timeouts. */
const DURATIONS_MS = [100, 1000, 2000, 4000, 8000];
const DELAYS_MS = [20, 150, 700];

/** Begins a fault, and returns the function that ends it. */
type Strike = (world: World, dice: Dice) => Promise<Mend> | Mend;
type Mend = () => unknown;

function fault(strike: Strike): LifeEvent {
  return {
    weight: 1,
    isFault: true,
    play: (world, dice) =>
      world.duringFault(async () => {
        const mend = await strike(world, dice);
        const durationMs = dice.pick(DURATIONS_MS)!;
        await pause(durationMs);
        world.note(`the fault ends after ${durationMs} ms`);
        await mend();
        await untilServing(world);
      }),
  };
}

type Link = readonly [from: LocalDnode, to: LocalDnode];

function linksOf(senders: readonly LocalDnode[], receivers: readonly LocalDnode[]): Link[] {
  return senders.flatMap((from) => receivers.map((to): Link => [from, to]));
}

function linksBetween(some: readonly LocalDnode[], { dnodes }: World): Link[] {
  const others = dnodes.filter((dnode) => !some.includes(dnode));
  return [...linksOf(some, others), ...linksOf(others, some)];
}

function setLinks({ cluster }: World, links: readonly Link[], state: LinkState): Mend {
  for (const [from, to] of links) cluster.setLink(from, to, state);
  return () => {
    for (const [from, to] of links) cluster.setLink(from, to, SOUND_LINK);
  };
}

export async function restart(world: World, dnodes: readonly LocalDnode[]): Promise<void> {
  for (const dnode of dnodes) await dnode.start();
  for (const dnode of dnodes) await world.cluster.untilReady(dnode);
}

function ending(how: 'kill' | 'stop'): LifeEvent {
  return fault(async (world, dice) => {
    const dnode = dice.pick(world.dnodes)!;
    world.note(`${how} ${world.nameOf([dnode])}`);
    await dnode[how]();
    return () => restart(world, [dnode]);
  });
}

/** Another program takes the rest of one disk, or of all. */
const fillDisks = fault((world, dice) => {
  const dnodes = dice.oneIn(3) ? world.dnodes : [dice.pick(world.dnodes)!];
  world.note(`the disk of ${world.nameOf(dnodes)} is full`);
  for (const { fs } of dnodes) fs.capacity = fs.usedBytes;
  return async () => {
    for (const { fs } of dnodes) fs.capacity = Infinity;
    // A dnode measures its disk once in a round, and then tells the mnode.
    await world.round();
    await world.untilReported();
  };
});

export const FAULTS = {
  kill: ending('kill'),
  restart: ending('stop'),
  /** One host or all of them lose what they have not synced, or some of it. */
  powerFailure: fault(async (world, dice) => {
    const dnodes = dice.oneIn(2) ? world.dnodes : [dice.pick(world.dnodes)!];
    const fate = dice.pick(['drop', 'random'] as const)!;
    const losses = { data: fate, names: fate, random: seededRandom(dice.below(2 ** 31)) };
    world.note(`power failure of ${world.nameOf(dnodes)}`);
    await Promise.all(dnodes.map((dnode) => dnode.kill(losses)));
    return () => restart(world, dnodes);
  }),
  partition: fault((world, dice) => {
    const minority = dice.shuffled(world.dnodes).slice(0, 1 + dice.below(2));
    world.note(`partition around ${world.nameOf(minority)}`);
    return setLinks(world, linksBetween(minority, world), SILENT);
  }),
  /** Two hosts lose each other, and both still reach the rest. */
  brokenLink: fault((world, dice) => {
    const [a, b] = dice.shuffled(world.dnodes);
    world.note(`connections are reset between ${world.nameOf([a!, b!])}`);
    world.cluster.cut(a!, b!);
    return () => world.cluster.heal(a!, b!);
  }),
  oneWayLinks: fault((world, dice) => {
    const [dnode, ...others] = dice.shuffled(world.dnodes);
    const isDeaf = dice.oneIn(2);
    world.note(`no packet ${isDeaf ? 'reaches' : 'leaves'} ${world.nameOf([dnode!])}`);
    return setLinks(world, isDeaf ? linksOf(others, [dnode!]) : linksOf([dnode!], others), SILENT);
  }),
  delay: fault((world, dice) => {
    const dnode = dice.pick(world.dnodes)!;
    const delayMs = dice.pick(DELAYS_MS)!;
    world.note(`packets of ${world.nameOf([dnode])} take ${delayMs} ms`);
    return setLinks(world, linksBetween([dnode], world), { isSilent: false, delayMs });
  }),
  pause: fault((world, dice) => {
    const dnode = dice.pick(world.dnodes)!;
    world.note(`pause ${world.nameOf([dnode])}`);
    dnode.setPaused(true);
    const mendLinks = setLinks(world, linksBetween([dnode], world), SILENT);
    return () => {
      mendLinks();
      dnode.setPaused(false);
    };
  }),
  slowDisk: fault((world, dice) => {
    const dnode = dice.pick(world.dnodes)!;
    const usualMs = dnode.syncMs;
    dnode.syncMs = dice.pick(DELAYS_MS)!;
    world.note(`syncs of ${world.nameOf([dnode])} take ${dnode.syncMs} ms`);
    return () => (dnode.syncMs = usualMs);
  }),
  /** Follows the rule `shortagesEndUndos`. The reference does not know which have ended, so a purge ends all. */
  fullDisk: {
    ...fillDisks,
    mayPurge: true,
    async play(world, dice) {
      world.feedLosses++;
      await fillDisks.play(world, dice);
      await world.read('purge dropped');
      world.note('purge dropped');
      world.reference.purgeAll();
    },
  },
} satisfies Record<string, LifeEvent>;
