/** Elections after a replica has lost acknowledged entries. The model fails if a leader lacks a committed one. */
import { expect, test } from 'vitest';
import { Model, type ModelOptions } from '../../test/model.ts';
import { CUT_TAIL_WAIT_MS } from './cut-tail.ts';
import { DEFAULT_TICK_MS } from './types.ts';

const WAIT_TICKS = CUT_TAIL_WAIT_MS / DEFAULT_TICK_MS;
/** Enough for several elections. */
const SOON_TICKS = 100;

function run(model: Model, ticks: number): void {
  for (let i = 0; i < ticks; i++) {
    model.tickAll();
    model.stabilize();
  }
}

/** A group that replica 1 leads. */
function groupOf(options: Omit<ModelOptions, 'core'>): Model {
  const model = new Model({ ...options, core: { quorum: 'majority', applyOn: 'committed' } });
  while (model.leader === undefined) {
    model.tick(1);
    model.stabilize();
  }
  run(model, SOON_TICKS);
  return model;
}

/** Commits two writes without the replicas `behind`, and then stops all. */
function writeAndStop(model: Model, behind: readonly number[] = []): void {
  for (const id of behind) model.replica(id).crash();
  for (const data of ['a', 'b']) model.replica(1).propose(data);
  run(model, 3);
  expect(model.committed.at(-1)?.data).toBe('b');
  for (const replica of model.replicas.values()) replica.crash();
}

/** Starts the replicas, and returns the leader that they soon have. */
function leaderWith(model: Model, ...ids: number[]): number | undefined {
  for (const id of ids) model.replica(id).boot();
  run(model, SOON_TICKS);
  return model.leader?.id;
}

function expectRestored(model: Model): void {
  for (const { log, hasCutTail } of model.replicas.values()) {
    expect(log.entries.map(({ data }) => data)).toContain('b');
    expect(hasCutTail).toBe(false);
  }
}

test.each([
  { voters: [1, 2, 3], behind: [3], cut: 2, lost: 2, late: [1] },
  { voters: [1, 2, 3], behind: [3], cut: 2, lost: 1, late: [1] },
  { voters: [1, 2, 3], behind: [3], cut: 1, lost: 2, late: [2] },
  { voters: [1, 2, 3, 4, 5], behind: [4, 5], cut: 3, lost: 2, late: [1, 2] },
  { voters: [1, 2], arbitrator: true, behind: [], cut: 1, lost: 2, late: [2] },
  { voters: [1, 2], arbitrator: true, behind: [], cut: 2, lost: 2, late: [1] },
  { voters: [1, 2], behind: [], cut: 1, lost: 2, late: [2] },
])(
  'of $voters, arbitrator $arbitrator: $cut has lost $lost entries, and waits for $late',
  ({ behind, cut, lost, late, ...options }) => {
    const model = groupOf(options);
    writeAndStop(model, behind);
    model.replica(cut).cutTail(lost);
    expect(leaderWith(model, cut, ...behind)).toBeUndefined();
    model.replica(cut).crash();
    expect(leaderWith(model, cut)).toBeUndefined();
    expect(leaderWith(model, ...late)).toBeDefined();
    expectRestored(model);
  },
);

test.each([{ voters: [1, 2, 3] }, { voters: [1, 2], arbitrator: true }, { voters: [1, 2] }])(
  'of $voters, arbitrator $arbitrator: if all have a cut tail, they elect as soon as all are back',
  (options) => {
    const model = groupOf(options);
    writeAndStop(model);
    for (const replica of model.replicas.values()) replica.cutTail(0);
    expect(leaderWith(model, ...options.voters)).toBeDefined();
    expectRestored(model);
  },
);

test('an intact majority does not wait', () => {
  const model = groupOf({ voters: [1, 2, 3] });
  writeAndStop(model);
  model.replica(1).cutTail(2);
  expect(leaderWith(model, 2, 3)).toBeDefined();
});

test('a replica that stays silent is waited for only so long', () => {
  const model = groupOf({ voters: [1, 2, 3] });
  writeAndStop(model);
  model.replica(2).cutTail(0);
  leaderWith(model, 2, 3);
  run(model, WAIT_TICKS - 2 * SOON_TICKS);
  expect(model.leader).toBeUndefined();
  run(model, 2 * SOON_TICKS);
  expect(model.leader).toBeDefined();
});

test('a replica that is ahead is waited for as long as it is heard', () => {
  const model = groupOf({ voters: [1, 2, 3] });
  writeAndStop(model, [3]);
  model.replica(2).cutTail(2);
  for (const link of ['2>1', '1>3', '3>1']) model.cut.add(link);
  leaderWith(model, 1, 2, 3);
  run(model, WAIT_TICKS);
  expect(model.leader).toBeUndefined();
  model.cut.clear();
  expect(leaderWith(model)).toBe(1);
});

test('the wait begins anew after a leader that has not restored the tail', () => {
  const model = groupOf({ voters: [1, 2, 3] });
  writeAndStop(model, [3]);
  const damaged = model.replica(2);
  damaged.cutTail(2);
  leaderWith(model, 2);
  run(model, WAIT_TICKS);
  const marks = { commit: 0, final: 0, wanted: 0, sentVersion: 0 };
  damaged.step({
    kind: 'message',
    message: { kind: 'heartbeat', from: 1, to: 2, term: 1, ...marks },
  });
  expect(leaderWith(model, 3)).toBeUndefined();
});

test('a forced takeover does not wait', () => {
  const model = groupOf({ voters: [1, 2, 3] });
  writeAndStop(model);
  model.replica(2).cutTail(2);
  model.takeOver(2);
  expect([model.leader?.id, model.replica(2).hasCutTail]).toEqual([2, false]);
});

test('a leader of the same term restores the tail only once its commit index is synced again', () => {
  const model = groupOf({ voters: [1, 2, 3] });
  model.replica(3).crash();
  for (const data of ['a', 'b']) model.replica(1).propose(data);
  model.stabilize();
  const follower = model.replica(2);
  follower.crash();
  follower.cutTail(2);
  follower.boot();
  follower.syncsLater = true;
  run(model, 3);
  expect([follower.log.entries.at(-1)?.data, follower.hasCutTail]).toEqual(['b', true]);
  follower.syncsLater = false;
  run(model, 1);
  expect([follower.core.term, follower.hasCutTail]).toEqual([1, false]);
});

test('a sole voter that has lost the config which gave it the vote gets it back', () => {
  const model = groupOf({ voters: [1, 2] });
  model.replica(1).step({ kind: 'transfer', to: 2 });
  run(model, SOON_TICKS);
  const voter = model.leader!;
  const { version, config } = voter.core.config;
  expect(config.voters).toEqual([2]);
  voter.crash();
  voter.cutTail(voter.log.lastVersion - version + 1);
  expect(leaderWith(model, 2)).toBe(2);
});
