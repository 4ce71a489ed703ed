/**
 * Replicas with damaged files restore them from each other. The engines run in one thread, in
 * simulated time.
 */
import { ErrorCode, replicaIdOf, silentLogger, type RepairReport, type VgId } from '@tdnode/common';
import {
  encodeChanges,
  type VerificationReport,
  type VnodeConfig,
  type VnodeStats,
} from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { TestCluster } from '../../test/test-cluster.ts';
import { writeConfigFile } from '../engine/vnode-folder.ts';
import { createMeters, metersConfig, submitMeters } from '../fixtures/meters.ts';
import { repairVnode } from '../integrity/repair.ts';

const VG = 2 as VgId;
const FOLDER = '/data/vnode/vnode2';
const UIDS = [7, 8];
/** Enough for each table to have a block of its own. */
const ROWS = 600;
const CORRUPT = { code: ErrorCode.TDB_FILE_CORRUPTED };
/**
 * Positions in the only segment, as fractions of its size: within each table's block, and in the
 * footer.
 */
const [FIRST_BLOCK, SECOND_BLOCK, FOOTER] = [0.2, 0.7, 0.999];

function config(ids: readonly number[]): VnodeConfig {
  const replicas = ids.map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));
  return { ...metersConfig({ replica: ids.length }), replicas };
}

/** A vgroup whose rows are in one segment on each replica. Dnode 1 leads at first. */
class Group {
  readonly errors: string[] = [];
  readonly cluster = new TestCluster({
    ...silentLogger,
    error: (_module, text) => void this.errors.push(text),
  });
  readonly #values = new Map(UIDS.map((uid) => [uid, [] as number[]]));

  static async of(ids: readonly number[], scrubRate = 0): Promise<Group> {
    const group = new Group();
    const { cluster } = group;
    cluster.scrubRate = scrubRate;
    for (const id of ids) await cluster.wait((await cluster.start(id)).client.create(config(ids)));
    const leader = ids.length > 1 ? await cluster.leader(VG) : cluster.node(1);
    await cluster.wait(leader.client.vnodes.write(VG, 'change', createMeters(UIDS)));
    await group.write(ROWS);
    await group.flush(ids);
    return group;
  }

  get values(): number[] {
    return [...this.#values.values()].flat();
  }

  async write(count: number): Promise<void> {
    const tables = Array.from(this.#values, ([uid, values]) => {
      const rows = Array.from({ length: count }, () => {
        values.push(Math.sin(uid * values.length));
        return [1_600_000_000_000 + values.length, values.at(-1)!] as const;
      });
      return { uid, rows };
    });
    const leader = await this.cluster.leader(VG);
    await this.cluster.wait(leader.client.vnodes.write(VG, 'submit', submitMeters(tables)));
  }

  async flush(ids: readonly number[]): Promise<void> {
    await this.cluster.advance(4000);
    for (const id of ids) await this.cluster.wait(this.cluster.node(id).client.flush(VG));
  }

  /** Returns the path of the first file in a subfolder with the given suffix. */
  path(id: number, folder: string, ending: string): string {
    const names = this.cluster.node(id).fs.list(`${FOLDER}/${folder}`);
    return `${FOLDER}/${folder}/${names.find((name) => name.endsWith(ending))!}`;
  }

  segments(id: number): string[] {
    const names = this.cluster.node(id).fs.list(`${FOLDER}/tsdb`);
    return names.filter((name) => name.endsWith('.seg'));
  }

  /** The folders with files that a snapshot has replaced. */
  replaced(id: number): string[] {
    const names = this.cluster.node(id).fs.list(FOLDER);
    return names.filter((name) => name.startsWith('replaced'));
  }

  /** Deletes a table's first row, but leaves it in `values`. */
  async deleteFirstRow(uid: number): Promise<void> {
    const range = { from: 0, to: 1_600_000_000_001 };
    const change = encodeChanges([{ kind: 'deleteRows', uid, isStable: false, ...range }]);
    await this.cluster.wait(
      (await this.cluster.leader(VG)).client.vnodes.write(VG, 'change', change),
    );
  }

  corruptMeta(id: number): void {
    this.flip(id, 0.3, this.path(id, 'meta', '.log'));
  }

  flip(id: number, share: number, path = this.path(id, 'tsdb', '.seg')): void {
    const { fs } = this.cluster.node(id);
    fs.damage(path, (bytes) => {
      bytes[Math.floor(bytes.length * share)]! ^= 1;
    });
  }

  /** Stops the dnodes, calls `work` to modify the files of each, and restarts them. */
  async offline(ids: readonly number[], work: (id: number) => void): Promise<void> {
    for (const id of ids) this.cluster.kill(id);
    for (const id of ids) work(id);
    for (const id of ids) await this.cluster.start(id);
  }

  repair(id: number): RepairReport {
    const { fs } = this.cluster.node(id);
    const report = repairVnode({ fs, folder: FOLDER, vgId: VG, mnodeConfig: undefined });
    expect(report.failed).toEqual([]);
    return report;
  }

  async addLearner(id: number): Promise<void> {
    const { cluster } = this;
    const leader = await cluster.leader(VG);
    await cluster.wait((await cluster.start(id)).client.create(config([leader.id, id]), 1));
    const replicaId = replicaIdOf(1, id);
    await cluster.wait(leader.client.changeMembers(VG, { kind: 'addLearner', replicaId }));
  }

  read(id: number): Promise<number[]> {
    return this.cluster.values(this.cluster.node(id), VG, 0);
  }

  stats(id: number): Promise<VnodeStats> {
    return this.cluster.wait(this.cluster.node(id).client.vnodes.stats({ vgId: VG }));
  }

  async expectHealthy(ids: readonly number[]): Promise<void> {
    for (const id of ids) {
      expect(await this.read(id), `dnode ${id}`).toEqual(this.values);
      expect((await this.stats(id)).damaged).toBeUndefined();
    }
  }
}

test.each([
  ['a block of the leader', 1, FIRST_BLOCK],
  ['the footer of a follower', 2, FOOTER],
])('%s is reported by file name and restored', async (_, id, share) => {
  const group = await Group.of([1, 2, 3]);
  const path = group.path(id, 'tsdb', '.seg');
  group.flip(id, share);
  await expect(group.read(id)).rejects.toMatchObject(CORRUPT);
  const files = [path.slice(FOLDER.length + 1)];
  expect((await group.stats(id)).damaged).toEqual({ files, count: 1, isBeyondRepair: false });
  expect(group.errors).toEqual([expect.stringContaining(path)]);
  await group.write(3);
  await group.cluster.advance(2000);
  await group.expectHealthy([1, 2, 3]);
  expect((await group.stats(id)).repairs).toBe(1);
  const left = group.cluster.node(id).fs.list(`${FOLDER}/tsdb`);
  expect(left.filter((name) => name.includes('corrupt'))).toEqual([]);
});

test('two replicas with different bad blocks in the same partition restore each other', async () => {
  const group = await Group.of([1, 2]);
  group.flip(1, FIRST_BLOCK);
  group.flip(2, SECOND_BLOCK);
  for (const id of [1, 2]) await expect(group.read(id)).rejects.toMatchObject(CORRUPT);
  await group.cluster.advance(2000);
  await group.expectHealthy([1, 2]);
});

test('a snapshot waits until the leader is repaired', async () => {
  const group = await Group.of([1, 2, 3]);
  group.flip(1, FIRST_BLOCK);
  await group.addLearner(4);
  await group.cluster.advance(5000);
  await group.expectHealthy([1, 4]);
  expect((await group.stats(4)).repairs).toBeUndefined();
});

test('a follower that needs a snapshot first repairs the leader from its older files', async () => {
  const group = await Group.of([1, 2]);
  group.cluster.kill(2);
  await group.cluster.advance(3000);
  await group.write(3);
  await group.flush([1]);
  group.flip(1, FIRST_BLOCK);
  await expect(group.read(1)).rejects.toMatchObject(CORRUPT);
  await group.cluster.start(2);
  await group.cluster.advance(6000);
  await group.expectHealthy([1, 2]);
});

test('a single replica leaves a corrupt segment in place, and a new replica gets its readable rows', async () => {
  const group = await Group.of([1]);
  const path = group.path(1, 'tsdb', '.seg');
  group.flip(1, SECOND_BLOCK);
  await expect(group.read(1)).rejects.toMatchObject(CORRUPT);
  await group.cluster.advance(2000);
  expect(group.cluster.node(1).fs.exists(path)).toBe(true);
  await group.addLearner(2);
  await group.cluster.advance(5000);
  expect(await group.stats(2)).toMatchObject({
    rows: ROWS,
    replication: { role: 'slave' },
    damaged: { isBeyondRepair: true },
  });
  await expect(group.read(2)).rejects.toMatchObject(CORRUPT);
  expect(group.cluster.node(1).fs.exists(`${path}.corrupt`)).toBe(true);
});

test.each([
  ['manifest', 'tsdb', 'manifest'],
  ['table metadata', 'meta', '.log'],
])(
  'two of three replicas that start with a corrupt %s vote and are refilled',
  async (_, folder, ending) => {
    const group = await Group.of([1, 2, 3]);
    await group.write(3);
    await group.cluster.advance(500);
    group.cluster.kill(3);
    await group.offline([1, 2], (id) => group.flip(id, 0.5, group.path(id, folder, ending)));
    const leader = await group.cluster.leader(VG);
    await expect(group.read(leader.id)).rejects.toMatchObject(CORRUPT);
    await expect(
      group.cluster.wait(leader.client.vnodes.write(VG, 'change', createMeters([9]))),
    ).rejects.toMatchObject(CORRUPT);
    await group.cluster.start(3);
    await group.cluster.advance(6000);
    await group.write(3);
    await group.cluster.advance(500);
    await group.expectHealthy([1, 2, 3]);
    await group.offline([1], () => {});
    await group.cluster.advance(3000);
    await group.expectHealthy([1]);
  },
);

test('the scrub finds a corrupt segment, manifest and table metadata without any read', async () => {
  const group = await Group.of([1, 2], 1 << 20);
  group.flip(2, FIRST_BLOCK);
  group.flip(1, 0.5, group.path(1, 'tsdb', 'manifest'));
  group.flip(1, 0.5, group.path(1, 'meta', '.log'));
  await group.cluster.advance(30_000);
  expect(group.errors).toHaveLength(3);
  await group.expectHealthy([1, 2]);
  await group.offline([1], () => {});
  expect((await group.stats(1)).damaged).toBeUndefined();
});

test('a replica from which --repair removed rows rejects reads until it is refilled', async () => {
  const group = await Group.of([1, 2]);
  group.cluster.kill(2);
  await group.offline([1], (id) => {
    group.flip(id, FIRST_BLOCK);
    group.repair(id);
  });
  await group.cluster.leader(VG);
  await expect(group.read(1)).rejects.toMatchObject(CORRUPT);
  await group.offline([2], (id) => {
    group.flip(id, SECOND_BLOCK);
    group.repair(id);
  });
  await group.cluster.advance(5000);
  await group.expectHealthy([1, 2]);
});

test('rows that --repair dropped on every replica are given up, and the rest is served', async () => {
  const group = await Group.of([1, 2]);
  await group.offline([1, 2], (id) => {
    group.flip(id, FIRST_BLOCK);
    group.repair(id);
  });
  await group.cluster.advance(5000);
  for (const id of [1, 2]) expect(await group.read(id)).toEqual(group.values.slice(ROWS));
});

test('a leader with rebuilt files keeps them if the other replica is too far behind', async () => {
  const group = await Group.of([1, 2]);
  group.cluster.kill(2);
  await group.cluster.advance(3000);
  await group.write(3);
  await group.flush([1]);
  await group.offline([1], (id) => {
    group.flip(id, 0.5, group.path(id, 'tsdb', 'manifest'));
    group.repair(id);
  });
  await group.cluster.start(2);
  await group.cluster.advance(10_000);
  await group.expectHealthy([1, 2]);
});

test('if --repair rebuilt the manifest of every replica, one is kept and copied', async () => {
  const group = await Group.of([1, 2]);
  await group.offline([1, 2], (id) => {
    group.flip(id, 0.5, group.path(id, 'tsdb', 'manifest'));
    group.repair(id);
  });
  await group.cluster.advance(8000);
  await group.expectHealthy([1, 2]);
  expect([(await group.stats(1)).repairs, (await group.stats(2)).repairs]).toEqual([undefined, 1]);
});

test.each([1, 2])(
  'replica %i of two recovers the WAL records that --repair truncated',
  async (id) => {
    const group = await Group.of([1, 2]);
    for (let i = 0; i < 3; i++) {
      await group.write(20);
      await group.cluster.advance(3500);
    }
    await group.offline([id], () => {
      group.flip(id, 0.2, group.path(id, 'wal', '.log'));
      expect(group.repair(id).lost).toHaveLength(1);
    });
    await expect(group.read(id)).rejects.toThrow();
    await group.cluster.advance(6000);
    await group.expectHealthy([1, 2]);
  },
);

/** Dnode 2 misses a flush, so it needs a snapshot, and the segment that has the rows it missed is damaged on dnode 1. */
async function withFollowerBehind(ids: readonly number[]): Promise<Group> {
  const group = await Group.of(ids);
  const others = ids.filter((id) => id !== 2);
  group.cluster.kill(2);
  await group.cluster.advance(3000);
  // Enough flushes for a compaction, which merges old and new rows into the same blocks.
  for (let flushes = 0; group.segments(1).length > 1 || flushes === 0; flushes++) {
    expect(flushes).toBeLessThan(20);
    await group.write(ROWS / 2);
    await group.flush(others);
    await group.cluster.advance(200);
  }
  group.flip(1, FIRST_BLOCK);
  await expect(group.read(1)).rejects.toMatchObject(CORRUPT);
  return group;
}

test('no snapshot with holes is sent while a possibly intact replica is offline', async () => {
  const group = await withFollowerBehind([1, 2, 3]);
  group.cluster.kill(3);
  await group.cluster.start(2);
  const { version } = await group.stats(2);
  await group.cluster.advance(45_000);
  expect(await group.stats(2)).toMatchObject({ version });
  expect((await group.stats(2)).damaged).toBeUndefined();
  await group.cluster.start(3);
  await group.cluster.advance(8000);
  await group.expectHealthy([1, 2, 3]);
  expect(group.replaced(2)).toEqual([]);
});

test('after --repair, a snapshot no longer waits for a replica that stays offline', async () => {
  const group = await withFollowerBehind([1, 2, 3]);
  group.cluster.kill(3);
  await group.cluster.start(2);
  await group.cluster.advance(8000);
  await group.offline([1], (id) => void group.repair(id));
  await group.cluster.advance(45_000);
  expect((await group.stats(2)).replication.role).toBe('slave');
  await group.cluster.start(3);
  await group.cluster.advance(8000);
  await group.expectHealthy([1, 2, 3]);
});

test("a follower's rows within a hole survive the snapshot that replaces its files", async () => {
  const group = await withFollowerBehind([1, 2]);
  const segments = group.segments(2);
  await group.cluster.start(2);
  await group.cluster.advance(10_000);
  expect(await group.stats(2)).toMatchObject({
    replication: { role: 'slave' },
    damaged: { isBeyondRepair: true },
  });
  await expect(group.read(2)).rejects.toMatchObject(CORRUPT);
  const [kept] = group.replaced(2);
  expect(group.cluster.node(2).fs.list(`${FOLDER}/${kept}/tsdb`)).toEqual([
    ...segments,
    'manifest',
  ]);
  await group.offline([1, 2], (id) => {
    if (id === 1) group.repair(id);
  });
  await group.cluster.advance(40_000);
  const { values } = group;
  const left = [...values.slice(0, ROWS), ...values.slice(values.length / 2)];
  for (const id of [1, 2]) expect(await group.read(id)).toEqual(left);
});

test('deleted rows are not restored from a follower that missed the delete', async () => {
  const group = await withFollowerBehind([1, 2]);
  await group.deleteFirstRow(UIDS[0]!);
  await group.flush([1]);
  await group.cluster.start(2);
  await group.cluster.advance(10_000);
  expect(group.replaced(2)).toHaveLength(1);
  await group.offline([1, 2], (id) => {
    if (id === 1) group.repair(id);
  });
  await group.cluster.advance(40_000);
  const { values } = group;
  for (const id of [1, 2]) expect(await group.read(id)).toEqual(values.slice(values.length / 2));
});

test.each([
  ['a corrupt manifest', (group: Group) => group.flip(1, 0.9, `${FOLDER}/tsdb/manifest`)],
  ['corrupt table metadata', (group: Group) => group.corruptMeta(1)],
  [
    'both',
    (group: Group) => {
      group.flip(1, 0.9, `${FOLDER}/tsdb/manifest`);
      group.corruptMeta(1);
    },
  ],
])(
  'a replica with %s keeps its segments, which heal the bad block of the other',
  async (_, corrupt) => {
    const group = await Group.of([1, 2]);
    await group.deleteFirstRow(UIDS[1]!);
    await group.flush([1, 2]);
    await group.write(3);
    await group.cluster.advance(4000);
    await group.offline([1, 2], (id) => (id === 1 ? corrupt(group) : group.flip(id, FIRST_BLOCK)));
    await group.cluster.advance(15_000);
    await group.read(2).catch((error: unknown) => expect(error).toMatchObject(CORRUPT));
    await group.cluster.advance(5000);
    const values = group.values.toSpliced(ROWS + 3, 1);
    for (const id of [1, 2]) expect(await group.read(id)).toEqual(values);
  },
);

test('a manifest that cannot be rebuilt exactly waits for --repair, and the other replica leads', async () => {
  const group = await Group.of([1, 2]);
  await group.offline([1, 2], (id) => {
    if (id === 1) group.cluster.node(id).fs.unlink(`${FOLDER}/tsdb/manifest`);
    else group.flip(id, FIRST_BLOCK);
  });
  await group.cluster.advance(15_000);
  expect((await group.stats(1)).damaged).toMatchObject({ isBeyondRepair: true });
  expect((await group.cluster.leader(VG)).id).toBe(2);
  await group.offline([1], (id) => void group.repair(id));
  await group.cluster.advance(40_000);
  await group.expectHealthy([1, 2]);
});

test('a missing segment is fetched, and the other segments stay', async () => {
  const group = await Group.of([1, 2]);
  await group.write(ROWS);
  await group.flush([1, 2]);
  const [first, second] = group.segments(1);
  await group.offline([1, 2], (id) =>
    group.cluster.node(id).fs.unlink(`${FOLDER}/tsdb/${id === 1 ? first : second}`),
  );
  await group.cluster.advance(6000);
  await group.expectHealthy([1, 2]);
});

test('two of three replicas with a corrupt config.json open with that of the mnode', async () => {
  const ids = [1, 2, 3];
  const group = await Group.of(ids);
  await group.write(3);
  await group.cluster.advance(500);
  await group.offline([1, 2], (id) => group.flip(id, 0.05, `${FOLDER}/config.json`));
  for (const id of [1, 2]) {
    await expect(group.stats(id)).rejects.toMatchObject(CORRUPT);
    await group.cluster.wait(group.cluster.node(id).client.alter(config(ids)));
  }
  await group.write(3);
  await group.cluster.advance(500);
  await group.expectHealthy(ids);
});

test("a folder with another vgroup's config.json stays quarantined", async () => {
  const group = await Group.of([1]);
  const other = { ...config([1]), vgId: 3 as VgId };
  await group.offline([1], (id) => writeConfigFile(group.cluster.node(id).fs, FOLDER, other));
  const altered = group.cluster.node(1).client.alter(config([1]));
  await expect(group.cluster.wait(altered)).rejects.toMatchObject(CORRUPT);
});

test('two of three replicas whose WAL has a corrupt header keep their records and vote', async () => {
  const group = await Group.of([1, 2, 3]);
  for (let i = 0; i < 2; i++) {
    await group.write(3);
    await group.cluster.advance(3500);
  }
  group.cluster.kill(3);
  await group.offline([1, 2], (id) => group.flip(id, 0, group.path(id, 'wal', '.log')));
  await group.write(3);
  await group.cluster.advance(500);
  await group.expectHealthy([1, 2]);
});

test('the scrub rewrites a state file of which both copies are corrupt', async () => {
  const group = await Group.of([1, 2], 1 << 20);
  for (const share of [0.1, 0.6]) group.flip(1, share, `${FOLDER}/replica`);
  await group.cluster.advance(30_000);
  expect(group.errors).toEqual([expect.stringContaining(`${FOLDER}/replica`)]);
  await group.offline([1], () => {});
  await group.cluster.advance(3000);
  await group.expectHealthy([1, 2]);
});

test('a verification flushes, finds unread damage, and does not reuse an earlier result', async () => {
  const group = await Group.of([1, 2]);
  const { cluster } = group;
  const verify = (restarts: boolean): Promise<VerificationReport> =>
    cluster.wait(cluster.node(2).client.images.verify({ vgId: VG, restarts }));
  await group.write(3);
  await cluster.advance(500);
  expect(await verify(true)).toEqual({ isComplete: false, percent: 0 });
  await cluster.advance(4000);
  expect(await verify(false)).toEqual({ isComplete: true, percent: 100 });
  expect((await group.stats(2)).commits).toBe(2);

  group.flip(2, FIRST_BLOCK);
  group.corruptMeta(2);
  await verify(true);
  await cluster.advance(4000);
  expect(group.errors.join()).toMatch(/corrupt table metadata.*corrupt segment/u);
  expect(await verify(false)).toEqual({ isComplete: true, percent: 100 });
  await group.expectHealthy([1, 2]);
});

test('the reader of an image fails at the end of a damaged file, which is then repaired', async () => {
  const group = await Group.of([1, 2]);
  const { cluster } = group;
  const { images } = cluster.node(1).client;
  const readSegment = async (): Promise<void> => {
    const { pinId, files } = await cluster.wait(images.pin({ vgId: VG, minVersion: 0 }));
    const file = files.findIndex(({ name }) => name.endsWith('.seg'));
    const length = 1000;
    for (let offset = 0; offset < files[file]!.size; offset += length)
      await cluster.wait(images.readFile({ vgId: VG, pinId, file, offset, length }));
  };
  group.flip(1, FIRST_BLOCK);
  await expect(readSegment()).rejects.toMatchObject(CORRUPT);
  await cluster.advance(3000);
  expect((await group.stats(1)).repairs).toBe(1);
  await readSegment();
});
