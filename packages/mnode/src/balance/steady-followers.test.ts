import { expect, test } from 'vitest';
import { SteadyFollowers } from './steady-followers.ts';

test('a follower is eligible after ten seconds in sync, and an interruption restarts the wait', () => {
  const steady = new SteadyFollowers();
  const [one, other] = [
    { vgId: 2, dnodeId: 1 },
    { vgId: 2, dnodeId: 3 },
  ];
  steady.watch([one, other], 1000);
  steady.watch([one], 10_999);
  expect(steady.has(one)).toBe(false);
  steady.watch([one, other], 11_000);
  expect(steady.has(one)).toBe(true);
  expect(steady.has(other)).toBe(false);
  expect(steady.has({ vgId: 3, dnodeId: 1 })).toBe(false);
});
