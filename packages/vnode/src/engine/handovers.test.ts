/** When a planned shutdown may proceed, tested with fake replicas. */
import { silentLogger } from '@tdnode/common';
import { NO_REPLICA, type PeerView, type Refusal, type Role } from '@tdnode/sync';
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { Handovers, type LeavingReplica } from './handovers.ts';

class Stopping implements LeavingReplica {
  role: Role = 'master';
  leader = 1;
  failure: unknown = undefined;
  readonly config = { version: 0, config: { voters: [1, 2, 3], learners: [], arbitrator: false } };
  peers: PeerView[] = [peer(2, 'slave', 10), peer(3, 'slave', 9)];
  commit = 9;
  finalVersion = 9;
  readonly requestFinal = (): void => {};
  readonly lastVersion = 10;
  uncommittedAckedVersion = 10;
  transferring: number | undefined;
  readonly clock = new ManualClock();
  readonly messages: string[] = [];
  isOver = false;
  readonly #handovers: Handovers;

  constructor() {
    const note = (_module: string, text: string): void => void this.messages.push(text);
    const logger = { ...silentLogger, info: note, warn: note, error: note };
    this.#handovers = new Handovers({ clock: this.clock, logger });
  }

  begin(replicaDnodeIds: readonly number[] = [1, 2, 3]): this {
    this.#handovers.begin(
      [{ vgId: 2, replica: this, replicaDnodeIds }],
      () => (this.isOver = true),
    );
    return this.pass(0);
  }

  pass(ms: number): this {
    this.clock.advance(ms);
    this.#handovers.settle();
    return this;
  }

  refusal(): Refusal | undefined {
    return this.transferring === undefined
      ? undefined
      : { reason: 'transferring', leader: this.leader };
  }

  transfer(to: number): undefined {
    this.transferring = to;
  }
}

function peer(id: number, role: Role, matched: number): PeerView {
  return { id, role, matched, progress: 'stream', inFlightBytes: 0 };
}

test('a leader stops once its successor is known and all acknowledged writes are committed', () => {
  const replica = new Stopping().begin();
  expect(replica.transferring).toBe(2);
  Object.assign(replica, { role: 'slave', leader: NO_REPLICA, uncommittedAckedVersion: 0 });
  expect(replica.pass(10).isOver).toBe(false);
  Object.assign(replica, { leader: 2, uncommittedAckedVersion: 10 });
  expect(replica.pass(10).isOver).toBe(false);
  replica.uncommittedAckedVersion = 0;
  expect(replica.pass(10).isOver).toBe(true);
  expect(replica.messages).toEqual([]);
});

test('the transfer target is the first up-to-date follower in placement order, or else the most advanced', () => {
  expect(new Stopping().begin([3, 1, 2]).transferring).toBe(3);
  const behind = new Stopping();
  behind.commit = 11;
  expect(behind.begin([3, 1, 2]).transferring).toBe(2);
});

test('a shutdown waits for a lagging replica, logs it, and retries a failed transfer', () => {
  const replica = new Stopping();
  replica.peers = [peer(2, 'syncing', 4), peer(3, 'offline', 9)];
  replica.begin().pass(1000).pass(4000);
  expect(replica).toMatchObject({ isOver: false, transferring: undefined });
  expect(replica.messages).toEqual([
    'vgId:2, shutdown is waiting for replica 2 (syncing, 6 versions behind) or replica 3 (offline, 1 versions behind)',
  ]);
  replica.peers = [peer(2, 'slave', 10), peer(3, 'offline', 9)];
  for (let i = 0; i < 2; i++) {
    expect(replica.pass(100).transferring).toBe(2);
    replica.transferring = undefined;
  }
  expect(replica.isOver).toBe(false);
});

test('a shutdown times out and logs the versions that only this replica has', () => {
  const replica = new Stopping();
  replica.peers = [peer(2, 'offline', 9)];
  expect(replica.begin().pass(14_900).isOver).toBe(false);
  expect(replica.pass(100).isOver).toBe(true);
  expect(replica.messages.at(-1)).toContain('it may have the only copy of versions 10 to 10');
});

test('a follower does not wait, nor does a leader with no reachable peer and no uncommitted writes', () => {
  const last = new Stopping();
  Object.assign(last, { peers: [peer(2, 'offline', 9)], uncommittedAckedVersion: 0 });
  expect(last.begin().isOver).toBe(true);
  const follower = new Stopping();
  Object.assign(follower, { role: 'slave', leader: 2, peers: [], uncommittedAckedVersion: 0 });
  expect(follower.begin().isOver).toBe(true);
});

test('a disk failure during a transfer does not block the shutdown', () => {
  const replica = new Stopping();
  replica.transfer = () => {
    replica.failure = new Error('EIO');
    throw replica.failure;
  };
  expect(replica.begin().isOver).toBe(false);
  expect(replica.pass(10).isOver).toBe(true);
});
