/**
 * The rights of whoever asks, for what a coordinator runs by itself; the mnode judges by the same rule what it runs. All doors
 * come through one of the two.
 */
import {
  ALL_DATABASES,
  ErrorCode,
  TaosError,
  mayAccess,
  requireAccess,
  tokenOwner,
  type Access,
  type UserRights,
} from '@tdnode/common';
import type { MnodeService, Session, StreamDefinition } from '@tdnode/contracts';
import { accessesOf, type InsertContext, type SelectStatement, type Statement } from '@tdnode/sql';
import { isSystemDatabase } from './system/system-databases.ts';

/** What nearly every user may: then nobody looks at which databases a query reads. */
const READ_ALL: Access = { db: ALL_DATABASES, right: 'read' };

/** Throws 771 where the session's user may not do what the statement does to one of its databases. */
export async function requireRights(
  statement: Statement,
  { user: name, db }: Session,
  mnode: MnodeService,
): Promise<void> {
  const known = mnode.peekUser?.(name);
  const onlyReads = statement.kind === 'select' || statement.kind === 'explain';
  if (onlyReads && known !== undefined && mayAccess(known, READ_ALL)) return;
  const accesses = accessesOf(statement, db);
  if (accesses.length === 0) return;
  const user = known ?? (await mnode.user(name));
  for (const access of accesses) {
    if (mayAccess(user, access)) continue;
    // A system database holds what `show` returns to this user, unless a real database has its name.
    if (isSystemDatabase(access.db) && (await mnode.database(access.db)) === undefined) continue;
    requireAccess(user, [access]);
  }
}

/** What would outlive a token, or widen it. */
const ABOUT_LOGINS: ReadonlySet<Statement['kind']> = new Set<Statement['kind']>([
  'showCreateUser',
  'createUser',
  'alterUser',
  'dropUser',
  'grant',
  'revoke',
  'createToken',
  'alterToken',
  'dropToken',
]);

/** Whether the statement lets a host in: it is given the cluster's secret, which opens everything. */
function admitsHost(statement: Statement): boolean {
  if (statement.kind === 'alterDnode') return statement.name === 'endpoint';
  return statement.kind === 'createDnode';
}

/** Throws 771 where who is in by a token changes users or tokens or lets a host in: whoever found it could stay when it is taken back. */
export function requirePassword(statement: Statement, password: string): void {
  const restoresUsers = statement.kind === 'restore' && statement.object === undefined;
  const isAboutLogins = restoresUsers || ABOUT_LOGINS.has(statement.kind);
  if (!isAboutLogins && !admitsHost(statement)) return;
  if (tokenOwner(password) === undefined) return;
  const what = isAboutLogins ? 'managing users and tokens' : 'adding dnodes';
  throw new TaosError(ErrorCode.MND_NO_RIGHTS, undefined, {
    detail: `${what} requires a password login, not a token`,
  });
}

/**
 * A continuous query works with the rights that its user has now. One whose user was dropped goes on: it belongs to the cluster,
 * and nobody gains by it what he was refused.
 */
export async function requireStreamRights(
  { user: name, db, sessionDb }: StreamDefinition,
  select: SelectStatement,
  mnode: MnodeService,
): Promise<void> {
  const user = await mnode.user(name).catch((error: unknown) => {
    if (error instanceof TaosError && error.code === ErrorCode.MND_INVALID_USER) return undefined;
    throw error;
  });
  if (user !== undefined)
    requireAccess(user, [{ db, right: 'write' }, ...accessesOf(select, sessionDb)]);
}

/** Throws 771 where the session's user may not write to one of these databases: for rows that come without SQL. */
export async function requireWriteTo(
  databases: Iterable<string>,
  { user: name }: Session,
  mnode: MnodeService,
): Promise<void> {
  const user = mnode.peekUser?.(name) ?? (await mnode.user(name));
  for (const db of databases) requireAccess(user, [{ db, right: 'write' }]);
}

/** Asked with every insert: made once. */
const WRITE_ALL: Access = { db: ALL_DATABASES, right: 'write' };

/** What an insert asks of each database that it names; undefined: this user may write to all. */
export function writeCheckOf(user: UserRights): InsertContext['mayWrite'] {
  if (mayAccess(user, WRITE_ALL)) return undefined;
  if (user.grants === undefined) requireAccess(user, [WRITE_ALL]);
  return (db) => requireAccess(user, [{ db, right: 'write' }]);
}
