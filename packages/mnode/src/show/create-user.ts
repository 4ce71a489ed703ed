/**
 * `show create user`, for super users: the statements that recreate a user elsewhere. The password
 * appears as its stored hash.
 */
import { ALL_DATABASES, rightsOf } from '@tdnode/common';
import type { AdminResult, Session, UserState } from '@tdnode/contracts';
import { printStatement, type ShowCreateUser, type Statement } from '@tdnode/sql';
import { writeHash } from '../auth/password.ts';
import { isInternal } from '../catalog/users.ts';
import { noRights, requireSuperRight, requireUser, stateOf, type Context } from '../context.ts';
import { parseCondition } from '../rights/grant-conditions.ts';
import { withGrantsInForce } from '../rights/logins.ts';
import { rowsResult, text } from './rows.ts';

const STATEMENT_BYTES = 512;
const noSpan = { start: 0, end: 0 };

export function showCreateUser(
  context: Context,
  { name }: ShowCreateUser,
  session: Session,
): AdminResult {
  requireSuperRight(context, session);
  const user = requireUser(context, name);
  if (user.privilege === 'super' || isInternal(name)) throw noRights(session);
  const statements = statementsOf(withGrantsInForce(stateOf(context), user)).map(printStatement);
  const bytes = Math.max(STATEMENT_BYTES, ...statements.map((sql) => Buffer.byteLength(sql)));
  const rows = statements.map((sql) => [name, sql]);
  return rowsResult([text('user', 24), text('Create User', bytes)], rows);
}

type Printed = Exclude<Statement, { kind: 'insert' }>;

function statementsOf(user: UserState): Printed[] {
  const { name, privilege, grants, tableGrants = [], dialect, missingHistory, maxTables } = user;
  const word = (content: string, quoted: boolean) =>
    ({ kind: 'word', text: content, quoted, ...noSpan }) as const;
  const password = word(writeHash(user), true);
  const chosen = dialect === undefined ? {} : { dialect };
  const statements: Printed[] = [{ kind: 'createUser', name, password, ...chosen, ...noSpan }];
  const unchanged = { password: undefined, privilege: undefined };
  if (user.isDisabled === true)
    statements.push({ kind: 'alterUser', name, ...unchanged, enable: false, ...noSpan });
  if (missingHistory !== undefined)
    statements.push({ kind: 'alterUser', name, ...unchanged, missingHistory, ...noSpan });
  if (maxTables !== undefined)
    statements.push({ kind: 'alterUser', name, ...unchanged, maxTables, ...noSpan });
  if (grants === undefined) {
    const read = word('read', false);
    if (privilege === 'readable')
      statements.push({
        kind: 'alterUser',
        name,
        password: undefined,
        privilege: read,
        ...noSpan,
      });
    return statements;
  }
  const all = ['read', 'write'] as const;
  if (grants.length === 0)
    statements.push({ kind: 'revoke', rights: all, db: ALL_DATABASES, user: name, ...noSpan });
  for (const grant of grants)
    statements.push({
      kind: 'grant',
      rights: rightsOf(grant),
      db: grant.db,
      user: name,
      ...noSpan,
    });
  for (const grant of tableGrants) {
    const { db, table } = grant;
    const limit = grant.condition === '' ? {} : { condition: parseCondition(grant) };
    const rights = rightsOf(grant);
    statements.push({ kind: 'grant', rights, db, table, ...limit, user: name, ...noSpan });
  }
  return statements;
}
