import { expect, test } from 'vitest';
import { planLeaderTransfer, type LedVgroup } from './leader-transfer.ts';

test('successive transfers spread the leaders of three-replica vgroups evenly', () => {
  let vgroups: LedVgroup[] = Array.from({ length: 6 }, (_, i) => ({
    vgId: i + 2,
    preferredLeader: 1,
    leader: 1,
    followers: [2, 3],
  }));
  let handovers = 0;
  for (
    let next = planLeaderTransfer(vgroups);
    next !== undefined;
    next = planLeaderTransfer(vgroups)
  ) {
    const { vgId, from, to } = next;
    handovers++;
    vgroups = vgroups.map((one) =>
      one.vgId === vgId
        ? { ...one, leader: to, followers: [from, ...one.followers.filter((id) => id !== to)] }
        : one,
    );
  }
  expect(handovers).toBe(4);
  const leaders = vgroups.map(({ leader }) => leader).sort();
  expect(leaders).toEqual([1, 1, 2, 2, 3, 3]);
});

test('plans no transfer for a difference of one, or for a vgroup without followers', () => {
  expect(
    planLeaderTransfer([{ vgId: 2, preferredLeader: 2, leader: 1, followers: [2] }]),
  ).toBeUndefined();
  const alone = [2, 3, 4].map((vgId) => ({ vgId, preferredLeader: 1, leader: 1, followers: [] }));
  expect(planLeaderTransfer(alone)).toBeUndefined();
});

test('leaders return to their preferred dnode after it was offline', () => {
  const placed = [2, 1, 2].map((preferredLeader, i) => ({
    vgId: i + 2,
    preferredLeader,
    leader: 2,
    followers: [1],
  }));
  expect(planLeaderTransfer(placed)).toEqual({ vgId: 3, from: 2, to: 1 });
});
