/**
 * Applies user records. A user's password, grants, tokens and dialect change independently of each
 * other.
 */
import type { SdbRecord, UserState } from '@tdnode/contracts';
import type { SdbState } from './state.ts';
import { changeTableGrants } from './table-grants.ts';

/** Records about one user. */
export type UserRecord = Extract<
  SdbRecord,
  {
    readonly kind:
      | 'putUser'
      | 'dropUser'
      | 'setGrants'
      | 'setTableGrants'
      | 'setTokens'
      | 'setUserDialect';
  }
>;

/** Applies one user record. A change to a user that has been dropped is ignored. */
export function applyToUsers(state: SdbState, record: UserRecord): void {
  if (record.kind === 'putUser') {
    const { grants, tableGrants, tokens, dialect } = state.users.get(record.user.name) ?? {};
    put(state, { ...record.user, grants, tableGrants, tokens, dialect });
    return;
  }
  if (record.kind === 'dropUser') {
    state.users.delete(record.name);
    state.unlisted.delete(record.name);
    return;
  }
  const user = state.users.get(record.user);
  if (user === undefined) return;
  if (record.kind === 'setGrants') put(state, { ...user, grants: record.grants });
  else if (record.kind === 'setTableGrants')
    put(state, { ...user, tableGrants: record.grants.length === 0 ? undefined : record.grants });
  else if (record.kind === 'setUserDialect') put(state, { ...user, dialect: record.dialect });
  else put(state, { ...user, tokens: record.tokens.length === 0 ? undefined : record.tokens });
}

/**
 * Removes all grants on a dropped database, so that they do not apply to a new one with the same
 * name. The grants on its tables stay, since their creation times match no new table.
 */
export function removeGrants(state: SdbState, name: string): void {
  for (const user of state.users.values()) {
    const grants = user.grants?.filter(({ db }) => db !== name);
    if (grants?.length !== user.grants?.length) put(state, { ...user, grants });
  }
}

/** Moves the grants on a renamed database. Any that its new name had were not meant for it. */
export function moveGrants(state: SdbState, name: string, newName: string): void {
  removeGrants(state, newName);
  changeTableGrants(state, (grant) => (grant.db === name ? { ...grant, db: newName } : grant));
  for (const user of state.users.values()) {
    if (user.grants?.some(({ db }) => db === name) !== true) continue;
    const grants = user.grants.map((one) => (one.db === name ? { ...one, db: newName } : one));
    put(state, { ...user, grants });
  }
}

type Parts = 'grants' | 'tableGrants' | 'tokens' | 'dialect';

/** Stores a user, omitting the undefined parts. */
function put(
  state: SdbState,
  {
    grants,
    tableGrants,
    tokens,
    dialect,
    ...user
  }: Omit<UserState, Parts> & { readonly [P in Parts]?: UserState[P] | undefined },
): void {
  state.users.set(user.name, {
    ...user,
    ...(grants === undefined ? {} : { grants }),
    ...(tableGrants === undefined ? {} : { tableGrants }),
    ...(tokens === undefined ? {} : { tokens }),
    ...(dialect === undefined ? {} : { dialect }),
  });
}
