/** What a restore into an existing database does to the pipes that copy into it. */
import { inflowSenderOf, type Copy, type SdbRecord } from '@tdnode/contracts';
import { copySetOf, putCopiesRecords } from '../sdb/copies.ts';
import type { DbState } from '../sdb/db-state.ts';
import { currentNames, uidOfName } from './current-names.ts';

/** A table or supertable of a backup, and what a restore makes of it. */
interface Restored {
  readonly oldUid: number;
  readonly uid: number;
  readonly schemaUid: number;
  readonly name: string;
}

/** Makes the pipes with a chosen prefix connect again and, without their progress, compare all rows. */
export function inflowResetRecords(
  { name: db, feed }: DbState,
  isChosen = (_prefix: string): boolean => true,
): SdbRecord[] {
  return [...feed.inflows]
    .filter(([key]) => isChosen(inflowSenderOf(key).prefix))
    .map(([key, old]) => {
      const inflow = { ...old, run: old.run + 1, progress: new Uint8Array(0) };
      return { kind: 'putInflow', db, key, inflow };
    });
}

/**
 * The records by which tables that are restored from `saved` under their names replace the copies
 * that `db` has lost.
 */
export function restoredCopyRecords(
  db: DbState,
  saved: DbState,
  all: readonly Restored[],
): SdbRecord[] {
  const tables = all.filter(({ oldUid, name }) => uidOfName(saved, name) === oldUid);
  const existing = currentNames(
    db,
    tables.map(({ oldUid: uid, name }) => ({ uid, name })),
  );
  // The uids of another database mean other tables, so its tables are adopted by their names.
  const sets = db.created === saved.created ? [...saved.feed.copies.values()] : [];
  const records = sets.flatMap(({ owner, byUid }) => {
    const current = copySetOf(db.feed.copies, owner).byUid;
    const copies = tables.flatMap(({ oldUid, uid, schemaUid }): Copy[] => {
      const copy = byUid.get(oldUid);
      // One that the pipe itself has dropped becomes the target's own.
      const isLost = !existing.has(oldUid) && current.get(oldUid)?.isDropped === false;
      return copy !== undefined && isLost ? [{ ...copy, uid, schemaUid }] : [];
    });
    return [...putCopiesRecords(db.name, owner, copies)];
  });
  const isConcerned = (prefix: string): boolean =>
    records.some(({ owner }) => owner.prefix === prefix) ||
    tables.some(({ name }) => name.startsWith(prefix));
  return [...records, ...inflowResetRecords(db, isConcerned)];
}
