/**
 * What a user may do, by database: the one rule by which every statement is judged, wherever it runs. Pure.
 *
 * Until somebody grants or revokes, a user has what TDengine 2.1 gives him, in all databases: `writable` everything, `readable`
 * no changes. From then on his grants are all he has.
 */
import { ErrorCode } from '../errors/codes.ts';
import { TaosError } from '../errors/taos-error.ts';

/** What can be granted. */
export type Right = 'read' | 'write';

/** A grant's name for all databases, those to come too: no database has an empty one. */
export const ALL_DATABASES = '';

/** Databases in which one user may have rights of his own. */
export const GRANTS_MAX = 1000;

/** Rights in one database, or in all. */
export interface Grant {
  readonly db: string;
  readonly read: boolean;
  readonly write: boolean;
}

/** What a statement does to a database. */
export interface Access {
  /** `ALL_DATABASES`: it takes a right that holds everywhere. */
  readonly db: string;
  /** `any`: to know of its tables, which whoever writes has to. */
  readonly right: Right | 'any';
}

/** Who asks. */
export interface UserRights {
  readonly name: string;
  readonly privilege: 'super' | 'writable' | 'readable';
  /** Left out: nobody has granted or revoked anything yet. */
  readonly grants?: readonly Grant[];
}

/** Whether a user may do that. */
export function mayAccess({ privilege, grants }: UserRights, { db, right }: Access): boolean {
  if (grants === undefined) return right !== 'write' || privilege !== 'readable';
  for (const grant of grants) {
    if (grant.db !== db && grant.db !== ALL_DATABASES) continue;
    if (right === 'any' ? grant.read || grant.write : grant[right]) return true;
  }
  return false;
}

/** Throws 771, with the statement that would help, for the first thing that a user may not do. */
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
