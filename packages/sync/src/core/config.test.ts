import { expect, test } from 'vitest';
import { applyChange, arbitratorEra, electorate, changesArbitratedVoters } from './config.ts';
import { ARBITRATOR, type Config, type ConfigChange } from './types.ts';

const config = (voters: number[], learners: number[] = [], arbitrator = false): Config => ({
  voters,
  learners,
  arbitrator,
});

const pair = (voter: number, standby: number): Config => ({ ...config([voter]), standby });

test.each<[string, Config, ConfigChange, Config | undefined]>([
  ['a learner is added', config([2]), { kind: 'addLearner', id: 1 }, config([2], [1])],
  ['a voter cannot be added as a learner', config([2]), { kind: 'addLearner', id: 2 }, undefined],
  ['a learner is promoted', config([2, 3], [1]), { kind: 'promote', id: 1 }, config([1, 2, 3])],
  [
    'the second of two replicas is promoted to standby',
    config([2], [1]),
    { kind: 'promote', id: 1 },
    pair(2, 1),
  ],
  [
    'the second of two replicas is promoted to voter if there is an arbitrator',
    config([2], [1], true),
    { kind: 'promote', id: 1 },
    config([1, 2], [], true),
  ],
  [
    'promoting a third replica makes all three voters',
    { ...pair(2, 1), learners: [3] },
    { kind: 'promote', id: 3 },
    config([1, 2, 3]),
  ],
  [
    'one of two voters is demoted to standby',
    config([1, 2]),
    { kind: 'demote', id: 1 },
    pair(2, 1),
  ],
  [
    'a voter cannot be demoted if there is an arbitrator',
    config([1, 2], [], true),
    { kind: 'demote', id: 1 },
    undefined,
  ],
  ['the vote moves to the standby', pair(1, 2), { kind: 'moveVote', id: 2 }, pair(2, 1)],
  ['the vote cannot move to a learner', config([1], [2]), { kind: 'moveVote', id: 2 }, undefined],
  ['a standby is removed', pair(1, 2), { kind: 'remove', id: 2 }, config([1])],
  [
    'the only voter cannot be removed while it has a standby',
    pair(1, 2),
    { kind: 'remove', id: 1 },
    undefined,
  ],
  [
    'adding an arbitrator makes the standby a voter',
    pair(2, 1),
    { kind: 'setArbitrator', isUsed: true },
    config([1, 2], [], true),
  ],
  ['a non-member cannot be promoted', config([2], [1]), { kind: 'promote', id: 3 }, undefined],
  ['a voter is removed', config([1, 2, 3]), { kind: 'remove', id: 2 }, config([1, 3])],
  ['a learner is removed', config([1], [2]), { kind: 'remove', id: 2 }, config([1])],
  ['the last voter cannot be removed', config([1], [2]), { kind: 'remove', id: 1 }, undefined],
  ['a non-member cannot be removed', config([1, 2]), { kind: 'remove', id: 3 }, undefined],
  [
    'an arbitrator is added',
    config([1]),
    { kind: 'setArbitrator', isUsed: true },
    config([1], [], true),
  ],
  [
    'an arbitrator cannot be added twice',
    config([1], [], true),
    { kind: 'setArbitrator', isUsed: true },
    undefined,
  ],
])('%s', (_, from, change, to) => {
  expect(applyChange(from, change)).toEqual(to);
});

test('the arbitrator votes with two voters only', () => {
  expect(electorate(config([1], [], true))).toEqual([1]);
  expect(electorate(config([1, 2], [], true))).toEqual([1, 2, ARBITRATOR]);
  expect(electorate(config([1, 2, 3], [], true))).toEqual([1, 2, 3]);
  expect(electorate(config([1, 2]))).toEqual([1, 2]);
});

test('an era is a run of configs with the same two voters, and any other config ends it', () => {
  const configs = [
    { version: 0, config: config([1, 2], [], true) },
    { version: 5, config: config([1, 2], [3], true) },
    { version: 7, config: config([1, 2, 3], [], true) },
    { version: 9, config: config([1, 2], [], true) },
    { version: 12, config: config([1, 2], [4], true) },
  ];
  expect(configs.map((_, i) => arbitratorEra(configs.slice(0, i + 1)))).toEqual([0, 0, -1, 9, 9]);
  expect(changesArbitratedVoters(configs[0]!.config, configs[1]!.config)).toBe(false);
  expect(changesArbitratedVoters(configs[1]!.config, configs[2]!.config)).toBe(true);
  expect(changesArbitratedVoters(configs[2]!.config, configs[3]!.config)).toBe(false);
  expect(changesArbitratedVoters(config([1, 2], [], true), config([1, 2]))).toBe(false);
});
