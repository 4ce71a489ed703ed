/** Groups that lack replicas. Whole ones suffer real failures in `test/foretold-losses.sim.test.ts`. */
import { expect, test } from 'vitest';
import type { ServingGroup } from '../cluster/serving-groups.ts';
import { diskCosts, outageCosts } from './group-costs.ts';

/** A letter for each dnode from 1 on: leader, in sync, behind, offline, or without its files. */
function groupOf(replicas: string, quorum: number, awaitsCommit = quorum > 1): ServingGroup {
  const having = (states: string): number[] =>
    [...replicas].flatMap((state, at) => (states.includes(state) ? [at + 1] : []));
  const voters = having('LSBOW');
  return {
    vgId: 2,
    db: 'd',
    quorum,
    awaitsCommit,
    voters,
    replicas: voters,
    leader: having('L')[0],
    inSync: having('LS'),
    online: having('LSBW'),
    intact: having('LSBO'),
    chosenLeader: undefined,
    moving: [],
  };
}

test.each([
  ['LSO', 1, 'outage', 'outage'],
  ['LSB', 1, 'loses_newest', 'loses_newest'],
  ['LSB', 2, 'outage', 'outage'],
  ['LSW', 2, 'outage', 'outage'],
  ['LBW', 2, 'outage', 'loses_newest'],
  ['LWW', 2, 'outage', 'loses_all'],
  ['BOO', 2, 'outage', 'outage'],
  ['LO', 1, 'outage', 'loses_newest'],
  ['LO', 2, 'outage', 'outage'],
  ['LW', 1, 'outage', 'loses_all'],
  ['OB', 1, 'outage', 'loses_newest'],
])('%s with quorum %i: losing host 1 costs %s, and its disk %s', (replicas, quorum, host, disk) => {
  const group = groupOf(replicas, quorum);
  const outage = { dnodeIds: [1], isPlanned: false, arbitrator: 'none' } as const;
  expect(outageCosts(group, outage)[0]?.cost).toBe(host);
  expect(diskCosts(group, 1, 'none')[0]?.cost).toBe(disk);
});

test.each([
  ['LS', undefined, undefined],
  ['LB', 'outage', 'loses_newest'],
  ['LO', 'outage', 'loses_newest'],
  ['LSS', undefined, undefined],
])(
  '%s with an arbitrator, awaiting commits: host 1 costs %s, its disk %s',
  (replicas, host, disk) => {
    const group = groupOf(replicas, 1, true);
    const outage = { dnodeIds: [1], isPlanned: false, arbitrator: 'online' } as const;
    expect(outageCosts(group, outage)[0]?.cost).toBe(host);
    expect(diskCosts(group, 1, 'online')[0]?.cost).toBe(disk);
  },
);

test('an arbitrator elects no follower that is out of sync, so its host loses no rows', () => {
  const outage = { dnodeIds: [1], isPlanned: false, arbitrator: 'online' } as const;
  for (const replicas of ['LO', 'LB'])
    expect(outageCosts(groupOf(replicas, 1), outage).map(({ cost }) => cost)).toEqual(['outage']);
});
