/**
 * Tests the driver alone and in small groups over an in-memory network: the order of writes, syncs
 * and messages. Package `sim` tests it under random faults.
 */
import { expect, test } from 'vitest';
import { TaosError, seededRandom, silentLogger } from '@tdnode/common';
import {
  FaultyFileSystem,
  ManualClock,
  MemoryFileSystem,
  assertNothingOpen,
} from '@tdnode/testkit';
import { RECORD_HEADER_BYTES, readRecordHeader, recordBytes, type LogRecord } from '@tdnode/wal';
import { NO_REPLICA, type ReplicaId } from '../core/types.ts';
import { bootstrapReplica } from './bootstrap-replica.ts';
import { encodeFrameHead, readFrame } from './frames.ts';
import { inspectReplica } from './inspect-replica.ts';
import type { ReplicaOptions } from './replica-services.ts';
import { loadState } from './replica-state.ts';
import { Replica } from './replica.ts';
import type { StateMachine } from './state-machine.ts';
import { isTakeOverRequested, orderTakeOver } from './take-over.ts';

class Machine implements StateMachine {
  readonly filesVersion = 0;
  readonly stagingFolder = '/restore';
  readonly applied: number[] = [];
  readonly events: string[] = [];
  acknowledged = 0;
  /** The number of `unsynced` calls. */
  unsyncedCalls = 0;

  unsynced(): void {
    this.unsyncedCalls++;
  }
  apply(records: readonly LogRecord[]): void {
    for (const { payload } of records) this.applied.push(payload[0]!);
  }
  rollback(toVersion: number, records: Iterable<LogRecord>): void {
    this.events.push(`rollback ${toVersion}`);
    this.applied.length = 0;
    this.apply([...records]);
  }
  onRole(role: string, term: number): void {
    this.events.push(`${role} ${term}`);
  }
  acknowledge(upTo: number): void {
    this.acknowledged = upTo;
  }
  reject(): void {
    this.events.push('reject');
  }
  openSnapshot(): never {
    throw new Error('no files');
  }
  install(): never {
    throw new Error('no files');
  }
}

type Sent = { readonly to: ReplicaId; readonly frame: Uint8Array<ArrayBuffer> };

class Host {
  readonly disk: MemoryFileSystem;
  readonly fs: FaultyFileSystem;
  readonly machine = new Machine();
  readonly sent: Sent[] = [];
  readonly clock = new ManualClock();
  readonly replica: Replica;

  constructor(
    id: ReplicaId,
    options: Partial<ReplicaOptions> = {},
    services: { readonly disk?: MemoryFileSystem; readonly onSynced?: () => void } = {},
  ) {
    const { disk = new MemoryFileSystem(), ...others } = services;
    this.disk = disk;
    this.fs = new FaultyFileSystem(disk);
    this.disk.makeFolder('/wal');
    this.replica = Replica.open(
      {
        fs: this.fs,
        clock: this.clock,
        random: seededRandom(id),
        logger: silentLogger,
        machine: this.machine,
        send: (to, parts) =>
          this.sent.push({ to, frame: Uint8Array.from(parts.flatMap((p) => [...p])) }),
        ...others,
      },
      {
        id,
        vgId: 2,
        tickMs: 100,
        folder: '/',
        config: { voters: [1], learners: [], arbitrator: false },
        quorum: 1,
        applyOn: 'persisted',
        durability: 'synced',
        ...options,
      },
    );
    this.replica.start();
  }

  write(...values: number[]): void {
    const step = recordBytes(8);
    const bytes = new Uint8Array(step * values.length);
    this.replica.beginBatch();
    values.forEach((value, i) => {
      bytes[i * step + RECORD_HEADER_BYTES] = value;
      this.replica.add(bytes, i * step, 8, 1);
    });
    this.replica.writeBatch();
  }
}

/** Delivers frames and persists until no more are sent. */
function exchange(hosts: readonly Host[]): void {
  for (let isQuiet = false; !isQuiet;) {
    isQuiet = true;
    for (const host of hosts) {
      for (const { to, frame } of host.sent.splice(0)) {
        isQuiet = false;
        hosts[to - 1]?.replica.receive(frame);
      }
    }
    for (const { replica } of hosts) replica.persist();
  }
}

function pair(options: Partial<ReplicaOptions> = {}): [Host, Host] {
  const config = { voters: [1, 2], learners: [], arbitrator: false };
  const hosts: [Host, Host] = [
    new Host(1, { config, quorum: 2, ...options }),
    new Host(2, { config, quorum: 2, ...options }),
  ];
  for (let i = 0; i < 100 && hosts.every(({ replica }) => replica.role !== 'master'); i++) {
    hosts[0].replica.tick();
    exchange(hosts);
  }
  expect(hosts[0].replica.role).toBe('master');
  return hosts;
}

test('a single replica leads immediately, with one write per batch and one sync per persist', () => {
  const host = new Host(1);
  expect(host.replica.role).toBe('master');
  const before = host.fs.operations;
  host.write(1, 2, 3);
  host.write(4);
  expect(host.machine.acknowledged).toBeLessThan(host.replica.lastVersion);
  host.replica.persist();
  expect(host.fs.operations - before).toBe(3);
  expect(host.machine.acknowledged).toBe(host.replica.lastVersion);
  expect(host.sent).toEqual([]);
  host.replica.close();
  assertNothingOpen(host.disk);
});

test("records keep the leader's write time, which never goes back", () => {
  const [leader, follower] = pair();
  const start = leader.clock.now();
  follower.clock.jump(-60_000);
  for (const step of [5, -1000, 2000]) {
    leader.clock.jump(step);
    leader.write(1);
    exchange([leader, follower]);
  }
  const lastTimes = ({ disk }: Host, count: number) => {
    const bytes = disk.readFile(`/wal/${disk.list('/wal')[0]}`);
    const starts = Array.from(
      { length: count },
      (_, i) => bytes.length - (count - i) * recordBytes(8),
    );
    return starts.map((at) => (readRecordHeader(bytes, at) as { time: number }).time - start);
  };
  expect(lastTimes(leader, 3)).toEqual([5, 5, 1005]);
  expect(lastTimes(follower, 3)).toEqual([5, 5, 1005]);

  const alone = new Host(1);
  alone.clock.jump(500);
  alone.write(1);
  alone.replica.close();
  const restarted = new Host(1, {}, { disk: alone.disk });
  restarted.write(2);
  expect(lastTimes(restarted, 1)).toEqual([500]);
});

test('a write is sent before it is synced, and acknowledged once the follower has it', () => {
  const [leader, follower] = pair();
  const before = leader.fs.operations;
  leader.write(7);
  expect(leader.fs.operations - before).toBe(1);
  expect(leader.sent).toHaveLength(1);
  const version = leader.replica.lastVersion;
  leader.replica.persist();
  expect(leader.machine.acknowledged).toBeLessThan(version);
  exchange([leader, follower]);
  expect(leader.machine.acknowledged).toBe(version);
  for (let i = 0; i < 4; i++) leader.replica.tick();
  exchange([leader, follower]);
  expect(follower.machine.applied).toEqual([7]);
});

test.each([
  ['the next append', (leader: Host) => leader.write(8)],
  ['the next tick', (leader: Host) => leader.replica.tick()],
  ['a request', (_: Host, { replica }: Host) => replica.requestNotice(replica.lastVersion + 1)],
])('where every write is synced, a follower learns of a commit with %s', (_, cause) => {
  const [leader, follower] = pair({ requestsNotices: true });
  leader.write(7);
  exchange([leader, follower]);
  expect(leader.replica.commit).toBe(leader.replica.lastVersion);
  expect(follower.machine.applied).toEqual([]);
  cause(leader, follower);
  exchange([leader, follower]);
  expect(follower.machine.applied).toEqual([7]);
});

test('a request that precedes the commit is remembered, and extends no lease', () => {
  const [leader, follower] = pair({ requestsNotices: true });
  const { leaseMs } = leader.replica;
  leader.write(7);
  follower.replica.receive(leader.sent.pop()!.frame);
  for (let i = 0; i < 2; i++) follower.replica.requestNotice(leader.replica.lastVersion);
  expect(follower.sent).toHaveLength(1);
  exchange([leader, follower]);
  expect(follower.machine.applied).toEqual([7]);
  expect(leader.replica.leaseMs).toBe(leaseMs);
});

test.each([{ durability: 'written', requestsNotices: true }, { requestsNotices: false }] as const)(
  'with %o, a follower learns of a commit at once',
  (options) => {
    const [leader, follower] = pair(options);
    leader.write(7);
    exchange([leader, follower]);
    expect(follower.machine.applied).toEqual([7]);
  },
);

test('a leader whose sync outlasts the election timeout steps down without acknowledging', () => {
  const config = { voters: [1, 2, 3], learners: [], arbitrator: false };
  const hosts = [1, 2, 3].map((id) => new Host(id, { config, quorum: 1 }));
  const leader = hosts[0]!;
  for (let i = 0; i < 100 && leader.replica.role !== 'master'; i++) {
    leader.replica.tick();
    exchange(hosts);
  }
  leader.write(7);
  leader.replica.persist();
  expect(leader.machine.acknowledged).toBe(leader.replica.lastVersion);
  leader.write(8);
  leader.fs.onOperation = (operation) => {
    if (operation === 'sync') leader.clock.advance(5000);
  };
  leader.replica.persist();
  expect(leader.replica.role).toBe('unsynced');
  expect(leader.machine.acknowledged).toBe(leader.replica.lastVersion - 1);
  expect(leader.machine.events.at(-2)).toBe('reject');
});

test('a former leader serves no reads while it has applied uncommitted entries', () => {
  const config = { voters: [1, 2, 3], learners: [], arbitrator: false };
  const hosts = [1, 2, 3].map((id) => new Host(id, { config, quorum: 2 }));
  const old = hosts[0]!;
  for (let i = 0; i < 100 && old.replica.role !== 'master'; i++) {
    old.replica.tick();
    exchange(hosts);
  }
  const { commit, term } = old.replica;
  old.write(7);
  old.sent.length = 0;
  const probe = {
    kind: 'append',
    from: 2,
    to: 1,
    term: term + 1,
    prevVersion: commit,
    prevTerm: old.replica.termOf(commit),
    lastVersion: commit,
    commit,
    final: 0,
    terms: [],
    configs: [],
  } as const;
  old.replica.receive(encodeFrameHead(2, probe));
  expect(old.replica.role).toBe('slave');
  expect(old.replica.applied).toBeGreaterThan(commit);
  expect(old.replica.isReadable).toBe(false);
});

test('a config written at the end of a slow sync is sent only after its own sync', () => {
  const [leader] = pair({ hasArbitrator: () => true });
  const configsSent = (): number =>
    leader.sent.filter(({ frame }) => {
      const message = readFrame(frame, 2)?.message;
      return message?.kind === 'append' && message.configs.length > 0;
    }).length;
  leader.write(7);
  const sentBefore: number[] = [];
  leader.fs.onOperation = (operation) => {
    if (operation !== 'sync') return;
    leader.clock.advance(300);
    sentBefore.push(configsSent());
  };
  leader.replica.persist();
  expect(sentBefore).toEqual([0, 0]);
  expect(configsSent()).toBe(1);
});

test('acknowledges after a background sync, and writes made meanwhile share the next one', () => {
  const disk = new MemoryFileSystem();
  const due: (() => void)[] = [];
  disk.later = (work) => void due.push(work);
  let calls = 0;
  const host = new Host(1, {}, { disk, onSynced: () => calls++ });
  const { replica, machine } = host;
  const first = replica.lastVersion;
  const seen = (): number[] => {
    replica.persist();
    return [machine.acknowledged - first, due.length, calls];
  };
  host.write(7);
  expect(seen()).toEqual([0, 1, 0]);
  host.write(8);
  host.write(9);
  expect(seen()).toEqual([0, 1, 0]);
  due.shift()!();
  expect([machine.acknowledged, calls]).toEqual([first, 1]);
  expect(seen()).toEqual([1, 1, 1]);
  due.shift()!();
  expect(seen()).toEqual([3, 0, 2]);
  replica.close();
});

test('a follower does not acknowledge entries before they are persisted', () => {
  const [leader, follower] = pair();
  leader.write(7);
  for (const { frame } of leader.sent.splice(0)) follower.replica.receive(frame);
  expect(follower.sent).toEqual([]);
  follower.replica.persist();
  expect(follower.sent).toHaveLength(1);
});

test('walLevel 1: a follower schedules a sync of appended entries before they are committed', () => {
  const [leader, follower] = pair({ durability: 'written' });
  follower.machine.unsyncedCalls = 0;
  leader.write(7);
  for (const { frame } of leader.sent.splice(0)) follower.replica.receive(frame);
  follower.replica.persist();
  expect([follower.machine.applied, follower.machine.unsyncedCalls]).toEqual([[], 1]);
});

test('walLevel 1: a write commits without a sync, and any replica can request that it become final', () => {
  const config = { voters: [1, 2, 3], learners: [], arbitrator: false };
  const hosts = [1, 2, 3].map((id) => new Host(id, { config, quorum: 2, durability: 'written' }));
  const [leader, , late] = hosts as [Host, Host, Host];
  for (let i = 0; i < 100 && leader.replica.role !== 'master'; i++) {
    leader.replica.tick();
    exchange(hosts);
  }
  const syncs: string[] = [];
  late.fs.onOperation = (operation) => {
    if (operation === 'sync') syncs.push(operation);
  };
  leader.replica.tick(); // its first heartbeat asks for the sync of the term's first entry
  exchange(hosts);
  syncs.length = 0;
  leader.write(7);
  exchange(hosts);
  expect(late.replica.lastVersion).toBe(leader.replica.lastVersion);
  expect(syncs).toEqual([]);
  const { lastVersion } = leader.replica;
  expect(leader.machine.acknowledged).toBe(lastVersion);
  leader.replica.sync();
  leader.replica.persist();
  expect(leader.replica.finalVersion).toBe(lastVersion - 1);
  late.replica.requestFinal(lastVersion);
  for (let i = 0; i < 3; i++) {
    leader.replica.tick();
    exchange(hosts);
  }
  expect(hosts.map(({ replica }) => replica.finalVersion)).toEqual(hosts.map(() => lastVersion));
  expect(syncs).toEqual(['sync']);
});

test('a frame with a flipped bit is dropped, and the entry is resent', () => {
  const [leader, follower] = pair();
  leader.write(7);
  const { frame } = leader.sent.splice(0)[0]!;
  const last = follower.replica.lastVersion;
  for (let at = frame.length - recordBytes(8); at < frame.length; at++) {
    const damaged = new Uint8Array(frame);
    damaged[at]! ^= 16;
    follower.replica.receive(damaged);
    expect(follower.replica.lastVersion).toBe(last);
  }
  for (let i = 0; i < 20; i++) {
    leader.replica.tick();
    exchange([leader, follower]);
  }
  expect(follower.replica.lastVersion).toBe(leader.replica.lastVersion);
});

test('a follower refuses writes and names the leader', () => {
  const [, follower] = pair();
  expect(() => follower.write(1)).toThrow(TaosError);
  expect(follower.replica.refusal()).toEqual({ reason: 'notMaster', leader: 1 });
});

test('a full disk refuses the batch without stopping the replica', () => {
  const host = new Host(1);
  const last = host.replica.lastVersion;
  host.fs.fail({ operation: 'write', code: 'ENOSPC', shortBytes: 5 });
  expect(() => host.write(1)).toThrow(TaosError);
  expect(host.replica.lastVersion).toBe(last);
  expect(host.replica.failure).toBeUndefined();
});

test('a new leader applies its whole log immediately, even if it cannot write', () => {
  const [leader, follower] = pair({ hasArbitrator: () => true });
  leader.write(7);
  for (const { frame } of leader.sent.splice(0)) follower.replica.receive(frame);
  for (const { replica } of [leader, follower]) replica.persist();
  for (const { frame } of follower.sent.splice(0)) leader.replica.receive(frame);
  leader.sent.length = 0;
  expect(leader.machine.acknowledged).toBe(leader.replica.lastVersion);
  expect(follower.machine.applied).toEqual([]);
  follower.fs.fail({ operation: 'write', code: 'ENOSPC', times: 1000, pathPart: '.log' });
  expect(leader.replica.transfer(2)).toBeUndefined();
  exchange([leader, follower]);
  expect(follower.replica.role).toBe('master');
  expect(follower.machine.applied).toEqual([7]);
});

test('a failed sync stops the replica, which sends nothing more', () => {
  const [leader] = pair();
  leader.write(1);
  leader.sent.length = 0;
  const { acknowledged } = leader.machine;
  leader.fs.fail({ operation: 'sync', code: 'EIO' });
  expect(() => leader.replica.persist()).toThrow(TaosError);
  expect(leader.replica.failure).toBeInstanceOf(TaosError);
  leader.replica.tick();
  expect(leader.sent).toEqual([]);
  expect(leader.machine.acknowledged).toBe(acknowledged);
  expect(() => leader.write(2)).toThrow(TaosError);
});

test('a vote is on the disk before it is sent', () => {
  const [leader, follower] = pair({ hasArbitrator: () => true });
  expect(leader.replica.leader).not.toBe(NO_REPLICA);
  const { term } = follower.replica;
  follower.fs.fail({ operation: 'write', code: 'EIO', pathPart: '/replica' });
  expect(() => {
    // Let both time out, so that the next election needs a vote.
    for (const { replica } of [leader, follower]) for (let i = 0; i < 30; i++) replica.tick();
    for (let i = 0; i < 60; i++) {
      for (const { replica } of [leader, follower]) replica.tick();
      exchange([leader, follower]);
    }
  }).toThrow('EIO');
  expect(follower.replica.failure).toBeDefined();
  expect(
    follower.sent.every(
      ({ frame }) => new DataView(frame.buffer, frame.byteOffset).getUint32(16, true) <= term + 1,
    ),
  ).toBe(true);
});

const THREE = { voters: [1, 2, 3], learners: [], arbitrator: false };

/** Ticks `leader` until it leads and has sent a few heartbeats. */
function lead(leader: Host, hosts: readonly Host[]): void {
  for (let i = 0; i < 40; i++) {
    leader.replica.tick();
    exchange(hosts);
  }
  expect(leader.replica.role).toBe('master');
}

test('a deposed leader applies the entries that replace its own, and takes none for acknowledged', () => {
  const hosts = [1, 2, 3].map((id) => new Host(id, { config: THREE }));
  const [old, next, third] = hosts as [Host, Host, Host];
  lead(old, hosts);
  const common = old.replica.lastVersion;
  old.write(7, 7, 7);
  old.replica.persist();
  expect(old.replica.acknowledged).toBe(common + 3);
  old.sent.length = 0;
  for (let i = 0; i < 10; i++) third.replica.tick(); // it stops waiting for the old leader
  lead(next, hosts);
  next.write(9);
  lead(next, hosts);
  expect([old.machine.applied, old.replica.acknowledged]).toEqual([[9], common]);
});

test('walLevel 1: a config is synced before it is sent, and before it is acknowledged', () => {
  const hosts = [1, 2, 3].map((id) => new Host(id, { config: THREE, durability: 'written' }));
  const leader = hosts[0]!;
  lead(leader, hosts);
  expect(leader.replica.change({ kind: 'addLearner', id: 4 })).toBeUndefined();
  leader.replica.persist();
  exchange(hosts);
  for (const { disk } of hosts) {
    const { config } = inspectReplica(disk.crash({ data: 'drop', names: 'keep' }), '/')!;
    expect(config.learners).toEqual([4]);
  }
});

test('a single replica that cannot save its term does not take a second, and keeps serving', () => {
  const host = new Host(1);
  host.fs.fail({ operation: 'create', code: 'ENOSPC' });
  expect(() => host.replica.change({ kind: 'addLearner', id: 2 })).toThrow('ENOSPC');
  host.write(7);
  host.replica.persist();
  expect([host.replica.isAlone, host.machine.acknowledged]).toEqual([true, 1]);
});

test('walLevel 1: a single replica syncs its log before it takes a second', () => {
  const host = new Host(1, { durability: 'written' });
  host.write(7);
  host.replica.persist();
  host.replica.change({ kind: 'addLearner', id: 2 });
  expect(host.replica.syncedVersion).toBe(1);
});

test('metadata that a single replica has deferred is saved before its next message', () => {
  const host = new Host(1);
  const { replica } = host;
  for (const kind of ['addLearner', 'remove'] as const) {
    replica.change({ kind, id: 2 });
    replica.persist();
  }
  host.write(7, 8);
  replica.persist();
  replica.prepareFlush(3);
  host.fs.fail({ operation: 'write', code: 'ENOSPC', pathPart: '.log' });
  replica.change({ kind: 'addLearner', id: 2 });
  replica.prepareFlush(4);
  const lastSaved = (): number => loadState(host.disk, '/')!.snapshotMetas.at(-1)!.version;
  expect(lastSaved()).toBe(3);
  host.sent.length = 0;
  host.clock.advance(1000);
  replica.tick();
  replica.persist();
  expect([host.sent.length > 0, lastSaved()]).toEqual([true, 4]);
});

test('a power failure after a forced takeover neither undoes nor repeats it', () => {
  const disk = new MemoryFileSystem();
  bootstrapReplica(disk, '/', { owner: 1, config: THREE });
  orderTakeOver(disk, '/');
  expect(new Host(1, {}, { disk }).replica.role).toBe('master');
  const after = disk.crash({ data: 'drop', names: 'drop' });
  expect(isTakeOverRequested(after, '/')).toBe(false);
  expect(inspectReplica(after, '/')!.config.voters).toEqual([1]);
});

test('a cut tail is forgotten once the leader has restored it', () => {
  const hosts = [1, 2, 3].map((id) => new Host(id, { config: THREE }));
  const [leader, { disk }] = hosts as [Host, Host];
  lead(leader, hosts);
  leader.write(7);
  exchange(hosts);
  disk.damage(`/wal/${disk.list('/wal')[0]!}`, (bytes) => bytes.fill(0, -recordBytes(8)));
  hosts[1] = new Host(2, { config: THREE }, { disk });
  expect(inspectReplica(disk, '/')!.hasCutTail).toBe(true);
  lead(leader, hosts);
  expect([inspectReplica(disk, '/')!.hasCutTail, hosts[1].machine.applied]).toEqual([false, [7]]);
});
