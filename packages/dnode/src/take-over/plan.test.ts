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
  const copy = { vgId: 2, name: 'd', config, lastVersion: 7 };
  const plan = planTakeOver([copy], 2, new Set(gone));
  expect(
    plan.taken.length > 0 ? 'taken' : plan.incomplete.length > 0 ? 'incomplete' : undefined,
  ).toBe(expected);
});
