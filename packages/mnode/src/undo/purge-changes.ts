/** Makes deletes, updates and drops of columns irreversible. */
import type { SdbRecord, Undoable } from '@tdnode/contracts';
import { commit, stateOf, type Context } from '../context.ts';
import { marksRecord } from '../delivery/marks.ts';
import type { DbState } from '../sdb/db-state.ts';
import { removalRecords } from './undoables.ts';

/** Maximum number of changes that a log line names. */
const NAMED = 10;

/** Why something can no longer be brought back. */
export type PurgeReason = 'it was requested' | 'dropGrace has passed' | 'a disk is full';

/** Purges the changes that `choose` returns for each database, and returns their number. */
export async function purgeChanges(
  context: Context,
  reason: PurgeReason | 'the database has too many',
  choose: (changes: readonly Undoable[]) => readonly Undoable[],
): Promise<number> {
  let count = 0;
  for (const db of stateOf(context).dbs.values()) {
    const chosen = db.undoables.size === 0 ? [] : choose([...db.undoables.values()]);
    if (chosen.length === 0) continue;
    // Until a compaction, the earlier values are also in the segment files.
    const compacts = reason === 'it was requested' || reason === 'a disk is full';
    const marks = compacts ? compactionMarks(db, chosen) : [];
    await commit(context, [...removalRecords(context, db, chosen), ...marks]);
    // The others are routine, and as frequent as deletes.
    if (compacts) logPurge(context, db, chosen, reason);
    count += chosen.length;
  }
  return count;
}

function logPurge(
  { logger }: Context,
  db: DbState,
  purged: readonly Undoable[],
  reason: PurgeReason,
): void {
  const ids = purged.slice(0, NAMED).map(({ id }) => id);
  const more = purged.length > NAMED ? ` and ${purged.length - NAMED} more` : '';
  logger[reason === 'a disk is full' ? 'warn' : 'info'](
    'MND',
    `purged change ${ids.join(', ')}${more} of ${db.name}, which can no longer be undone: ${reason}`,
  );
}

function compactionMarks(db: DbState, purged: readonly Undoable[]): SdbRecord[] {
  const inRows = purged.filter(({ effect }) => effect.kind !== 'tags');
  const vgIds = new Set(inRows.flatMap((one) => one.vgIds));
  return db.vgroups
    .filter(({ vgId, marks }) => vgIds.has(vgId) || vgIds.has(marks.parent))
    .map((vgroup) => marksRecord({ db, vgroup }, { needsCompaction: true }));
}
