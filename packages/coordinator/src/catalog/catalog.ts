/** The catalog as one user may see it. */
import { ErrorCode, TaosError, requireAccess } from '@tdnode/common';
import type { DbMeta, MnodeService, TableUser, UserMeta } from '@tdnode/contracts';
import type { CatalogCache } from './catalog-cache.ts';
import { cachedTarget, loadTargets, type WriteTarget } from './write-targets.ts';
import {
  lookUpFor,
  type UserMnode,
  type UserTable,
  type UserTables,
} from '../access/user-tables.ts';
import type { SelectCatalog } from './select-catalog.ts';

/** The cache that a user's writes use, with the view of the mnode that fills it. */
interface CachedCatalogs {
  writersFor(
    user: UserMeta,
    right: 'insert',
  ): { readonly mnode: UserMnode; readonly cache: CatalogCache };
}

/** Looks up databases and tables. Rights are checked first, so a refusal does not reveal what exists. */
export class Catalog {
  readonly #mnode: MnodeService;
  readonly #selects: SelectCatalog | undefined;
  readonly #writes: CachedCatalogs;
  readonly #user: string;

  constructor(
    {
      mnode,
      catalog,
    }: { readonly mnode: MnodeService; readonly catalog?: SelectCatalog | undefined },
    writes: CachedCatalogs,
    user: string,
  ) {
    this.#writes = writes;
    this.#mnode = mnode;
    this.#selects = catalog;
    this.#user = user;
  }

  /**
   * Returns undefined if there is no such database. Throws MND_NO_RIGHTS if the user has no right
   * to it.
   */
  async database(name: string): Promise<DbMeta | undefined> {
    return (await this.#lookUp(name, []))?.database;
  }

  /** Like `database`, but throws MND_DB_NOT_SELECTED if there is no such database. */
  async requireDatabase(name: string): Promise<DbMeta> {
    const meta = await this.database(name);
    if (meta !== undefined) return meta;
    throw noDatabase(name);
  }

  /** Whether `database` would find it, according to the cache of writes. */
  async hasDatabase(name: string): Promise<boolean> {
    const user = await this.#requireAccess(name);
    if (user.tableGrants !== undefined) return (await this.database(name)) !== undefined;
    const { mnode, cache } = this.#writes.writersFor(user, 'insert');
    if (cache.missingDatabase === name) return false;
    if (cache.databaseOrdinal(name) >= 0) return true;
    return (await loadTargets(mnode, cache, name, [])) !== undefined;
  }

  /**
   * Like `tables`, for a user who must have the right to insert. Throws MND_DB_NOT_SELECTED if there
   * is no such database. From the `cache`, the mnode is asked only if a table is not known.
   */
  async writeTargets(
    db: string,
    names: readonly string[],
    source: 'cache' | 'mnode',
  ): Promise<WriteTarget[]> {
    const user = await this.#requireAccess(db, 'insert');
    const { mnode, cache } = this.#writes.writersFor(user, 'insert');
    if (source === 'cache') {
      const cached = names.map((name) => cachedTarget(cache, db, name));
      if (cached.every((target) => target !== undefined)) return cached;
    }
    const loaded = await loadTargets(mnode, cache, db, names);
    if (loaded === undefined) throw noDatabase(db);
    return loaded;
  }

  /**
   * Returns those of the named tables and supertables that exist. Throws MND_NO_RIGHTS if the user
   * has no right to the database.
   */
  async tables(db: string, names: readonly string[]): Promise<UserTable[]> {
    const found = await this.#lookUp(db, names);
    if (found === undefined && names.length > 0) throw noDatabase(db);
    return found?.tables.filter((table) => table !== undefined) ?? [];
  }

  async #requireAccess(db: string, right: 'any' | 'insert' = 'any'): Promise<UserMeta> {
    const user = this.#mnode.peekUser?.(this.#user) ?? (await this.#mnode.user(this.#user));
    requireAccess(user, [{ db, right, isPerTable: true }]);
    return user;
  }

  async #lookUp(db: string, names: readonly string[]): Promise<UserTables | undefined> {
    const cache = this.#selects;
    await cache?.confirm();
    await this.#requireAccess(db);
    const user: TableUser = { logins: [this.#user], rights: ['any'] };
    return (await lookUpFor(this.#mnode, user, db, names, cache)).found;
  }
}

function noDatabase(name: string): TaosError {
  return new TaosError(ErrorCode.MND_DB_NOT_SELECTED, undefined, {
    detail: `database not found: ${name}`,
  });
}
