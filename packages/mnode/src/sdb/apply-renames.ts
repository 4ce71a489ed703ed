/** Applies renames. Objects keep their identity, so work that holds one sees its new name. */
import { assert } from '@tdnode/common';
import type { RecordOf } from '@tdnode/contracts';
import { moveGrants } from './apply-users.ts';
import { append } from './change-queue.ts';
import { schemaOfTable, vgroupOf, type DbState } from './db-state.ts';
import type { SdbState } from './state.ts';
import { followRenamed } from './table-grants.ts';

/** Applies `renameDb`. */
export function applyRenameDb(state: SdbState, { name, newName }: RecordOf<'renameDb'>): void {
  renameEntry(state.dbs, name, newName);
  moveGrants(state, name, newName);
}

/** Applies `renameTable`. */
export function applyRenameTable(
  db: DbState,
  { name, newName }: RecordOf<'renameTable'>,
  state: SdbState,
): void {
  renameTable(db, name, newName);
  followRenamed(state, db.name, (table) => (table === name ? { table: newName } : {}));
}

/** Also queues the change for the vgroups that have the name. */
function renameTable(db: DbState, name: string, newName: string): void {
  const supertable = db.supertables.get(name);
  if (supertable !== undefined) {
    renameEntry(db.supertables, name, newName);
    append(db.vgroups, [{ kind: 'rename', uid: supertable.uid, name: newName }]);
    return;
  }
  const ordinal = db.tables.rename(name, newName);
  const schema = schemaOfTable(db, ordinal);
  if (!schema.isStable) schema.name = newName;
  const vgroup = vgroupOf(db, db.tables.vgId(ordinal));
  append([vgroup], [{ kind: 'rename', uid: db.tables.uid(ordinal), name: newName }]);
}

/** The map stays in order of creation, which is also its order after a restart. */
function renameEntry(byName: Map<string, { name: string }>, name: string, newName: string): void {
  const renamed = byName.get(name);
  assert(renamed !== undefined && !byName.has(newName), `${name} must exist, and ${newName} not`);
  renamed.name = newName;
  const entries = [...byName.values()];
  byName.clear();
  for (const entry of entries) byName.set(entry.name, entry);
}
