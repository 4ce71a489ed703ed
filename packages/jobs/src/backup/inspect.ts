/** `show backups` and `verify backup`. */
import { objectsOf, verifyBackup, type DatabaseBackup, type Repository } from '@tdnode/backup';
import { ErrorCode, TaosError, invalidOperation, errorMessageOf } from '@tdnode/common';
import type { AdminResult } from '@tdnode/contracts';
import { bigint, int, rowsResult, text, time, type Cell } from '@tdnode/mnode';
import type { Job } from '../jobs.ts';

/** Maximum number of damaged objects that an error names. */
const NAMED = 10;

const COLUMNS = [
  text('id', 32),
  text('db_name', 64),
  text('scope', 8),
  time('taken_time'),
  time('restorable_until'),
  int('tables'),
  int('vgroups'),
  bigint('bytes'),
  bigint('sent_bytes'),
  text('status', 512),
];

function sizeOf(backup: DatabaseBackup): number {
  return objectsOf(backup).reduce((sum, { size }) => sum + size, 0);
}

/** One row per database backup, oldest first, and one per unreadable manifest. */
export async function showBackups(repository: Repository): Promise<AdminResult> {
  const damaged: Cell[][] = [];
  const note = (error: unknown): void =>
    void damaged.push(['', '', '', 0, 0, 0, 0, 0, 0, errorMessageOf(error)]);
  const ofClusters = new Set((await repository.clusterBackups(note)).map(({ id }) => id));
  /** The end time of each archive. */
  const ends = new Map<string, number>();
  const rows: Cell[][] = [];
  for (const backup of await repository.databaseBackups(undefined, note)) {
    const { id, db, takenAt, tables, vgroups, sentBytes, wal } = backup;
    const archive = `${db}/${wal?.archive}`;
    if (!ends.has(archive))
      ends.set(archive, (await repository.lastIndex(backup).catch(note))?.through ?? 0);
    const scope = ofClusters.has(id)
      ? 'cluster'
      : backup.isForArchive === true
        ? 'archive'
        : 'database';
    const until = Math.max(takenAt, ends.get(archive)! - 1);
    rows.push([
      id,
      db,
      scope,
      takenAt,
      until,
      tables,
      vgroups.length,
      sizeOf(backup),
      sentBytes,
      'complete',
    ]);
  }
  return rowsResult(COLUMNS, [...rows, ...damaged]);
}

/** Verifies the backups with an id, or the newest of each database. Throws an error that names what is damaged. */
export async function verifyBackups(
  repository: Repository,
  job: Job,
  id: string | undefined,
): Promise<string> {
  const unreadable: string[] = [];
  const note = (error: unknown): void => void unreadable.push(errorMessageOf(error));
  const all = await repository.databaseBackups(undefined, note);
  const clusters = await repository.clusterBackups(note);
  const problems = unreadable.filter((problem) => id === undefined || problem.includes(id));
  const newest = new Map(all.map((backup) => [backup.db, backup]));
  const chosen = id === undefined ? [...newest.values()] : all.filter((one) => one.id === id);
  if (chosen.length === 0 && problems.length === 0)
    throw invalidOperation(
      'no such backup',
      `the target has no backup${id ? ` ${id}` : ''}; see show backups`,
    );
  job.totalBytes = chosen.reduce((sum, backup) => sum + sizeOf(backup), 0);
  const onRead = (bytes: number): void => {
    job.doneBytes += bytes;
    job.totalBytes = Math.max(job.totalBytes, job.doneBytes);
  };
  for (const backup of chosen) {
    job.message = `verifying backup ${backup.id} of ${backup.db}`;
    problems.push(...(await verifyBackup(repository, backup, onRead)));
  }
  for (const cluster of clusters.filter((one) => chosen.some((backup) => backup.id === one.id)))
    await repository
      .readAll(cluster.users)
      .catch((error: unknown) => problems.push(errorMessageOf(error)));
  if (problems.length === 0)
    return `${chosen.length} backups are sound; ${job.doneBytes} bytes read`;
  const more = problems.length > NAMED ? `; and ${problems.length - NAMED} more` : '';
  throw new TaosError(ErrorCode.COM_FILE_CORRUPTED, undefined, {
    detail: `${problems.slice(0, NAMED).join('; ')}${more}`,
  });
}
