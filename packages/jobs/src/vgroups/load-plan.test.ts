import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { loadShares, piecesOf, planByLoad, skewOf, type VgroupLoad } from './load-plan.ts';

function vgroup(vgId: number, replicas: number[], tables: number, more = {}): VgroupLoad {
  return { vgId, replicas, tables, bytes: 0, rowsPerSecond: 0, ...more };
}

test('a share is the mean of the measures that are known', () => {
  const vgroups = [vgroup(2, [1], 30, { bytes: 100 }), vgroup(3, [1], 10, { bytes: 300 })];
  expect(loadShares(vgroups)).toEqual([0.5, 0.5]);
});

test('pieces go to the largest vgroups, and none is smaller than a table', () => {
  expect(piecesOf([vgroup(2, [1], 1000), vgroup(3, [1], 200)], 4)).toEqual([3, 1]);
  expect(piecesOf([vgroup(2, [1], 2), vgroup(3, [1], 1)], 8)).toEqual([2, 1]);
});

test('an even database is left alone, and moves are preferred to splits', () => {
  const even = planByLoad([vgroup(2, [1], 110), vgroup(3, [2], 90)], [1, 2], 1);
  expect(even).toMatchObject({ splits: [], moves: [] });
  const together = planByLoad([vgroup(2, [1], 100), vgroup(3, [1], 100)], [1, 2], 1);
  expect(together).toEqual({ splits: [], moves: [{ vgId: 2, source: 1, target: 2 }], skew: 1 });
});

test('a busy vgroup is split although the tables are even', () => {
  const vgroups = [vgroup(2, [1], 100, { rowsPerSecond: 9000 }), vgroup(3, [2], 100)];
  const { splits, skew } = planByLoad(vgroups, [1, 2], 1);
  expect(new Set(splits.map(({ vgId }) => vgId))).toEqual(new Set([2]));
  expect(skew).toBeLessThanOrEqual(1.2);
});

test('splits and moves keep replicas in different zones', () => {
  const zoneOf = (id: number): string => (id === 1 ? 'a' : 'b');
  const vgroups = [vgroup(2, [1, 2], 100), vgroup(3, [1, 2], 100)];
  const { splits, moves } = planByLoad(vgroups, [1, 2, 3, 4], 2, zoneOf);
  for (const { replicas } of splits) expect(replicas).toContain(1);
  expect(moves.map(({ source }) => source)).not.toContain(1);
});

test('a plan never raises the skew, and never puts two replicas on one dnode', () => {
  const dnodes = [1, 2, 3, 4, 5];
  const one = fc.tuple(
    fc.subarray(dnodes, { minLength: 3, maxLength: 3 }),
    fc.integer({ min: 1, max: 500 }),
  );
  fc.assert(
    fc.property(fc.array(one, { minLength: 1, maxLength: 6 }), (drawn) => {
      const vgroups = drawn.map(([replicas, tables], i) => vgroup(i + 2, replicas, tables));
      const tablesOn = (id: number): number =>
        vgroups.reduce(
          (sum, { replicas, tables }) => sum + (replicas.includes(id) ? tables : 0),
          0,
        );
      const { splits, moves, skew } = planByLoad(vgroups, dnodes, 3);
      expect(skew).toBeLessThanOrEqual(skewOf(dnodes.map(tablesOn)) + 1e-6);
      for (const { replicas } of splits) expect(new Set(replicas).size).toBe(3);
      const places = new Map(vgroups.map(({ vgId, replicas }) => [vgId, new Set(replicas)]));
      for (const { vgId, source, target } of moves) {
        expect(places.get(vgId)!.delete(source)).toBe(true);
        expect(places.get(vgId)!.add(target).size).toBe(3);
      }
    }),
  );
});
