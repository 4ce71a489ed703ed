import type { SdbRecord, TableMeta } from '@tdnode/contracts';
import type { Context } from '../context.ts';
import { purgeNoteRecords } from '../pipes/pipe-notes.ts';
import type { DbState } from '../sdb/db-state.ts';

/**
 * Returns the record for a reversible drop of a table or supertable or, without `table`, of the
 * database. Returns undefined if `dropGrace` is 0, which makes drops irreversible.
 */
export function softDropRecord(
  context: Context,
  db: string,
  table?: { readonly name: string; readonly uid: number },
): SdbRecord | undefined {
  const { config, clock, sdb } = context;
  if (config.dropGraceMs === 0) return undefined;
  const { name = '', uid: id = sdb.version + 1 } = table ?? {};
  return { kind: 'softDrop', db, id, name, droppedAt: clock.now() };
}

/**
 * With `dropGrace` 0 a drop is a purge. Returns its notes for the pipes of `db`, and ignores other
 * databases' tables.
 */
export function finalDropNotes(
  context: Context,
  db: DbState,
  tables: readonly TableMeta[],
): SdbRecord[] {
  if (context.config.dropGraceMs > 0) return [];
  const droppedAt = context.clock.now();
  const purges = tables
    .filter((table) => table.db === db.name)
    .map(({ name, stableName = name }) => ({ schema: stableName, droppedAt }));
  return purgeNoteRecords(db, purges);
}
