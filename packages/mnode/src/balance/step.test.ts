/** Table test of `nextStep`: each scene is a state and the expected step. */
import { replicaIdOf } from '@tdnode/common';
import type { VnodeReport } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { nextStep, type MovingVgroup, type Step } from './step.ts';

/** The id of the replica that a move creates on dnode 2. */
const two = replicaIdOf(1, 2);

type Role = VnodeReport['role'];

interface Scene {
  readonly move: readonly [target: number, source: number];
  readonly voters: readonly number[];
  readonly learners?: readonly number[];
  readonly offline?: readonly number[];
  /** The database's replica count; defaults to 1. */
  readonly wanted?: number;
  /** Role and version, by dnode. */
  readonly vnodes: Readonly<Record<number, readonly [Role, number]>>;
  /** The incarnation of each dnode's replica; defaults to 1 on the target and 0 elsewhere. */
  readonly incarnations?: Readonly<Record<number, number>>;
  readonly step: Step;
}

function vgroupOf({
  move,
  voters,
  learners = [],
  offline = [],
  wanted = 1,
  vnodes,
  incarnations = {},
}: Scene): MovingVgroup {
  const [target, source] = move;
  const leader = Object.entries(vnodes).find(([, [role]]) => role === 'master')![0];
  return {
    move: { target, source, life: target === 0 ? 0 : 1 },
    leader: Number(leader),
    members: { version: 1, voters, learners },
    wanted,
    verifications: new Map(voters.map((id) => [id, { isComplete: true, percent: 100 }])),
    isUsable: (id) => !offline.includes(id),
    vnode(id) {
      const [role, version] = vnodes[id] ?? [];
      if (role === undefined || version === undefined) return undefined;
      const replicaId = replicaIdOf(incarnations[id] ?? (id === target ? 1 : 0), id);
      return {
        vgId: 2,
        replicaId,
        role,
        version,
        term: 1,
        tables: 0,
        rows: 0,
        points: 0,
        storage: 0,
      };
    },
  };
}

const change = (
  kind: 'addLearner' | 'promote' | 'remove' | 'transfer',
  replicaId: number,
): Step => ({
  kind: 'changeMembers',
  change: { kind, replicaId },
});
const end: Step = { kind: 'setMove', move: undefined };

test.each<[string, Scene]>([
  [
    'nothing on the target yet',
    {
      move: [2, 1],
      voters: [1],
      vnodes: { 1: ['master', 9] },
      step: { kind: 'createVnode', dnodeId: 2, life: 1 },
    },
  ],
  [
    'an empty vnode on the target',
    {
      move: [2, 1],
      voters: [1],
      vnodes: { 1: ['master', 9], 2: ['unsynced', 0] },
      step: change('addLearner', two),
    },
  ],
  [
    'the target is a learner that is catching up',
    {
      move: [2, 1],
      voters: [1],
      learners: [two],
      vnodes: { 1: ['master', 9], 2: ['syncing', 4] },
      step: { kind: 'wait', why: 'dnode 2 is at version 4 of 9' },
    },
  ],
  [
    'the learner has caught up',
    {
      move: [2, 1],
      voters: [1],
      learners: [two],
      vnodes: { 1: ['master', 9], 2: ['slave', 9] },
      step: change('promote', two),
    },
  ],
  [
    'the target is a voter: the source is the leader and transfers leadership',
    {
      move: [2, 1],
      voters: [1, two],
      vnodes: { 1: ['master', 9], 2: ['slave', 9] },
      step: change('transfer', two),
    },
  ],
  [
    'replica 2 was requested during the move: both replicas stay',
    {
      move: [2, 1],
      voters: [1, two],
      wanted: 2,
      vnodes: { 1: ['master', 9], 2: ['slave', 9] },
      step: end,
    },
  ],
  [
    'replica 2 was requested, and the source is being dropped',
    {
      move: [2, 1],
      voters: [1, two],
      offline: [1],
      wanted: 2,
      vnodes: { 2: ['master', 9] },
      step: change('remove', 1),
    },
  ],
  [
    'the target is not a follower yet: no transfer target',
    {
      move: [2, 1],
      voters: [1, two],
      vnodes: { 1: ['master', 9], 2: ['syncing', 9] },
      step: { kind: 'wait', why: 'no replica can take over from dnode 1' },
    },
  ],
  [
    'the source is a follower',
    {
      move: [2, 1],
      voters: [1, two],
      vnodes: { 1: ['slave', 9], 2: ['master', 9] },
      step: change('remove', 1),
    },
  ],
  ['the source has left', { move: [2, 1], voters: [two], vnodes: { 2: ['master', 9] }, step: end }],
  [
    'adding a replica, with no source',
    { move: [2, 0], voters: [1, two], vnodes: { 1: ['master', 9], 2: ['slave', 9] }, step: end },
  ],
  [
    'the target went offline before the move began',
    { move: [2, 1], voters: [1], offline: [2], vnodes: { 1: ['master', 9] }, step: end },
  ],
  [
    'the target went offline as a learner',
    {
      move: [2, 1],
      voters: [1],
      learners: [two],
      offline: [2],
      vnodes: { 1: ['master', 9] },
      step: { kind: 'setMove', move: { target: 0, source: 2, life: 0 } },
    },
  ],
  [
    'removing the leader: leadership goes to the most up-to-date follower',
    {
      move: [0, 1],
      voters: [1, 2, 3],
      vnodes: { 1: ['master', 9], 2: ['slave', 7], 3: ['slave', 8] },
      step: change('transfer', 3),
    },
  ],
  ['the last voter stays', { move: [0, 1], voters: [1], vnodes: { 1: ['master', 9] }, step: end }],
  [
    'an offline source is removed too',
    {
      move: [0, 3],
      voters: [1, 2, 3],
      offline: [3],
      vnodes: { 1: ['master', 9] },
      step: change('remove', 3),
    },
  ],
  [
    'a replica of an earlier incarnation is still a member: it is removed first',
    {
      move: [2, 0],
      voters: [1, 2, 3],
      vnodes: { 1: ['master', 9] },
      step: change('remove', 2),
    },
  ],
  [
    'a vnode of an earlier incarnation is on the target: a new one is created',
    {
      move: [2, 0],
      voters: [1],
      vnodes: { 1: ['master', 9], 2: ['unsynced', 9] },
      incarnations: { 2: 0 },
      step: { kind: 'createVnode', dnodeId: 2, life: 1 },
    },
  ],
  [
    'the replica was lost as a learner: its id is not reused',
    {
      move: [2, 0],
      voters: [1],
      learners: [two],
      vnodes: { 1: ['master', 9] },
      step: { kind: 'setMove', move: { target: 0, source: 2, life: 0 } },
    },
  ],
  [
    'a leader of another incarnation needs no new replica',
    {
      move: [2, 0],
      voters: [1, 2],
      vnodes: { 1: ['slave', 9], 2: ['master', 9] },
      incarnations: { 2: 0 },
      step: end,
    },
  ],
])('%s', (_, scene) => {
  expect(nextStep(vgroupOf(scene))).toEqual(scene.step);
});

test('the last intact replica stays until the others are repaired or beyond repair', () => {
  const removal: Step = { kind: 'changeMembers', change: { kind: 'remove', replicaId: 3 } };
  const vnodes = { 1: ['master', 9], 3: ['slave', 9] } as const;
  const sound = vgroupOf({ move: [0, 3], voters: [1, 3], vnodes, step: removal });
  const withDamage = (isBeyondRepair: boolean): MovingVgroup => ({
    ...sound,
    vnode: (id) => ({
      ...sound.vnode(id)!,
      ...(id === 1 ? { damaged: { files: ['meta'], count: 1, isBeyondRepair } } : {}),
    }),
  });
  expect(nextStep(withDamage(false)).kind).toBe('wait');
  expect(nextStep({ ...withDamage(false), isGone: () => true })).toEqual(removal);
  const quarantined = { ...sound.vnode(3)!, damage: 'corrupt WAL' };
  const vnode: MovingVgroup['vnode'] = (id) =>
    id === 3 ? quarantined : withDamage(false).vnode(id);
  expect(nextStep({ ...sound, vnode }).kind).toBe('wait');
  expect(nextStep(withDamage(true))).toEqual(removal);
  expect(nextStep(sound)).toEqual(removal);
});

test("a dead source stops holding up a damaged leader's snapshot once its dnode is dropped", () => {
  const step: Step = { kind: 'changeMembers', change: { kind: 'remove', replicaId: 3 } };
  const vnodes = { 1: ['master', 9], 2: ['syncing', 0] } as const;
  const sound = vgroupOf({
    move: [2, 3],
    voters: [1, 3],
    learners: [two],
    offline: [3],
    vnodes,
    step,
  });
  const damaged = { files: ['tsdb/1-1.seg'], count: 1, isBeyondRepair: false };
  const vnode: MovingVgroup['vnode'] = (id) =>
    id === 1 ? { ...sound.vnode(1)!, damaged } : sound.vnode(id);
  const isGone = (id: number): boolean => id === 3;
  expect(nextStep({ ...sound, vnode })).toMatchObject({
    why: expect.stringContaining('may need dnode 3'),
  });
  expect(nextStep({ ...sound, vnode, isGone })).toEqual(step);
  expect(nextStep({ ...sound, isGone }).kind).toBe('wait');
  // The same holds if its dnode returns without the vnode.
  expect(nextStep({ ...sound, vnode, isUsable: () => true })).toEqual(step);
});

test('the live one of two replicas stays until the dead one returns or can be given up', () => {
  const vnodes = { 1: ['slave', 9], 2: ['master', 9] } as const;
  const scene = { move: [2, 1], voters: [1, 3, two], wanted: 2, vnodes, step: end } as const;
  const moving = vgroupOf({ ...scene, offline: [3] });
  expect(nextStep(moving)).toMatchObject({
    why: expect.stringContaining('dnode 3 is not in sync'),
  });
  const removal = { kind: 'setMove', move: { target: 0, source: 3, life: 0 } };
  expect(nextStep({ ...moving, isGone: (id) => id === 3 })).toEqual(removal);
  expect(nextStep({ ...moving, isRepairDue: (id) => id === 3 })).toEqual(removal);
  expect(nextStep({ ...moving, wanted: 1 })).toEqual(removal);
  const returned = vgroupOf({ ...scene, vnodes: { ...vnodes, 3: ['slave', 9] } });
  expect(nextStep(returned)).toEqual(change('remove', 1));
});
