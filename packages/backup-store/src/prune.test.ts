import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, onTestFinished, test } from 'vitest';
import { FolderStore } from './folder-store.ts';
import { pruneBackups } from './prune.ts';
import { Repository, backupId } from './repository.ts';
import { verifyBackup } from './verify.ts';

function newRepository(): Repository {
  const folder = mkdtempSync(`${tmpdir()}/tdnode-prune-`);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return new Repository(new FolderStore(folder), new AbortController().signal);
}

/** A backup whose only object is its catalog. */
async function backUp(
  repository: Repository,
  db: string,
  clusterId: string,
  takenAt: number,
  content: string,
): Promise<void> {
  const catalog = await repository.putBytes(
    repository.filesPrefix(db, clusterId) + content,
    Buffer.from(content),
  );
  const id = backupId(takenAt, clusterId);
  await repository.putManifest({
    id,
    db,
    clusterId,
    takenAt,
    tables: 0,
    sentBytes: 0,
    catalog,
    catalogVersion: 1,
    vgroups: [],
  });
}

test('the last backup before the cutoff stays, with the objects that it shares', async () => {
  const repository = newRepository();
  for (const [takenAt, content] of [
    [10, 'old'],
    [20, 'shared'],
    [30, 'shared'],
    [40, 'new'],
  ] as const)
    await backUp(repository, 'd', 'ours', takenAt, content);
  expect(await pruneBackups(repository, 'd', { clusterId: 'ours', cutoff: 35 })).toBe(2);
  const kept = await repository.databaseBackups('d');
  expect(kept.map(({ takenAt }) => takenAt)).toEqual([30, 40]);
  const files = await repository.store.list('files/', repository.signal);
  expect(files.map(({ key }) => key)).toEqual(['files/d/ours/new', 'files/d/ours/shared']);
  expect(await pruneBackups(repository, 'd', { clusterId: 'ours', cutoff: 1000 })).toBe(1);
});

test("other clusters' and other databases' backups are not touched", async () => {
  const repository = newRepository();
  const owners = [
    ['d', 'ours'],
    ['d', 'theirs'],
    ['d2', 'ours'],
    ['../温度', 'ours'],
  ] as const;
  for (const [db, clusterId] of owners)
    for (const takenAt of [10, 20])
      await backUp(repository, db, clusterId, takenAt, `at${takenAt}`);
  await pruneBackups(repository, 'd', { clusterId: 'ours', cutoff: 100 });
  const kept = await repository.databaseBackups();
  expect(kept).toHaveLength(7);
  for (const backup of kept)
    expect((await verifyBackup(repository, backup, () => {})).damaged.size).toBe(0);
});
