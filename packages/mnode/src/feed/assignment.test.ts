import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { assignmentOf, familiesOf, type Member } from './assignment.ts';

const vgroup = (vgId: number, parent = 0, parentOffset = 0) => ({
  vgId,
  origin: 1,
  parent,
  parentOffset,
});

test('a vgroup stays with its parent until the split is committed there, and with its grandparent too', () => {
  const vgroups = [vgroup(2), vgroup(3), vgroup(4, 2, 10), vgroup(5, 4, 20), vgroup(6, 9, 5)];
  const families = (...committed: [number, number][]) => familiesOf(vgroups, new Map(committed));
  expect(families([2, 10], [4, 30])).toEqual([[2, 4, 5], [3], [6]]);
  expect(families([2, 11], [4, 20])).toEqual([[2], [3], [4, 5], [6]]);
  expect(families([2, 11], [4, 21])).toEqual([[2], [3], [4], [5], [6]]);
});

test('while consumers join and leave, no vgroup has two readers, and shares converge to even', async () => {
  const events = fc.array(fc.tuple(fc.constantFrom('report', 'report', 'leave'), fc.nat(5)), {
    maxLength: 60,
  });
  await fc.assert(
    fc.property(fc.integer({ min: 0, max: 12 }), events, (count, steps) => {
      const families = Array.from({ length: count }, (_, i) => [i + 2]);
      const members = new Map<string, Member>();
      const report = (id: string): void => {
        members.set(id, members.get(id) ?? { id, vgIds: [] });
        members.set(id, { id, vgIds: assignmentOf(id, [...members.values()], families) });
        const read = [...members.values()].flatMap(({ vgIds }) => vgIds);
        expect(new Set(read).size).toBe(read.length);
      };
      for (const [what, id] of steps)
        if (what === 'leave') members.delete(String(id));
        else report(String(id));
      report('last');
      for (let round = 0; round < 3; round++) for (const id of members.keys()) report(id);
      const sizes = Array.from(members.values(), ({ vgIds }) => vgIds.length);
      expect(sizes.reduce((a, b) => a + b)).toBe(count);
      expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThanOrEqual(1);
    }),
    { numRuns: 500 },
  );
});

test('a consumer that joins takes only the vgroups that it needs', () => {
  const families = [[2], [3], [4], [5], [6], [7]];
  const members = [
    { id: 'a', vgIds: [2, 4, 6] },
    { id: 'b', vgIds: [3, 5, 7] },
    { id: 'c', vgIds: [] },
  ];
  expect(['a', 'b', 'c'].map((id) => assignmentOf(id, members, families))).toEqual([
    [2, 4],
    [3, 5],
    [],
  ]);
});

test('of two consumers that claim a vgroup, one keeps it', () => {
  const members = ['a', 'b'].map((id) => ({ id, vgIds: [2] }));
  expect(['a', 'b'].flatMap((id) => assignmentOf(id, members, [[2]]))).toEqual([2]);
});
