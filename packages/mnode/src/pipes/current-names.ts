/** Finds tables by uid, for which the catalog has no index. */
import { exactText } from '@tdnode/common';
import type { DbState } from '../sdb/db-state.ts';

const REMEMBERED_MAX = 100_000;

/** What searches have found, since each takes a pass over all tables. */
const remembered = new WeakMap<DbState, Map<number, string>>();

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
  const known = remembered.get(db) ?? new Map<number, string>();
  const names = new Map<number, string>();
  const unknown = new Set<number>();
  for (const { uid, name: likely } of tables) {
    const guesses = [likely, db.schemaByUid.get(uid)?.name, known.get(uid)];
    const name = guesses.find((guess) => guess !== undefined && uidOfName(db, guess) === uid);
    if (name !== undefined) names.set(uid, name);
    else if (!db.dropped.has(uid)) unknown.add(uid);
  }
  if (unknown.size === 0) return names;
  if (known.size > REMEMBERED_MAX) known.clear();
  remembered.set(db, known);
  db.tables.forEach((bytes, ordinal) => {
    const uid = db.tables.uid(ordinal);
    if (!unknown.has(uid)) return;
    const name = exactText(bytes);
    names.set(uid, name);
    known.set(uid, name);
  });
  return names;
}
