/** The importer's interface to a server, and reading of table schemas. */
import {
  ErrorCode,
  type Batch,
  type DbOptions,
  type DuplicateRule,
  type Precision,
  type SqlType,
  type TagValue,
} from '@tdnode/common';
import { quoteName } from '@tdnode/sql';

/** Rows as typed columns. The server's `rowImport` describes the fields. */
export interface ImportedRows {
  readonly set: {
    readonly db: string;
    readonly supertable?: string;
    readonly tagNames?: readonly string[];
    readonly precision: Precision;
    /** The timestamp comes first. */
    readonly columns: readonly { readonly name: string; readonly type: SqlType }[];
    readonly tables: readonly {
      readonly name: string;
      readonly rows: number;
      readonly tags: readonly TagValue[];
    }[];
    readonly batch: Batch;
  };
  readonly rule?: DuplicateRule;
  readonly isByTags: boolean;
  readonly omitted: readonly Uint8Array[];
}

/** What became of such rows; see the server's `rowsImported`. */
export interface ImportOutcome {
  readonly refusals: readonly { readonly reason: string; readonly rows: readonly number[] }[];
  readonly discarded?: number | undefined;
  readonly warning?: string | undefined;
}

/** A connection. Errors have TDengine's `code` and may have a `detail`. */
export interface Database {
  /** Runs `create database` in the user's dialect, which decides defaults such as `update`. */
  createDatabase(sql: string): Promise<void>;
  /** Runs a statement that creates or alters a table. */
  execute(sql: string): Promise<void>;
  /** Stores the valid rows. */
  write(rows: ImportedRows): Promise<ImportOutcome>;
  /** Runs a small query; resolves with its rows by column name. */
  query(sql: string): Promise<readonly Readonly<Record<string, unknown>>[]>;
}

/** A table, by its exact names. */
export interface TableName {
  readonly db: string;
  readonly name: string;
}

/** A column or tag. */
export interface TableColumn {
  readonly name: string;
  /** In lower case, such as `int unsigned` or `binary(16)`. */
  readonly type: string;
}

/** The first column is the timestamp; only a supertable has tags. */
export interface TableSchema {
  readonly columns: readonly TableColumn[];
  readonly tags: readonly TableColumn[];
}

/** `db.table` in SQL. */
export function qualifiedName({ db, name }: TableName): string {
  return `${quoteName(db)}.${quoteName(name)}`;
}

/** The code of a server's error. */
export function errorCodeOf(error: unknown): unknown {
  return (error as { readonly code?: unknown } | undefined)?.code;
}

/** The cause of a server's error, without the words that all errors of its code have. */
export function causeOf(error: unknown): string {
  const { message, detail = '' } = error as Error & { readonly detail?: string };
  const text = message.replace(/^invalid (?:SQL|operation): /, '');
  if (detail === '') return text;
  return text === 'Syntax error in SQL' ? detail.replace(/, row 1$/, '') : `${text}: ${detail}`;
}

/** The options of a database; undefined if the user sees none of that name. */
export async function optionsOf(
  database: Database,
  db: string,
): Promise<Pick<DbOptions, 'precision' | 'update'> | undefined> {
  const rows = await database.query('show databases');
  const found = rows.find((row) => row['name'] === db);
  return found && { precision: found['precision'] as Precision, update: Number(found['update']) };
}

/** Throws the server's error if the table does not exist. A child table is described without its tags. */
export async function describeTable(database: Database, table: TableName): Promise<TableSchema> {
  const columns: TableColumn[] = [];
  const tags: TableColumn[] = [];
  for (const row of await database.query(`describe ${qualifiedName(table)}`)) {
    const [name, typeName, length, note] = Object.values(row).map(String);
    const type = typeName!.toLowerCase().replace('varchar', 'binary');
    const isString = type === 'binary' || type === 'nchar' || type === 'varbinary';
    (note === 'TAG' ? tags : columns).push({
      name: name!,
      type: isString ? `${type}(${length})` : type,
    });
  }
  if (tags.length === 0) return { columns, tags };
  const supertables = await database.query(`show ${quoteName(table.db)}.stables`);
  const isSupertable = supertables.some((row) => Object.values(row)[0] === table.name);
  return { columns, tags: isSupertable ? tags : [] };
}

/** Whether an error says that a table does not exist. */
export function isMissingTable(error: unknown): boolean {
  return errorCodeOf(error) === ErrorCode.MND_INVALID_TABLE_NAME;
}
