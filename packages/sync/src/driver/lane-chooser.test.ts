import { expect, test } from 'vitest';
import { LaneChooser } from './lane-chooser.ts';

test('an append is lazy only for the follower that a write does not need', () => {
  const chooser = new LaneChooser();
  const lazy = (quorum = 2, durability: 'written' | 'synced' = 'written'): number[] =>
    [2, 3].filter(
      (to) => chooser.laneOf({ kind: 'append', to }, { quorum, durability }) === 'lazy',
    );
  expect(lazy()).toEqual([]);
  chooser.committedBy(2, 3);
  expect([lazy(), lazy(1), lazy(3), lazy(2, 'synced')]).toEqual([[3], [], [], []]);
  chooser.committedBy(3, 3);
  expect(lazy()).toEqual([2]);
  chooser.tick();
  expect(lazy()).toEqual([]);
  chooser.committedBy(3, 4);
  expect(lazy()).toEqual([]);
});
