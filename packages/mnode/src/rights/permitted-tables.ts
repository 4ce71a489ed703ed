/**
 * Applies `TableRights` to the tables that a request names. Only vnodes store tag values, so they
 * test the conditions on tags.
 */
import type { Column, NeededRight, TagValue, VgId } from '@tdnode/common';
import {
  NO_TAG_HASH,
  type Condition,
  type LookedUp,
  type TableMeta,
  type TableUser,
} from '@tdnode/contracts';
import { filterOfTable } from '@tdnode/query';
import { tableMeta } from '../catalog/tables.ts';
import { unavailabilityOf } from '../cluster/view.ts';
import { stateOf, type Context } from '../context.ts';
import type { DbState, VgroupState } from '../sdb/db-state.ts';
import { TableRights, requireSomeTable, type Scope } from './table-rights.ts';

/** The tables that a vnode tests in one step. */
const TABLES_PER_CALL = 4096;

/** A stored child table, and the values of tags that it is about to get. */
export interface TestedTable {
  readonly uid: number;
  readonly vgId: number;
  readonly newTags?: readonly { readonly colId: number; readonly value: TagValue }[];
}

/** Whether a scope has a child table with this name and these tags, in the order of `columns`. */
export function hasNewTable(
  scope: Scope,
  columns: readonly Column[],
  { name, tags }: { readonly name: string; readonly tags: readonly TagValue[] },
): boolean {
  if (typeof scope === 'boolean') return scope;
  const tag = (colId: number): TagValue =>
    tags[columns.findIndex((one) => one.colId === colId)] ?? null;
  return filterOfTable(scope, { uid: 0, tid: 0, name, tag }) === true;
}

/** The uids of those tables of one schema that are in its scope. Throws if a vgroup cannot tell. */
export async function tablesInScope(
  context: Context,
  db: DbState,
  scope: Scope,
  tables: readonly TestedTable[],
): Promise<Set<number>> {
  if (typeof scope === 'boolean') return new Set(scope ? tables.map(({ uid }) => uid) : []);
  const asked = db.vgroups.map(async (vgroup) => {
    const own = tables.filter(({ vgId }) => vgId === vgroup.vgId);
    return own.length === 0 ? [] : matchIn(context, { db, vgroup }, scope, own);
  });
  return new Set((await Promise.all(asked)).flat());
}

async function matchIn(
  context: Context,
  place: { readonly db: DbState; readonly vgroup: VgroupState },
  condition: Condition,
  tables: readonly TestedTable[],
): Promise<number[]> {
  await awaitVgroup(context, place);
  const vgId = place.vgroup.vgId as VgId;
  const uids: number[] = [];
  for (let from = 0; from < tables.length; from += TABLES_PER_CALL) {
    const some = tables
      .slice(from, from + TABLES_PER_CALL)
      .map(({ uid, newTags = [] }) => ({ uid, newTags }));
    const hashes = await context.vnodes.matchTables({ vgId, condition, tables: some });
    for (const [at, { uid }] of some.entries()) if (hashes[at] !== NO_TAG_HASH) uids.push(uid);
  }
  return uids;
}

/** Waits until a vgroup has the tables of all earlier statements. Throws if it is unavailable. */
export async function awaitVgroup(
  { cluster, sender }: Context,
  place: { readonly db: DbState; readonly vgroup: VgroupState },
): Promise<void> {
  const outage = cluster.isAwaitingReports ? undefined : unavailabilityOf(cluster, place);
  if (outage !== undefined) throw outage;
  const [reason] = sender.mayLackChanges(place.vgroup) ? await sender.catchUp([place.vgroup]) : [];
  if (reason !== undefined) throw reason;
}

/**
 * Returns each table, or undefined in its place if the rights do not hold on it. If the grants
 * cover only some tables of its schema, the table gets their condition as `permitted`. The rights
 * hold on a supertable if a grant could cover one of its child tables.
 */
export async function permittedTables(
  context: Context,
  tableRights: TableRights,
  rights: readonly NeededRight[],
  tables: readonly (TableMeta | undefined)[],
): Promise<(TableMeta | undefined)[]> {
  const { db } = tableRights;
  const bySchema = new Map<number, TableMeta[]>();
  for (const table of tables)
    if (table !== undefined && bySchema.get(table.schemaUid)?.push(table) === undefined)
      bySchema.set(table.schemaUid, [table]);
  const permitted = new Map<number, TableMeta>();
  for (const [schemaUid, own] of bySchema) {
    // It may have been dropped since the lookup.
    const schema = db.schemaByUid.get(schemaUid);
    const scope = schema !== undefined && tableRights.scopeOf(schema, ...rights);
    if (scope === false) continue;
    const children = own.filter(({ kind }) => kind === 'child');
    const uids =
      children.length > 0 ? await tablesInScope(context, db, scope, children) : undefined;
    for (const table of own)
      if (table.kind !== 'child' || uids!.has(table.uid))
        permitted.set(table.uid, scope === true ? table : { ...table, permitted: scope });
  }
  return tables.map((table) => table && permitted.get(table.uid));
}

/**
 * Like `permittedTables`, but throws MND_NO_RIGHTS for a table on which only another right holds.
 * A table without any right is as if it did not exist, so that no error reveals it.
 */
export async function usableTables(
  context: Context,
  tableRights: TableRights,
  rights: readonly NeededRight[],
  tables: readonly (TableMeta | undefined)[],
): Promise<(TableMeta | undefined)[]> {
  const permitted = await permittedTables(context, tableRights, rights, tables);
  const others = tables.filter((table, at) => table !== undefined && permitted[at] === undefined);
  if (others.length === 0 || isForLists(rights)) return permitted;
  const [known] = (await permittedTables(context, tableRights, ['any'], others)).filter(Boolean);
  if (known === undefined) return permitted;
  for (const right of rights) {
    const [usable] = await permittedTables(context, tableRights, [right], [known]);
    if (usable === undefined) throw tableRights.refusal(known.name, right);
  }
  return permitted;
}

/** Whether the rights are those of a listing, which omits forbidden tables instead of failing. */
function isForLists(rights: readonly NeededRight[]): boolean {
  return rights.every((right) => right === 'any' || right === 'tags');
}

/** Limits the result of `MnodeService.lookUp` to a `TableUser`. */
export async function lookedUpFor(
  context: Context,
  name: string,
  { logins, rights }: TableUser,
  lookedUp: LookedUp | undefined,
): Promise<LookedUp | undefined> {
  for (const login of logins) requireSomeTable(context, login, name, rights);
  const db = stateOf(context).dbs.get(name);
  if (db === undefined || lookedUp === undefined) return undefined;
  const { database, tables, views: all = [] } = lookedUp;
  const tableRights = new TableRights(stateOf(context), db, logins);
  const views = all.filter((view) => rights.every((right) => tableRights.hasView(view, right)));
  const viewReaders = views.map((view) => tableRights.readersOf(view));
  const usable = await usableTables(context, tableRights, rights, tables);
  // During that check, an undo may have replaced a table with the dropped one of the same name. If
  // a table was rejected and its name now has another uid, check that table instead.
  for (const [at, table] of tables.entries()) {
    const current = table !== undefined && usable[at] === undefined && tableMeta(db, table.name);
    if (current && current.uid !== table.uid)
      [usable[at]] = await usableTables(context, tableRights, rights, [current]);
  }
  const found = { database, tables: usable };
  return views.length === 0 ? found : { ...found, views, viewReaders };
}
