/**
 * Removes the backups that are not needed to restore to any time since a cutoff, and the objects
 * that only they use.
 */
import type { DatabaseBackup, ObjectRef } from './manifest.ts';
import { clusterTag, type Repository } from './repository.ts';

/** Which cluster's backups to prune, and how far back a restore must reach. */
export interface Pruning {
  readonly clusterId: string;
  readonly cutoff: number;
  /**
   * Whether to keep a file that no backup names, because the next one can use it. Those of the
   * expired backups are removed regardless.
   */
  readonly isWanted?: (key: string) => boolean;
}

/**
 * Prunes one cluster's backups of a database, and its expired cluster backups. No backup of that
 * database may be running. Manifests go first, so a crash leaves only unused objects. Returns the
 * number of backups removed; a damaged manifest stops it.
 */
export async function pruneBackups(
  repository: Repository,
  db: string,
  { clusterId, cutoff, isWanted }: Pruning,
): Promise<number> {
  const { store, signal } = repository;
  const isOwn = (backup: { readonly clusterId: string }): boolean => backup.clusterId === clusterId;
  const clusters = (await repository.clusterBackups()).filter(isOwn);
  const oldClusters = expired(clusters, cutoff);
  for (const old of oldClusters) await store.remove([repository.keyOf(old), old.users.key], signal);
  const inUse = new Set(clusters.filter((one) => !oldClusters.includes(one)).map(({ id }) => id));
  const backups = (await repository.databaseBackups(db)).filter(isOwn);
  const old = expired(backups, cutoff).filter(({ id }) => !inUse.has(id));
  const manifests = old.map((backup) => repository.keyOf(backup));
  await store.remove(manifests, signal);
  const kept = backups.filter((backup) => !old.includes(backup));
  const expiredKeys = new Set(old.flatMap((backup) => objectsOf(backup).map(({ key }) => key)));
  const unused = (await unusedObjects(repository, db, clusterId, kept)).filter(
    (key) => expiredKeys.has(key) || !key.startsWith('files/') || isWanted?.(key) !== true,
  );
  await store.remove(unused, signal);
  const damaged = await repository.damagedKeys();
  await repository.unmarkDamaged(unused.filter((key) => damaged.has(key)));
  return old.length;
}

/**
 * Returns the backups before the last one taken by the cutoff. A restore to the cutoff starts from
 * that one.
 */
function expired<T extends { readonly takenAt: number }>(backups: T[], cutoff: number): T[] {
  const start = backups.findLastIndex(({ takenAt }) => takenAt <= cutoff);
  // That one may be recent, with the time of a clock that was behind.
  return backups.slice(0, Math.max(0, start)).filter(({ takenAt }) => takenAt <= cutoff);
}

async function unusedObjects(
  repository: Repository,
  db: string,
  clusterId: string,
  kept: readonly DatabaseBackup[],
): Promise<string[]> {
  const { store, signal } = repository;
  const used = new Set(kept.flatMap((backup) => objectsOf(backup).map(({ key }) => key)));
  const files = await store.list(repository.filesPrefix(db, clusterId), signal);
  const unused = files.map(({ key }) => key).filter((key) => !used.has(key));
  const prefix = repository.walPrefix(db);
  for (const { key } of await store.list(prefix, signal)) {
    const archive = key.slice(prefix.length).split('/')[0]!;
    const continues = ({ wal }: DatabaseBackup): boolean =>
      wal?.archive === archive && key >= repository.stepPrefix(db, archive, wal.seq);
    if (archive.endsWith(`-${clusterTag(clusterId)}`) && !kept.some(continues)) unused.push(key);
  }
  return unused;
}

/** The catalog and the files of a backup. */
export function objectsOf({ catalog, vgroups }: DatabaseBackup): ObjectRef[] {
  return [catalog, ...vgroups.flatMap(({ files }) => files.flatMap(({ objects }) => objects))];
}
