/**
 * Warns when a statement lets a user reach rows that the user's grant with a tag condition leaves
 * out.
 *
 * For example, a user may read `meters` only where `site = 1`. A further grant on all of `meters`
 * makes that condition void, because grants add up. A grant on a view of `meters` *bypasses* it,
 * because the view reads with its owner's rights.
 */
import { ALL_DATABASES, RIGHTS, allows, grantedRights, mayAccess, tableKey } from '@tdnode/common';
import type { TableGrant, UserState } from '@tdnode/contracts';
import { printTableName, type RightsClause } from '@tdnode/sql';
import { conditionText } from '../catalog/table-grants.ts';
import { tableMeta } from '../catalog/tables.ts';
import { stateOf, type Context } from '../context.ts';
import type { SdbState } from '../sdb/state.ts';
import { objectOfGrant } from '../sdb/table-grants.ts';
import { outlineStored } from '../stored/stored-graph.ts';
import { realUsers } from './logins.ts';
import { RowOrigins, type ObjectName } from './row-origins.ts';

/**
 * A grant (`wide`) on a view or on the results of a continuous query, through which a user can read
 * rows that the condition of another grant (`byTag`) leaves out.
 */
interface Bypass {
  readonly user: string;
  readonly byTag: TableGrant;
  readonly wide: TableGrant;
  readonly isView: boolean;
}

/**
 * The warning for a grant that the user has just got. That may be either the grant with the tag
 * condition or the wider one.
 */
export async function wideningWarning(
  context: Context,
  user: UserState,
  clause: RightsClause,
): Promise<string | undefined> {
  if (!hasGrantByTag(user)) return undefined;
  const lifted = liftedConditionWarning(stateOf(context), user, clause);
  if (lifted !== undefined || !clause.rights.includes('read')) return lifted;
  await outlineStored(context);
  const state = stateOf(context);
  const isGranted = ({ db, table }: TableGrant): boolean =>
    db === clause.db && table === clause.table;
  const bypasses = bypassesOf(state, user.name, new RowOrigins(state));
  return bypassWarning(bypasses.filter(({ byTag, wide }) => isGranted(byTag) || isGranted(wide)));
}

/**
 * The warning for a view that has just been stored. A user may already have a grant on this view,
 * or on another view that reads it.
 */
export async function newViewWarning(
  context: Context,
  view: ObjectName,
): Promise<string | undefined> {
  const users = realUsers(stateOf(context)).filter(hasGrantByTag);
  if (users.length === 0) return undefined;
  await outlineStored(context);
  const state = stateOf(context);
  const origins = new RowOrigins(state);
  const isThroughView = ({ byTag, wide }: Bypass): boolean =>
    origins.of(nameOf(wide)).has(tableKey(view.db, view.name)) &&
    origins.of(view).has(tableKey(byTag.db, byTag.table));
  const bypasses = users.flatMap(({ name }) => bypassesOf(state, name, origins));
  return bypassWarning(bypasses.filter(isThroughView));
}

function hasGrantByTag({ tableGrants = [] }: UserState): boolean {
  return tableGrants.some(({ condition }) => condition !== '');
}

/**
 * Warns if the new grant adds tables to those of a grant with a condition. The new grant may be on
 * the same supertable, on its database, or on one of its child tables.
 */
function liftedConditionWarning(
  state: SdbState,
  { name: user, tableGrants = [] }: UserState,
  clause: RightsClause,
): string | undefined {
  for (const grant of tableGrants) {
    if (grant.condition === '' || objectOfGrant(state, grant) === undefined) continue;
    const added = addedTables(state, grant, clause);
    const right = RIGHTS.find(
      (one) => allows(grant, one) && allows(grantedRights(clause.rights), one),
    );
    if (added !== undefined && right !== undefined)
      return `grants add up, so ${user} now has ${right} on ${added}, not only where ${grant.condition}: see show privileges for ${user}`;
  }
  return undefined;
}

/** Describes the tables of a grant's supertable that the clause covers, unless it is that grant itself. */
function addedTables(state: SdbState, grant: TableGrant, clause: RightsClause): string | undefined {
  const { db, table = grant.table, condition } = clause;
  if (db !== ALL_DATABASES && db !== grant.db) return undefined;
  const name = printTableName({ db: grant.db, name: table });
  if (table !== grant.table) {
    const isChild = tableMeta(state.dbs.get(grant.db)!, table)?.stableName === grant.table;
    return isChild && condition === undefined ? `${name} whatever its tags` : undefined;
  }
  if (condition === undefined) return `all of ${name}`;
  const text = conditionText(clause);
  return grant.condition === text ? undefined : `${name} also where ${text}`;
}

function bypassesOf(state: SdbState, user: string, origins: RowOrigins): Bypass[] {
  const grants = (state.users.get(user)?.tableGrants ?? []).filter(({ read }) => read);
  const limits = grants.filter((grant) => isLimiting(state, user, grant, grants));
  return grants.flatMap((wide) => {
    const object = objectOfGrant(state, wide);
    // A grant on one child table selects rows on purpose, as a condition does, so it is no bypass.
    if (object === undefined || object.kind === 'child' || wide.condition !== '') return [];
    const tables = origins.of(nameOf(wide));
    const passed = limits.filter(({ db, table }) => tables.has(tableKey(db, table)));
    return passed.map((byTag) => ({ user, byTag, wide, isView: object.kind === 'view' }));
  });
}

/** Whether a grant has a condition, and none of the user's other rights to read makes that void. */
function isLimiting(
  state: SdbState,
  user: string,
  grant: TableGrant,
  all: readonly TableGrant[],
): boolean {
  const { db, table } = grant;
  return (
    objectOfGrant(state, grant) !== undefined &&
    !mayAccess(state.users.get(user)!, { db, right: 'read' }) &&
    !all.some((one) => one.db === db && one.table === table && one.condition === '')
  );
}

/** Describes the first, and counts the others. */
function bypassWarning(bypasses: readonly Bypass[]): string | undefined {
  if (bypasses.length === 0) return undefined;
  const { user, byTag, wide, isView } = bypasses[0]!;
  const [source, granted] = [byTag, wide].map((grant) => printTableName(nameOf(grant)));
  const limit = `${user} may read ${source} only where ${byTag.condition}`;
  const advice = isView
    ? `that does not apply within view ${granted}, which has its owner's rights: unless its select is safe for ${user}, replace it with sql security invoker`
    : `all of ${granted}, which is computed from it: unless that is meant, revoke it and grant it with a condition`;
  const others = new Set(bypasses.map((one) => one.wide)).size - 1;
  return `${limit}, but ${advice}${others > 0 ? `; more grants like this: ${others}` : ''}`;
}

function nameOf({ db, table }: TableGrant): ObjectName {
  return { db, name: table };
}
