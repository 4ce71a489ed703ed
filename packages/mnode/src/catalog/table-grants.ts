/** The part of `grant` and `revoke` for a supertable, table or view. */
import {
  TaosError,
  allows,
  grantedRights,
  invalidOperation,
  isStateTableName,
  mayAccess,
  rightsOf,
  withRights,
  withoutRights,
} from '@tdnode/common';
import { checkStoredLength, type TableGrant, type UserState } from '@tdnode/contracts';
import { asLiterals, printExpression, printTableName, type RightsClause } from '@tdnode/sql';
import { noSuchTable, stateOf, type Context } from '../context.ts';
import { conditionOfGrant, tagIdsOf } from '../rights/grant-conditions.ts';
import type { SdbState } from '../sdb/state.ts';
import { objectNamed, objectOfGrant, type GrantedObject } from '../sdb/table-grants.ts';
import { dbByName } from './databases.ts';

type TableClause = RightsClause & { readonly table: string };

/** The user's grants on tables, with this one. Throws TaosError if it does not fit its object. */
export function withTableGrant(
  context: Context,
  { name: user, tableGrants = [] }: UserState,
  clause: TableClause,
): TableGrant[] {
  const { table, rights } = clause;
  const db = dbByName(context, clause.db);
  const object = objectNamed(db, table);
  if (object === undefined) throw noSuchTable(nameOf(clause));
  checkObject(object, clause);
  const { created } = object;
  const condition = conditionText(clause);
  checkStoredLength(condition);
  // A dump has one line for each grant.
  if (/[\r\n]/u.test(condition)) throw refused('a string in its condition has a line break');
  const tagIds = object.kind === 'view' ? [] : tagIdsOf({ condition }, object.schema.schema);
  const wanted = { db: db.name, table, created, condition, tagIds, ...grantedRights(rights) };
  if (object.kind !== 'view' && condition !== '') {
    const bound = conditionOfGrant(wanted, user, db, object.schema);
    if (bound instanceof TaosError) throw bound;
  }
  // Grants on dropped tables of this name end here, so that they cannot pile up.
  const kept = tableGrants.filter((grant) => !isOn(grant, clause) || grant.created === created);
  const had = kept.find((grant) => isOn(grant, clause) && grant.condition === condition);
  if (had === undefined) return [...kept, wanted];
  return kept.map((grant) =>
    grant === had ? withRights(wanted, [...rightsOf(had), ...rights]) : grant,
  );
}

function checkObject(object: GrantedObject, clause: TableClause): void {
  const name = nameOf(clause);
  if (isStateTableName(clause.table))
    throw refused(`${name} has the states of a rollup, which follow the grants on its source`);
  if (object.kind === 'view' && !clause.rights.includes('read'))
    throw refused(`${name} is a view, and can only be read`);
  const hasTags = object.kind !== 'view' && object.schema.isStable;
  if (clause.condition !== undefined && !hasTags)
    throw refused(`${name} has no tags for a condition; grant a view that has it`);
}

/**
 * The user's grants on tables after a revoke. Without a condition it applies to all grants on the
 * table. Throws TaosError if the user would keep the right in spite of it.
 */
export function withoutTableGrant(
  context: Context,
  user: UserState,
  clause: TableClause,
): TableGrant[] {
  const { tableGrants = [] } = user;
  const revoked = { db: clause.db, ...grantedRights(clause.rights) };
  const onTable = tableGrants.filter((grant) => isOn(grant, clause));
  const condition = conditionText(clause);
  const named = onTable.filter((grant) => condition === '' || grant.condition === condition);
  if (named.length === 0) requireNothingToRevoke(context, user, clause, onTable);
  if (
    !clause.rights.includes('write') &&
    clause.rights.includes('insert') &&
    named.some((one) => one.write)
  )
    throw invalidOperation(
      'write includes insert',
      `revoke write on ${nameOf(clause)} from ${user.name}`,
    );
  return tableGrants.flatMap((grant) =>
    named.includes(grant) ? withoutRights([grant], revoked) : grant,
  );
}

/**
 * Checks a revoke that matches no grant. Repeating a revoke is harmless, but a mistaken one must
 * not seem to succeed. So this throws if the table does not exist, or if the user has the right
 * through another grant on the table or on its supertable.
 */
function requireNothingToRevoke(
  context: Context,
  user: UserState,
  clause: TableClause,
  onTable: readonly TableGrant[],
): void {
  const name = nameOf(clause);
  const object = objectNamed(dbByName(context, clause.db), clause.table);
  if (object === undefined) throw noSuchTable(name);
  const isRevoked = (grant: TableGrant): boolean =>
    clause.rights.some((right) => allows(grant, right));
  const others = [...onTable, ...onSupertableOf(stateOf(context), user, object)].filter(isRevoked);
  if (others.length === 0) return;
  const listed = others.map((one) => nameOf(one) + (one.condition && ` with ${one.condition}`));
  throw invalidOperation(
    'there is no such grant',
    `${user.name} has the right by a grant on ${listed.join(', and on ')}: revoke that`,
  );
}

/** Says if a new grant limits nothing, because the user has a wider one. */
export function widerGrantWarning(
  context: Context,
  user: UserState,
  clause: RightsClause,
): string | undefined {
  const { db, table, rights } = clause;
  if (table === undefined) return undefined;
  const object = objectNamed(dbByName(context, db), table)!;
  // A grant on a view adds the rights of its owner.
  if (object.kind === 'view') return undefined;
  const onTable = clause.condition === undefined ? [] : (user.tableGrants ?? []);
  const wider = [
    ...onTable.filter((grant) => isOn(grant, { db, table })),
    ...onSupertableOf(stateOf(context), user, object),
  ].filter(({ condition }) => condition === '');
  for (const right of rights) {
    const grant = wider.find((one) => allows(one, right));
    const all = mayAccess(user, { db, right }) ? `database ${db}` : grant && nameOf(grant);
    if (all !== undefined)
      return `grants add up, and ${user.name} also has ${right} on all of ${all}: see show privileges for ${user.name}`;
  }
  return undefined;
}

/** For a child table, the user's grants on its supertable. */
function onSupertableOf(state: SdbState, user: UserState, object: GrantedObject): TableGrant[] {
  if (object.kind !== 'child') return [];
  return (user.tableGrants ?? []).filter((grant) => {
    const granted = objectOfGrant(state, grant);
    return granted?.kind === 'schema' && granted.schema === object.schema;
  });
}

function isOn(grant: TableGrant, { db, table }: Pick<TableGrant, 'db' | 'table'>): boolean {
  return grant.db === db && grant.table === table;
}

/** A clause's condition as a grant stores it. A bound value becomes a literal, so that a revoke can name it either way. */
export function conditionText({ condition }: RightsClause): string {
  return condition === undefined ? '' : printExpression(asLiterals(condition));
}

function nameOf({ db, table }: Pick<TableGrant, 'db' | 'table'>): string {
  return printTableName({ db, name: table });
}

function refused(detail: string): TaosError {
  return invalidOperation('invalid grant', detail);
}
