/**
 * Looks tables up for a user. This is the only way in which grants on tables reach a coordinator:
 * the mnode hides what they do not cover, and says which child tables of a supertable they permit.
 */
import { ErrorCode, TaosError, mayAccess, requireAccess, type NeededRight } from '@tdnode/common';
import type {
  LookedUp,
  MnodeService,
  RightsChecked,
  TableMeta,
  TableUser,
  UserMeta,
} from '@tdnode/contracts';
import { SYSTEM_DATABASES } from '@tdnode/sql';

/** A table as a user may use it. */
export type UserTable = RightsChecked<TableMeta>;

/** What a user finds under some names. */
export interface UserTables extends LookedUp {
  readonly tables: readonly (UserTable | undefined)[];
}

/** An mnode whose lookups find only what one user may use. */
export interface UserMnode extends MnodeService {
  tables(db: string, names: readonly string[]): Promise<(UserTable | undefined)[]>;
  lookUp(db: string, names: readonly string[]): Promise<UserTables | undefined>;
}

/** Filters nothing. It is for a caller that checks the user's right on each whole database itself. */
export function forWholeDatabases(mnode: MnodeService): UserMnode {
  return mnode as UserMnode;
}

/** A lookup for a user. It `isLimited` if grants on tables have decided it. */
export interface UserLookup {
  readonly found: UserTables | undefined;
  readonly isLimited: boolean;
}

/** Whether the user has the rights on all of a database, and no grant on a view could add to them. */
export function hasWholeDatabase(
  user: UserMeta,
  db: string,
  rights: readonly NeededRight[],
): boolean {
  if (user.tableGrants?.some((grant) => grant.db === db) === true) return false;
  return rights.every((right) => mayAccess(user, { db, right }));
}

/** Like `MnodeService.lookUp`. Throws MND_NO_RIGHTS if a login has those rights on no table there. */
export async function lookUpFor(
  mnode: MnodeService,
  wanted: TableUser,
  db: string,
  names: readonly string[],
  source: Pick<MnodeService, 'lookUp'> = mnode,
): Promise<UserLookup> {
  const { logins, rights } = wanted;
  const users: UserMeta[] = [];
  for (const login of logins) users.push(mnode.peekUser?.(login) ?? (await mnode.user(login)));
  if (users.every((user) => hasWholeDatabase(user, db, rights)))
    return { found: (await source.lookUp(db, names)) as UserLookup['found'], isLimited: false };
  // A system database needs no right, unless a real one has its name.
  if (SYSTEM_DATABASES.includes(db) && (await mnode.database(db)) === undefined)
    return { found: undefined, isLimited: false };
  const accesses = rights.map((right) => ({ db, right, isPerTable: true }));
  for (const user of users) requireAccess(user, accesses);
  return {
    found: (await source.lookUp(db, names, wanted)) as UserLookup['found'],
    isLimited: true,
  };
}

/**
 * Returns a view of the mnode whose lookups find only the tables on which `login` has `right`.
 * `onFound` is called with each result before the caller gets it.
 */
export function mnodeFor(
  mnode: MnodeService,
  login: string,
  right: NeededRight,
  onFound?: (found: UserTables) => void,
): UserMnode {
  const lookUp: UserMnode['lookUp'] = async (db, names) => {
    const { found } = await lookUpFor(mnode, { logins: [login], rights: [right] }, db, names);
    if (found !== undefined) onFound?.(found);
    return found;
  };
  return {
    lookUp,
    database: async (db) => (await lookUp(db, []))?.database,
    async tables(db, names) {
      const found = await lookUp(db, names);
      if (found !== undefined) return [...found.tables];
      throw new TaosError(ErrorCode.MND_DB_NOT_SELECTED, undefined, {
        detail: `there is no database ${db}`,
      });
    },
    // These reveal no table, or have a session whose rights the mnode checks.
    execute: (...args) => mnode.execute(...args),
    ensureChildTables: (...args) => mnode.ensureChildTables(...args),
    ensureSeries: (...args) => mnode.ensureSeries(...args),
    authenticate: (...args) => mnode.authenticate(...args),
    scramChallenge: (user) => mnode.scramChallenge(user),
    authenticateScram: (...args) => mnode.authenticateScram(...args),
    user: (name) => mnode.user(name),
    peekUser: (...args) => mnode.peekUser?.(...args),
    onChange: (listener) => mnode.onChange(listener),
    feed: mnode.feed,
    // `neighbours` is disabled, because it would return tables without checking any grant.
    directory: { ...mnode.directory, neighbours: async () => [] },
  };
}
