/** Finds the table that a statement writes to, and the columns that it names. */
import { isDeepStrictEqual } from 'node:util';
import {
  ErrorCode,
  SqlType,
  TABLE_NAME_MAX,
  TaosError,
  tableKey,
  type Column,
} from '@tdnode/common';
import type { TableName } from '@tdnode/sql';
import type { WriteTarget } from '@tdnode/coordinator';
import { publicSchemaOf } from '../statements/public-schema.ts';
import type { StatementHost } from '../statements/statement.ts';
import { PostgresError, SqlState } from '../wire/errors.ts';

/** The column of a supertable that names each row's child table. */
export const TBNAME: Column = {
  colId: -1,
  name: 'tbname',
  type: SqlType.BINARY,
  bytes: TABLE_NAME_MAX,
};

/** The errors of values that do not fit their table. */
const MISFITS: ReadonlySet<number> = new Set([
  ErrorCode.TSC_INVALID_OPERATION,
  ErrorCode.TSC_SQL_SYNTAX_ERROR,
]);

/** The tables of one statement. */
export class Targets {
  readonly #host: StatementHost;
  readonly #publicSchema: string | undefined;
  readonly #found = new Map<string, WriteTarget>();
  /** The child tables of `using` clauses. */
  readonly #children = new Map<string, WriteTarget>();

  private constructor(host: StatementHost, publicSchema: string | undefined) {
    this.#publicSchema = publicSchema;
    this.#host = host;
  }

  /** One table as the mnode has it. Rejects with TaosError. */
  static async current(name: TableName, host: StatementHost): Promise<WriteTarget> {
    return (await Targets.#find([name], host, 'mnode')).get(name);
  }

  /** Runs `work` with the cached tables. If it fails and they were outdated, it runs once more. */
  static async use<T>(
    names: readonly TableName[],
    host: StatementHost,
    work: (targets: Targets) => Promise<T>,
  ): Promise<T> {
    const cached = await Targets.#find(names, host, 'cache');
    try {
      return await work(cached);
    } catch (error) {
      if (!(error instanceof TaosError) || !MISFITS.has(error.code)) throw error;
      const current = await Targets.#find(names, host, 'mnode');
      if (isDeepStrictEqual(current.#found, cached.#found)) throw error;
      return work(current);
    }
  }

  static async #find(
    names: readonly TableName[],
    host: StatementHost,
    source: 'cache' | 'mnode',
  ): Promise<Targets> {
    const namesPublic = names.some(({ db }) => db === 'public');
    const targets = new Targets(host, namesPublic ? await publicSchemaOf(host) : undefined);
    const catalog = host.service.catalog(host.user);
    const byDatabase = new Map<string, Set<string>>();
    for (const table of names) {
      const db = targets.#databaseOf(table);
      byDatabase.getOrInsertComputed(db, () => new Set()).add(table.name);
    }
    for (const [db, own] of byDatabase)
      for (const target of await catalog.writeTargets(db, [...own], source))
        targets.#found.set(tableKey(db, target.name), target);
    return targets;
  }

  /** Throws TaosError if there is no such table. */
  get(table: TableName): WriteTarget {
    const db = this.#databaseOf(table);
    const key = tableKey(db, table.name);
    const target = this.#children.get(key) ?? this.#found.get(key);
    if (target !== undefined) return target;
    throw new TaosError(ErrorCode.MND_INVALID_TABLE_NAME, undefined, {
      detail: `there is no table '${table.name}' in database '${db}'`,
      position: table.start,
    });
  }

  /** Adds a child table that the statement creates if it is missing. */
  addChild(child: TableName, supertable: TableName): WriteTarget {
    const table = this.get(supertable);
    if (!table.isSupertable || table.db !== this.#databaseOf(child))
      throw new PostgresError(
        SqlState.undefinedTable,
        `${table.db}.${table.name} is not a supertable in the database of ${child.name}`,
        { position: supertable.start },
      );
    const target = { ...table, isSupertable: false, name: child.name };
    this.#children.set(tableKey(table.db, child.name), target);
    return target;
  }

  #databaseOf({ db, name }: TableName): string {
    const database = db === 'public' ? (this.#publicSchema ?? db) : (db ?? this.#host.database);
    if (database !== undefined) return database;
    throw new TaosError(ErrorCode.TSC_DB_NOT_SELECTED, undefined, {
      detail: `no database is selected for ${name}: run use <database>, or write db.${name}`,
    });
  }
}

/** The columns of a list, or else those of `select *`. Throws TaosError for an unknown name. */
export function columnsOf(
  { isSupertable, name, schema }: WriteTarget,
  listed: readonly string[] | undefined,
): readonly Column[] {
  const all = isSupertable ? [...schema.columns, ...schema.tags] : schema.columns;
  if (listed === undefined) return all;
  return pickColumns(isSupertable ? [...all, TBNAME] : all, listed, `"${name}" has no column`);
}

/** The columns with these names. `lacks` begins the error for an unknown one. */
export function pickColumns(
  all: readonly Column[],
  names: readonly string[],
  lacks: string,
): Column[] {
  const unused = new Map(all.map((column) => [column.name, column]));
  return names.map((name, i) => {
    const column = unused.get(name);
    if (unused.delete(name)) return column!;
    throw names.indexOf(name) < i
      ? new PostgresError(SqlState.duplicateColumn, `"${name}" is listed twice`)
      : new PostgresError(SqlState.undefinedColumn, `${lacks} "${name}"`);
  });
}
