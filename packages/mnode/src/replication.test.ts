/**
 * Replicated metadata stays consistent: no minority failure loses an acknowledged change, no id is
 * issued twice, late or returning mnodes get the same state, and the mnode count follows
 * `numOfMnodes`. Tested with whole mnodes on an in-memory network in virtual time, with seeded
 * random crashes.
 */
import { ErrorCode, silentLogger, type TaosError } from '@tdnode/common';
import { RedirectError } from '@tdnode/contracts';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { Log, FIRST_INTERNAL_TYPE, createEmptyLog, visitIntactRecords } from '@tdnode/wal';
import { expect, test } from 'vitest';
import { readCheckpoint } from './sdb/checkpoint.ts';
import { responseOf, openHarness, rootSession } from './testing/harness.ts';
import { MnodeGroup } from './testing/mnode-group.ts';
import { expectAgreement, visible } from './testing/visible.ts';

const from = Number(process.env['MNODE_FIRST_SEED'] ?? 11);
const seeds = Array.from({ length: Number(process.env['MNODE_SEEDS'] ?? 6) }, (_, i) => from + i);

/** The errors that a statement can get from a deposed leader. */
const UNDONE_OR_UNKNOWN: readonly number[] = [
  ErrorCode.RPC_REDIRECT,
  ErrorCode.MND_NOT_READY,
  ErrorCode.MND_ACTION_IN_PROGRESS,
];

/** Returns the visible state, excluding what depends on status reports. */
async function metadata(group: MnodeGroup): Promise<string> {
  const seen = (await group.waitFor(visible(group.leader!.mnode!))) ?? 'no answer';
  return seen.replace(/^d vgroups.*\n/gm, '');
}

/** Makes each mnode the leader in turn, and asserts that all show the same state. */
async function expectEqual(group: MnodeGroup): Promise<void> {
  await group.until(() => group.leader !== undefined);
  const seen: string[] = [];
  for (const id of group.voters) {
    await group.until(() => group.leader !== undefined);
    if (group.leader!.id !== id) {
      const { mnode } = group.leader!;
      await group.waitFor(
        mnode!.changeMembers({ kind: 'transfer', replicaId: group.replicaId(id) }),
      );
      await group.until(() => group.host(id).mnode?.isLeader === true);
    }
    seen.push(await metadata(group));
  }
  for (const one of seen) expect(one).toBe(seen[0]);
}

/** Asserts that vnodes never received one uid for two tables. */
function expectUidsUsedOnce({ vnodes }: MnodeGroup): void {
  const names = new Map<number, string>();
  for (const { change } of vnodes.log) {
    if (change.kind !== 'createTables') continue;
    for (const { uid, name } of change.tables) {
      expect(names.get(uid) ?? name, `uid ${uid}`).toBe(name);
      names.set(uid, name);
    }
  }
  expect(new Set(names.values()).size).toBe(names.size);
}

test('three dnodes get mnodes automatically, and show mnodes lists their roles', async () => {
  const group = await MnodeGroup.of(3, 1);
  expect(group.voters).toEqual([1, 2, 3]);
  await group.until(() => group.host(3).mnode!.report().role === 'slave');
  await group.step(); // The role change is reported immediately.
  const rows = (await group.sql('show mnodes')).data!;
  expect(rows.map(([id, , role]) => [id, role])).toEqual([
    [1, 'master'],
    [2, 'slave'],
    [3, 'slave'],
  ]);
  const follower = group.host(2).mnode!;
  expect(() => follower.requireLeader()).toThrow(RedirectError);
  await expect(
    follower.execute('show databases', {
      user: 'root',
      db: undefined,
      timezone: 'UTC',
      dialect: 2,
    }),
  ).rejects.toMatchObject({ where: ['h1:6030'] });
});

test('a committed change succeeds even if leadership ends before vnodes have received it', async () => {
  const group = await MnodeGroup.of(3, 1);
  await group.sql('create database d');
  const leader = group.leader!;
  let isDelivering = false;
  group.vnodes.write = () => {
    isDelivering = true;
    return new Promise(() => {});
  };
  const session = { user: 'root', db: undefined, timezone: 'UTC', dialect: 2 };
  const created = leader.mnode!.execute('create table d.t (ts timestamp, v int)', session);
  await group.until(() => isDelivering);
  group.cut(leader.id);
  expect(await group.waitFor(created)).toEqual({ kind: 'affected', rows: 0 });
  expect(leader.mnode!.isLeader).toBe(false);
});

test('when the leader dies, another is elected without loss, and the old one returns as a follower', async () => {
  const group = await MnodeGroup.of(3, 2);
  await group.sql('create database d');
  await group.sql('create table s (ts timestamp, v int) tags (g int)', 'd');
  await group.sql('create table a using s tags (1)', 'd');
  const before = await metadata(group);
  group.kill(1);
  const ms = await group.until(() => group.leader !== undefined);
  expect(ms).toBeLessThanOrEqual(2000); // the longest election timeout
  expect(await metadata(group)).toBe(before);
  expect(await group.sql('create table b using s tags (2)', 'd')).toMatchObject({ status: 'succ' });
  await group.restart(1);
  await group.until(() => group.host(1).mnode?.report().role === 'slave');
  expect(group.leader!.id).not.toBe(1);
  await expectEqual(group);
  await expectAgreement(group.leader!.mnode!, group.vnodes);
});

test('a new leader does not refuse statements for lack of dnodes that have yet to report', async () => {
  const group = await MnodeGroup.of(3, 17);
  group.kill(1);
  expect(await group.sql('create database d replica 2')).toMatchObject({ status: 'succ' });
});

test('a partitioned leader rolls back its uncommitted change and returns a retryable error', async () => {
  const group = await MnodeGroup.of(3, 3);
  await group.sql('create database d');
  const old = group.leader!.mnode!;
  group.cut(1);
  const lost = old.execute('create database lost', rootSession);
  expect(await group.sql('create database kept')).toMatchObject({ status: 'succ' });
  group.heal();
  await expect(group.waitFor(lost)).rejects.toThrow(RedirectError);
  await group.until(() => old.report().role === 'slave');
  await expectEqual(group);
  const names = (await group.sql('show databases')).data!.map(([name]) => name);
  expect(names.toSorted()).toEqual(['d', 'kept']);
});

test('a partitioned leader looks up no database once its lease has ended', async () => {
  const group = await MnodeGroup.of(3, 3);
  await group.sql('create database d');
  const old = group.leader!.mnode!;
  group.cut(1);
  await group.until(() => !old.hasLease);
  expect(old.isLeader).toBe(true);
  await expect(group.waitFor(old.database('d'))).rejects.toMatchObject({
    code: ErrorCode.MND_NOT_READY,
  });
});

test('a leader that stops receiving later learns that its last change was committed, and reports success', async () => {
  const group = await MnodeGroup.of(3, 3);
  await group.sql('create database d');
  const old = group.leader!;
  group.dropIncoming(old.id);
  const created = old.mnode!.execute('create table d.t (ts timestamp, v int)', rootSession);
  await group.until(() => group.leader !== undefined && group.leader !== old);
  group.heal();
  expect(await group.waitFor(created)).toEqual({ kind: 'affected', rows: 0 });
  expect(group.leader).not.toBe(old);
  for (let i = 0; i < 60; i++) await group.step();
  await expectAgreement(group.leader!.mnode!, group.vnodes);
});

test('a leader that stays partitioned reports an unknown outcome instead of a retryable error', async () => {
  const group = await MnodeGroup.of(3, 3);
  const old = group.leader!.mnode!;
  group.cut(1);
  const errors: unknown[] = [];
  old.execute('create database d', rootSession).catch((error: unknown) => errors.push(error));
  await group.until(() => errors.length > 0);
  expect(errors).toMatchObject([{ code: ErrorCode.MND_ACTION_IN_PROGRESS }]);
});

test('a new leader keeps undelivered changes while it is still querying the vgroups', async () => {
  const group = await MnodeGroup.of(3, 5, { checkpointAfterWalBytes: 1 });
  const steps = async (count: number): Promise<void> => {
    for (let i = 0; i < count; i++) await group.step();
  };
  await group.sql('create database d');
  await group.sql('create table s (ts timestamp, v int) tags (t int)', 'd');
  for (let i = 0; i < 9; i++) await group.sql(`create table a${i} using s tags (1)`, 'd');
  const { vnodes } = group;
  vnodes.failure = new Error('their hosts are busy');
  for (let i = 0; i < 3; i++) await group.sql(`create table b${i} using s tags (1)`, 'd');
  await steps(60);
  const stats = vnodes.stats.bind(vnodes);
  vnodes.stats = () => new Promise(() => {});
  const first = group.leader!.id;
  group.kill(first);
  await group.until(() => group.leader !== undefined);
  await steps(60);
  await group.restart(first);
  await steps(20);
  group.kill(group.leader!.id);
  vnodes.stats = stats;
  vnodes.failure = undefined;
  await group.until(() => group.leader !== undefined);
  await steps(100);
  // A response waits until the leader's background records are committed, which takes steps.
  const agreement = expectAgreement(group.leader!.mnode!, vnodes).then(() => true);
  expect(await group.waitFor(agreement)).toBe(true);
});

test('one of three mnodes cannot lead and returns 828, but two can', async () => {
  const group = await MnodeGroup.of(3, 4);
  group.kill(2);
  group.kill(3);
  const alone = group.leader!.mnode!;
  expect(await group.waitFor(responseOf(alone, 'create database d'))).toMatchObject({ code: 828 });
  await group.until(() => group.leader === undefined);
  await expect(alone.user('root')).rejects.toMatchObject({ code: 828 });
  await group.restart(3);
  expect(await group.sql('create database d2')).toMatchObject({ status: 'succ' });
});

test('the next leader delivers the changes that the dead leader had not', async () => {
  const group = await MnodeGroup.of(3, 5);
  await group.sql('create database d');
  await group.sql('create table s (ts timestamp, v int) tags (g int)', 'd');
  await group.sql('create table a using s tags (1)', 'd');
  group.vnodes.failure = new Error('no way');
  const statement = group.leader!.mnode!.execute('create table b using s tags (2)', {
    user: 'root',
    db: 'd',
    timezone: 'UTC',
    dialect: 2,
  });
  await group.waitFor(statement);
  group.kill(1);
  group.vnodes.failure = undefined;
  await group.until(() => group.leader !== undefined);
  for (let i = 0; i < 60; i++) await group.step();
  await expectAgreement(group.leader!.mnode!, group.vnodes);
});

test('a late joiner gets a checkpoint, then the WAL', async () => {
  const group = await MnodeGroup.found(6, { segmentBytes: 4096 });
  await group.sql('create database d');
  await group.sql('create table s (ts timestamp, v int) tags (g int)', 'd');
  for (let i = 0; i < 30; i++) await group.sql(`create table t${i} using s tags (${i})`, 'd');
  const { mnode } = group.host(1);
  await mnode!.close();
  await group.restart(1);
  await group.sql('create database e');
  await group.join('h2:6030');
  await group.until(() => group.voters.length === 2);
  expect(group.host(2).fs.exists('/data/mnode/checkpoint')).toBe(true);
  await expectEqual(group);
});

test('a corrupt checkpoint is rewritten from memory before it is sent, and on a follower too', async () => {
  const path = '/data/mnode/checkpoint';
  const group = await MnodeGroup.found(6, { segmentBytes: 4096 });
  const corrupt = (id: number): void =>
    group.host(id).fs.damage(path, (bytes) => void (bytes[bytes.length >> 1]! ^= 1));
  await group.sql('create database d');
  await group.host(1).mnode!.close();
  await group.restart(1);
  corrupt(1);
  await group.join('h2:6030');
  await group.until(() => group.voters.length === 2);
  await expectEqual(group);
  const follower = group.leader!.id === 1 ? 2 : 1;
  corrupt(follower);
  const { fs } = group.host(follower);
  const damaged = fs.readFile(path).join();
  await group.until(() => fs.readFile(path).join() !== damaged);
  for (const id of [1, 2])
    expect(readCheckpoint(group.host(id).fs, '/data/mnode').state.dbs.has('d')).toBe(true);
});

test.each(['corrupt', 'missing'])(
  'two of three mnodes that start with a %s checkpoint vote, and get one from the third',
  async (how) => {
    const path = '/data/mnode/checkpoint';
    const group = await MnodeGroup.of(3, 6, { segmentBytes: 1024, checkpointAfterWalBytes: 1024 });
    for (let i = 0; i < 30; i++) await group.sql(`create database d${i}`);
    for (let i = 0; i < 20; i++) await group.step();
    const ids = [1, 2, 3].map((id) => group.replicaId(id));
    for (const id of [3, 2, 1]) group.kill(id);
    for (const id of [1, 2]) {
      const { fs } = group.host(id);
      if (how === 'missing') fs.unlink(path);
      else fs.damage(path, (bytes) => void (bytes[bytes.length >> 1]! ^= 1));
      await group.restart(id);
    }
    const reports = () => [1, 2].map((id) => group.host(id).mnode!.report());
    await group.until(() => reports().some(({ role }) => role === 'master'));
    for (let i = 0; i < 100; i++) await group.step();
    expect(group.leader).toBeUndefined();
    expect(reports().map(({ damaged }) => damaged?.files)).toEqual([
      ['checkpoint'],
      ['checkpoint'],
    ]);
    await group.restart(3);
    await group.until(() => reports().every(({ damaged }) => damaged === undefined));
    expect((await group.sql('show databases')).data).toHaveLength(30);
    expect([1, 2, 3].map((id) => group.replicaId(id))).toEqual(ids);
    await expectEqual(group);
  },
);

test('mnodes are replaced and removed as their dnodes are dropped', async () => {
  const group = await MnodeGroup.of(4, 7);
  expect(group.voters).toEqual([1, 2, 3]);
  await group.sql('drop dnode 3');
  await group.until(() => group.voters.includes(4) && !group.voters.includes(3));
  await group.until(() => !group.host(3).isUp);
  await group.sql('drop dnode 4');
  await group.until(() => group.voters.length === 2 && !group.host(4).isUp);
  await group.sql('drop dnode 2');
  await group.until(() => group.voters.length === 1 && !group.host(2).isUp);
  expect(await group.sql('create database d')).toMatchObject({ status: 'succ' });
  expect((await group.sql('show mnodes')).data).toHaveLength(1);
});

test('a leader that is being dropped transfers leadership and is removed', async () => {
  const group = await MnodeGroup.of(4, 9);
  expect(await group.sql('drop dnode 1')).toMatchObject({ code: 819 });
  await group.waitFor(
    group.leader!.mnode!.changeMembers({ kind: 'transfer', replicaId: group.replicaId(2) }),
  );
  await group.until(() => group.host(2).mnode!.isLeader);
  expect(await group.sql('drop dnode 2')).toMatchObject({ status: 'succ' });
  await group.until(() => !group.host(2).isUp);
  await group.until(() => group.voters.join() === '1,3,4');
});

test('a planned shutdown transfers leadership immediately', async () => {
  const group = await MnodeGroup.of(3, 8);
  await group.waitFor(group.leader!.mnode!.handOver());
  expect(group.host(1).mnode!.isLeader).toBe(false);
  expect(await group.until(() => group.leader !== undefined)).toBeLessThanOrEqual(200);
});

test('opens a folder in the format from before mnode replication, and lets others join', async () => {
  const fs = new MemoryFileSystem();
  const { mnode, vnodes } = await openHarness({ fs });
  for (const sql of ['create database d', 'create table d.a (ts timestamp, v int)'])
    await responseOf(mnode, sql);
  await mnode.close();
  const again = (await openHarness({ fs, vnodes })).mnode;
  await responseOf(again, 'create database e');
  const group = await MnodeGroup.found(10, {}, toUnreplicatedFormat(fs));
  await group.join('h2:6030');
  await group.until(() => group.voters.length === 2);
  const names = (await group.sql('show databases')).data!.map(([name]) => name);
  expect(names.toSorted()).toEqual(['d', 'e']);
  await expectEqual(group);
});

/** Rewrites the metadata in the unreplicated format, without terms or replica state. */
function toUnreplicatedFormat(fs: MemoryFileSystem): MemoryFileSystem {
  const before = new MemoryFileSystem();
  before.makeFolder('/data/mnode/wal');
  const { version } = readCheckpoint(fs, '/data/mnode');
  copyFile(fs, before, '/data/mnode/checkpoint');
  const { clock, logger } = { clock: new ManualClock(), logger: silentLogger };
  createEmptyLog(before, '/data/mnode/wal', version);
  const log = Log.open(before, '/data/mnode/wal', { clock, logger, flushedVersion: version });
  visitIntactRecords(fs, '/data/mnode/wal', ({ type, payload, version: at }) => {
    if (type < FIRST_INTERNAL_TYPE && at > version) log.append(type, payload);
  });
  log.close();
  before.syncAll();
  return before;
}

function copyFile(from: MemoryFileSystem, to: MemoryFileSystem, path: string): void {
  const handle = to.open(path, 'create');
  handle.write(from.readFile(path), 0);
  handle.sync();
  handle.close();
}

test.each(seeds)(
  'acknowledged DDL survives crashes, partitions and frame loss, and ids are never reused (seed %i)',
  async (seed) => {
    const sizes =
      seed % 2 === 0
        ? { segmentBytes: 2048, checkpointAfterWalBytes: 1500, inlinePageBytes: 200 }
        : {};
    const group = await MnodeGroup.of(3, seed, sizes);
    const { random } = group;
    const has = (chance: number): boolean => random.next() < chance;
    await group.sql('create database d');
    await group.sql('create table s (ts timestamp, v int) tags (g int)', 'd');
    group.loss = 0.02;
    const model = new Set<string>();
    const maybe = new Set<string>();
    let down = 0;
    for (let i = 0; i < 120; i++) {
      if (has(0.12)) {
        if (down > 0) {
          await group.restart(down);
          down = 0;
        } else {
          down = 1 + Math.floor(random.next() * 3);
          group.kill(down);
        }
      }
      if (has(0.3)) group.heal();
      if (has(0.1) && !group.isCut) {
        const { mnode } = group.host(1 + Math.floor(random.next() * 3));
        const asked = mnode?.isLeader === true ? mnode : undefined;
        group.cut(group.hosts.find((host) => host.mnode === mnode)!.id);
        // A leader that has not noticed the partition gets one more statement, which may or may not
        // survive.
        const name = `lost${i}`;
        maybe.add(name);
        asked
          ?.execute(`create table ${name} using s tags (1)`, { ...rootSession, db: 'd' })
          .catch((error: unknown) =>
            expect(UNDONE_OR_UNKNOWN).toContain((error as TaosError).code),
          );
      }
      if (down > 0) group.heal();
      const old = [...model][Math.floor(random.next() * model.size)];
      if (old !== undefined && has(0.3)) {
        const answer = await group.sql(`drop table if exists ${old}`, 'd');
        expect(answer, `drop ${old}`).toMatchObject({ status: 'succ' });
        model.delete(old);
      } else {
        const name = `t${i}`;
        const answer = await group.sql(`create table if not exists ${name} using s tags (1)`, 'd');
        expect(answer, name).toMatchObject({ status: 'succ' });
        model.add(name);
      }
    }
    group.loss = 0;
    group.heal();
    if (down > 0) await group.restart(down);
    await group.until(() => group.hosts.every(({ mnode }) => mnode?.failure === undefined));
    for (let i = 0; i < 80; i++) await group.step();
    const rows = (await group.sql('show tables', 'd')).data!;
    const names = rows.map(([name]) => String(name)).filter((name) => !maybe.has(name));
    expect(names.toSorted()).toEqual([...model].toSorted());
    expectUidsUsedOnce(group);
    for (const { fs } of 'checkpointAfterWalBytes' in sizes ? group.hosts : [])
      expect(readCheckpoint(fs, '/data/mnode').version).toBeGreaterThan(50);
    await expectEqual(group);
    await expectAgreement(group.leader!.mnode!, group.vnodes);
  },
);
