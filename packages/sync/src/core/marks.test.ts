/**
 * A replica's marks, such as `synced` and `commit`, when entries are replaced, cannot be written, or
 * are committed without being synced. A wrong one loses nothing until a power failure follows.
 */
import { expect, test } from 'vitest';
import { ModelReplica, type Entry } from '../../test/model-replica.ts';
import type { Append } from '../messages/append.ts';
import type { Message } from '../messages/message.ts';
import { NEW_ARBITRATOR_STATE } from './arbitrator.ts';
import { Follower } from './follower.ts';
import type { Output } from './step-types.ts';
import { ARBITRATOR, NO_IN_SYNC, NO_REPLICA, type Config, type InSyncSet } from './types.ts';

const THREE: Config = { voters: [1, 2, 3], learners: [], arbitrator: false };
const PAIR: Config = { voters: [1, 2], learners: [], arbitrator: true };
const NO_MARKS = { commit: 0, final: 0 };

const entriesOf = (...terms: number[]): Entry[] => terms.map((term) => ({ term, data: 'x' }));

/** Replica 1 of `THREE`, started in term 1 with a synced log. */
function replicaWith(entries: readonly Entry[]): ModelReplica {
  const options = { id: 1, quorum: 2, applyOn: 'persisted' } as const;
  const replica = new ModelReplica(options, THREE, { send() {}, stepped() {} });
  replica.log.entries = [...entries];
  replica.hardState = { term: 1, votedFor: NO_REPLICA };
  replica.boot();
  return replica;
}

function receive(replica: ModelReplica, message: Message, entries?: readonly Entry[]): Output {
  return replica.step({ kind: 'message', message }, entries);
}

/** An append from replica `term` + 1, the leader of `term`, after a version of term 1. */
function appendOf(term: number, prevVersion: number, entries: readonly Entry[]): Append {
  const numbered = entries.map((entry, i) => ({ ...entry, version: prevVersion + 1 + i }));
  return {
    kind: 'append',
    from: term + 1,
    to: 1,
    term,
    prevVersion,
    prevTerm: 1,
    lastVersion: prevVersion + entries.length,
    ...NO_MARKS,
    terms: numbered,
    configs: numbered.flatMap(({ version, config }) => (config ? [{ version, config }] : [])),
  };
}

function heartbeat(replica: ModelReplica, term: number, marks: object = {}): Output {
  const fields = { ...NO_MARKS, wanted: 0, sentVersion: 0, ...marks };
  return receive(replica, { kind: 'heartbeat', from: term + 1, to: 1, term, ...fields });
}

/** A follower whose committed versions 2 and 3 the leader of term 2 has just replaced. */
function afterTruncation(): ModelReplica {
  const replica = replicaWith(entriesOf(1, 1, 1));
  receive(replica, { ...appendOf(1, 3, []), commit: 3, final: 1 });
  heartbeat(replica, 1, { wanted: 3 });
  const entries = entriesOf(2, 2, 2);
  expect(receive(replica, appendOf(2, 1, entries), entries).truncateAfter).toBe(1);
  return replica;
}

test('entries that replace truncated ones are neither persisted, synced, committed nor wanted', () => {
  const replica = afterTruncation();
  expect(heartbeat(replica, 2)).toMatchObject({
    commit: 1,
    appliable: 1,
    messages: [{ lastVersion: 4, persistedVersion: 1, syncedVersion: 1, wanted: 1 }],
  });
  const written = replica.step({ kind: 'persisted', version: 4, term: 2, synced: 1 });
  expect(written).toMatchObject({ commit: 1, messages: [{ version: 4, syncedVersion: 1 }] });
  heartbeat(replica, 2, { commit: 4, final: 4 });
  expect([replica.core.commit, replica.core.final]).toEqual([4, 1]);
});

test('a late report that truncated entries are synced does not count for their replacements', () => {
  const replica = afterTruncation();
  expect(replica.step({ kind: 'persisted', version: 3, term: 1 }).messages).toEqual([]);
  expect(replica.core.synced).toBe(1);
});

test("a former leader's commit index does not commit the entries of the next", () => {
  const replica = replicaWith(entriesOf(1));
  heartbeat(replica, 1, { commit: 5 });
  const entries = entriesOf(2, 2);
  receive(replica, { ...appendOf(2, 1, entries), commit: 1 }, entries);
  replica.persist();
  expect(replica.core.commit).toBe(1);
});

test('an append that could not be written leaves neither its config nor a match', () => {
  const replica = replicaWith(entriesOf(1));
  const message = appendOf(1, 1, [{ term: 1, data: 'config', config: PAIR }]);
  replica.core.step({ kind: 'message', message });
  replica.step({ kind: 'appendFailed' });
  expect(replica.core.config.config).toEqual(THREE);
  expect(heartbeat(replica, 1).messages).toMatchObject([{ lastVersion: 1 }]);
});

test('a follower reports as synced only what matches, and saves a new leader as its vote', () => {
  expect(receive(replicaWith(entriesOf(1, 1, 1)), appendOf(2, 1, []))).toMatchObject({
    hardState: { term: 2, votedFor: 3 },
    messages: [{ version: 1, syncedVersion: 1 }],
  });
});

test('after a snapshot, the log is matched anew', () => {
  const replica = replicaWith(entriesOf(1, 1));
  receive(replica, appendOf(2, 2, []));
  const config = { version: 0, config: THREE };
  replica.install({ kind: 'files', from: 2, to: 1, version: 5, term: 1, config });
  expect(heartbeat(replica, 2).messages).toMatchObject([{ lastVersion: 0, syncedVersion: 0 }]);
});

test('a leader forgets the synced entries that a follower turns out to lack', () => {
  const follower = new Follower(2, 6);
  follower.recordAccepted(5, 1);
  follower.recordSynced(5);
  follower.becomeProbe(3);
  follower.recordAccepted(5, 1);
  expect([follower.matched, follower.synced]).toEqual([5, 2]);
});

/** The leader of term 2, which has synced its log. Its first entry is version 3. */
function leaderOf(config: Config): ModelReplica {
  const replica = replicaWith([...entriesOf(1), { term: 1, data: 'config', config }]);
  while (replica.step({ kind: 'tick', jitter: 0, elapsedTicks: 1 }).messages.length === 0);
  const grant = { isGranted: true, isCandidateBehind: false, inSync: NO_IN_SYNC };
  for (const isPreVote of [true, false])
    receive(replica, { kind: 'voteAck', from: 2, to: 1, term: 2, isPreVote, ...grant });
  replica.persist();
  return replica;
}

/** Replica 2 acknowledges `version`. Returns the in-sync sets that the leader then requests. */
function acknowledge(leader: ModelReplica, version: number, syncedVersion: number): InSyncSet[] {
  const accepted = { version, syncedVersion, isRefused: false, hintVersion: 0, hintTerm: 0 };
  const { messages } = receive(leader, { kind: 'appendAck', from: 2, to: 1, term: 2, ...accepted });
  return messages.flatMap((message) => (message.kind === 'inSync' ? [message.inSync] : []));
}

function reportInSync(leader: ModelReplica, inSync: InSyncSet): void {
  receive(leader, { kind: 'inSyncAck', from: ARBITRATOR, to: 1, term: 2, inSync });
}

test('no in-sync set is registered while the config of its era is committed but not final', () => {
  const leader = leaderOf(PAIR);
  reportInSync(leader, NEW_ARBITRATOR_STATE.inSync);
  expect(acknowledge(leader, 3, 2)).toEqual([]);
  expect([leader.core.commit, leader.core.final]).toEqual([3, 0]);
  expect(acknowledge(leader, 3, 3)).toEqual([{ members: [1, 2], epoch: 1, era: 2 }]);
});

test('a follower joins the in-sync set only once it has synced the final entries', () => {
  const leader = leaderOf(PAIR);
  reportInSync(leader, { members: [1], epoch: 1, era: 2 });
  expect(acknowledge(leader, 3, 2)).toEqual([]);
  expect(acknowledge(leader, 3, 3)).toEqual([{ members: [1, 2], epoch: 2, era: 2 }]);
});

test("members change only once the term's first entry and the last change are final", () => {
  const leader = leaderOf(THREE);
  const refusalOfAdding = (id: number): string | undefined =>
    leader.step({ kind: 'change', change: { kind: 'addLearner', id } }).refused?.reason;
  for (const version of [3, 4]) {
    leader.persist();
    acknowledge(leader, version, version - 1);
    expect([leader.core.commit, refusalOfAdding(version + 1)]).toEqual([version, 'changePending']);
    acknowledge(leader, version, version);
    expect(refusalOfAdding(version + 1)).toBeUndefined();
  }
});
