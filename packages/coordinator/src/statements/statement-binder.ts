import { ErrorCode, SqlType, TaosError, invalidOperation, mayAccess } from '@tdnode/common';
import type { MnodeService, UserMeta } from '@tdnode/contracts';
import {
  BoundStatement,
  isShortName,
  mistakenUnitOf,
  type BoundLiteral,
  type BoundSql,
  type BoundValue,
  type NameCatalog,
} from '@tdnode/sql';
import { mnodeFor } from '../access/user-tables.ts';
import { storedName } from '../catalog/catalog-cache.ts';
import { cachedTarget, loadTargets } from '../catalog/write-targets.ts';
import type { CoordinatorOptions } from '../coordinator-options.ts';
import { contextWith, type Sessions } from '../sessions/sessions.ts';
import type { RequestContext } from '../sql-service.ts';
import type { Writers } from '../write/writers.ts';
import type { Writes } from '../write/writes.ts';

/** The number of digits of `Date.now()`. */
const MS_DIGITS = 13;
const NAMES_PER_CALL = 10_000;

const decoder = new TextDecoder();

/**
 * Binds the values of a statement's `?` placeholders, for `connect()` and WebSocket. It refuses no
 * user: it only decides which table a name means, and the statement is then checked like any other.
 */
export class StatementBinder {
  readonly #options: Pick<CoordinatorOptions, 'mnode' | 'maxSqlLength'>;
  readonly #sessions: Sessions;
  readonly #writes: Writes;

  constructor(options: CoordinatorOptions, sessions: Sessions, writes: Writes) {
    this.#options = options;
    this.#sessions = sessions;
    this.#writes = writes;
  }

  async catalogFor(name: string): Promise<UserCatalog> {
    const { mnode } = this.#options;
    const user = mnode.peekUser?.(name) ?? (await mnode.user(name));
    return new UserCatalog(mnode, user, this.#writes.writersFor(user, 'insert'));
  }

  /** Returns the statement to run. Throws TaosError. */
  async bind(
    sql: Uint8Array,
    values: readonly BoundValue[],
    context: RequestContext,
  ): Promise<BoundSql> {
    const { maxSqlLength } = this.#options;
    const length = values.flat().reduce((sum, { text }) => sum + text.length - 1, sql.length);
    if (Math.max(length, sql.length) > maxSqlLength) {
      const detail = `the statement and its values have more than maxSQLLength, ${maxSqlLength} bytes`;
      throw new TaosError(ErrorCode.TSC_EXCEED_SQL_LIMIT, undefined, { detail });
    }
    const statement = new BoundStatement(decoder.decode(sql), values);
    const sessions = this.#sessions;
    const { pathDb } = context;
    const request =
      pathDb === undefined || pathDb === pathDb.toLowerCase()
        ? context
        : contextWith(context, { pathDb: await sessions.databaseNamed(pathDb) });
    const { db, dialect } = sessions.open(request, await sessions.dialectOf(request));
    const catalog = await this.catalogFor(context.user);
    await statement.resolveNames({ catalog, db, dialect });
    await catalog.refuseMistakenUnits(statement, db);
    return statement.toRun();
  }
}

/** The databases and tables that one user may know of. */
class UserCatalog implements NameCatalog {
  readonly #mnode: MnodeService;
  readonly #user: UserMeta;
  readonly #writers: Writers;

  constructor(mnode: MnodeService, user: UserMeta, writers: Writers) {
    this.#mnode = mnode;
    this.#user = user;
    this.#writers = writers;
  }

  async hasDatabase(name: string): Promise<boolean> {
    return this.#knowsOf(name) && (await this.#mnode.database(name)) !== undefined;
  }

  #knowsOf(db: string): boolean {
    return mayAccess(this.#user, { db, right: 'any', isPerTable: true });
  }

  /** Asks the mnode only for the names that the cache of writes lacks. */
  async tablesAmong(db: string, names: readonly string[]): Promise<ReadonlySet<string>> {
    if (!this.#knowsOf(db)) return new Set();
    const { cache, isOfOneUser } = this.#writers;
    const database = cache.databaseOrdinal(db);
    // The shared cache has the tables of all users, so use it only if this user may know of every
    // table in the database.
    const isCacheOwn = isOfOneUser || mayAccess(this.#user, { db, right: 'any' });
    const isCached = (name: string): boolean => cache.findTable(database, storedName(name)) >= 0;
    const found = new Set(isCacheOwn ? names.filter(isCached) : []);
    const unknown = names.filter((name) => !found.has(name));
    const mnode = mnodeFor(this.#mnode, this.#user.name, 'any');
    for (let from = 0; from < unknown.length; from += NAMES_PER_CALL) {
      const known = await mnode.lookUp(db, unknown.slice(from, from + NAMES_PER_CALL));
      for (const one of [...(known?.tables ?? []), ...(known?.views ?? [])])
        if (one !== undefined) found.add(one.name);
    }
    return found;
  }

  /** Refuses a statement that would store `Date.now()` as microseconds or nanoseconds. */
  async refuseMistakenUnits(
    statement: BoundStatement,
    defaultDb: string | undefined,
  ): Promise<void> {
    const { mnode, cache, isOfOneUser } = this.#writers;
    for (const { value, field } of statement.fieldsOf(mayBeMilliseconds)) {
      const { db = defaultDb, name } = field.table;
      if (db === undefined || !isShortName(db) || !isShortName(name)) continue;
      // The statement itself refuses this user.
      if (!mayAccess(this.#user, { db, right: 'insert', isPerTable: isOfOneUser })) return;
      const target =
        cachedTarget(cache, db, name) ?? (await loadTargets(mnode, cache, db, [name]))?.[0];
      // The statement itself reports a missing table.
      if (target === undefined) return;
      const reason = mistakenUnitOf(Number(value.text), target.options.precision);
      if (reason === undefined) continue;
      const { columns, tags } = target.schema;
      const column =
        typeof field.field === 'number'
          ? (field.isTag ? tags : columns)[field.field]
          : [...columns, ...tags].find((one) => one.name === field.field);
      if (column?.type === SqlType.TIMESTAMP)
        throw invalidOperation(
          'invalid parameters',
          `${column.name} cannot be ${value.text}: ${reason}`,
        );
    }
  }
}

function mayBeMilliseconds({ form, text }: BoundLiteral): boolean {
  return form === 'number' && text.length >= MS_DIGITS;
}
