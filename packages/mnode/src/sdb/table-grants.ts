/** What grants on tables refer to, and how they follow a new name. */
import { rightsOf } from '@tdnode/common';
import type { TableGrant } from '@tdnode/contracts';
import { schemaOfTable, type DbState, type SchemaState } from './db-state.ts';
import type { SdbState } from './state.ts';

/** A supertable, table or view. `created` is in whole ms. */
export type GrantedObject =
  | { readonly kind: 'view'; readonly created: number }
  | {
      /** `schema` is a supertable or a normal table. */
      readonly kind: 'schema' | 'child';
      readonly created: number;
      readonly schema: SchemaState;
    };

/** The object that has this name now. */
export function objectNamed(db: DbState, name: string): GrantedObject | undefined {
  const supertable = db.supertables.get(name);
  if (supertable !== undefined)
    return { kind: 'schema', created: Math.floor(supertable.created), schema: supertable };
  const view = db.views.get(name);
  if (view !== undefined) return { kind: 'view', created: Math.floor(view.created) };
  const ordinal = db.tables.findText(name);
  if (ordinal < 0) return undefined;
  const schema = schemaOfTable(db, ordinal);
  const created = Math.floor(db.tables.created(ordinal));
  return { kind: schema.isStable ? 'child' : 'schema', created, schema };
}

/** The object of a grant. Undefined while it is dropped, even if another has taken its name. */
export function objectOfGrant({ dbs }: SdbState, grant: TableGrant): GrantedObject | undefined {
  const db = dbs.get(grant.db);
  const object = db && objectNamed(db, grant.table);
  return object?.created === grant.created ? object : undefined;
}

/** Whether two grants differ at most in their rights. */
export function coversSameRows(a: TableGrant, b: TableGrant): boolean {
  const isSameObject = a.db === b.db && a.table === b.table && a.created === b.created;
  return isSameObject && a.condition === b.condition && a.tagIds.join() === b.tagIds.join();
}

/** Equal for grants that cover the same rows with the same rights. */
function keyOfGrant(grant: TableGrant): string {
  const { db, table, created, condition, tagIds } = grant;
  return JSON.stringify([db, table, created, condition, tagIds, rightsOf(grant)]);
}

/** Replaces each grant of each user with what `change` returns for it. Grants that become equal are merged. */
export function changeTableGrants(
  { users }: SdbState,
  change: (grant: TableGrant) => TableGrant,
): void {
  for (const user of users.values()) {
    const before = user.tableGrants ?? [];
    const after = before.map(change);
    const kept = new Set(after.filter((grant, at) => grant === before[at]));
    if (kept.size === after.length) continue;
    // A changed grant can equal an unchanged one, when a copy that was restored with grants takes
    // the name of its dropped original.
    const keptKeys = new Set(Array.from(kept, keyOfGrant));
    const tableGrants = after.filter((one) => kept.has(one) || !keptKeys.has(keyOfGrant(one)));
    users.set(user.name, { ...user, tableGrants });
  }
}

/**
 * Makes grants follow objects of `db` that have just been renamed. If a grant's object is no longer
 * under its old name, but is under the name that `renamed` returns, the grant gets that name.
 */
export function followRenamed(
  state: SdbState,
  db: string,
  renamed: (table: string) => Partial<Pick<TableGrant, 'db' | 'table'>>,
): void {
  changeTableGrants(state, (grant) => {
    if (grant.db !== db || objectOfGrant(state, grant) !== undefined) return grant;
    const moved = { ...grant, ...renamed(grant.table) };
    return objectOfGrant(state, moved) === undefined ? grant : moved;
  });
}
