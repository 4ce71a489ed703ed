import { ErrorCode, TaosError, SqlType, invalidOperation } from '@tdnode/common';
import {
  BoundStatement,
  isShortName,
  mistakenUnitOf,
  type BoundLiteral,
  type BoundValue,
  type NameCatalog,
} from '@tdnode/sql';
import { storedName, type CatalogCache } from '../catalog/catalog-cache.ts';
import { cachedTarget, loadTargets } from '../catalog/write-targets.ts';
import type { CoordinatorOptions } from '../coordinator-options.ts';
import { contextWith, type Sessions } from '../sessions/sessions.ts';
import type { RequestContext } from '../sql-service.ts';

/** Those of `Date.now()`. */
const MS_DIGITS = 13;
const NAMES_PER_CALL = 10_000;

const decoder = new TextDecoder();

/**
 * Binds the values of a statement's `?` placeholders, for `connect()` and WebSocket. It checks no
 * rights: it only decides which table a name means, and the statement is then checked like any other.
 */
export class StatementBinder implements NameCatalog {
  readonly #options: Pick<CoordinatorOptions, 'mnode' | 'maxSqlLength'>;
  readonly #sessions: Sessions;
  readonly #cache: CatalogCache;

  constructor(options: CoordinatorOptions, sessions: Sessions, cache: CatalogCache) {
    this.#options = options;
    this.#sessions = sessions;
    this.#cache = cache;
  }

  /** Returns the statement to run. Throws TaosError. */
  async bind(
    sql: Uint8Array,
    values: readonly BoundValue[],
    context: RequestContext,
  ): Promise<Uint8Array> {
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
    await statement.resolveNames({ catalog: this, db, dialect });
    await this.#refuseMistakenUnits(statement, db);
    return statement.toBytes({ hasMarks: true });
  }

  async hasDatabase(name: string): Promise<boolean> {
    return (await this.#options.mnode.database(name)) !== undefined;
  }

  /** Asks the mnode only for the names that the cache of writes lacks. */
  async tablesAmong(db: string, names: readonly string[]): Promise<ReadonlySet<string>> {
    const cache = this.#cache;
    const database = cache.databaseOrdinal(db);
    const found = new Set(names.filter((name) => cache.findTable(database, storedName(name)) >= 0));
    const unknown = names.filter((name) => !found.has(name));
    for (let from = 0; from < unknown.length; from += NAMES_PER_CALL) {
      const known = await this.#options.mnode.lookUp(
        db,
        unknown.slice(from, from + NAMES_PER_CALL),
      );
      for (const one of [...(known?.tables ?? []), ...(known?.views ?? [])])
        if (one !== undefined) found.add(one.name);
    }
    return found;
  }

  /** Refuses a statement that would store `Date.now()` as microseconds or nanoseconds. */
  async #refuseMistakenUnits(
    statement: BoundStatement,
    defaultDb: string | undefined,
  ): Promise<void> {
    const cache = this.#cache;
    for (const { value, field } of statement.fieldsOf(mayBeMilliseconds)) {
      const { db = defaultDb, name } = field.table;
      if (db === undefined || !isShortName(db) || !isShortName(name)) continue;
      const target =
        cachedTarget(cache, db, name) ??
        (await loadTargets(this.#options.mnode, cache, db, [name]))?.[0];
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
