/**
 * Authorization for the statements and writes that the coordinator executes itself. The mnode
 * checks the statements that it executes by the same rule (`accessesOf` and `mayAccess`), and every
 * protocol reaches data through the coordinator or the mnode. For the tables of a database, see
 * user-tables.ts. The restriction on login tokens in `requirePassword` is enforced only here,
 * because the mnode's session does not say how the user logged in.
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
import {
  NO_STREAM_OWNER,
  type MnodeService,
  type Session,
  type StreamDefinition,
} from '@tdnode/contracts';
import { accessesOf, accessesOfStream, type SelectStatement, type Statement } from '@tdnode/sql';
import { isSystemDatabase } from '../system/system-databases.ts';

/**
 * Read access to all databases. Most users have it, so their selects skip the per-database check.
 */
const READ_ALL: Access = { db: ALL_DATABASES, right: 'read' };

/** Whether a cached user is known to have the rights for a select. If not, `requireRights` decides. */
export function mayRead(
  user: UserRights | undefined,
  select: SelectStatement,
  db: string | undefined,
): boolean {
  if (user === undefined) return false;
  return mayAccess(user, READ_ALL) || accessesOf(select, db).every((one) => mayAccess(user, one));
}

/**
 * Throws MND_NO_RIGHTS unless the session's user has every database right that `accessesOf` lists
 * for the statement. If it lists none, nothing is checked, not even that the user exists. System
 * databases are exempt. This does not cover INSERT (see `writeCheckOf`) or the privileges that the
 * mnode checks for administrative statements.
 */
export async function requireRights(
  statement: Statement,
  { user: name, db }: Session,
  mnode: MnodeService,
): Promise<void> {
  const accesses = accessesOf(statement, db);
  if (accesses.length === 0) return;
  const user = mnode.peekUser?.(name) ?? (await mnode.user(name));
  for (const access of accesses) {
    if (mayAccess(user, access)) continue;
    // A system database needs no right: it has only what `show` returns to this user. A real
    // database of that name is not exempt.
    if (isSystemDatabase(access.db) && (await mnode.database(access.db)) === undefined) continue;
    requireAccess(user, [access]);
  }
}

/**
 * Statements that read or change credentials or grants. With them, a token's holder could gain more
 * rights, or keep access after the token is revoked. `show create user` reveals a password hash.
 */
const CREDENTIAL_STATEMENTS: ReadonlySet<Statement['kind']> = new Set<Statement['kind']>([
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

/**
 * Whether the statement admits a host to the cluster: `create dnode`, `alter dnode … endpoint` or
 * `alter cluster arbitrator`. That host receives the cluster secret, which gives full access.
 */
function admitsHost(statement: Statement): boolean {
  if (statement.kind === 'alterDnode') return statement.name === 'endpoint';
  if (statement.kind === 'alterCluster') return statement.name.toLowerCase() === 'arbitrator';
  return statement.kind === 'createDnode';
}

/**
 * Throws MND_NO_RIGHTS if `password` is a token and the statement is one of
 * `CREDENTIAL_STATEMENTS`, is a `restore` that brings users or grants, or admits a host.
 * Otherwise a leaked token could create a login that outlives its revocation. This
 * applies to root's tokens too. It checks only the form of `password`, which must already be
 * authenticated, and does not replace the rights check.
 */
export function requirePassword(statement: Statement, password: string): void {
  const restoresUsers =
    statement.kind === 'restore' &&
    (statement.object === undefined ||
      statement.object.what === 'users' ||
      statement.withGrants === true);
  const managesCredentials = restoresUsers || CREDENTIAL_STATEMENTS.has(statement.kind);
  if (!managesCredentials && !admitsHost(statement)) return;
  if (tokenOwner(password) === undefined) return;
  const what = managesCredentials ? 'managing users and tokens' : 'adding dnodes';
  throw new TaosError(ErrorCode.MND_NO_RIGHTS, undefined, {
    detail: `${what} requires a password login, not a token`,
  });
}

/**
 * Throws MND_NO_RIGHTS unless a continuous query's owner exists and currently has the rights that
 * the query needs.
 */
export async function requireStreamRights(
  { user: name, db, sessionDb }: StreamDefinition,
  select: SelectStatement,
  mnode: MnodeService,
): Promise<void> {
  if (name === NO_STREAM_OWNER)
    throw noOwner('its owner was dropped while not allowed to run it; create the query again');
  const user = await mnode.user(name).catch((error: unknown) => {
    if (!(error instanceof TaosError) || error.code !== ErrorCode.MND_INVALID_USER) throw error;
    throw noOwner(`there is no user ${name}; create that user, or create the query again`);
  });
  requireAccess(user, accessesOfStream(select, db, sessionDb));
}

function noOwner(detail: string): TaosError {
  return new TaosError(ErrorCode.MND_NO_RIGHTS, undefined, { detail });
}

/**
 * Throws MND_NO_RIGHTS if the user may no longer read one of an open result's databases, or
 * MND_INVALID_DB if the grant has gone with the database.
 */
export async function requireStillReadable(
  databases: Iterable<string>,
  { user: name }: Session,
  mnode: MnodeService,
): Promise<void> {
  const user = mnode.peekUser?.(name) ?? (await mnode.user(name));
  for (const db of databases) {
    const access: Access = { db, right: 'read' };
    if (mayAccess(user, access)) continue;
    // The lookup only chooses the error: the result must also end if the mnode does not answer.
    const [lookup] = await Promise.allSettled([mnode.database(db)]);
    if (lookup.status === 'fulfilled' && lookup.value === undefined)
      throw new TaosError(ErrorCode.MND_INVALID_DB, undefined, {
        detail: `database ${db} was dropped or renamed while this result was open`,
      });
    requireAccess(user, [access]);
  }
}

/** Write access to all databases. It is a constant because every insert checks it. */
const WRITE_ALL: Access = { db: ALL_DATABASES, right: 'write' };

/** Whether the user may write to all databases, so that a write needs no further check. */
export function mayWriteAll(user: UserRights): boolean {
  return mayAccess(user, WRITE_ALL);
}

/**
 * Returns the check that a write must pass for each of its databases, which throws MND_NO_RIGHTS.
 * Throws that at once for a read-only user without explicit grants.
 */
export function writeCheckOf(user: UserRights, need: Omit<Access, 'db'>): (db: string) => void {
  if (user.grants === undefined) requireAccess(user, [WRITE_ALL]);
  return (db) => requireAccess(user, [{ db, ...need }]);
}
