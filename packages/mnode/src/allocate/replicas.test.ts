import { expect, test } from 'vitest';
import { chooseReplicas, type PlaceableDnode } from './replicas.ts';

const dnode = (id: number, vnodes = 0, hasMnode = false): PlaceableDnode => ({
  id,
  cores: 4,
  hasMnode,
  load: { cpu: 0, memory: 0, disk: 0, bandwidth: 0 },
  vnodes,
  leaders: 0,
  zone: '',
});

test('with three replicas on three dnodes, each dnode is listed first for every third vgroup', () => {
  const places = chooseReplicas([dnode(1), dnode(2), dnode(3)], 6, 3, 4)!;
  expect(places.map(([first]) => first)).toEqual([3, 2, 1, 3, 2, 1]);
  for (const replicas of places) expect(replicas.toSorted()).toEqual([1, 2, 3]);
});

test('ties go to the newest dnode, as in 2.1.2', () => {
  expect(chooseReplicas([dnode(1), dnode(2), dnode(3)], 1, 3, 4)).toEqual([[3, 2, 1]]);
  expect(chooseReplicas([dnode(2), dnode(3), dnode(4)], 1, 2, 4)).toEqual([[4, 3]]);
});

test('a single replica goes to the least loaded dnode, counting mnodes as load', () => {
  const places = chooseReplicas([dnode(1, 0, true), dnode(2), dnode(3, 2)], 6, 1, 4);
  expect(places).toEqual([[2], [2], [3], [2], [3], [2]]);
});

test('returns undefined if there are fewer dnodes than replicas', () => {
  expect(chooseReplicas([dnode(1), dnode(2)], 1, 3, 4)).toBeUndefined();
});
