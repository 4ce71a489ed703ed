/** Makes deletes, updates and drops of columns irreversible. */
import type { SdbRecord, Undoable } from '@tdnode/contracts';
import { commit, stateOf, type Context } from '../context.ts';
import { marksRecord } from '../delivery/marks.ts';
import type { DbState } from '../sdb/db-state.ts';
import { droppedColumnOf } from '../sdb/kept-columns.ts';
import { removalRecords } from './undoables.ts';

/** Maximum number of changes that a log line names. */
const NAMED = 10;

/** Why something can no longer be brought back. A `shortage` names the disks and their limits. */
export type PurgeReason =
  | 'it was requested'
  | 'dropGrace has passed'
  | { readonly shortage: string };

/** Logs what was purged. Only a shortage is a warning, since nobody has asked for it. */
export function logPurge({ logger }: Context, what: string, reason: PurgeReason): void {
  if (typeof reason === 'string') logger.info('MND', `purged ${what}: ${reason}`);
  else logger.warn('MND', `purged ${what}: ${reason.shortage}`);
}

/** Purges the changes that `choose` returns for each database, and returns their number. */
export async function purgeChanges(
  context: Context,
  reason: PurgeReason | 'the database has too many',
  choose: (changes: readonly Undoable[], db: DbState) => readonly Undoable[],
): Promise<number> {
  let count = 0;
  for (const db of stateOf(context).dbs.values()) {
    const chosen = db.undoables.size === 0 ? [] : choose([...db.undoables.values()], db);
    if (chosen.length === 0) continue;
    const isUrgent = reason === 'it was requested' || typeof reason !== 'string';
    // A purged column always needs a requested compaction, because vnodes do not look for those.
    // They compact deleted rows by themselves, so those get one only if the purge is urgent.
    const inFiles = chosen.filter(
      (one) => droppedColumnOf(one) !== undefined || (isUrgent && one.effect.kind === 'rows'),
    );
    const marks = compactionMarks(db, inFiles);
    await commit(context, [...removalRecords(context, db, chosen), ...marks]);
    // Routine purges are not logged, since they are as frequent as deletes.
    if (isUrgent) logPurge(context, changesText(db, chosen), reason);
    count += chosen.length;
  }
  return count;
}

function changesText(db: DbState, purged: readonly Undoable[]): string {
  const ids = purged.slice(0, NAMED).map(({ id }) => id);
  const more = purged.length > NAMED ? ` and ${purged.length - NAMED} more` : '';
  return `change ${ids.join(', ')}${more} of ${db.name}, which can no longer be undone`;
}

/** Adds the vgroups to which splits and restores have copied the rows of `sources`. */
export function withDescendants(db: DbState, sources: readonly number[]): Set<number> {
  const vgIds = new Set(sources);
  // The loop also visits the ids that it adds.
  for (const source of vgIds)
    for (const { vgId, marks } of db.vgroups)
      if (marks.parent === source || marks.replaces === source) vgIds.add(vgId);
  return vgIds;
}

function compactionMarks(db: DbState, purged: readonly Undoable[]): SdbRecord[] {
  const sources = purged.flatMap((one) => one.vgIds);
  const vgIds = withDescendants(db, sources);
  return db.vgroups
    .filter(({ vgId }) => vgIds.has(vgId))
    .map((vgroup) => marksRecord({ db, vgroup }, { needsCompaction: true }));
}
