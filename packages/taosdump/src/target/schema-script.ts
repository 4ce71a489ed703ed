/** `dbs.sql` as a restore reads it. Users may edit the file: an edit is carried out, or refused before anything changes. */
import * as fs from 'node:fs';
import { TaosError, tableKey, type Precision } from '@tdnode/common';
import type { ColumnDef } from '@tdnode/parquet';
import {
  parseStatement,
  printLiteral,
  printName,
  printStatement,
  printTableName,
  type ColumnDefinition,
  type CreateDatabase,
  type CreateSupertable,
  type CreateTable,
  type Option,
  type Statement,
} from '@tdnode/sql';
import { createTable } from '../catalog/schema-sql.ts';
import { DumpError } from '../dump-error.ts';
import type { TableSchemaDef } from '../format/manifest.ts';
import {
  renamed,
  type SelectedDatabase,
  type SelectedSchema,
  type Selection,
} from '../selection.ts';

/**
 * The `max_size` with which a database is created in place of its own. No rows reach it, and it tells
 * a resumed restore that the limit is still to be set.
 */
export const PENDING_LIMIT = '900000GB';

/** A statement to run, with the names that the restore uses. */
export interface ScriptStatement {
  /** File and line, for messages. */
  readonly place: string;
  readonly sql: string;
  /** What it creates of the selection, if anything. */
  readonly creates?: SelectedDatabase | SelectedSchema;
}

/** The statements of `dbs.sql` that concern a selection. Throws DumpError for an edit that cannot be carried out. */
export class SchemaScript {
  readonly statements: ScriptStatement[] = [];
  /** The `max_size` that it gives to databases, in SQL, by the names that the restore uses. */
  readonly sizeLimits = new Map<string, string>();
  /** Whether a table's definition differs from the manifest's. */
  hasEditedTables = false;
  /** Whether it has statements that do not just create something. */
  hasOtherStatements = false;
  readonly #selection: Selection;
  readonly #schemas: ReadonlyMap<string, SelectedSchema>;
  readonly #dumpedTables: ReadonlySet<string>;
  readonly #precisions = new Map<SelectedDatabase, Precision>();
  readonly #definitions = new Map<SelectedSchema, TableSchemaDef>();
  /** The first database and the first table that it creates and the dump does not have. */
  #foreignDatabase: { readonly place: string; readonly name: string } | undefined;
  #foreignTable: { readonly place: string; readonly name: string } | undefined;

  /** With `isOptional`, a missing file counts as empty. */
  constructor(selection: Selection, isOptional = false) {
    const { dump, schemas } = selection;
    this.#selection = selection;
    this.#schemas = new Map(schemas.map((one) => [tableKey(one.database.name, one.def.name), one]));
    this.#dumpedTables = new Set(
      dump.manifest.databases.flatMap((db) => db.tables.map(({ name }) => tableKey(db.name, name))),
    );
    const file = dump.pathOf({ file: 'dbs.sql' });
    const isThere = fs.existsSync(file);
    if (!isThere && !isOptional) throw new DumpError(`${file} is missing`);
    const lines = isThere ? fs.readFileSync(file, 'utf8').split(/\r?\n/) : [];
    lines.forEach((line, i) => {
      const sql = line.trim().replace(/;$/, '');
      if (sql !== '' && !/^(#|--)/.test(sql)) this.#add(`${file}:${i + 1}`, sql);
    });
    this.#refuseRenames();
  }

  /** The precision with which it creates a database; undefined if it does not. */
  precisionOf(database: SelectedDatabase): Precision | undefined {
    return this.#precisions.get(database);
  }

  creates(schema: SelectedSchema): boolean {
    return this.#definitions.has(schema);
  }

  /** The dump's columns and tags in the dump's order, under the names that the script gives them. */
  definitionOf(schema: SelectedSchema): TableSchemaDef {
    return this.#definitions.get(schema) ?? schema.def;
  }

  #add(place: string, sql: string): void {
    const statement = parse(sql, place);
    if (statement.kind === 'createDatabase') this.#addDatabase(place, statement);
    else if (isCreateTable(statement) && statement.table.db !== undefined)
      this.#addTable(place, sql, statement);
    else {
      const { renames, hasTableList } = this.#selection;
      if (renames.length > 0 || hasTableList)
        throw new DumpError(
          `${place}: with --rename or a list of tables, dbs.sql may only create databases and tables with full names`,
        );
      this.hasOtherStatements = true;
      this.statements.push({ place, sql });
    }
  }

  #addDatabase(place: string, statement: CreateDatabase): void {
    const { databases, dump } = this.#selection;
    const database = databases.find(({ def }) => def.name === statement.name);
    if (database === undefined) {
      if (!dump.manifest.databases.some(({ name }) => name === statement.name))
        this.#foreignDatabase ??= { place, name: printName(statement.name) };
      return;
    }
    const given = statement.options.findLast(({ name }) => name === 'precision')?.values[0]?.text;
    const known = (['ms', 'us', 'ns'] as const).find((one) => one === given?.toLowerCase());
    const precision = known ?? database.def.precision;
    const options = this.#withPendingLimit(database, statement.options);
    const sql = printStatement({ ...statement, options, name: database.db, quoted: true });
    this.#precisions.set(database, precision);
    this.statements.push({
      place,
      sql: given === undefined ? `${sql} precision '${precision}'` : sql,
      creates: database,
    });
  }

  /** Moves the `max_size` from the options to `sizeLimits`. */
  #withPendingLimit({ db }: SelectedDatabase, options: readonly Option[]): readonly Option[] {
    const limit = options.findLast(({ name }) => name === 'max_size');
    const size = limit?.values[0];
    if (limit === undefined || size === undefined || Number.parseFloat(size.text) === 0)
      return options;
    this.sizeLimits.set(db, printLiteral(size));
    const pending = { ...limit, values: [{ ...size, text: PENDING_LIMIT }] };
    return options.map((option) => (option === limit ? pending : option));
  }

  #addTable(place: string, text: string, statement: CreateTable | CreateSupertable): void {
    const { databases, renames, hasTableList } = this.#selection;
    const { db = '', name } = statement.table;
    const schema = this.#schemas.get(tableKey(db, name));
    const table = { ...statement.table, db: renamed(renames, db), name: schema?.name ?? name };
    const sql = renames.length === 0 ? text : printStatement({ ...statement, table });
    if (schema === undefined) {
      if (this.#dumpedTables.has(tableKey(db, name))) return;
      this.#foreignTable ??= { place, name: printTableName(statement.table) };
      if (!hasTableList && databases.some(({ def }) => def.name === db))
        this.statements.push({ place, sql });
      return;
    }
    const { def } = schema;
    const tags = statement.kind === 'createStable' ? statement.tags : [];
    this.hasEditedTables ||= text !== createTable(db, def);
    this.#definitions.set(schema, {
      ...def,
      columns: namedAs(def.columns, statement.columns, `${place}: column`),
      tags: namedAs(def.tags, tags, `${place}: tag`),
    });
    this.statements.push({ place, sql, creates: schema });
  }

  /**
   * A statement that replaces a known name with an unknown one looks like a rename, but the rows
   * would not follow it.
   */
  #refuseRenames(): void {
    const { databases, schemas } = this.#selection;
    const database = databases.find((one) => !this.#precisions.has(one));
    const schema = schemas.find((one) => !this.creates(one));
    const refusal = (foreign: { place: string; name: string }, original: string): DumpError =>
      new DumpError(
        `${foreign.place} creates ${foreign.name}, which is not in the dump, and nothing creates ${original}; undo the edit, and restore under another name with --rename ${original}=<name>`,
      );
    if (this.#foreignDatabase !== undefined && database !== undefined)
      throw refusal(this.#foreignDatabase, printName(database.def.name));
    if (this.#foreignTable !== undefined && schema !== undefined)
      throw refusal(
        this.#foreignTable,
        printTableName({ db: schema.database.name, name: schema.def.name }),
      );
  }
}

function isCreateTable(statement: Statement): statement is CreateTable | CreateSupertable {
  return statement.kind === 'createTable' || statement.kind === 'createStable';
}

function parse(sql: string, place: string): Statement {
  try {
    return parseStatement(sql, { dialect: 2 });
  } catch (error) {
    if (!(error instanceof TaosError)) throw error;
    throw new DumpError(`${place}: ${error.detail ?? error.message}`);
  }
}

/** A new name at a column's position renames that column. */
function namedAs(
  dumped: readonly ColumnDef[],
  defined: readonly ColumnDefinition[],
  what: string,
): readonly ColumnDef[] {
  const dumpedNames = new Set(dumped.map(({ name }) => name));
  const definedNames = new Set(defined.map(({ name }) => name));
  return dumped.map((column, i) => {
    if (definedNames.has(column.name)) return column;
    const name = defined.length === dumped.length ? defined[i]!.name : undefined;
    if (name !== undefined && !dumpedNames.has(name)) return { ...column, name };
    throw new DumpError(
      `${what} ${printName(column.name)} of the dump is missing; restore it, and drop it afterwards`,
    );
  });
}
