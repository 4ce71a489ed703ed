/** The catalog as one user may see it. */
import { ErrorCode, TABLE_NAME_MAX, TaosError, requireAccess } from '@tdnode/common';
import type { DbMeta, MnodeService, TableMeta } from '@tdnode/contracts';

/** Looks up databases and tables. Rights are checked first, so a refusal does not reveal what exists. */
export class Catalog {
  readonly #mnode: MnodeService;
  readonly #user: string;

  constructor(mnode: MnodeService, user: string) {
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
    throw new TaosError(ErrorCode.MND_DB_NOT_SELECTED, undefined, {
      detail: `database not found: ${name}`,
    });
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

/**
 * Whether the name is short enough to exist. A longer one could not even be sent to an mnode on
 * another dnode.
 */
function isWithinNameLimit(name: string): boolean {
  return Buffer.byteLength(name) <= TABLE_NAME_MAX;
}
