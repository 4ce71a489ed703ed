/**
 * `insert into <supertable> (tbname, <tags>, <columns>) values (…) (…)`, as in TDengine 3: each row
 * names its child table, which is created with the row's tags if it does not exist. The three kinds
 * of values may come in any order.
 *
 * The readers of tags and of rows each get a copy of the statement in which the other values are
 * blanked out. So values are converted as in any other insert, and errors keep their positions.
 */
import { TABLE_NAME_MAX, invalidOperation, syntaxError } from '@tdnode/common';
import { BACKQUOTE, CLOSE, COMMA, DOUBLE_QUOTE, OPEN, QUOTE, SPACE } from '../lexer/ascii.ts';
import type { InsertCatalog } from './catalog.ts';
import { NameToken, isValidQuotedName, decodeName, type InsertName } from './name-token.ts';
import type { NeedList } from './needs.ts';
import { endOfQuoted, operationAt, skipComments } from './skip.ts';
import type { TagReader } from './tag-reader.ts';
import { TokenKind, TokenReader, skipBlanks } from './token.ts';

/** One clause of a statement. */
export interface SupertableClause {
  readonly supertable: number;
  readonly name: InsertName;
  /** The position of the column list, and the position after VALUES. */
  readonly list: number;
  readonly values: number;
}

/** The rows of a clause by child table, for the ordinary row reader. */
export interface SplitRows {
  /** The statement without the names and tags of this clause. */
  readonly sql: Uint8Array;
  /** For each known child table, the start and the end of each of its rows. */
  readonly tables: ReadonlyMap<number, readonly number[]>;
  /** The position after the last row. */
  readonly next: number;
}

type Role = 'tbname' | 'tag' | 'column';

/** Splits the supertable clauses of one statement. */
export class SupertableRows {
  readonly #catalog: InsertCatalog;
  readonly #needs: NeedList;
  readonly #tags: TagReader;
  readonly #sql: Uint8Array;
  readonly #onlyColumns: Uint8Array;
  readonly #onlyTags: Uint8Array;
  readonly #token = new TokenReader();
  /** The opening parenthesis, the commas and the closing parenthesis of the list scanned last. */
  readonly #marks: number[] = [];

  constructor(sql: Uint8Array, catalog: InsertCatalog, needs: NeedList, tags: TagReader) {
    this.#catalog = catalog;
    this.#needs = needs;
    this.#tags = tags;
    this.#sql = sql;
    this.#onlyColumns = new Uint8Array(sql);
    this.#onlyTags = new Uint8Array(sql);
  }

  /**
   * Splits a clause's rows by child table, and records unknown ones in the `NeedList`. Throws
   * TaosError.
   */
  split(clause: SupertableClause): SplitRows {
    const sql = this.#sql;
    const roles = this.#readRoles(clause);
    const { database } = this.#catalog.schema(clause.supertable);
    const tables = new Map<number, number[]>();
    let next = clause.values;
    for (;;) {
      let start = skipComments(sql, next, sql.length);
      if (next > clause.values && sql[start] === COMMA)
        start = skipComments(sql, start + 1, sql.length);
      if (sql[start] !== OPEN) break;
      next = this.#scanList(start);
      const count = this.#marks.length - 1;
      if (count !== roles.length)
        throw syntaxError(`${count} values for ${roles.length} listed columns`, start);
      const name = this.#readChildName(roles.indexOf('tbname'));
      const table = this.#catalog.findTable(database, name);
      this.#keepOnly('column', roles, this.#onlyColumns);
      if (!tables.has(table)) this.#checkChild(clause, roles, { table, name });
      if (table < 0) continue;
      const rows = tables.get(table);
      if (rows === undefined) tables.set(table, [start, next]);
      else rows.push(start, next);
    }
    if (next === clause.values) throw syntaxError('no row follows VALUES', next);
    return { sql: this.#onlyColumns, tables, next };
  }

  #readRoles({ supertable, list }: SupertableClause): Role[] {
    const sql = this.#sql;
    const { tags } = this.#catalog.schema(supertable).schema;
    const token = new NameToken();
    this.#scanList(list);
    const roles = this.#marks.slice(0, -1).map((mark, i): Role => {
      const at = skipBlanks(sql, mark + 1, sql.length);
      const end = token.read(sql, at, sql.length);
      if (end < 0 || skipBlanks(sql, end, sql.length) !== this.#marks[i + 1])
        throw syntaxError('expected the name of a column', at);
      const name = decodeName(token);
      return name === 'tbname'
        ? 'tbname'
        : tags.some((tag) => tag.name === name)
          ? 'tag'
          : 'column';
    });
    if (!roles.includes('tbname')) throw withoutTbname();
    if (roles.indexOf('tbname') !== roles.lastIndexOf('tbname'))
      throw operationAt(sql, list, 'duplicated column name');
    if (!roles.includes('column'))
      throw invalidOperation('primary timestamp column can not be null');
    this.#keepOnly('column', roles, this.#onlyColumns);
    this.#keepOnly('tag', roles, this.#onlyTags);
    return roles;
  }

  /**
   * Finds the marks of the list at `start`; returns the position after it. A comma before the
   * parenthesis is allowed.
   */
  #scanList(start: number): number {
    const sql = this.#sql;
    const marks = this.#marks;
    marks.length = 0;
    for (let at = start, depth = 0; at < sql.length; at++) {
      const byte = sql[at]!;
      if (byte === QUOTE || byte === DOUBLE_QUOTE || byte === BACKQUOTE)
        at = endOfQuoted(sql, at, sql.length);
      else if (byte === OPEN ? depth++ === 0 : byte === COMMA && depth === 1) marks.push(at);
      else if (byte === CLOSE && --depth === 0) {
        if (marks.length === 1 || skipBlanks(sql, marks.at(-1)! + 1, at) < at) marks.push(at);
        return at + 1;
      }
    }
    throw syntaxError('a parenthesis or a quotation mark is not closed', start);
  }

  /** In `copy`, blanks out the items of the current list that have another role, with their commas. */
  #keepOnly(role: Role, roles: readonly Role[], copy: Uint8Array): void {
    const marks = this.#marks;
    const first = roles.indexOf(role);
    for (let i = 0; i < roles.length; i++) {
      if (i > 0 && (i === first || roles[i] !== role)) copy[marks[i]!] = SPACE;
      if (roles[i] !== role) copy.fill(SPACE, marks[i]! + 1, marks[i + 1]);
    }
  }

  /** The name keeps its case. It is valid until the next row is read. */
  #readChildName(index: number): InsertName {
    const sql = this.#sql;
    const token = this.#token;
    const at = skipBlanks(sql, this.#marks[index]! + 1, sql.length);
    const end = skipBlanks(sql, token.read(sql, at, this.#marks[index + 1]!), sql.length);
    if (token.kind !== TokenKind.STRING || end !== this.#marks[index + 1])
      throw syntaxError('the value of tbname must be a quoted string', at);
    return { bytes: token.bytes, from: token.from, to: token.to, isFolded: false };
  }

  /** Called for the first row of a known table, and for each row of an unknown one. */
  #checkChild(
    clause: SupertableClause,
    roles: readonly Role[],
    { table, name }: { readonly table: number; readonly name: InsertName },
  ): void {
    const catalog = this.#catalog;
    const schema = catalog.schema(clause.supertable);
    const row = this.#marks[0]!;
    if (
      name.to - name.from > TABLE_NAME_MAX ||
      !isValidQuotedName(name.bytes.subarray(name.from, name.to))
    )
      throw operationAt(this.#sql, row, 'table name invalid');
    if (
      table >= 0 &&
      (catalog.isSupertable(table) || catalog.schema(table).schemaUid !== schema.schemaUid)
    )
      throw invalidOperation(
        `table ${decodeName(name)} exists and is not a child table of ${decodeName(clause.name)}`,
      );
    this.#keepOnly('tag', roles, this.#onlyTags);
    const tags = roles.includes('tag')
      ? this.#tags.read(schema, this.#onlyTags, {
          listed: clause.list,
          values: row,
          end: this.#sql.length,
        })
      : schema.schema.tags.map(() => null);
    if (table < 0)
      this.#needs.addChild(
        catalog.databaseName(schema.database),
        { table: name, supertable: clause.name },
        schema,
        tags,
      );
  }
}

/** The error for an insert into a supertable that does not name the child tables. */
export function withoutTbname(): Error {
  return invalidOperation(
    'insert data into super table is not supported',
    "name each row's child table: insert into <supertable> (tbname, <tags>, <columns>) values (…)",
  );
}
