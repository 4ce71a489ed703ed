/**
 * The authorization rule for all statements, wherever they run.
 *
 * Until the first `grant` or `revoke` for a user, that user has the privileges of TDengine 2.1 in
 * all databases: `super` and `writable` allow reads and writes, and `readable` only reads. From
 * then on, only the user's grants apply.
 *
 * A grant on a table satisfies only an access that `isPerTable`. So whatever does not ask the mnode
 * about each table refuses such a user. See docs/internals/decisions/0015-table-grants.md.
 */
import { ErrorCode } from '../errors/codes.ts';
import { TaosError } from '../errors/taos-error.ts';
import { isLimitedLogin } from './token-text.ts';

/** The privileges that can be granted. `write` includes `insert`. */
export const RIGHTS = ['read', 'write', 'insert'] as const;

/** One of `RIGHTS`. */
export type Right = (typeof RIGHTS)[number];

/**
 * What a statement asks for. `any` is satisfied by every right, and covers names and schemas. `tags`
 * covers the values of tags, and is satisfied by `read` and by `write`.
 */
export type NeededRight = Right | 'any' | 'tags';

/**
 * The database name of a grant on all databases, including future ones. No database has an empty
 * name.
 */
export const ALL_DATABASES = '';

/** The maximum number of one user's grants on databases, and of those on tables. */
export const GRANTS_MAX = 1000;

/** The longest password. */
export const PASSWORD_BYTES_MAX = 255;

/** The rights of one grant. */
export interface GrantedRights {
  readonly read: boolean;
  readonly write: boolean;
  /** Omitted unless it was granted by name. */
  readonly insert?: boolean;
}

/** Rights in one database, or in all. */
export interface Grant extends GrantedRights {
  readonly db: string;
}

/** The access that a statement needs to a database. */
export interface Access {
  /** `ALL_DATABASES` requires a grant on all databases. */
  readonly db: string;
  readonly right: NeededRight;
  /** The statement goes on to check each table, so a grant on any table of the database suffices. */
  readonly isPerTable?: boolean;
}

/** A user's privileges. */
export interface UserRights {
  readonly name: string;
  readonly privilege: 'super' | 'writable' | 'readable';
  /** Absent until the first grant or revoke. */
  readonly grants?: readonly Grant[];
  /** The databases in which the user has rights on single tables. Absent if there are none. */
  readonly tableGrants?: readonly Grant[];
}

/** Whether a grant's rights include the needed one. */
export function allows(
  { read, write, insert = false }: GrantedRights,
  right: NeededRight,
): boolean {
  switch (right) {
    case 'read':
      return read;
    case 'write':
      return write;
    case 'insert':
      return write || insert;
    case 'tags':
      return read || write;
    case 'any':
      return read || write || insert;
  }
}

/** The rights that are in a list. */
export function grantedRights(rights: readonly Right[]): GrantedRights {
  const both = { read: rights.includes('read'), write: rights.includes('write') };
  return rights.includes('insert') ? { ...both, insert: true } : both;
}

/** The inverse of `grantedRights`. */
export function rightsOf(grant: GrantedRights): Right[] {
  return RIGHTS.filter((right) => grant[right] === true);
}

/** Returns the grant with other rights. */
export function withRights<G extends GrantedRights>(grant: G, rights: readonly Right[]): G {
  const { insert: _insert, ...rest } = grant;
  return { ...rest, ...grantedRights(rights) } as G;
}

/** The user's grants on databases. A privilege counts as a grant on all of them. */
export function databaseGrantsOf({ privilege, grants }: UserRights): readonly Grant[] {
  return grants ?? [{ db: ALL_DATABASES, read: true, write: privilege !== 'readable' }];
}

/** Whether the user is allowed the access. */
export function mayAccess(user: UserRights, { db, right, isPerTable }: Access): boolean {
  const { privilege, grants, tableGrants } = user;
  if (grants === undefined)
    return privilege !== 'readable' || (right !== 'write' && right !== 'insert');
  for (const grant of grants)
    if ((grant.db === db || grant.db === ALL_DATABASES) && allows(grant, right)) return true;
  if (isPerTable !== true || tableGrants === undefined) return false;
  return tableGrants.some((grant) => grant.db === db && allows(grant, right));
}

/**
 * Like `requireAccess`, for a request that names only an object of the database, such as `topic t`.
 * The error names the database only to a user who may list it.
 */
export function requireAccessTo(object: string, user: UserRights, access: Access): void {
  const isListed = mayAccess(user, { db: access.db, right: 'any', isPerTable: true });
  if (isListed) return requireAccess(user, [access]);
  throw new TaosError(ErrorCode.MND_NO_RIGHTS, undefined, {
    detail: `user ${user.name} has no privileges on the database of ${object}`,
  });
}

/** Returns the grants that remain after a revoke. A revoke on all databases applies to each grant. */
export function withoutRights<G extends Grant>(grants: readonly G[], revoked: Grant): G[] {
  const remainder = (grant: G): G => {
    if (revoked.db !== ALL_DATABASES && revoked.db !== grant.db) return grant;
    const left = rightsOf(grant).filter((right) => revoked[right] !== true);
    return withRights(grant, left);
  };
  return grants.map(remainder).filter((grant) => allows(grant, 'any'));
}

/**
 * Throws `MND_NO_RIGHTS` for the first access that is denied. The detail names the statement that
 * would allow it.
 */
export function requireAccess(user: UserRights, accesses: readonly Access[]): void {
  const refused = accesses.find((access) => !mayAccess(user, access));
  if (refused === undefined) return;
  throw new TaosError(ErrorCode.MND_NO_RIGHTS, undefined, { detail: denialOf(user, refused) });
}

const VERBS: Readonly<Record<Right, string>> = {
  read: 'read',
  write: 'write to',
  insert: 'insert into',
};

/** The right to grant for a need, and the verb for a denial. */
export function remedyFor(right: NeededRight): { readonly right: Right; readonly verb: string } {
  const granted = right === 'any' || right === 'tags' ? 'read' : right;
  return { right: granted, verb: VERBS[granted] };
}

function denialOf(user: UserRights, access: Access): string {
  const { name, grants } = user;
  const { db } = access;
  if (grants === undefined) return `user ${name} is read-only: alter user ${name} privilege write`;
  const { right, verb } = remedyFor(access.right);
  const isPartial = mayAccess(user, { ...access, isPerTable: true });
  const object =
    db === ALL_DATABASES
      ? 'all databases, which this takes'
      : `${isPartial ? 'all of ' : ''}database ${db}${isPartial ? ', which this takes' : ''}`;
  const denial = `user ${name} may not ${verb} ${object}`;
  if (isLimitedLogin(name))
    return `${denial}: a limited token has only the rights that it names and its user has`;
  // Suggest no `grant` to a user with grants on tables. An administrator might paste it unchecked,
  // and a grant on the database would also open all other users' tables.
  if (user.tableGrants !== undefined) return `${denial}: see show privileges`;
  return `${denial}: grant ${right} on ${db === ALL_DATABASES ? '*' : db}.* to ${name}`;
}

/**
 * The error for creating or changing a table with tag values that none of the user's grants covers.
 */
export function outsideGrants(
  { db, name }: { readonly db: string; readonly name: string },
  verb: 'created' | 'changed',
): TaosError {
  return new TaosError(ErrorCode.MND_NO_RIGHTS, undefined, {
    detail: `${db}.${name} is not ${verb}, because no grant of the user covers those tags: see show privileges`,
  });
}

/** The error for new tables beyond a user's `max_tables`. */
export function overTableLimit(user: string, maxTables: number): TaosError {
  return new TaosError(ErrorCode.MND_TOO_MANY_TIMESERIES, undefined, {
    detail: tableLimitText(user, maxTables),
  });
}

/** The detail of `overTableLimit`. */
export function tableLimitText(user: string, maxTables: number): string {
  return `too many tables: user ${user} may have ${maxTables} (max_tables); see show user usage`;
}

/** Begins the names of the consumer groups of a login that may read only some tables. */
export function ownGroupPrefix(login: string): string {
  return `${login}:`;
}
