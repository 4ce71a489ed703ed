import { printName } from '@tdnode/sql';
import type { BackupAge, BackupTargetState } from '../job-service.ts';
import type { Verdict } from './risk.ts';
import { spanText } from './span-text.ts';

const DAY_SECONDS = 86_400;
/** A backup is old after this many intervals of the schedule, or days if those are longer. */
const OLD_INTERVALS = 2;

/** What the mnode leader knows of a database's backups. */
export interface BackupFacts {
  readonly db: string;
  readonly target: BackupTargetState;
  /** Undefined if it has no backup. */
  readonly age: BackupAge | undefined;
  /** `backupInterval`; 0 without a schedule. */
  readonly intervalMs: number;
}

/** Judges a database's newest backup by its age. Its files are not read. Pure. */
export function backupVerdict({ db, target, age, intervalMs }: BackupFacts): Verdict {
  const remedy = `backup database ${printName(db)}`;
  if (target === 'unread')
    return { status: 'unknown', detail: 'the backup target has not been read; see show backups' };
  if (target === 'unset') {
    const needs = 'backupTarget in the taos.cfg of each dnode with an mnode, and their restart';
    return { status: 'no_backup', detail: 'the mnode leader has no backupTarget', remedy, needs };
  }

  const schedule = intervalMs === 0 ? '; none is scheduled (backupInterval)' : '';
  if (age === undefined)
    return { status: 'no_backup', detail: `the target has no backup of it${schedule}`, remedy };

  const { backupSeconds: seconds, restoreSeconds } = age;
  const archive =
    restoreSeconds < seconds ? `, and its archived WAL ends ${spanText(restoreSeconds)} ago` : '';
  const detail = `its newest backup is ${spanText(seconds)} old${archive}${schedule}`;
  const isOld = seconds > OLD_INTERVALS * Math.max(DAY_SECONDS, intervalMs / 1000);
  if (isOld) return { status: 'old_backup', seconds, detail, remedy };
  return { status: 'ok', seconds, detail };
}
