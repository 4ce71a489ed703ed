import { expect, test } from 'vitest';
import type { BalanceDnode } from '../balance/eligibility.ts';
import { balanceDnode as dnode } from '../testing/balance-dnode.ts';
import {
  balanceDatabase,
  balanceInput,
  balanceVgroup,
  withDisk,
} from '../testing/balance-input.ts';
import { planNewVgroups } from './new-vgroups.ts';
import { leastReplicas } from './replicas.ts';

/** `held` has the dnode of each vnode of another database. */
function place(
  dnodes: BalanceDnode[],
  count: number,
  replica: number,
  { held = [] as number[], isSpread = false, bytes = 0, least = replica } = {},
) {
  const other = balanceDatabase(
    held.map((id, i) => balanceVgroup(i + 2, [id])),
    { isSpread: false },
  );
  const loads = Array.from({ length: count }, () => balanceVgroup(0, [], { bytes }));
  const db = { name: 'new', replica, isSpread };
  return planNewVgroups(balanceInput(dnodes, [other]), { db, loads, least, purpose: 'required' });
}

test('with three replicas on three dnodes, each dnode is listed first for every third vgroup', () => {
  const places = place([dnode(1), dnode(2), dnode(3)], 6, 3)!;
  expect(places.map(([first]) => first)).toEqual([3, 2, 1, 3, 2, 1]);
  for (const replicas of places) expect(replicas.toSorted()).toEqual([1, 2, 3]);
});

test('ties go to the newest dnode, as in 2.1.2', () => {
  expect(place([dnode(1), dnode(2), dnode(3)], 1, 3)).toEqual([[3, 2, 1]]);
  expect(place([dnode(2), dnode(3), dnode(4)], 1, 2)).toEqual([[4, 3]]);
});

test('a single replica goes to the least loaded dnode, counting mnodes as load', () => {
  const places = place([dnode(1, { hasMnode: true }), dnode(2), dnode(3)], 6, 1, { held: [3, 3] });
  expect(places).toEqual([[2], [2], [3], [2], [3], [2]]);
});

test('returns undefined if there are fewer dnodes than replicas', () => {
  expect(place([dnode(1), dnode(2)], 1, 3)).toBeUndefined();
});

test('a spread database gets one vgroup per dnode, whatever the scores', () => {
  const dnodes = [1, 2, 3, 4].map((id) => dnode(id, { hasMnode: id < 4 }));
  expect(place(dnodes, 4, 1)).toEqual([[4], [4], [4], [4]]);
  expect(place(dnodes, 4, 1, { isSpread: true })).toEqual([[4], [3], [2], [1]]);
});

test('copies avoid crowded disks, and count the space of those before them', () => {
  const dnodes = [dnode(1, withDisk(100, 55)), dnode(2, withDisk(100, 75))];
  expect(place(dnodes, 2, 1, { bytes: 10 })).toEqual([[1], [1]]);
  expect(place(dnodes, 4, 1, { bytes: 10 })!.flat().sort()).toEqual([1, 1, 1, 2]);
  expect(place(dnodes, 5, 1, { bytes: 10 })).toBeUndefined();
});

test('a vgroup may begin with a majority, if that is a quorum too', () => {
  const options = [
    [1, 1],
    [2, 1],
    [3, 1],
    [3, 2],
    [3, 3],
  ] as const;
  expect(options.map(([replica, quorum]) => leastReplicas({ replica, quorum }))).toEqual([
    1, 2, 2, 2, 3,
  ]);
  expect(place([dnode(1), dnode(2), dnode(3, { isOnline: false })], 1, 3, { least: 2 })).toEqual([
    [2, 1],
  ]);
});
