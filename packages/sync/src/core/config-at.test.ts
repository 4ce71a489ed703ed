/**
 * Snapshot metadata must preserve the arbitrator's era after the entry that began it is compacted.
 */
import { expect, test } from 'vitest';
import { ReplicaCore } from './core.ts';
import type { ConfigAt, LogView } from './types.ts';

const log: LogView = {
  firstVersion: 1,
  lastVersion: 9,
  termOf: () => 1,
  take: (from) => ({ to: from, bytes: 0 }),
};

function coreWith(configs: readonly ConfigAt[]): ReplicaCore {
  const start = { log, hardState: { term: 1, votedFor: 1 }, configs, commit: 0 };
  return new ReplicaCore(start, { id: 1, quorum: 1, applyOn: 'persisted' });
}

const pair = { voters: [1, 2], learners: [], arbitrator: true };
const withLearner = { voters: [1, 2], learners: [3], arbitrator: true };
const three = { voters: [1, 2, 3], learners: [], arbitrator: true };

test('configAt returns the era as the version while the arbitrator is in use', () => {
  const core = coreWith([
    { version: 0, config: pair },
    { version: 4, config: withLearner },
    { version: 6, config: three },
  ]);
  expect(core.configAt(3)).toEqual({ version: 0, config: pair });
  expect(core.configAt(5)).toEqual({ version: 0, config: withLearner });
  expect(core.configAt(9)).toEqual({ version: 6, config: three });
});

test('a core restarted from that config has the same era', () => {
  const again = coreWith([
    coreWith([
      { version: 0, config: pair },
      { version: 4, config: withLearner },
    ]).configAt(5),
  ]);
  expect(again.configAt(9)).toEqual({ version: 0, config: withLearner });
});
