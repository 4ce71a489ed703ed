/** `show backups` and `verify backup`. */
import {
  ChainChecker,
  isDamage,
  objectsOf,
  verifyBackup,
  type DatabaseBackup,
  type Repository,
  type WalIndex,
} from '@tdnode/backup-store';
import { ErrorCode, TaosError, invalidOperation, errorMessageOf } from '@tdnode/common';
import type { AdminResult } from '@tdnode/contracts';
import { bigint, int, rowsResult, text, time, type Cell } from '@tdnode/mnode';
import type { Job } from '../jobs.ts';
import { RestorePoint, timeText } from './restore-point.ts';
import { unencryptedWarning } from './unencrypted.ts';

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
  text('db_id', 32),
];

function sizeOf(backup: DatabaseBackup): number {
  return objectsOf(backup).reduce((sum, { size }) => sum + size, 0);
}

/** The status of a backup without gaps. */
function statusOf(lastIndex: WalIndex | undefined): string {
  if (lastIndex?.reach === undefined) return 'complete';
  const { time: reached, behind } = lastIndex.reach;
  return `the archive of vgroup ${Object.keys(behind).join(', ')} ends early; any others reach ${timeText(reached - 1)}`;
}

/** One row per database backup, oldest first, and one per unreadable manifest. */
export async function showBackups(repository: Repository): Promise<AdminResult> {
  const damaged: Cell[][] = [];
  const note = (error: unknown): void =>
    void damaged.push(['', '', '', 0, 0, 0, 0, 0, 0, errorMessageOf(error), '']);
  const ofClusters = new Set((await repository.clusterBackups(note)).map(({ id }) => id));
  const checker = new ChainChecker(repository, await repository.damagedKeys());
  const rows: Cell[][] = [];
  for (const backup of await repository.databaseBackups(undefined, note)) {
    const { id, db, dbId = '', takenAt, tables, vgroups, sentBytes } = backup;
    const {
      end,
      lastIndex,
      gaps: [gap],
    } = await checker.check(backup);
    const scope = ofClusters.has(id)
      ? 'cluster'
      : backup.isForArchive === true
        ? 'archive'
        : 'database';
    const until = Math.max(0, gap?.after ?? end);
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
      gap?.message ?? statusOf(lastIndex),
      dbId,
    ]);
  }
  return rowsResult(COLUMNS, [...rows, ...damaged]);
}

/**
 * Verifies the backups with an id, or the newest of each cluster's databases. Throws an error that
 * names what is damaged.
 */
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
  const newest = new Map(all.map((backup) => [`${backup.clusterId} ${backup.db}`, backup]));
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
    problems.push(...(await problemsOf(repository, backup, onRead)));
  }
  const ofChosen = clusters.filter((one) => chosen.some((backup) => backup.id === one.id));
  for (const cluster of ofChosen)
    await repository
      .readAll(cluster.users)
      .catch((error: unknown) => problems.push(errorMessageOf(error)));
  if (problems.length === 0)
    return [
      `${chosen.length} backups are sound; ${job.doneBytes} bytes read`,
      ...unencryptedWarning(repository, [...chosen, ...ofChosen]),
    ].join('; ');
  const more = problems.length > NAMED ? `; and ${problems.length - NAMED} more` : '';
  throw new TaosError(ErrorCode.COM_FILE_CORRUPTED, undefined, {
    detail: `${problems.slice(0, NAMED).join('; ')}${more}`,
  });
}

/**
 * Reads a backup and its archive, and checks that a restore would find all that it needs. Rejected
 * objects are marked in the target, so that the next backup replaces them.
 */
async function problemsOf(
  repository: Repository,
  backup: DatabaseBackup,
  onRead: (bytes: number) => void,
): Promise<string[]> {
  const { sound, damaged } = await verifyBackup(repository, backup, onRead);
  const problems = [...damaged.values()];
  const marked = await repository.damagedKeys();
  try {
    for (const key of damaged.keys()) if (!marked.has(key)) await repository.markDamaged(key);
    await repository.unmarkDamaged([...marked].filter((key) => sound.has(key)));
  } catch (error) {
    problems.push(`the result is not recorded in the target: ${errorMessageOf(error)}`);
  }
  if (problems.length > 0) return problems;
  try {
    const chain = await new ChainChecker(repository).check(backup);
    if (chain.gaps.length > 0) return chain.gaps.map(({ message }) => message);
    const point = await RestorePoint.read(repository, { backup, chain }, chain.end);
    for (const { vgId, tables } of point.db.vgroups) if (tables > 0) point.sourceOf(vgId);
    return [];
  } catch (error) {
    if (
      !isDamage(error) &&
      !(error instanceof TaosError && error.code === ErrorCode.TSC_INVALID_OPERATION)
    )
      throw error;
    return [errorMessageOf(error)];
  }
}
