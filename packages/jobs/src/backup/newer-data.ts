/** What a restore lacks, and where that is. */
import {
  Repository,
  compareBackups,
  databaseId,
  isDamage,
  type DatabaseBackup,
  type WalIndex,
} from '@tdnode/backup-store';
import { errorMessageOf } from '@tdnode/common';
import { MNODE_VGID, stateOf, type Context } from '@tdnode/mnode';
import { ARCHIVE_WAIT_MS } from './backups.ts';
import { withId } from './choose-backup.ts';
import type { RestorePart } from './restore-part.ts';
import { timeText, type RestorePoint } from './restore-point.ts';

/**
 * Returns a remark for each place that has, or may have had, data of the database that is not in
 * the restore point. `beganAt` is the start of the job. Call it before the result becomes visible.
 */
export async function newerData(
  context: Context,
  { store, signal }: Repository,
  { point, sourceIds, isOfVgroup }: RestorePart,
  beganAt: number,
): Promise<string[]> {
  const remarks = earlyEnds(point, sourceIds);
  // What the other vgroups went on to write does not concern a lost one.
  if (!isOfVgroup || remarks.length === 0) remarks.push(...afterThePoint(context, point, beganAt));
  // What is only compared must not count among the unencrypted objects of the restore.
  const repository = new Repository(store, signal);
  const noteDamage = (error: unknown): void => {
    if (!isDamage(error)) throw error;
    remarks.push(`newer data of ${point.db.name} may exist: ${errorMessageOf(error)}`);
  };
  try {
    const all = await repository.databaseBackups(point.db.name, noteDamage);
    const own = all.filter(({ clusterId }) => clusterId === point.backup.clusterId);
    const others = all.filter(({ clusterId }) => clusterId !== point.backup.clusterId);
    const hasSource = ({ vgroups }: DatabaseBackup): boolean =>
      vgroups.some(({ vgId }) => sourceIds.includes(vgId));
    remarks.push(...laterBackup(point, isOfVgroup ? own.filter(hasSource) : own));
    remarks.push(...(await otherClusters(repository, point, others)));
    remarks.push(...(await abandonedWrites(repository, point, own)));
  } catch (error) {
    // The restore does not need the damaged object.
    noteDamage(error);
  }
  return remarks;
}

function earlyEnds(point: RestorePoint, vgIds: readonly number[]): string[] {
  return vgIds.flatMap((vgId) => {
    const end = point.earlyEndOf(vgId);
    if (end === undefined) return [];
    return `the archive of vgroup ${vgId} ends at ${timeText(end)}, so any later writes to it are missing`;
  });
}

/** What followed the restore point in its own archive, or after that archive's end. */
function afterThePoint(context: Context, point: RestorePoint, beganAt: number): string[] {
  const { backup, chain, until, time } = point;
  const { db } = backup;
  if (until === 'latest') return afterTheArchive(context, point, beganAt);
  const remarks: string[] = [];
  if (until !== undefined && time < until)
    remarks.push(`later writes to ${db}, made while that backup was taken, may be missing`);
  const writtenAt = lastArchivedWrite(backup, chain.lastIndex);
  if (writtenAt > (until === undefined ? 0 : time))
    remarks.push(
      `the archive of ${db} has later changes, up to ${timeText(writtenAt)}, which until 'latest' restores`,
    );
  return remarks;
}

function afterTheArchive(
  context: Context,
  { backup, chain, time }: RestorePoint,
  beganAt: number,
): string[] {
  const { clusterId, dbs, dropped } = stateOf(context);
  const { db } = backup;
  const reachesDrop = chain.lastIndex?.isLast === true;
  if (backup.clusterId !== clusterId)
    return reachesDrop ? [] : [`its cluster may have written more to ${db} after that time`];
  // The job has begun with a step of the archive. One with a future time is older, from a wrong clock.
  if (backup.wal !== undefined && time >= beganAt - 1 && time <= context.clock.now()) return [];
  const renamed = [...dbs.values()].find(
    (one) => one.name !== db && databaseId(clusterId, one) === backup.dbId,
  );
  if (renamed !== undefined)
    return [`${db} was renamed, and its later writes are in ${renamed.name}`];
  // An undrop or a restore may have brought it back after the drop that the archive reaches.
  const cameBack =
    dbs.has(db) ||
    [...dropped.values()].some((one) => one.name === db && one.droppedAt > time + ARCHIVE_WAIT_MS);
  if (reachesDrop && !cameBack) return [];
  return [`any later writes to ${db} are not in that backup or its archive`];
}

/** The time of the last record that an archive adds to a backup's snapshots, or 0. */
function lastArchivedWrite({ vgroups }: DatabaseBackup, index: WalIndex | undefined): number {
  if (index === undefined) return 0;
  const saved = new Map(vgroups.map(({ vgId, version }) => [vgId, version]));
  const times = Object.keys(index.positions)
    .map(Number)
    .filter((vgId) => vgId !== MNODE_VGID && index.positions[vgId]! > (saved.get(vgId) ?? 0))
    .map((vgId) => index.proofs?.[vgId]?.time ?? index.through);
  return Math.max(0, ...times);
}

function laterBackup(point: RestorePoint, own: readonly DatabaseBackup[]): string[] {
  const { backup, until, time } = point;
  const newest = own.at(-1);
  if (newest === undefined || compareBackups(newest, backup) <= 0) return [];
  const isInArchive = newest.wal !== undefined && newest.wal.archive === backup.wal?.archive;
  if (until !== undefined && isInArchive && newest.takenAt <= time) return [];
  return [`there is a later backup of ${backup.db}: '${newest.id}'`];
}

/**
 * Two clusters have one database if either has restored it from the other. Whatever the other has
 * written since this copy was created is not in it, however new the restore point is.
 */
async function otherClusters(
  repository: Repository,
  point: RestorePoint,
  others: readonly DatabaseBackup[],
): Promise<string[]> {
  const id = databaseId(point.backup.clusterId, point.db);
  const candidates = others.filter(({ dbId = id }) => dbId === id);
  const remarks: string[] = [];
  for (const newest of new Map(candidates.map((one) => [one.clusterId, one])).values()) {
    if ((await withId(repository, newest)).dbId !== id) continue;
    const archivedAt = lastArchivedWrite(newest, await repository.lastIndex(newest));
    const writtenAt = Math.max(newest.takenAt, archivedAt);
    if (writtenAt > point.db.created)
      remarks.push(
        `another cluster has continued ${newest.db} until ${timeText(writtenAt)}, and this restore lacks its later writes: ${clauseFor(newest)}`,
      );
  }
  return remarks;
}

/** Earlier backups have what the database has since lost in a takeover, a repair or `drop vgroup`. */
async function abandonedWrites(
  repository: Repository,
  { backup, db }: RestorePoint,
  own: readonly DatabaseBackup[],
): Promise<string[]> {
  const history = own.filter(
    (one) => db.created <= one.takenAt && compareBackups(one, backup) <= 0,
  );
  const replaced = new Set(db.vgroups.map(({ marks }) => marks.replaces));
  const remarks: string[] = [];
  for (const [at, next] of history.slice(1).entries()) {
    const earlier = history[at]!;
    // One archive is one unbroken history.
    if (earlier.wal !== undefined && earlier.wal.archive === next.wal?.archive) continue;
    const index = await repository.lastIndex(earlier);
    const reached = (vgId: number): number =>
      index?.positions[vgId] ?? versionIn(earlier, vgId) ?? 0;
    if (
      next.followsRewind === true ||
      next.vgroups.some(({ vgId, version }) => version < reached(vgId))
    )
      remarks.push(
        `this restore lacks what a takeover, a repair or a file copy took from ${db.name} before ${timeText(next.takenAt)}: ${clauseFor(earlier)}`,
      );
    for (const vgId of Object.keys(index?.reach?.behind ?? {}).map(Number))
      if (versionIn(next, vgId) === undefined && !replaced.has(vgId))
        remarks.push(
          `the tables of the dropped vgroup ${vgId} may be missing: ${clauseFor(earlier)}`,
        );
  }
  return remarks;
}

function versionIn({ vgroups }: DatabaseBackup, vgId: number): number | undefined {
  return vgroups.find((vgroup) => vgroup.vgId === vgId)?.version;
}

/** Tells the user how to get all that a backup and its archive have. */
export function clauseFor({ id }: DatabaseBackup): string {
  return `restore with from '${id}' until 'latest'`;
}
