/** `show user privileges`, with the columns of TDengine 3. Only super users see other users. */
import { ALL_DATABASES, databaseGrantsOf, rightsOf, type Grant } from '@tdnode/common';
import {
  STORED_SQL_BYTES,
  type AdminResult,
  type Session,
  type UserState,
} from '@tdnode/contracts';
import { requireUser, stateOf, type Context } from '../context.ts';
import { realUsers, withGrantsInForce } from '../rights/logins.ts';
import { rowsResult, text, type Cell } from './rows.ts';

const columns = [
  text('user_name', 24),
  text('privilege', 10),
  text('db_name', 65),
  text('table_name', 193),
  text('condition', STORED_SQL_BYTES),
  text('notes', 64),
];

/** One row per grant in force. `super` allows everything; `all` means read and write. */
export function showPrivileges(context: Context, session: Session): AdminResult {
  const state = stateOf(context);
  const caller = requireUser(context, session.user);
  const users = caller.privilege === 'super' ? realUsers(state) : [caller];
  const rows = users.flatMap((user) => rowsOf(withGrantsInForce(state, user)));
  return rowsResult(columns, rows);
}

function rowsOf(user: UserState): Cell[][] {
  const { name, privilege, tableGrants = [] } = user;
  if (privilege === 'super') return [[name, 'super', 'all', '', '', '']];
  const grants = databaseGrantsOf(user).map((grant) => ({ ...grant, table: '', condition: '' }));
  return [...grants, ...tableGrants].flatMap((grant) => {
    const db = grant.db === ALL_DATABASES ? 'all' : grant.db;
    return namesOf(grant).map((right) => [name, right, db, grant.table, grant.condition, '']);
  });
}

function namesOf(grant: Grant): string[] {
  const rights = rightsOf(grant);
  if (!grant.read || !grant.write) return rights;
  return ['all', ...rights.filter((right) => right === 'insert')];
}
