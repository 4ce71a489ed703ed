/** Executes a prepared INSERT as a typed write. Bound values never become SQL text. */
import {
  ErrorCode,
  TaosError,
  invalidOperation,
  refuseStateTable,
  type MissingHistory,
  type Precision,
  type SqlDialect,
} from '@tdnode/common';
import type { RowSet } from '@tdnode/contracts';
import { boundTableName, findExactTables, type PreparedInsert, type TableName } from '@tdnode/sql';
import type { DataService, TagInput } from '@tdnode/coordinator';
import { TABLE_NAME, bindFieldsOf, type BindFields } from './bind-fields.ts';
import { NONE, tagValueOf, vectorOf, type BoundTable } from './bound-column.ts';

/** The user, the current database and the dialect at the time the statement was prepared. */
export interface InsertLogin {
  readonly user: string;
  readonly db: string | undefined;
  readonly dialect: SqlDialect;
  readonly missingHistory?: MissingHistory | undefined;
}

/** Which of the statement's names are tags and which are columns; undefined: all, in their order. */
interface BoundNames {
  readonly tags: readonly string[] | undefined;
  readonly columns: readonly string[] | undefined;
}

type Name = Pick<TableName, 'db' | 'name'>;

/** One prepared INSERT of one connection. It holds names only, so it follows changes of the schema. */
export class PreparedInserter {
  readonly #insert: PreparedInsert;
  readonly #login: InsertLogin;
  readonly #data: DataService;
  #names: BoundNames | undefined;

  constructor(insert: PreparedInsert, login: InsertLogin, data: DataService) {
    this.#insert = insert;
    this.#login = login;
    this.#data = data;
  }

  /** Whether the statement names a table or supertable, without which it cannot have tags. */
  get mayHaveTags(): boolean {
    return this.#insert.using !== undefined || this.#insert.table !== undefined;
  }

  /**
   * Describes the placeholders. Throws if the schema depends on a table name that is not bound yet.
   */
  async fields(): Promise<{ readonly fields: BindFields; readonly precision: Precision }> {
    const { table, using } = this.#insert;
    const model = using?.supertable ?? table;
    if (model === undefined)
      throw invalidOperation('invalid table name', 'the columns of a table that is bound later');
    const db = model.db ?? this.#defaultDb();
    const catalog = this.#data.catalog(this.#login.user);
    const [meta] = await catalog.tables(db, [model.name]);
    if (meta === undefined)
      throw new TaosError(ErrorCode.MND_INVALID_TABLE_NAME, undefined, {
        detail: `there is no table '${model.name}' in database '${db}'`,
      });
    const { options } = await catalog.requireDatabase(db);
    return { fields: bindFieldsOf(this.#insert, meta.schema), precision: options.precision };
  }

  /** Writes the bound values and returns the number of rows. Throws TaosError. */
  async write(bound: readonly BoundTable[]): Promise<{ affected: number; warning?: string }> {
    const names = (this.#names ??= await this.#boundNames());
    try {
      const exact = await this.#exactTables(bound);
      const sets = bound.map((table, i) => this.#rowSet(table, names, exact[i]));
      const { user, dialect, missingHistory } = this.#login;
      const { rule } = this.#insert;
      const write = {
        sets,
        isPartial: false,
        nullErases: dialect !== 2,
        rule,
      };
      const written = await this.#data.writeRows(write, { user, missingHistory });
      const { rows, discarded = 0, warning } = written;
      return { affected: rows - discarded, ...(warning !== undefined && { warning }) };
    } catch (error) {
      this.#names = undefined; // a column may have become a tag
      throw error;
    }
  }

  /**
   * Only `insert into supertable (tbname, …)` lists tags among its columns, and needs the schema to
   * tell them apart.
   */
  async #boundNames(): Promise<BoundNames> {
    const { table, using, columns } = this.#insert;
    if (using !== undefined || table === undefined || columns?.includes(TABLE_NAME) !== true)
      return { tags: using?.tagNames, columns: columns?.filter((name) => name !== TABLE_NAME) };
    const { fields } = await this.fields();
    return {
      tags: fields.tags.map(({ name }) => name),
      columns: fields.columns.map(({ name }) => name),
    };
  }

  async #exactTables(bound: readonly BoundTable[]): Promise<(Name | undefined)[]> {
    const { table, using } = this.#insert;
    const db = using?.supertable.db ?? table?.db ?? this.#login.db;
    return findExactTables(
      bound.map(({ name = '' }) => ({ text: name, db })),
      await this.#data.namesFor(this.#login.user),
    );
  }

  #rowSet(
    { name: boundName, tags, columns }: BoundTable,
    names: BoundNames,
    exact: Name | undefined,
  ): RowSet<TagInput> {
    const { table, using, values } = this.#insert;
    const target = boundName === undefined ? table : (exact ?? boundTableName(boundName));
    if (target === undefined) throw invalidOperation('invalid table name', 'no table is bound');
    refuseStateTable(target.name);
    const db = target.db ?? using?.supertable.db ?? table?.db ?? this.#defaultDb();
    const model = using?.supertable ?? (names.tags === undefined ? undefined : table);
    const expected = names.columns?.length ?? values;
    if (columns.length !== expected)
      throw invalidOperation(
        'invalid parameters',
        `${columns.length} columns are bound, the statement has ${expected}`,
      );
    const rows = columns[0]?.rows ?? 0;
    const uneven = columns.findIndex((column) => column.rows !== rows);
    if (uneven >= 0)
      throw invalidOperation(
        'invalid parameters',
        `column ${uneven + 1} has ${columns[uneven]!.rows} values, the first one ${rows}`,
      );
    const boundTags = tags.map(tagValueOf);
    // Constants keep their positions. If too few tags are bound, that matters only when the table
    // is created.
    const allTags =
      using?.tags
        .map((constant) => constant ?? boundTags.shift())
        .filter((tag) => tag !== undefined) ?? boundTags;
    return {
      db,
      ...(model !== undefined && (model.db ?? this.#login.db ?? db) === db
        ? { supertable: model.name }
        : {}),
      ...(names.tags === undefined ? {} : { tagNames: names.tags }),
      columns: columns.map(({ type }, i) =>
        names.columns === undefined ? { type } : { type, name: names.columns[i]! },
      ),
      tables: [{ name: target.name, rows, tags: allTags }],
      batch: { rows, columns: columns.map(vectorOf) },
      ...(columns.some(({ nulls }) => nulls.includes(NONE))
        ? { isOmitted: (column, row) => columns[column]!.nulls[row] === NONE }
        : {}),
    };
  }

  #defaultDb(): string {
    const { db } = this.#login;
    if (db === undefined) throw new TaosError(ErrorCode.TSC_DB_NOT_SELECTED);
    return db;
  }
}
