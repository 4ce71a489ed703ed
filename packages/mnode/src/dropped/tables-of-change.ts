/** Finds the tables that a `drop tables` has dropped, and makes the records that bring them back. */
import { TABLE_NAME_MAX, assert, invalidOperation } from '@tdnode/common';
import type { Dropped, SdbRecord, Undoable } from '@tdnode/contracts';
import { nameTaken } from '../catalog/tables.ts';
import type { Context } from '../context.ts';
import { undropRemovalRecords } from '../pipes/removals.ts';
import type { DbState } from '../sdb/db-state.ts';
import type { Undropped } from '../sdb/dropped.ts';

/** Limits the tables per commit, since a commit is applied without yielding. */
const UNDROPS_PER_STEP = 500;

/** The next tables of a change that can return. The other fields are complete only if there are none. */
export interface NextTables {
  readonly entries: readonly Dropped[];
  /** The number of tables that can never return. */
  readonly lost: number;
  /** A table that has to wait for the undrop of its supertable. */
  readonly orphan: Dropped | undefined;
}

/** Throws if the change is no longer listed. */
export function requireChange({ undoables }: DbState, id: number): Undoable {
  const change = undoables.get(id);
  if (change !== undefined) return change;
  throw invalidOperation('no such change', `change ${id} was undone or purged meanwhile`);
}

/** A table that the change has dropped, unless it or its vgroup or supertable has gone since. */
export function returnable(db: DbState, change: Undoable, uid: number): Dropped | undefined {
  const entry = db.dropped.get(uid);
  if (entry?.undoId !== change.id || !db.schemaByUid.has(entry.stableUid)) return undefined;
  return db.vgroups.some(({ vgId }) => vgId === entry.vgIds[0]) ? entry : undefined;
}

/** Finds the tables for one step of an undo. */
export function nextTables(db: DbState, { id, effect }: Undoable): NextTables {
  assert(effect.kind === 'tables', 'only the change of drop tables is undone here');
  const vgIds = new Set(db.vgroups.map(({ vgId }) => vgId));
  const entries: Dropped[] = [];
  let lost = effect.purged;
  let orphan: Dropped | undefined;
  for (const entry of db.dropped.values({ accepts: ({ undoId }) => undoId === id })) {
    if (!vgIds.has(entry.vgIds[0]!)) lost++;
    else if (!db.schemaByUid.has(entry.stableUid)) orphan = entry;
    else if (entries.push(entry) === UNDROPS_PER_STEP) break;
  }
  return { entries, lost, orphan };
}

/** Gives each table its old name or, if another table has taken that, one with a suffix. The same commit frees the names `freed`. */
export function withFreeNames(
  db: DbState,
  { id }: Undoable,
  entries: readonly Dropped[],
  freed: ReadonlySet<string> = new Set(),
): Undropped[] {
  const given = new Set<string>();
  const isTaken = (name: string): boolean =>
    given.has(name) || (nameTaken(db, name) && !freed.has(name));
  return entries.map((entry) => {
    let { name } = entry;
    for (let suffix = id; isTaken(name); suffix++) {
      name = `${entry.name}_${suffix}`;
      if (Buffer.byteLength(name) > TABLE_NAME_MAX) name = `t${entry.id}_${suffix}`;
    }
    given.add(name);
    return { entry, name };
  });
}

/** The records that undrop tables, and tell the pipes. */
export function undropRecords(
  context: Context,
  db: DbState,
  undrops: readonly Undropped[],
): SdbRecord[] {
  const records = undrops.map(({ entry, name }): SdbRecord => ({
    kind: 'undrop',
    db: db.name,
    id: entry.id,
    name,
  }));
  return [...records, ...undropRemovalRecords(context, db, undrops)];
}
