/** Finds the table that a statement writes to, and the columns that it names. */
import {
  ErrorCode,
  SqlType,
  TABLE_NAME_MAX,
  TaosError,
  tableKey,
  type Column,
  type DbOptions,
} from '@tdnode/common';
import type { TableMeta } from '@tdnode/contracts';
import type { TableName } from '@tdnode/sql';
import { publicSchemaOf } from '../statements/public-schema.ts';
import type { StatementHost } from '../statements/statement.ts';
import { PostgresError, SqlState } from '../wire/errors.ts';

/** A table or supertable, and the options of its database. */
export interface Target {
  readonly table: TableMeta;
  readonly options: DbOptions;
}

/** The column of a supertable that names each row's child table. */
export const TBNAME: Column = {
  colId: -1,
  name: 'tbname',
  type: SqlType.BINARY,
  bytes: TABLE_NAME_MAX,
};

/** The tables of one statement. */
export class Targets {
  readonly #host: StatementHost;
  readonly #publicSchema: string | undefined;
  readonly #found = new Map<string, Target>();

  private constructor(host: StatementHost, publicSchema: string | undefined) {
    this.#publicSchema = publicSchema;
    this.#host = host;
  }

  /** Looks the tables up, with one request per database. Throws TaosError. */
  static async find(
    names: readonly TableName[],
    host: StatementHost,
    user: string,
  ): Promise<Targets> {
    const namesPublic = names.some(({ db }) => db === 'public');
    const targets = new Targets(host, namesPublic ? await publicSchemaOf(host) : undefined);
    const catalog = host.service.catalog(user);
    const byDatabase = new Map<string, Set<string>>();
    for (const table of names) {
      const db = targets.#databaseOf(table);
      byDatabase.set(db, (byDatabase.get(db) ?? new Set<string>()).add(table.name));
    }
    for (const [db, own] of byDatabase) {
      await catalog.requireWrite(db);
      const { options } = await catalog.requireDatabase(db);
      for (const table of await catalog.tables(db, [...own]))
        targets.#found.set(tableKey(db, table.name), { table, options });
    }
    return targets;
  }

  /** Throws TaosError if there is no such table. */
  get(table: TableName): Target {
    const db = this.#databaseOf(table);
    const target = this.#found.get(tableKey(db, table.name));
    if (target !== undefined) return target;
    throw new TaosError(ErrorCode.MND_INVALID_TABLE_NAME, undefined, {
      detail: `there is no table '${table.name}' in database '${db}'`,
      position: table.start,
    });
  }

  /** Adds a child table that the statement creates if it is missing. */
  addChild(child: TableName, supertable: TableName): Target {
    const { table, options } = this.get(supertable);
    if (table.kind !== 'stable' || table.db !== this.#databaseOf(child))
      throw new PostgresError(
        SqlState.undefinedTable,
        `${table.db}.${table.name} is not a supertable in the database of ${child.name}`,
        { position: supertable.start },
      );
    const target: Target = { table: { ...table, kind: 'child', name: child.name }, options };
    this.#found.set(tableKey(table.db, child.name), target);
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
  { kind, name, schema }: TableMeta,
  listed: readonly string[] | undefined,
): readonly Column[] {
  const all = kind === 'stable' ? [...schema.columns, ...schema.tags] : schema.columns;
  if (listed === undefined) return all;
  return pickColumns(kind === 'stable' ? [...all, TBNAME] : all, listed, `"${name}" has no column`);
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
