/**
 * The authorization rule for all statements, wherever they run.
 *
 * Until the first `grant` or `revoke` for a user, that user has the privileges of TDengine 2.1 in
 * all databases: `super` and `writable` allow reads and writes, and `readable` only reads. From
 * then on, only the user's grants apply.
 */
import { ErrorCode } from '../errors/codes.ts';
import { TaosError } from '../errors/taos-error.ts';

/** A privilege that can be granted on a database. */
export type Right = 'read' | 'write';

/**
 * The database name of a grant on all databases, including future ones. No database has an empty
 * name.
 */
export const ALL_DATABASES = '';

/** The maximum number of per-database grants of one user. */
export const GRANTS_MAX = 1000;

/** The longest password. */
export const PASSWORD_BYTES_MAX = 255;

/** Rights in one database, or in all. */
export interface Grant {
  readonly db: string;
  readonly read: boolean;
  readonly write: boolean;
}

/** The access that a statement needs to a database. */
export interface Access {
  /** `ALL_DATABASES` requires a grant on all databases. */
  readonly db: string;
  /** `any` is satisfied by either right. It covers table metadata, which writers need too. */
  readonly right: Right | 'any';
}

/** A user's privileges. */
export interface UserRights {
  readonly name: string;
  readonly privilege: 'super' | 'writable' | 'readable';
  /** Absent until the first grant or revoke. */
  readonly grants?: readonly Grant[];
}

/** Whether the user is allowed the access. */
export function mayAccess({ privilege, grants }: UserRights, { db, right }: Access): boolean {
  if (grants === undefined) return right !== 'write' || privilege !== 'readable';
  for (const grant of grants) {
    if (grant.db !== db && grant.db !== ALL_DATABASES) continue;
    if (right === 'any' ? grant.read || grant.write : grant[right]) return true;
  }
  return false;
}

/**
 * Like `requireAccess`, for a request that names only an object of the database, such as `topic t`.
 * The error names the database only to a user who may list it.
 */
export function requireAccessTo(object: string, user: UserRights, access: Access): void {
  if (mayAccess(user, { db: access.db, right: 'any' })) return requireAccess(user, [access]);
  throw new TaosError(ErrorCode.MND_NO_RIGHTS, undefined, {
    detail: `user ${user.name} has no privileges on the database of ${object}`,
  });
}

/** Returns the grants that remain after a revoke. A revoke on all databases applies to each grant. */
export function withoutRights(grants: readonly Grant[], revoked: Grant): Grant[] {
  return grants
    .map((grant) =>
      revoked.db === ALL_DATABASES || revoked.db === grant.db
        ? { db: grant.db, read: grant.read && !revoked.read, write: grant.write && !revoked.write }
        : grant,
    )
    .filter(({ read, write }) => read || write);
}

/**
 * Throws `MND_NO_RIGHTS` for the first access that is denied. The detail names the statement that
 * would allow it.
 */
export function requireAccess(user: UserRights, accesses: readonly Access[]): void {
  const refused = accesses.find((access) => !mayAccess(user, access));
  if (refused === undefined) return;
  const { name, grants } = user;
  const { db, right } = refused;
  const detail =
    grants === undefined
      ? `user ${name} is read-only: alter user ${name} privilege write`
      : `user ${name} may not ${right === 'write' ? 'write to' : 'read'} ${db === ALL_DATABASES ? 'all databases, which this takes' : `database ${db}`}: grant ${right === 'write' ? 'write' : 'read'} on ${db === ALL_DATABASES ? '*' : db}.* to ${name}`;
  throw new TaosError(ErrorCode.MND_NO_RIGHTS, undefined, { detail });
}
