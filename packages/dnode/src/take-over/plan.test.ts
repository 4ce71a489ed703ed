import { expect, test } from 'vitest';
import type { Config } from '@tdnode/sync';
import { planTakeOver } from './plan.ts';

const none = { learners: [], arbitrator: false };

test.each<[string, Config, number[], 'taken' | 'incomplete' | undefined]>([
  ['the follower of a lost leader', { ...none, voters: [1], standby: 2 }, [1], 'taken'],
  ['the leader of a lost follower', { ...none, voters: [2], standby: 1 }, [1], undefined],
  ['one of three replicas, with one lost', { ...none, voters: [1, 2, 3] }, [1], undefined],
  ['one of three replicas, with two lost', { ...none, voters: [1, 2, 3] }, [1, 3], 'taken'],
  ['one of two voters', { ...none, voters: [1, 2], arbitrator: true }, [1], 'taken'],
  ['a learner that never caught up', { ...none, voters: [1], learners: [2] }, [1], 'incomplete'],
  ['alone', { ...none, voters: [2] }, [1], undefined],
])('%s', (_, config, gone, expected) => {
  const copy = { vgId: 2, name: 'd', config, lastVersion: 7, hasCutTail: false };
  const plan = planTakeOver([copy], 2, new Set(gone));
  expect(
    plan.taken.length > 0 ? 'taken' : plan.incomplete.length > 0 ? 'incomplete' : undefined,
  ).toBe(expected);
});

test.each<[string, Config, number[], boolean, boolean]>([
  ['one of three, with one lost', { ...none, voters: [1, 2, 3] }, [1], true, true],
  ['the leader of a lost follower', { ...none, voters: [2], standby: 1 }, [1], true, true],
  ['one whose WAL is whole', { ...none, voters: [1, 2, 3] }, [1], false, false],
  ['one without a lost peer', { ...none, voters: [1, 2, 3] }, [4], true, false],
  ['one that takes over', { ...none, voters: [1, 2, 3] }, [1, 3], true, false],
])('the wait after a cut tail: %s', (_, config, gone, hasCutTail, isReleased) => {
  const copy = { vgId: 2, name: 'd', config, lastVersion: 7, hasCutTail };
  expect(planTakeOver([copy], 2, new Set(gone)).released).toEqual(isReleased ? [copy] : []);
});
