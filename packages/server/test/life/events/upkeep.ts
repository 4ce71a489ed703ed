/** What happens to files, vgroups and dnodes. None of it may change a result. */
import { expect } from 'vitest';
import { expectEqualReplicas } from '@tdnode/testkit';
import type { World } from '../world.ts';
import type { LifeEvent } from './event.ts';

function statement(text: string, weight = 2): LifeEvent {
  return { weight, mayOverlap: true, play: (world) => world.run(text) };
}

/** Waits until each vgroup has a leader and all its replicas. */
export function untilServing(world: World): Promise<void> {
  return world.settle(async () => {
    const vnodes = await world.read('show cluster vnodes');
    const states = vnodes
      .filter(([, , , status]) => status !== 'master')
      .map(([, , db, status]) => [db, status]);
    const leaders = vnodes.filter(([, , db, status]) => db === 'd' && status === 'master');
    expect(states).toEqual(world.reference.replicas === 1 ? [] : leaders.map(() => ['d', 'slave']));
    await world.read('select count(*) from m');
  });
}

function restart(how: 'kill' | 'stop'): LifeEvent {
  return {
    weight: 1,
    async play(world, dice) {
      const at = dice.below(world.cluster.dnodes.length);
      const dnode = world.cluster.dnodes[at]!;
      world.note(`${how} and start dnode ${at + 1}`);
      await dnode[how]();
      await dnode.start();
      await world.cluster.untilReady(dnode);
      await untilServing(world);
    },
  };
}

export const UPKEEP = {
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
      await expectEqualReplicas(world.dnode, 'd');
    },
  },
  sync: statement('syncdb d replica', 1),
  balance: {
    weight: 1,
    play: (world) => world.run('balance database d').then(() => untilServing(world)),
  },
  alterReplicas: {
    weight: 1,
    needsPeer: true,
    mayOverlap: true,
    async play(world) {
      const { reference } = world;
      reference.replicas = reference.replicas === 1 ? 2 : 1;
      await world.run(
        `alter database d replica ${reference.replicas} quorum ${reference.replicas}`,
      );
      await untilServing(world);
    },
  },
  split: {
    weight: 2,
    mayOverlap: true,
    async play(world, dice) {
      const counts = await world.read(
        "select vgroup_id from information_schema.ins_tables where db_name = 'd' group by vgroup_id having count(*) > 1 order by 1",
      );
      if (counts.length === 0) return;
      await world.run(`split vgroup ${Number(dice.pick(counts)![0])}`);
      await untilServing(world);
    },
  },
  move: {
    weight: 1,
    needsPeer: true,
    mayOverlap: true,
    async play(world, dice) {
      if (world.reference.replicas > 1) return;
      const { vgId, v1_dnode: from } = dice.pick(await world.list('show vgroups'))!;
      const to = from === 1 ? 2 : 1;
      await world.run(`alter dnode ${Number(from)} balance 'vnode:${Number(vgId)}-dnode:${to}'`);
      await world.settle(async () => {
        const vgroups = await world.list('show vgroups');
        expect(vgroups).toContainEqual(expect.objectContaining({ vgId, v1_dnode: to }));
      });
      await untilServing(world);
    },
  },
  kill: restart('kill'),
  restart: restart('stop'),
} satisfies Record<string, LifeEvent>;
