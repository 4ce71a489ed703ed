import { expect, test } from 'vitest';
import { planHandover, type MasteredVgroup } from './handover.ts';

test('successive transfers spread the leaders of three-replica vgroups evenly', () => {
  let vgroups: MasteredVgroup[] = Array.from({ length: 6 }, (_, i) => ({
    vgId: i + 2,
    home: 1,
    master: 1,
    slaves: [2, 3],
  }));
  let handovers = 0;
  for (let next = planHandover(vgroups); next !== undefined; next = planHandover(vgroups)) {
    const { vgId, from, to } = next;
    handovers++;
    vgroups = vgroups.map((one) =>
      one.vgId === vgId
        ? { ...one, master: to, slaves: [from, ...one.slaves.filter((id) => id !== to)] }
        : one,
    );
  }
  expect(handovers).toBe(4);
  const masters = vgroups.map(({ master }) => master).sort();
  expect(masters).toEqual([1, 1, 2, 2, 3, 3]);
});

test('plans no transfer for a difference of one, or for a vgroup without followers', () => {
  expect(planHandover([{ vgId: 2, home: 2, master: 1, slaves: [2] }])).toBeUndefined();
  const alone = [2, 3, 4].map((vgId) => ({ vgId, home: 1, master: 1, slaves: [] }));
  expect(planHandover(alone)).toBeUndefined();
});

test('leaders return to their home dnode after it was offline', () => {
  const placed = [2, 1, 2].map((home, i) => ({ vgId: i + 2, home, master: 2, slaves: [1] }));
  expect(planHandover(placed)).toEqual({ vgId: 3, from: 2, to: 1 });
});
