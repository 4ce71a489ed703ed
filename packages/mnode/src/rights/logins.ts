/**
 * The rights of a *login*, which is a user or a limited token: a token that has only some of its
 * user's rights.
 *
 * A limited token is stored as a user without a password, under the name of its login, so that its
 * grants follow renames, drops and restores like any others. It may do only what both that entry
 * and its user may. These stored entries are the login's *holders*.
 */
import {
  ALL_DATABASES,
  ErrorCode,
  RIGHTS,
  TaosError,
  allows,
  databaseGrantsOf,
  isLimitedLogin,
  mayAccess,
  userOfLogin,
  withRights,
  type Grant,
  type Right,
} from '@tdnode/common';
import type { UserState } from '@tdnode/contracts';
import type { SdbState } from '../sdb/state.ts';
import { objectOfGrant } from '../sdb/table-grants.ts';

/** Caches the results of `combine`, by the token's stored entry. */
const combined = new WeakMap<UserState, { readonly user: UserState; readonly login: UserState }>();

/** A user, or a limited token with the settings of its user. Undefined if there is no such login. */
export function findLogin({ users }: SdbState, name: string): UserState | undefined {
  const entry = users.get(name);
  if (entry === undefined || !isLimitedLogin(name)) return entry;
  const user = users.get(userOfLogin(name));
  if (user === undefined) return undefined;
  if (combined.get(entry)?.user !== user)
    combined.set(entry, { user, login: combine(user, entry) });
  return combined.get(entry)!.login;
}

/** The stored entries that must all allow what a login does, its user first. Throws TaosError. */
export function holdersOf({ users }: SdbState, login: string): UserState[] {
  return Array.from(new Set([userOfLogin(login), login]), (name) => {
    const holder = users.get(name);
    if (holder === undefined) throw noSuchUser(login);
    return holder;
  });
}

/** The error for a login that does not exist. */
export function noSuchUser(name: string): TaosError {
  return new TaosError(ErrorCode.MND_INVALID_USER, undefined, {
    detail: `there is no user ${name}`,
  });
}

/** The users, without the entries of limited tokens. */
export function realUsers({ users }: SdbState): UserState[] {
  return [...users.values()].filter(({ name }) => !isLimitedLogin(name));
}

/** The entries of a user's limited tokens. */
export function limitedTokensOf({ users }: SdbState, user: string): UserState[] {
  return [...users.values()].filter(({ name }) => name !== user && userOfLogin(name) === user);
}

/**
 * Returns the login without its grants on dropped tables. Such a grant must not even let the login
 * see the table's database.
 */
export function withGrantsInForce(state: SdbState, login: UserState): UserState {
  const tableGrants = login.tableGrants?.filter((grant) => objectOfGrant(state, grant));
  return tableGrants === undefined ? login : { ...login, tableGrants };
}

/**
 * Returns a limited token's login: its user's settings, with the rights that both have. The
 * result's `tableGrants` only show in which databases the login may have rights on tables. For a
 * particular table, `TableRights` checks the user and the token separately.
 */
function combine(user: UserState, token: UserState): UserState {
  const { tableGrants: _own, ...settings } = user;
  const grants = databaseGrantsOf(token).flatMap((limit) =>
    databaseGrantsOf(user).flatMap((held) => overlapOf(limit, held)),
  );
  const tableGrants = [...sharedWith(user, token), ...sharedWith(token, user)];
  const login = { ...settings, name: token.name, privilege: 'writable', grants } as const;
  return tableGrants.length === 0 ? login : { ...login, tableGrants };
}

function overlapOf(a: Grant, b: Grant): Grant[] {
  const db = a.db === ALL_DATABASES ? b.db : a.db;
  const rights = RIGHTS.filter((right) => allows(a, right) && allows(b, right));
  const isShared = rights.length > 0 && (b.db === db || b.db === ALL_DATABASES);
  return isShared ? [withRights({ ...a, db }, rights)] : [];
}

/**
 * Returns the table grants of `holder`, each reduced to the rights that `other` has on the grant's
 * database or on any table in it.
 */
function sharedWith(holder: UserState, other: UserState): NonNullable<UserState['tableGrants']> {
  return (holder.tableGrants ?? []).flatMap((grant) => {
    const isShared = (right: Right): boolean =>
      allows(grant, right) && mayAccess(other, { db: grant.db, right, isPerTable: true });
    const rights = RIGHTS.filter(isShared);
    return rights.length === 0 ? [] : [withRights(grant, rights)];
  });
}
