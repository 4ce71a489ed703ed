/** The catalog as one user may see it. */
import { ErrorCode, TABLE_NAME_MAX, TaosError, requireAccess } from '@tdnode/common';
import type { DbMeta, MnodeService, TableMeta } from '@tdnode/contracts';
import type { CatalogCache } from './catalog-cache.ts';
import { cachedTarget, loadTargets, type WriteTarget } from './write-targets.ts';

/** Looks up databases and tables. Rights are checked first, so a refusal does not reveal what exists. */
export class Catalog {
  readonly #mnode: MnodeService;
  readonly #cache: CatalogCache;
  readonly #user: string;

  constructor(mnode: MnodeService, cache: CatalogCache, user: string) {
    this.#cache = cache;
    this.#mnode = mnode;
    this.#user = user;
  }

  /**
   * Returns undefined if there is no such database. Throws MND_NO_RIGHTS if the user has no right
   * to it.
   */
  async database(name: string): Promise<DbMeta | undefined> {
    await this.#requireAccess(name);
    return isWithinNameLimit(name) ? this.#mnode.database(name) : undefined;
  }

  /** Like `database`, but throws MND_DB_NOT_SELECTED if there is no such database. */
  async requireDatabase(name: string): Promise<DbMeta> {
    const meta = await this.database(name);
    if (meta !== undefined) return meta;
    throw noDatabase(name);
  }

  /** Whether `database` would find it, according to the cache of writes. */
  async hasDatabase(name: string): Promise<boolean> {
    await this.#requireAccess(name);
    if (this.#cache.missingDatabase === name) return false;
    if (this.#cache.databaseOrdinal(name) >= 0) return true;
    return (await loadTargets(this.#mnode, this.#cache, name, [])) !== undefined;
  }

  /**
   * Like `tables`, for a user who must have the right to write. Throws MND_DB_NOT_SELECTED if there
   * is no such database. From the `cache`, the mnode is asked only if a table is not known.
   */
  async writeTargets(
    db: string,
    names: readonly string[],
    source: 'cache' | 'mnode',
  ): Promise<WriteTarget[]> {
    await this.requireWrite(db);
    if (source === 'cache') {
      const cached = names.map((name) => cachedTarget(this.#cache, db, name));
      if (cached.every((target) => target !== undefined)) return cached;
    }
    if (!isWithinNameLimit(db)) throw noDatabase(db);
    const loaded = await loadTargets(this.#mnode, this.#cache, db, names.filter(isWithinNameLimit));
    if (loaded === undefined) throw noDatabase(db);
    return loaded;
  }

  /**
   * Returns those of the named tables and supertables that exist. Throws MND_NO_RIGHTS if the user
   * has no right to the database.
   */
  async tables(db: string, names: readonly string[]): Promise<TableMeta[]> {
    await this.#requireAccess(db);
    const valid = names.filter(isWithinNameLimit);
    const tables = valid.length === 0 ? [] : await this.#mnode.tables(db, valid);
    return tables.filter((table) => table !== undefined);
  }

  /** Throws MND_NO_RIGHTS unless the user may write to the database. */
  requireWrite(db: string): Promise<void> {
    return this.#requireAccess(db, 'write');
  }

  async #requireAccess(db: string, right: 'any' | 'write' = 'any'): Promise<void> {
    const user = this.#mnode.peekUser?.(this.#user) ?? (await this.#mnode.user(this.#user));
    requireAccess(user, [{ db, right }]);
  }
}

function noDatabase(name: string): TaosError {
  return new TaosError(ErrorCode.MND_DB_NOT_SELECTED, undefined, {
    detail: `database not found: ${name}`,
  });
}

/**
 * Whether the name is short enough to exist. A longer one could not even be sent to an mnode on
 * another dnode.
 */
function isWithinNameLimit(name: string): boolean {
  return Buffer.byteLength(name) <= TABLE_NAME_MAX;
}
