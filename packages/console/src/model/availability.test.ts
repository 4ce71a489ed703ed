/** A database is reported with the worst state of its vgroups. */
import { expect, test } from 'vitest';
import { risksOf } from './availability.ts';
import type { Vnode } from './cluster-state.ts';

test.for([
  ['master,offline', 1, 'unavailable', [1]],
  ['unsynced offline offline', 2, 'unavailable', [0]],
  ['master,unsynced', 1, 'electing', [1]],
  ['master offline', 2, 'readOnly', [0]],
  ['master slave,master syncing', 1, 'lastCopy', [1]],
  ['master,master', 1, undefined, []],
  ['master slave offline', 2, 'missing', [0]],
  ['master slave slave', 2, undefined, []],
] as const)('vgroups %j with quorum %i', ([roles, quorum, risk, vgIds]) => {
  const vgroups = roles.split(',').map((one) => one.split(' '));
  const vnodes = Object.fromEntries(
    vgroups.flatMap((replicas, vgId) =>
      replicas.map((role, dnode) => [
        `${vgId}@${dnode}`,
        { db: 'd', vgId, role, damage: '' } as Vnode,
      ]),
    ),
  );
  expect(risksOf({ databases: { d: { quorum, replica: vgroups[0]!.length } }, vnodes })).toEqual(
    risk === undefined ? [] : [{ db: 'd', risk, vgIds, vgroups: vgroups.length }],
  );
});
