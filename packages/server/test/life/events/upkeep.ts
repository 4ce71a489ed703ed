/** What happens to files, vgroups and dnodes. None of it may change a result. */
import { expect } from 'vitest';
import { expectEqualReplicas, type Dice } from '@tdnode/testkit';
import { LOAD_DB } from '../load.ts';
import type { World } from '../world.ts';
import { CLOCKS } from './clocks.ts';
import type { LifeEvent } from './event.ts';

const ROLES = ['master', 'slave', 'slave'];

function statement(text: string, weight = 2): LifeEvent {
  return { weight, mayOverlap: true, play: (world) => world.run(text) };
}

/** Waits until all dnodes are online, and each vgroup has a leader and all its replicas. */
export function untilServing(world: World): Promise<void> {
  return world.settle(async () => {
    const dnodes = await world.list('show dnodes');
    expect(
      dnodes.filter(({ status }) => status !== 'ready'),
      'the dnodes',
    ).toEqual([]);
    await world.expectMnodes();
    const vnodes = await world.read('show cluster vnodes');
    for (const [vgId, , db] of vnodes) {
      const replicas =
        { d: world.reference.replicas, [LOAD_DB]: world.load.replicas }[String(db)] ?? 3;
      const roles = vnodes.filter(([id]) => id === vgId).map(([, , , role]) => String(role));
      expect(roles.sort(), `vgroup ${String(vgId)}`).toEqual(ROLES.slice(0, replicas));
    }
    await world.read('select count(*) from m');
  });
}

async function hostsOf(world: World, vgId: number): Promise<number[]> {
  const vnodes = await world.read('show cluster vnodes');
  return vnodes.filter(([id]) => id === vgId).map(([, dnodeId]) => Number(dnodeId));
}

/** Splits a vgroup that has several tables, if there is one. */
export async function split(world: World, dice: Dice, db: string): Promise<void> {
  const vgIds = await world.read(
    `select vgroup_id from information_schema.ins_tables where db_name = '${db}' group by vgroup_id having count(*) > 1 order by 1`,
  );
  if (vgIds.length === 0) return;
  await world.run(`split vgroup ${Number(dice.pick(vgIds)![0])}`);
  await untilServing(world);
}

async function move(world: World, dice: Dice, db: string): Promise<void> {
  const vgId = Number(dice.pick(await world.read(`show ${db}.vgroups`))![0]);
  const hosts = await hostsOf(world, vgId);
  const all = (await world.read('show dnodes')).map(([id]) => Number(id));
  const [from, to] = [dice.pick(hosts)!, dice.pick(all.filter((id) => !hosts.includes(id)))];
  if (to === undefined) return;
  await world.run(`alter dnode ${from} balance 'vnode:${vgId}-dnode:${to}'`);
  await world.settle(async () => expect(await hostsOf(world, vgId)).not.toContain(from));
  await untilServing(world);
}

export const UPKEEP = {
  ...CLOCKS,
  flush: statement('flush database d'),
  compact: statement('compact database d'),
  compactVnodes: {
    weight: 1,
    async play(world, dice) {
      const [vgId] = dice.pick(await world.read('show vgroups'))!;
      await world.run(`compact vnodes in (${Number(vgId)})`);
    },
  },
  trim: statement('trim database d'),
  check: {
    weight: 1,
    async play(world) {
      await world.run('check database d');
      await expectEqualReplicas(world.requests.dnode, 'd');
    },
  },
  sync: statement('syncdb d replica', 1),
  balance: {
    weight: 1,
    play: (world) => world.run('balance database d').then(() => untilServing(world)),
  },
  alterReplicas: {
    weight: 1,
    mayOverlap: true,
    async play(world, dice) {
      const { reference } = world;
      reference.replicas = dice.pick([1, 2, 3].filter((count) => count !== reference.replicas))!;
      const quorum = Math.min(2, reference.replicas);
      await world.run(`alter database d replica ${reference.replicas} quorum ${quorum}`);
      await untilServing(world);
    },
  },
  split: { weight: 2, mayOverlap: true, play: (world, dice) => split(world, dice, 'd') },
  move: { weight: 1, mayOverlap: true, play: (world, dice) => move(world, dice, 'd') },
  /** No request of the load may fail meanwhile. */
  reshapeLoad: {
    weight: 1,
    play: (world, dice) =>
      world.load.during(async () => {
        await world.round();
        await dice.pick([split, move])!(world, dice, LOAD_DB);
        await world.round();
      }),
  },
  evictFiles: {
    weight: 2,
    async play(world) {
      await world.run('flush database d');
      world.note("the systems' caches lose all files");
      for (const dnode of world.dnodes) dnode.evictFiles();
    },
  },
} satisfies Record<string, LifeEvent>;
