/** `show privileges`: what one user may do, and why, in words. */
import {
  ALL_DATABASES,
  TaosError,
  databaseGrantsOf,
  rightsOf,
  userOfLogin,
  withWrittenEscapes,
  type Grant,
  type Right,
} from '@tdnode/common';
import {
  STORED_SQL_BYTES,
  type AdminResult,
  type Session,
  type TableGrant,
  type UserState,
  type ViewDefinition,
} from '@tdnode/contracts';
import { printName, type Show } from '@tdnode/sql';
import { requireSuperRight, requireUser, stateOf, type Context } from '../context.ts';
import { conditionOfGrant } from '../rights/grant-conditions.ts';
import { limitedTokensOf } from '../rights/logins.ts';
import type { SdbState } from '../sdb/state.ts';
import { objectOfGrant } from '../sdb/table-grants.ts';
import { rowsResult, text, type Cell } from './rows.ts';

const columns = [
  text('login', 56),
  text('may', 128),
  text('object', 264),
  text('condition', STORED_SQL_BYTES),
  text('reason', 1024),
];

const ON_DATABASE: Readonly<Record<Right, string>> = {
  read: 'query',
  write: 'insert, delete, and create, alter, drop and purge tables',
  insert: 'add rows and child tables, and columns by schemaless writes',
};

/** One row per right of the user, and then of each of its limited tokens. */
export function explainPrivileges(
  context: Context,
  { argument }: Show,
  session: Session,
): AdminResult {
  const state = stateOf(context);
  const own = userOfLogin(session.user);
  const name = argument?.text ?? own;
  if (name !== own) requireSuperRight(context, session);
  const user = requireUser(context, name);
  // A limited token must not learn of its user's other tokens.
  const tokens = limitedTokensOf(state, name).filter(
    (token) => session.user === own || token.name === session.user,
  );
  const rows = [user, ...tokens].flatMap((holder) => rowsOf(state, holder));
  return rowsResult(columns, rows);
}

function rowsOf(state: SdbState, holder: UserState): Cell[][] {
  const { name, privilege, tableGrants = [] } = holder;
  if (privilege === 'super') return [[name, 'do everything', '*.*', '', 'it is a superuser']];
  const rows = [
    ...databaseGrantsOf(holder).flatMap((grant) => databaseRows(holder, grant)),
    ...tableGrants.flatMap((grant) => tableRows(state, holder, grant)),
  ];
  return rows.length > 0 ? rows : [[name, 'nothing', '*.*', '', 'it has no grant']];
}

function databaseRows(holder: UserState, grant: Grant): Cell[][] {
  const isAll = grant.db === ALL_DATABASES;
  const object = isAll ? '*.*' : `${printName(grant.db)}.*`;
  return rightsOf(grant).map((right) => {
    const may = ON_DATABASE[right] + (isAll && right === 'write' ? ' and databases' : '');
    return [holder.name, may, object, '', reasonFor(holder, right)];
  });
}

function tableRows(state: SdbState, holder: UserState, grant: TableGrant): Cell[][] {
  const object = `${printName(grant.db)}.${printName(grant.table)}`;
  const row = (may: string, reason: string): Cell[] => [
    holder.name,
    may,
    object,
    withWrittenEscapes(grant.condition),
    reason,
  ];
  const obstacle = obstacleTo(state, holder, grant);
  const view = state.dbs.get(grant.db)?.views.get(grant.table);
  const isLocked = state.dbs.get(grant.db)?.supertables.get(grant.table)?.isLocked === true;
  return rightsOf(grant).map((right) => {
    if (obstacle !== undefined)
      return row('nothing', `grant ${right} is not in force: ${obstacle}`);
    return row(
      view ? actionsOnView(view) : actionsOn(grant, right, isLocked),
      reasonFor(holder, right),
    );
  });
}

function actionsOnView({ isInvoker }: ViewDefinition): string {
  return isInvoker === true
    ? 'query the view, with its own rights on the tables'
    : 'query the view';
}

function actionsOn({ condition }: TableGrant, right: Right, isLocked: boolean): string {
  if (right === 'insert' && isLocked) return 'add rows and child tables';
  if (right !== 'write') return ON_DATABASE[right];
  return condition === ''
    ? 'insert, delete, alter and drop'
    : 'insert, delete, and create, alter and drop child tables';
}

function reasonFor({ name, privilege, grants }: UserState, right: Right): string {
  if (name !== userOfLogin(name)) return `the token is for ${right}, as far as its user may`;
  if (grants !== undefined) return `grant ${right}`;
  return `privilege ${privilege === 'readable' ? 'read' : 'write'}, which holds until the first grant`;
}

function obstacleTo(state: SdbState, holder: UserState, grant: TableGrant): string | undefined {
  const object = objectOfGrant(state, grant);
  if (object === undefined) return 'its table is dropped; an undrop or a restore brings both back';
  if (object.kind === 'view' || grant.condition === '') return undefined;
  const condition = conditionOfGrant(grant, holder.name, state.dbs.get(grant.db)!, object.schema);
  return condition instanceof TaosError ? (condition.detail ?? condition.message) : undefined;
}
