/** Chooses the backup that a restore starts from, or refuses if there are several candidates. */
import {
  ChainChecker,
  Repository,
  databaseId,
  type ClusterBackup,
  type DatabaseBackup,
} from '@tdnode/backup-store';
import { ErrorCode, TaosError, invalidOperation } from '@tdnode/common';
import { MONITOR_DATABASE, decodeBatch } from '@tdnode/mnode';
import { outOfReach, timeText, type Until } from './restore-point.ts';

/** The most candidates that an error lists. */
const LISTED = 8;

/** Which state to restore. */
export interface Wanted {
  /** If undefined, the newest backup that fits `until`. */
  readonly backupId: string | undefined;
  readonly until: Until;
  /** If set, only this cluster's backups are considered, and of them the newest. */
  readonly sourceId?: string;
}

/** Chooses the backup of a database for the cluster `ownId`. Throws if none fits, or several. */
export async function chooseBackup(
  repository: Repository,
  db: string,
  { backupId, until, sourceId }: Wanted,
  ownId: string,
): Promise<DatabaseBackup> {
  const damaged: unknown[] = [];
  const all = await repository.databaseBackups(db, (error) => damaged.push(error));
  const named = all.filter(
    ({ id, clusterId }) => (backupId ?? id) === id && (sourceId ?? clusterId) === clusterId,
  );
  // Without an id, the damaged backup may be the intended one.
  if (damaged.length > 0 && (backupId === undefined || named.length === 0)) throw damaged[0];
  if (named.length === 0)
    throw new TaosError(ErrorCode.MND_INVALID_DB, undefined, {
      detail: `the target has no backup ${backupId === undefined ? '' : `${backupId} `}of database ${db}; see show backups`,
    });
  const fitting = fittingTime(named, until);
  if (fitting.length === 0)
    throw outOfReach(db, `its earliest backup was taken at ${timeText(named[0]!.takenAt)}`);
  // At any one time, a cluster has only one database of a name.
  const isNewestMeant = typeof until === 'number' || sourceId !== undefined;
  const newest = newestBy(
    fitting,
    ({ clusterId, dbId = '' }) => clusterId + (isNewestMeant ? '' : dbId),
  );
  if (newest.length === 1) return newest[0]!;
  const identified = await Promise.all(newest.map((backup) => withId(repository, backup)));
  const own = new Set(
    identified.filter(({ clusterId }) => clusterId === ownId).map(({ dbId }) => dbId),
  );
  // Another cluster's database with the id of an own one is its source or its copy.
  const candidates = newestBy(identified, ({ clusterId, dbId }) => clusterId + dbId).filter(
    ({ clusterId, dbId }) => clusterId === ownId || !own.has(dbId),
  );
  if (candidates.length === 1) return candidates[0]!;
  throw ambiguous(db, candidates, ownId, ({ tables, dbId }) => `${tables} tables, db_id ${dbId}`);
}

/** Chooses a backup of a cluster. Throws if none fits, or if several clusters have one with data. */
export async function chooseClusterBackup(
  repository: Repository,
  { backupId, until }: Wanted,
  ownId: string,
): Promise<ClusterBackup> {
  const fitting = (await repository.clusterBackups()).filter(
    ({ id, takenAt }) => (backupId ?? id) === id && (typeof until !== 'number' || takenAt <= until),
  );
  const newest = newestBy(fitting, ({ clusterId }) => clusterId);
  // A new cluster backs itself up before anyone can restore into it.
  const backups = await repository.databaseBackups(undefined, () => undefined); // A restore reports the damaged ones that it needs.
  const withData = newest.filter(({ clusterId }) =>
    backups.some((one) => one.clusterId === clusterId && one.db !== MONITOR_DATABASE),
  );
  const others = newest.filter(({ clusterId }) => clusterId !== ownId);
  const candidates = [withData, others, newest].find(({ length }) => length > 0);
  if (candidates === undefined)
    throw invalidOperation(
      'restore failed',
      'the target has no such backup of a cluster; see show backups',
    );
  if (candidates.length === 1) return candidates[0]!;
  throw ambiguous(
    'a cluster',
    candidates,
    ownId,
    ({ databases }) => `${databases.length} databases`,
  );
}

/**
 * Chooses the newest backup of the cluster `ownId` that has one of these vgroups, as a snapshot or
 * in its archive. Its database may have had another name. Throws if there is none.
 */
export async function chooseVgroupBackup(
  { store, signal }: Repository,
  vgIds: readonly number[],
  { backupId, until }: Wanted,
  ownId: string,
): Promise<DatabaseBackup> {
  // The indexes of other backups must not count among the unencrypted objects of the restore.
  const repository = new Repository(store, signal);
  // The result names the damaged manifests of the database. Those of others do not matter.
  const all = await repository.databaseBackups(undefined, () => undefined);
  const own = all.filter(({ id, clusterId }) => clusterId === ownId && (backupId ?? id) === id);
  const searched = new Set<string>();
  for (const backup of fittingTime(own, until).toReversed()) {
    if (backup.vgroups.some(({ vgId }) => vgIds.includes(vgId))) return backup;
    const archive = `${backup.db} ${backup.wal?.archive}`;
    if (searched.has(archive)) continue;
    const { lastIndex } = await new ChainChecker(repository).check(backup);
    if (vgIds.some((vgId) => lastIndex?.positions[vgId] !== undefined)) return backup;
    if (lastIndex !== undefined) searched.add(archive);
  }
  const which = backupId === undefined ? '' : ` ${backupId}`;
  const when = typeof until === 'number' ? ` by ${timeText(until)}` : '';
  throw new TaosError(ErrorCode.MND_VGROUP_NOT_EXIST, undefined, {
    detail: `this cluster has taken no backup${which} with vgroup ${vgIds[0]}${when}; see show backups`,
  });
}

function fittingTime(backups: readonly DatabaseBackup[], until: Until): readonly DatabaseBackup[] {
  if (until !== undefined)
    return backups.filter(({ takenAt }) => until === 'latest' || takenAt <= until);
  // Restoring a table triggers a backup for the archive, which must not become the source of the
  // next table's restore.
  const requested = backups.filter(({ isForArchive }) => isForArchive !== true);
  return requested.length > 0 ? requested : backups;
}

/** The newest backup of each group. Both lists are oldest first. */
function newestBy<T>(backups: readonly T[], groupOf: (backup: T) => string): T[] {
  const newest = new Set(new Map(backups.map((one) => [groupOf(one), one])).values());
  return backups.filter((one) => newest.has(one));
}

/** A manifest of release 0.2.0 has no database id, but its catalog gives it. */
export async function withId(
  repository: Repository,
  backup: DatabaseBackup,
): Promise<DatabaseBackup> {
  if (backup.dbId !== undefined) return backup;
  const definition = decodeBatch(await repository.readAll(backup.catalog)).find(
    (record) => record.kind === 'putDb',
  );
  return { ...backup, dbId: databaseId(backup.clusterId, definition!) };
}

function ambiguous<T extends DatabaseBackup | ClusterBackup>(
  what: string,
  candidates: readonly T[],
  ownId: string,
  sizeOf: (backup: T) => string,
): TaosError {
  const listed = candidates
    .slice(-LISTED)
    .map(
      (one) =>
        `from '${one.id}' (${sizeOf(one)}, ${one.clusterId === ownId ? 'this' : 'another'} cluster)`,
    );
  return invalidOperation(
    'several backups fit',
    `the target has backups of ${what} from ${candidates.length} sources; choose one with: ${listed.join(' or ')}`,
  );
}
