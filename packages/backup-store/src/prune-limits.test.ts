/** What pruning must leave: the bounds in time, cluster backups, archives and unnamed files. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, onTestFinished, test, vi } from 'vitest';
import { FolderStore } from './folder-store.ts';
import type { DatabaseBackup, ObjectRef } from './manifest.ts';
import { pruneBackups, type Pruning } from './prune.ts';
import { Repository, backupId } from './repository.ts';

const ARCHIVE = backupId(1, 'ours');

function openTarget() {
  const folder = mkdtempSync(`${tmpdir()}/tdnode-prune-`);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const repository = new Repository(new FolderStore(folder), new AbortController().signal);
  const put = (key: string): Promise<ObjectRef> => repository.putBytes(key, Buffer.from(key));
  const file = (name: string): Promise<ObjectRef> => put(`files/d/ours/${name}`);
  const keys = async (prefix: string): Promise<string[]> =>
    (await repository.store.list(prefix, repository.signal)).map(({ key }) =>
      key.slice(prefix.length),
    );
  const backUp = async (takenAt: number, more: Partial<DatabaseBackup> = {}): Promise<void> =>
    repository.putManifest({
      id: backupId(takenAt, 'ours'),
      db: 'd',
      clusterId: 'ours',
      takenAt,
      tables: 0,
      sentBytes: 0,
      catalog: await file(`at${takenAt}`),
      catalogVersion: 1,
      vgroups: [],
      ...more,
    });
  const backUpCluster = async (takenAt: number, clusterId = 'ours'): Promise<void> => {
    const id = backupId(takenAt, clusterId);
    const users = await put(`clusters/${id}.users`);
    await repository.putManifest({ id, clusterId, takenAt, databases: ['d'], users });
  };
  const prune = (cutoff: number, more: Partial<Pruning> = {}): Promise<number> =>
    pruneBackups(repository, 'd', { clusterId: 'ours', cutoff, ...more });
  const times = async (): Promise<number[]> =>
    (await repository.databaseBackups('d')).map(({ takenAt }) => takenAt);
  return { repository, put, file, keys, backUp, backUpCluster, prune, times };
}

test.each([
  [9, [10, 20, 30]],
  [19, [10, 20, 30]],
  [20, [20, 30]],
  [29, [20, 30]],
  [30, [30]],
  [1e12, [30]],
])('a cutoff at %i leaves %j', async (cutoff, left) => {
  const { backUp, prune, times, keys } = openTarget();
  for (const time of [10, 20, 30]) await backUp(time);
  expect(await prune(cutoff)).toBe(3 - left.length);
  expect(await times()).toEqual(left);
  expect(await keys('files/d/ours/')).toEqual(left.map((time) => `at${time}`));
});

test('a cluster backup that stays keeps its users and its backup of the database', async () => {
  const { backUp, backUpCluster, prune, times, keys } = openTarget();
  for (const time of [10, 20, 30, 40]) await backUp(time);
  for (const time of [10, 20]) await backUpCluster(time);
  for (const time of [5, 45]) await backUpCluster(time, 'theirs');
  await prune(50);
  expect(await times()).toEqual([20, 40]);
  const ids = [backupId(5, 'theirs'), backupId(20, 'ours'), backupId(45, 'theirs')];
  expect(await keys('clusters/')).toEqual(ids.flatMap((id) => [`${id}.json`, `${id}.users`]));
});

test('every piece of every file of a kept backup stays', async () => {
  const { backUp, file, prune, keys } = openTarget();
  const stored = async (name: string) => ({
    name,
    size: 0,
    crc: 0,
    objects: [await file(`${name}0`), await file(`${name}1`)],
  });
  const vgroup = async (vgId: number, ...names: string[]) => ({
    vgId,
    dnodeId: 1,
    version: 1,
    files: await Promise.all(names.map(stored)),
  });
  await backUp(10, { vgroups: [await vgroup(2, 'b', 'x')] });
  await backUp(20, { vgroups: [await vgroup(2, 'b', 'c'), await vgroup(3, 'd')] });
  await prune(20);
  expect(await keys('files/d/ours/')).toEqual(['at20', 'b0', 'b1', 'c0', 'c1', 'd0', 'd1']);
});

test.each([
  [15, [2, 3, 9, 10, 11]],
  [20, [9, 10, 11]],
  [30, [11]],
])('with a cutoff at %i, the steps %j of the archive stay', async (cutoff, left) => {
  const { repository, put, backUp, prune, keys } = openTarget();
  const step = (seq: number): string[] =>
    ['-1.json', '-2-5-6.wal'].map((end) => repository.stepPrefix('d', ARCHIVE, seq) + end);
  for (const key of [1, 2, 3, 9, 10, 11].flatMap(step)) await put(key);
  await backUp(10, { wal: { archive: ARCHIVE, seq: 2 } });
  await backUp(20, { wal: { archive: ARCHIVE, seq: 9 } });
  await backUp(30, { wal: { archive: ARCHIVE, seq: 11 } });
  await prune(cutoff);
  expect((await keys('wal/')).map((key) => `wal/${key}`)).toEqual(left.flatMap(step));
});

test("archives without a backup go, except another cluster's or database's", async () => {
  const { repository, put, backUp, prune, keys } = openTarget();
  const index = (db: string, archive: string) => `${repository.stepPrefix(db, archive, 0)}-1.json`;
  const kept = [index('d', ARCHIVE), index('d', backupId(3, 'theirs')), index('d2', ARCHIVE)];
  for (const key of [...kept, index('d', backupId(0, 'ours')), index('d', backupId(2, 'ours'))])
    await put(key);
  await backUp(20, { wal: { archive: ARCHIVE, seq: 0 } });
  await prune(20);
  expect((await keys('wal/')).map((key) => `wal/${key}`)).toEqual(kept);
});

test('a file that no backup names stays only if it is wanted and of no expired backup', async () => {
  const { repository, put, file, backUp, prune, keys } = openTarget();
  for (const time of [10, 20]) await backUp(time);
  for (const name of ['uploaded', 'stale']) await file(name);
  await put(`${repository.stepPrefix('d', ARCHIVE, 0)}-1.json`);
  await prune(20, { isWanted: (key) => !key.endsWith('stale') });
  expect(await keys('files/d/ours/')).toEqual(['at20', 'uploaded']);
  expect(await keys('wal/')).toEqual([]);
  await prune(20);
  expect(await keys('files/d/ours/')).toEqual(['at20']);
});

test('a rejected file keeps its mark for as long as it stays', async () => {
  const { repository, backUp, prune } = openTarget();
  for (const time of [10, 20]) {
    await backUp(time);
    await repository.markDamaged(`files/d/ours/at${time}`);
  }
  await prune(20);
  expect([...(await repository.damagedKeys())]).toEqual(['files/d/ours/at20']);
});

test.each(['databases/d/', 'clusters/'])('a damaged manifest in %s stops it', async (prefix) => {
  const { put, file, backUp, prune, keys } = openTarget();
  for (const time of [10, 20]) await backUp(time);
  await file('at30');
  await put(`${prefix}${backupId(30, 'ours')}.json`);
  const before = await keys('');
  await expect(prune(100)).rejects.toMatchObject({ detail: expect.stringContaining('not JSON') });
  expect(await keys('')).toEqual(before);
});

test('a backup whose manifest cannot be removed keeps its files', async () => {
  const { repository, backUp, prune, keys } = openTarget();
  for (const time of [10, 20]) await backUp(time);
  const { store } = repository;
  const remove = store.remove.bind(store);
  vi.spyOn(store, 'remove').mockImplementation((all, signal) =>
    all.some((key) => key.startsWith('databases/'))
      ? Promise.reject(new Error('read-only'))
      : remove(all, signal),
  );
  await expect(prune(20)).rejects.toThrow('read-only');
  expect(await keys('files/d/ours/')).toEqual(['at10', 'at20']);
});
