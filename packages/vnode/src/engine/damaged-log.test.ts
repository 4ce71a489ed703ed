/**
 * A WAL record that is corrupted while its replica runs must cost neither rows nor the vgroup. The
 * tests flip a byte in a record that is no longer cached for followers. The engines run in one
 * thread with a simulated clock and network.
 */
import { ErrorCode, replicaIdOf, silentLogger, type VgId } from '@tdnode/common';
import type { VnodeConfig } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { TestCluster, type TestNode } from '../../test/test-cluster.ts';
import { createMeters, metersConfig, submitMeters } from '../fixtures/meters.ts';

const two = 2 as VgId;
const WAL = '/data/vnode/vnode2/wal';
const ROWS = 10_000;
/** Enough writes to exceed what a replica caches for its followers. */
const WRITES = 20;

function config(ids: readonly number[]): VnodeConfig {
  const replicas = ids.map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));
  return { ...metersConfig({ replica: ids.length as 3 }), replicas };
}

/** The newest segment of a dnode's WAL. */
function segmentOf({ fs }: TestNode): string {
  return `${WAL}/${fs.list(WAL).findLast((name) => name.endsWith('.log'))}`;
}

function flip({ fs }: TestNode, path: string, at: number): void {
  fs.damage(path, (bytes) => void (bytes[at]! ^= 1));
}

class Group {
  readonly errors: string[] = [];
  readonly cluster: TestCluster;
  written = 0;

  private constructor() {
    const error = (_module: string, text: string): void => void this.errors.push(text);
    this.cluster = new TestCluster({ ...silentLogger, error });
  }

  static async begin(ids: readonly number[]): Promise<{ group: Group; leader: TestNode }> {
    const group = new Group();
    const { cluster } = group;
    for (const id of ids) {
      const { client } = await cluster.start(id);
      await cluster.wait(client.create(config(ids)));
    }
    const leader = await cluster.leader(two);
    await cluster.wait(leader.client.vnodes.write(two, 'change', createMeters([7])));
    await cluster.advance(1000);
    return { group, leader };
  }

  async write(node: TestNode, writes: number): Promise<void> {
    for (let i = 0; i < writes; i++) {
      const rows = Array.from(
        { length: ROWS },
        () => [1_600_000_000_000 + this.written, this.written++] as const,
      );
      await this.cluster.wait(
        node.client.vnodes.write(two, 'submit', submitMeters([{ uid: 7, rows }])),
      );
    }
  }

  /** Counts the rows that a dnode returns. A follower is read at the leader's current version. */
  async rows(node: TestNode, leader: TestNode): Promise<number> {
    const { version } = await this.cluster.wait(leader.client.vnodes.stats({ vgId: two }));
    const values = await this.cluster.values(node, two, node === leader ? undefined : version);
    return new Set(values).size;
  }

  /** Makes one replica miss writes, and corrupts the first of them in the leader's WAL. */
  async damageBehind(leader: TestNode, away: number): Promise<string> {
    this.cluster.kill(away);
    const path = segmentOf(leader);
    const { length } = leader.fs.readFile(path);
    await this.write(leader, WRITES);
    await this.cluster.advance(1000);
    flip(leader, path, length + 1000);
    return path;
  }
}

test('a leader that cannot read a record transfers leadership to a follower that has it', async () => {
  const { group, leader } = await Group.begin([1, 2, 3]);
  const { cluster } = group;
  const [away, transferTarget] = [1, 2, 3].filter((id) => id !== leader.id) as [number, number];
  const path = await group.damageBehind(leader, away);
  await cluster.start(away);
  await cluster.advance(2000);
  const successor = await cluster.leader(two);
  expect(successor.id).toBe(transferTarget);
  await group.write(successor, 1);
  await cluster.advance(2000);
  for (const id of [1, 2, 3])
    expect(await group.rows(cluster.node(id), successor)).toBe(group.written);
  expect(group.errors).toEqual([expect.stringContaining(`vgId:2, ${path}: version 3: `)]);
  // The old leader has flushed and dropped the corrupt WAL.
  const { replication, logRecords } = await cluster.wait(leader.client.vnodes.stats({ vgId: two }));
  expect(replication).toMatchObject({ role: 'slave', replicaId: leader.id });
  expect(logRecords).toBeLessThan(WRITES);
  cluster.kill(leader.id);
  const again = await cluster.start(leader.id);
  await cluster.advance(2000);
  expect(await group.rows(again, successor)).toBe(group.written);
});

test('if only the leader has the record, it flushes and sends a snapshot', async () => {
  const { group, leader } = await Group.begin([1, 2]);
  const { cluster } = group;
  await group.damageBehind(leader, 2);
  const follower = await cluster.start(2);
  await cluster.advance(10_000);
  expect(await cluster.leader(two)).toBe(leader);
  await group.write(leader, 1);
  await cluster.advance(1000);
  for (const node of [leader, follower]) expect(await group.rows(node, leader)).toBe(group.written);
  expect(group.errors).toHaveLength(1);
});

test('a leader with a corrupt, unreplicated record reports the versions and stops', async () => {
  const { group, leader } = await Group.begin([1, 2, 3]);
  const { cluster } = group;
  await group.write(leader, 1);
  await cluster.advance(1000);
  const others = [1, 2, 3].filter((id) => id !== leader.id);
  for (const id of others) cluster.cut(leader.id, id);
  const path = segmentOf(leader);
  const { length } = leader.fs.readFile(path);
  // Acknowledged before the leader notices the partition.
  await group.write(leader, WRITES);
  flip(leader, path, length + 1000);
  cluster.heal();
  await cluster.advance(6000);
  await expect(group.rows(leader, leader)).rejects.toMatchObject({
    code: ErrorCode.TDB_FILE_CORRUPTED,
    detail: expect.stringContaining(`no other replica has versions 4 to ${WRITES + 3}`) as string,
  });
  const successor = await cluster.leader(two);
  expect(others).toContain(successor.id);
  expect(await group.rows(successor, successor)).toBe(ROWS);
});

test('a follower with a corrupt WAL is quarantined and rebuilt as a new incarnation', async () => {
  const { group, leader } = await Group.begin([1, 2, 3]);
  const { cluster } = group;
  const [id] = [1, 2, 3].filter((one) => one !== leader.id) as [number];
  await group.write(leader, 1);
  await cluster.advance(1000);
  cluster.kill(id);
  for (const other of [1, 2, 3]) if (other !== id) cluster.cut(id, other);
  const follower = await cluster.start(id);
  const path = segmentOf(follower);
  flip(follower, path, follower.fs.readFile(path).length - 1000);
  cluster.heal();
  await cluster.advance(3000);
  await expect(group.rows(follower, leader)).rejects.toMatchObject({
    code: ErrorCode.TDB_FILE_CORRUPTED,
    detail: expect.stringContaining(`${path}: version `) as string,
  });
  // A restart must not treat the damage as a torn tail, since the vgroup relies on those records.
  cluster.kill(id);
  const { client } = await cluster.start(id);
  await expect(cluster.wait(client.vnodes.stats({ vgId: two }))).rejects.toMatchObject({
    code: ErrorCode.TDB_FILE_CORRUPTED,
  });
  // Rebuild the replica as the mnode would.
  const replicaId = replicaIdOf(1, id);
  await cluster.wait(leader.client.changeMembers(two, { kind: 'remove', replicaId: id }));
  await cluster.wait(client.drop(two));
  await cluster.wait(client.create(config([1, 2, 3]), 1));
  await cluster.wait(leader.client.changeMembers(two, { kind: 'addLearner', replicaId }));
  await cluster.advance(3000);
  expect(await group.rows(cluster.node(id), leader)).toBe(group.written);
});

test('corruption on every replica is detected at startup: none serves, and all report the version', async () => {
  const { group } = await Group.begin([1, 2, 3]);
  const { cluster } = group;
  const leader = await cluster.leader(two);
  await group.write(leader, 3);
  await cluster.advance(5000);
  await group.write(leader, 1);
  await cluster.advance(1000);
  for (const id of [1, 2, 3]) cluster.kill(id);
  for (const id of [1, 2, 3]) flip(cluster.node(id), segmentOf(cluster.node(id)), 2000);
  for (const id of [1, 2, 3]) {
    const { client } = await cluster.start(id);
    await expect(cluster.wait(client.vnodes.stats({ vgId: two }))).rejects.toMatchObject({
      code: ErrorCode.TDB_FILE_CORRUPTED,
      detail: expect.stringMatching(/version \d+ was synced/) as string,
    });
  }
});
