import { NO_SOURCE_ID, type Copy, type SdbRecord } from '@tdnode/contracts';
import { putCopiesRecords } from '../sdb/copies.ts';
import type { DbState } from '../sdb/db-state.ts';
import { currentNames, uidOfName } from './current-names.ts';

/** A table or supertable of a backup, and what a restore makes of it. */
interface Restored {
  readonly oldUid: number;
  readonly uid: number;
  readonly schemaUid: number;
  readonly name: string;
}

/**
 * The records by which tables that are restored from `saved` take the place of the copies that a
 * user has dropped from `db`. They have no source id, so their pipes compare them first.
 */
export function restoredCopyRecords(
  db: DbState,
  saved: DbState,
  tables: readonly Restored[],
): SdbRecord[] {
  // The uids of another database mean other tables.
  if (db.created !== saved.created || db.feed.copies.size === 0) return [];
  const existing = currentNames(
    db,
    tables.map(({ oldUid: uid, name }) => ({ uid, name })),
  );
  const replacements = tables.filter(
    ({ oldUid, name }) => !existing.has(oldUid) && uidOfName(saved, name) === oldUid,
  );
  return [...db.feed.copies.values()].flatMap(({ owner, byUid }) => {
    const copies = replacements.flatMap(({ oldUid, uid, schemaUid }): Copy[] => {
      const copy = byUid.get(oldUid);
      if (copy === undefined || copy.isDropped) return [];
      return [{ ...copy, uid, schemaUid, sourceId: NO_SOURCE_ID }];
    });
    return [...putCopiesRecords(db.name, owner, copies)];
  });
}
