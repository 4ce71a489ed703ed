/** Finds the names of tables by their uids. */
import { exactText } from '@tdnode/common';
import type { DbState } from '../sdb/db-state.ts';

/** The uid of a table or supertable, if there is one of this name. */
export function uidOfName({ supertables, tables }: DbState, name: string): number | undefined {
  const ordinal = tables.findText(name);
  return ordinal < 0 ? supertables.get(name)?.uid : tables.uid(ordinal);
}

/** Returns the names of those tables that exist, by uid. Each is given with its likely name. */
export function currentNames(
  db: DbState,
  tables: readonly { readonly uid: number; readonly name: string }[],
): Map<number, string> {
  const names = new Map<number, string>();
  const unknown = new Set<number>();
  for (const { uid, name: likely } of tables) {
    const guesses = [likely, db.schemaByUid.get(uid)?.name];
    const name = guesses.find((guess) => guess !== undefined && uidOfName(db, guess) === uid);
    if (name !== undefined) names.set(uid, name);
    else if (!db.dropped.has(uid)) unknown.add(uid);
  }
  if (unknown.size === 0) return names;
  db.tables.locate(Float64Array.from(unknown).sort(), (ordinal) =>
    names.set(db.tables.uid(ordinal), exactText(db.tables.name(ordinal))),
  );
  return names;
}
