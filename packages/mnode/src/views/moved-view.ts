import type { SdbRecord, ViewDefinition } from '@tdnode/contracts';
import { renameStored } from '@tdnode/sql';

/** The record of a view whose database `from` comes back as `db`. It reads that copy instead of the original. */
export function movedViewRecord(view: ViewDefinition, from: string, db: string): SdbRecord {
  return { kind: 'putView', db, view: movedView(view, from, db) };
}

/** Returns the view with the database `db` wherever it has `from`. */
export function movedView(view: ViewDefinition, from: string, db: string): ViewDefinition {
  const moved = (name: string): string => (name === from ? db : name);
  // Unqualified names follow `sessionDb`, so their text stays.
  const sql = renameStored(
    { ...view, sessionDb: undefined },
    (name, table) => table ?? moved(name),
  );
  return { ...view, sql, sessionDb: moved(view.sessionDb) };
}
