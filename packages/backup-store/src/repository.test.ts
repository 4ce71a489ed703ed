import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ChainChecker } from './chain.ts';
import { FolderStore } from './folder-store.ts';
import type { DatabaseBackup } from './manifest.ts';
import { targetError } from './object-store.ts';
import { Repository } from './repository.ts';
import { verifyBackup } from './verify.ts';

const FILE = 'files/d/ours/data';
const chunkKey = (seq: number) => `wal/d/x/00000000000${seq}-2-${seq}-${seq}.wal`;
const indexKey = (seq: number) => `wal/d/x/00000000000${seq}-1.json`;

function open() {
  const folder = fs.mkdtempSync(`${tmpdir()}/tdnode-repository-`);
  onTestFinished(() => fs.rmSync(folder, { recursive: true, force: true }));
  const store = new FolderStore(folder);
  const repository = new Repository(store, new AbortController().signal);
  const put = (key: string) => repository.putBytes(key, Buffer.from('data'));
  return { folder, store, repository, put };
}

/** A backup at the time 100 and version 1. Step `n` has version `n` and reaches to `100 * n`. */
async function withArchive() {
  const site = open();
  const { repository, put } = site;
  const backup = {
    db: 'd',
    clusterId: 'ours',
    takenAt: 100,
    catalog: await put('files/d/ours/catalog'),
    vgroups: [{ vgId: 2, version: 1, files: [{ objects: [await put(FILE)] }] }],
    wal: { archive: 'x', seq: 2 },
  } as unknown as DatabaseBackup;
  for (const seq of [1, 2, 3, 4]) {
    const chunks = [{ ...(await put(chunkKey(seq))), vgId: 2, from: seq, to: seq }];
    const index = { seq, through: 100 * seq, chunks, positions: { 2: seq } };
    await repository.putIndex('d', 'x', 1, index);
  }
  return { ...site, backup };
}

test('a chain ends with its last index, and needs no step from before its backup', async () => {
  const { store, repository, put, backup } = await withArchive();
  await store.remove([chunkKey(1)]);
  await put(chunkKey(5));
  expect(await new ChainChecker(repository).check(backup)).toMatchObject({
    indexKeys: [2, 3, 4].map(indexKey),
    end: 399,
    gaps: [],
  });
  expect((await verifyBackup(repository, backup, () => {})).damaged.size).toBe(0);
});

test.each([
  ['missing', FILE, 2, -Infinity],
  ['short', FILE, 2, -Infinity],
  ['rejected', FILE, 2, -Infinity],
  ['missing', 'files/d/ours/catalog', 1, -Infinity],
  ['missing', chunkKey(2), 2, 100],
  ['missing', chunkKey(3), 2, 199],
  ['missing', chunkKey(4), 2, 299],
  ['rejected', chunkKey(3), 2, 199],
  ['missing', indexKey(3), 1, 199],
  ['rejected', indexKey(3), 1, 199],
  ['short', indexKey(4), 1, 299],
])('a %s object %s is a gap of vgroup %i after %d', async (fault, key, vgId, after) => {
  const { folder, repository, backup } = await withArchive();
  if (fault === 'missing') fs.rmSync(`${folder}/${key}`);
  if (fault === 'short') fs.truncateSync(`${folder}/${key}`, 2);
  const rejected = new Set(fault === 'rejected' ? [key] : []);
  const { gaps } = await new ChainChecker(repository, rejected).check(backup);
  expect(gaps).toContainEqual(expect.objectContaining({ vgId, after }));
  expect(gaps[0]!.after).toBe(after);
});

test('a verification names each changed object, but blames none for a failing target', async () => {
  const { folder, store, repository, backup } = await withArchive();
  for (const key of [FILE, chunkKey(2)]) fs.writeFileSync(`${folder}/${key}`, 'date');
  const index = `${folder}/${indexKey(4)}`;
  fs.writeFileSync(index, fs.readFileSync(index, 'utf8').replace('"through":4', '"through":5'));
  const { damaged } = await verifyBackup(repository, backup, () => {});
  expect([...damaged.keys()]).toEqual([FILE, chunkKey(2), indexKey(4)]);
  const failure = targetError('read', FILE, 'timeout');
  vi.spyOn(store, 'get').mockRejectedValue(failure);
  await expect(verifyBackup(repository, backup, () => {})).rejects.toBe(failure);
  await expect(new ChainChecker(repository).check(backup)).rejects.toBe(failure);
});

test("a timeline replaces earlier ones, but no later one and no other cluster's", async () => {
  const { store, repository } = open();
  const write = (clusterId: string, writtenAt: number) =>
    repository.putTimeline({ clusterId, writtenAt, lifetimes: [] });
  await write('other', 5);
  for (const time of [10, 30]) await write('ours', time);
  expect(await store.list('timelines/')).toHaveLength(2);
  await write('ours', 20);
  expect(await repository.timeline('ours')).toMatchObject({ writtenAt: 30 });
  expect(await repository.timeline('other')).toMatchObject({ writtenAt: 5 });
});

test('a key that leaves its folder is neither read nor marked', async () => {
  const { store, repository, put } = open();
  const key = `files/../${FILE}`;
  await expect(repository.readAll({ ...(await put(FILE)), key })).rejects.toMatchObject({
    detail: expect.stringContaining('has an invalid name'),
  });
  await repository.markDamaged(`../${FILE}`);
  expect(await store.list('')).toEqual([{ key: FILE, size: 4 }]);
});

test('a failed write leaves the old object, which only its owner can read', async () => {
  const { folder, store, put } = open();
  await put('a/b');
  function* failing() {
    yield Buffer.from('new');
    throw new Error('the source failed');
  }
  await expect(store.put('a/b', 9, failing())).rejects.toThrow('the source failed');
  expect(fs.readdirSync(`${folder}/a`)).toEqual(['b']);
  expect(fs.readFileSync(`${folder}/a/b`, 'utf8')).toBe('data');
  expect(fs.statSync(`${folder}/a/b`).mode & 0o077).toBe(0);
});

test('a listing removes only unfinished objects that are over an hour old', async () => {
  const { folder, store } = open();
  const minutes = { old: 600, 'old.unfinished': 70, 'recent.unfinished': 50 };
  for (const [name, age] of Object.entries(minutes)) {
    const time = new Date(Date.now() - age * 60_000);
    fs.writeFileSync(`${folder}/${name}`, '');
    fs.utimesSync(`${folder}/${name}`, time, time);
  }
  expect(await store.list('')).toEqual([{ key: 'old', size: 0 }]);
  expect(fs.readdirSync(folder).toSorted()).toEqual(['old', 'recent.unfinished']);
});

test('a folder that is not mounted is neither created nor taken for empty', async () => {
  const { folder, store, put } = open();
  fs.rmdirSync(folder);
  const refusal = { detail: expect.stringContaining('its folder does not exist') };
  await expect(put(FILE)).rejects.toMatchObject(refusal);
  await expect(store.list('files/')).rejects.toMatchObject(refusal);
  expect(fs.existsSync(folder)).toBe(false);
});
