/** Backups and other replicas get files and records that are not cached, and the engine never waits for them. */
import { crc32 } from 'node:zlib';
import { ErrorCode, replicaIdOf, seededRandom, silentLogger, type VgId } from '@tdnode/common';
import type { PinnedImage, VnodeConfig } from '@tdnode/contracts';
import type { SlowDisk } from '@tdnode/testkit';
import { describe, expect, test } from 'vitest';
import { TestCluster, type TestNode } from '../../test/test-cluster.ts';
import { createMeters, metersConfig, submitMeters } from '../fixtures/meters.ts';

const vgId = 2 as VgId;
const FOLDER = '/data/vnode/vnode2';
const DAY_MS = 86_400_000;
const MIB = 1 << 20;
const ROWS = 20_000;
/** More than twice the tail of the WAL. */
const LONG_LOG_WRITES = 30;
const PIECE_BYTES = 100_000;

function config(ids: readonly number[]): VnodeConfig {
  const replicas = ids.map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));
  return { ...metersConfig({ replica: ids.length as 1 }), replicas };
}

class Group {
  readonly errors: string[] = [];
  readonly cluster = new TestCluster(
    { ...silentLogger, error: (_module, text) => void this.errors.push(text) },
    4 * MIB,
  );
  leader!: TestNode;
  rows = 0;
  readonly #random = seededRandom(1);

  static async begin(ids: readonly number[]): Promise<Group> {
    const group = new Group();
    const { cluster } = group;
    cluster.hasSlowDisks = true;
    for (const id of ids) await cluster.wait((await cluster.start(id)).client.create(config(ids)));
    group.leader = ids.length === 1 ? cluster.node(1) : await cluster.leader(vgId);
    await cluster.wait(group.leader.client.vnodes.write(vgId, 'change', createMeters([7])));
    return group;
  }

  get cache(): SlowDisk {
    return this.leader.cache!;
  }

  async write(writes: number, daysAgo = 0): Promise<void> {
    const start = this.cluster.clock.now() - daysAgo * DAY_MS;
    for (let i = 0; i < writes; i++) {
      const row = (): [number, number] => [start + this.rows++, this.#random.next()];
      const submit = submitMeters([{ uid: 7, rows: Array.from({ length: ROWS }, row) }]);
      await this.cluster.wait(this.leader.client.vnodes.write(vgId, 'submit', submit));
    }
  }

  /** Writes one segment file in each of several partitions. */
  async writeFiles(): Promise<void> {
    for (const daysAgo of [100, 80, 60, 40, 20]) await this.write(2, daysAgo);
    await this.cluster.wait(this.leader.client.flush(vgId));
  }

  async version({ client } = this.leader): Promise<number> {
    return (await this.cluster.wait(client.vnodes.stats({ vgId }))).version;
  }

  /** Returns the time that a follower takes to catch up. */
  async catchUp(node: TestNode): Promise<number> {
    let ms = 0;
    for (; (await this.version(node)) < (await this.version()); ms += 10) {
      expect(ms).toBeLessThan(20_000);
      await this.cluster.advance(10);
    }
    return ms;
  }

  async rowsOn(node: TestNode): Promise<number> {
    return (await this.cluster.values(node, vgId, await this.version())).length;
  }

  async addReplica(): Promise<TestNode> {
    const node = await this.cluster.start(2);
    await this.cluster.wait(node.client.create(config([1, 2]), 1));
    const change = { kind: 'addLearner', replicaId: replicaIdOf(1, 2) } as const;
    await this.cluster.wait(this.leader.client.changeMembers(vgId, change));
    return node;
  }

  async pin(): Promise<PinnedImage> {
    const minVersion = await this.version();
    return this.cluster.wait(this.leader.client.images.pin({ vgId, minVersion }));
  }

  /** Asks for all pieces of a file at once, and returns their checksum. */
  async readFile({ pinId, files }: PinnedImage, file: number): Promise<number> {
    const { images } = this.leader.client;
    const pieces = Array.from({ length: Math.ceil(files[file]!.size / PIECE_BYTES) }, (_, i) =>
      images.readFile({ vgId, pinId, file, offset: i * PIECE_BYTES, length: PIECE_BYTES }),
    );
    return crc32(Buffer.concat(await Promise.all(pieces)));
  }

  /** The cached bytes of the leader's files in a folder. */
  cachedBytes(folder: string): number {
    const paths = this.leader.fs.list(`${FOLDER}/${folder}`).map((n) => `${FOLDER}/${folder}/${n}`);
    return paths.reduce((sum, path) => sum + this.cache.cachedBytes(path), 0);
  }
}

const firstSegment = ({ files }: PinnedImage): number =>
  files.findIndex(({ name }) => name.endsWith('.seg'));

describe('an image', () => {
  test('is read in several files at once, and leaves nothing in the cache', async () => {
    const group = await Group.begin([1]);
    await group.writeFiles();
    group.cache.evictAll();
    const image = await group.pin();
    const reads = image.files.map((_, file) => group.readFile(image, file));
    const checksums = await group.cluster.wait(Promise.all(reads));
    expect(checksums).toEqual(image.files.map(({ crc }) => crc));
    expect(group.cache.blockingReads).toEqual([]);
    expect(group.cachedBytes('tsdb')).toBe(0);
    expect(group.cache.fs.loads.coldReaders.background).toBe(0);
  });

  test.each<[string, (node: TestNode, path: string) => void]>([
    ['changed', ({ fs }, path) => fs.damage(path, (bytes) => void (bytes[5000]! ^= 1))],
    ['truncated', ({ fs }, path) => fs.damage(path, (bytes) => bytes.subarray(0, 5000))],
    ['missing', ({ fs }, path) => fs.unlink(path)],
  ])('reports a %s file', async (_, damage) => {
    const group = await Group.begin([1]);
    await group.writeFiles();
    const image = await group.pin();
    const file = firstSegment(image);
    damage(group.leader, `${FOLDER}/${image.files[file]!.name}`);
    group.cache.evictAll();
    await expect(group.cluster.wait(group.readFile(image, file))).rejects.toMatchObject({
      code: ErrorCode.TDB_FILE_CORRUPTED,
    });
  });

  test('fails the reads that wait when it is released', async () => {
    const group = await Group.begin([1]);
    await group.writeFiles();
    const image = await group.pin();
    group.cache.evictAll();
    const failure = group.readFile(image, firstSegment(image)).catch((error: unknown) => error);
    await group.cluster.settle();
    await group.cluster.wait(group.leader.client.images.unpin({ vgId, pinId: image.pinId }));
    expect(await group.cluster.wait(failure)).toMatchObject({
      detail: expect.stringContaining('no longer pinned'),
    });
    expect(group.cache.fs.loads.coldReaders.background).toBe(0);
  });

  test('has the same old records as from the cache, forwards and backwards', async () => {
    const group = await Group.begin([1]);
    await group.write(LONG_LOG_WRITES);
    const { images } = group.leader.client;
    await group.cluster.advance(5000);
    await group.write(1);
    const copy = async (): Promise<number[]> => {
      const forwards = await group.cluster.wait(images.readLog({ vgId, from: 3 }));
      const backwards = await group.cluster.wait(images.readLogBefore({ vgId, before: 9 }));
      return [forwards!.last, crc32(forwards!.bytes), crc32(backwards!)];
    };
    const cached = await copy();
    group.cache.evictAll();
    expect(await copy()).toEqual(cached);
    expect(group.cache.blockingReads).toEqual([]);
    expect(group.cachedBytes('wal')).toBe(0);
  });
});

describe('another replica', () => {
  test('gets a snapshot, whose files are loaded side by side', async () => {
    const group = await Group.begin([1]);
    await group.writeFiles();
    group.cache.evictAll();
    const node = await group.addReplica();
    await group.catchUp(node);
    expect(group.cache.blockingReads.filter(({ path }) => /\/(meta|tsdb)\//.test(path))).toEqual(
      [],
    );
    expect(group.cache.waits).toBeLessThan(5);
    expect(group.cachedBytes('tsdb')).toBe(0);
    expect(group.cache.fs.loads.coldReaders.background).toBe(0);
    expect(await group.rowsOn(node)).toBe(group.rows);
  });

  test('verifies the files that it keeps', async () => {
    const group = await Group.begin([1, 2, 3]);
    const { cluster } = group;
    await group.writeFiles();
    const away = (group.leader.id % 3) + 1;
    await cluster.advance(1000);
    await cluster.wait(cluster.node(away).client.flush(vgId));
    cluster.kill(away);
    await cluster.advance(5000);
    await group.write(1);
    await cluster.wait(group.leader.client.flush(vgId));
    const node = await cluster.start(away);
    node.cache!.evictAll();
    await group.catchUp(node);
    const isKept = ({ path }: { path: string }): boolean => path.endsWith('.kept');
    expect(node.cache!.requests.filter(isKept)).toHaveLength(5);
    expect(node.cache!.blockingReads.filter(isKept)).toEqual([]);
    expect(await group.rowsOn(node)).toBe(group.rows);
  });

  /** Returns a follower that has missed a long log, which has then left the leader's cache. */
  async function lagging(group: Group, damage = (): void => {}): Promise<TestNode> {
    const away = (group.leader.id % 3) + 1;
    group.cluster.kill(away);
    await group.write(LONG_LOG_WRITES);
    expect(group.cache.requests).toEqual([]);
    damage();
    group.cache.evictAll();
    return group.cluster.start(away);
  }

  test('catches up from old records, and only the tail is read without a load', async () => {
    const group = await Group.begin([1, 2, 3]);
    const node = await lagging(group);
    // Waiting for a tick after each load would take longer.
    expect(await group.catchUp(node)).toBeLessThan(400);
    const blockingBytes = group.cache.blockingReads.reduce((sum, { length }) => sum + length, 0);
    expect(group.cache.diskBytes).toBeGreaterThan(9 * MIB);
    expect(blockingBytes).toBeLessThan(5 * MIB);
    expect(group.cachedBytes('wal')).toBeLessThan(5 * MIB);
    expect(group.cache.fs.loads.coldReaders.background).toBe(0);
    expect(await group.rowsOn(node)).toBe(group.rows);
  });

  test('catches up although an old record is damaged', async () => {
    const group = await Group.begin([1, 2, 3]);
    const { fs } = group.leader;
    const node = await lagging(group, () => {
      const path = `${FOLDER}/wal/${fs.list(`${FOLDER}/wal`)[0]}`;
      fs.damage(path, (bytes) => void (bytes[2 * MIB]! ^= 1));
    });
    await group.catchUp(node);
    expect(group.errors.join()).toContain('/wal/');
    await group.cluster.advance(1000);
    expect(await group.rowsOn(node)).toBe(group.rows);
  });

  test('holds nothing on a leader that is dropped while it waits', async () => {
    const group = await Group.begin([1, 2, 3]);
    const { cluster, cache, leader } = group;
    await lagging(group);
    while (cache.fs.loads.coldReaders.background === 0) await cluster.advance(10);
    await cluster.wait(leader.client.drop(vgId));
    await cluster.advance(100);
    expect(cache.fs.loads.coldReaders.background).toBe(0);
    expect(group.errors).toEqual([]);
  });
});
