/**
 * The INSERT statement, from the request's bytes to submit payloads:
 *
 *   insert := ('insert' | 'import') 'into' clause ([','] clause)* [','] ';'*
 *   clause := table [columns] [using] [columns] ('values' row ([','] row)* | 'file' string)
 *   using  := 'using' table [columns] 'tags' '(' value (',' value)* ')'
 *   table  := [name '.'] name        name := word | 'word' | "word" | `any name`
 *   columns := '(' name (',' name)* ')'        row := '(' value (',' value)* [','] ')'
 *
 * A supertable takes rows if its columns include `tbname` (supertable-rows.ts).
 *
 * A table that the catalog does not know is a need: the rest of the statement is only looked through for
 * more needs, and the caller parses again when it has fetched or created them. Errors are those of
 * TDengine 2.1: clauses before the bad one may have created their tables by then.
 */
import {
  ErrorCode,
  SubmitWriter,
  TaosError,
  invalidOperation,
  syntaxError,
  type SqlDialect,
  type TimeZone,
} from '@tdnode/common';
import { mayBeginStatement } from '../lexer/characters.ts';
import { noTableComments } from '../parser/other-dialects.ts';
import type { InsertCatalog, InsertNeeds } from './catalog.ts';
import { GroupPool, RepeatedTable, type SubmitPart } from './group-pool.ts';
import { NameToken, spelled, type InsertName } from './name-token.ts';
import { NeedList } from './needs.ts';
import { RowReader } from './row-reader.ts';
import { operationAt, skipComments, skipParentheses, skipSeparators } from './skip.ts';
import { SupertableRows, withoutTbname, type SupertableClause } from './supertable-rows.ts';
import { TableOrder } from './table-order.ts';
import { TagReader } from './tag-reader.ts';
import { endOfName, isDigit, isNameByte, isWord } from './token.ts';

/** What a statement is parsed under. */
export interface InsertContext {
  /** The session's database, or undefined without one. Looked up only when a bare name needs it. */
  readonly databaseName: string | undefined;
  /** Its ordinal in the catalog, or -1 while that is not known. */
  readonly database: number;
  readonly zone: TimeZone;
  /** Decides the escapes in strings. Default 2. */
  readonly dialect?: SqlDialect;
  /** The statement's time, ms. */
  readonly nowMs: number;
  /** Throws for a database to which this user may not write; undefined: he may write to all. */
  readonly mayWrite?: ((db: string) => void) | undefined;
  /** Uids of tables whose rows are left out, because an earlier attempt has stored them. */
  readonly skippedTables?: ReadonlySet<number> | undefined;
}

/** Payloads by vgroup, or what must be looked up before the statement can be parsed again. */
export type InsertResult =
  | { readonly kind: 'rows'; readonly affectedRows: number; readonly parts: readonly SubmitPart[] }
  | { readonly kind: 'needs'; readonly needs: InsertNeeds };

const OPEN = 40;
const SEMICOLON = 59;
/** The operating system's ENOENT, as TDengine passes it on. */
const NO_SUCH_FILE = 2;
/** Longest table name; the catalog has none that is longer. */
const MAX_NAME_BYTES = 192;

/** Parses one statement at a time and keeps its memory for the next one. */
export class InsertParser {
  readonly #catalog: InsertCatalog;
  readonly #rows = new RowReader();
  readonly #tags: TagReader;
  readonly #groups: GroupPool;
  readonly #writer = new SubmitWriter();
  readonly #needs = new NeedList();
  #sql: Uint8Array = new Uint8Array(0);
  #end = 0;
  #context: InsertContext = {
    databaseName: undefined,
    database: -1,
    zone: { name: 'UTC', offsetMs: () => 0 },
    nowMs: 0,
  };
  /** The table name read last, the ordinal of its database, and whether that was named. */
  #database = -1;
  #isNamed = false;
  readonly #name = new NameToken();
  /** The database named last: statements name the same one again and again. */
  #lastDatabase = -1;
  readonly #lastDatabaseName = new NameToken();
  readonly #order = new TableOrder();
  /** What the catalog had forgotten when `#order` was right. */
  #generation = -1;
  /** Made for the first clause of a statement that inserts into a supertable. */
  #supertableRows: SupertableRows | undefined;

  constructor(catalog: InsertCatalog) {
    this.#catalog = catalog;
    this.#groups = new GroupPool(catalog);
    this.#tags = new TagReader(this.#rows.token);
  }

  /** Parses; throws TaosError. The payloads are valid until the next call. */
  parse(sql: Uint8Array, context: InsertContext): InsertResult {
    this.#sql = withStop(sql);
    this.#end = this.#sql.length;
    this.#context = context;
    this.#order.begin(this.#sql);
    this.#rows.token.dialect = context.dialect ?? 2;
    try {
      return this.#parseWith(false);
    } catch (error) {
      if (error !== RepeatedTable) throw error;
      return this.#parseWith(true);
    }
  }

  #parseWith(allColumns: boolean): InsertResult {
    this.#groups.begin(allColumns);
    this.#needs.clear();
    this.#supertableRows = undefined;
    this.#lastDatabase = -1;
    let pos = this.#readHead();
    let clauses = 0;
    for (;;) {
      pos = clauses > 0 ? skipSeparators(this.#sql, pos, this.#end) : this.#blanks(pos);
      if (pos >= this.#end) break;
      if (this.#sql[pos] === SEMICOLON) {
        this.#checkEnd(pos);
        break;
      }
      pos = this.#readClause(pos);
      if (pos >= 0) pos = this.#readPredictedClauses(pos);
      clauses++;
      if (pos < 0) break;
    }
    if (clauses === 0)
      throw new TaosError(ErrorCode.TSC_INVALID_OPERATION, 'invalid SQL: Invalid operation');
    if (!this.#needs.isEmpty) return { kind: 'needs', needs: this.#needs.take() };
    return this.#finish();
  }

  /** Behind the `;` at `pos` may stand what cannot be a statement, but no second one: it would not be carried out. */
  #checkEnd(pos: number): void {
    let at = pos;
    while (at < this.#end && this.#sql[at] === SEMICOLON) at = this.#blanks(at + 1);
    if (at < this.#end && mayBeginStatement(this.#sql[at]!))
      throw syntaxError('only one statement per request is allowed: another follows the ;', at);
  }

  /** `insert into`, `import into` */
  #readHead(): number {
    const start = this.#blanks(0);
    const verb = endOfName(this.#sql, start, this.#end);
    const isInsert =
      isWord(this.#sql, start, verb, 'insert') || isWord(this.#sql, start, verb, 'import');
    const pos = this.#keyword(this.#blanks(verb), 'into');
    if (!isInsert || pos < 0) throw syntaxError('expected INSERT INTO', start);
    return pos;
  }

  /** The position behind the word, or -1 where something else stands. */
  #keyword(pos: number, word: string): number {
    const sql = this.#sql;
    const next = pos + word.length;
    if (next > this.#end || !isWord(sql, pos, next, word)) return -1;
    return next < this.#end && isNameByte(sql[next]!) ? -1 : next;
  }

  /** Passes over blanks and comments. */
  #blanks(pos: number): number {
    return skipComments(this.#sql, pos, this.#end);
  }

  /** One table and its rows; returns the position behind, or -1 where looking for needs can go no further. */
  #readClause(start: number): number {
    const pos = this.#blanks(this.#readTableName(start));
    const table = this.#database < 0 ? -1 : this.#catalog.findTable(this.#database, this.#name);
    if (pos >= this.#end) throw syntaxError('keyword VALUES or FILE is missing', start);
    const values = table < 0 || this.#catalog.isStable(table) ? -1 : this.#keyword(pos, 'values');
    if (values < 0) return this.#readLongClause(table, pos);
    this.#noteOrder(table, start, values);
    return this.#readRows(table, 0, values);
  }

  /** Reads clauses for as long as each is for the table that followed the previous one last time; returns the position after them. */
  #readPredictedClauses(start: number): number {
    if (this.#generation !== this.#catalog.generation) return start;
    const { database, mayWrite } = this.#context;
    // Whether the user may write was asked for the database named last; for the session's it is asked with each name.
    const named = placeOf(this.#lastDatabase, true);
    const bare = mayWrite === undefined ? placeOf(database, false) : NOWHERE;
    const order = this.#order;
    const sql = this.#sql;
    const end = this.#end;
    let pos = start;
    while (pos >= 0) {
      const values = order.match(skipSeparators(sql, pos, end), end, named, bare);
      if (values < 0) break;
      pos = this.#readRows(order.table, 0, values);
    }
    return pos;
  }

  #noteOrder(table: number, from: number, to: number): void {
    const { generation } = this.#catalog;
    if (this.#generation !== generation) this.#order.clear();
    this.#generation = generation;
    this.#order.learn(table, placeOf(this.#database, this.#isNamed), from, to);
  }

  /** The rest of a clause that is not just a known table and its rows. */
  #readLongClause(table: number, start: number): number {
    let pos = start;
    const name = this.#nameOfNow();
    let columns = 0;
    if (this.#sql[pos] === OPEN) {
      columns = pos;
      pos = this.#blanks(this.#skipGroup(pos));
    }
    const using = this.#keyword(pos, 'using');
    if (using >= 0) {
      pos = this.#readUsing(name, table, using);
      if (pos < 0) return pos;
      if (this.#sql[pos] === OPEN) {
        if (columns > 0) throw syntaxError('columns are listed twice', pos);
        columns = pos;
        pos = this.#blanks(this.#skipGroup(pos));
      }
    } else if (table < 0) {
      if (this.#database >= 0)
        this.#needs.addTable(this.#catalog.databaseName(this.#database), name);
    } else if (this.#catalog.isStable(table)) {
      return this.#readSupertableRows({ supertable: table, name, list: columns }, pos);
    }
    return this.#readData(table, columns, pos);
  }

  /** `values` and rows that each name their child table. */
  #readSupertableRows(clause: Omit<SupertableClause, 'values'>, pos: number): number {
    const values = this.#keyword(pos, 'values');
    if (clause.list === 0 || values < 0) throw withoutTbname();
    this.#supertableRows ??= new SupertableRows(this.#sql, this.#catalog, this.#needs, this.#tags);
    const { sql, tables, next } = this.#supertableRows.split({ ...clause, values });
    if (!this.#needs.isEmpty) return next;
    for (const [table, rows] of tables) {
      if (this.#context.skippedTables?.has(this.#catalog.uid(table)) === true) continue;
      const group = this.#groups.open(table, sql, clause.list, this.#end);
      this.#rows.begin(this.#context, group.layout.schema.precision);
      for (let i = 0; i < rows.length; i += 2)
        this.#rows.readRows(group, sql, rows[i]!, rows[i + 1]!);
      group.closeSegment();
    }
    return next;
  }

  /** `values` and rows. */
  #readData(table: number, columns: number, pos: number): number {
    const values = this.#keyword(pos, 'values');
    if (values >= 0) return this.#readRows(table, columns, values);
    if (!this.#needs.isEmpty) return -1;
    if (this.#keyword(pos, 'file') >= 0) throw noFile(pos);
    if (this.#keyword(pos, 'comment') >= 0) throw noTableComments(pos);
    throw syntaxError('expected VALUES or FILE', pos);
  }

  /** The rows after `values`. */
  #readRows(table: number, columns: number, values: number): number {
    if (!this.#needs.isEmpty || this.#context.skippedTables?.has(this.#catalog.uid(table)) === true)
      return this.#skipRows(values);
    const group = this.#groups.open(table, this.#sql, columns, this.#end);
    this.#rows.begin(this.#context, group.layout.schema.precision);
    const next = this.#rows.readRows(group, this.#sql, values, this.#end);
    group.closeSegment();
    return next;
  }

  /** `st [(tags)] tags (values)`: what it takes to create the table where it is not known; checked where it is. */
  #readUsing(
    name: InsertName & { readonly database: number },
    table: number,
    start: number,
  ): number {
    const stableAt = this.#blanks(start);
    const behind = this.#readTableName(stableAt, name.database);
    let pos = this.#blanks(behind);
    const database = this.#database;
    const stable = database < 0 ? -1 : this.#catalog.findTable(database, this.#name);
    if (stable >= 0 && !this.#catalog.isStable(stable)) {
      throw operationAt(this.#sql, stableAt, 'create table only from super table is allowed');
    }
    if (database !== name.database)
      throw invalidOperation('table and super table are in different databases');
    const stableName = this.#nameOfNow();
    const listed = this.#sql[pos] === OPEN ? pos : 0;
    if (listed > 0) pos = this.#blanks(this.#skipGroup(pos));
    const tags = this.#keyword(pos, 'tags');
    if (tags < 0) return this.#stop('expected TAGS', pos);
    pos = this.#blanks(tags);
    if (this.#sql[pos] !== OPEN) return this.#stop('expected the values of the tags', pos);
    if (database < 0) return this.#blanks(this.#skipGroup(pos));
    const db = this.#catalog.databaseName(database);
    if (stable < 0) {
      this.#needs.addTable(db, stableName);
      return this.#blanks(this.#skipGroup(pos));
    }
    const known = this.#catalog.schema(stable);
    const read = this.#tags.read(known.schema, this.#sql, { listed, values: pos, end: this.#end });
    if (table < 0) this.#needs.addChild(db, { table: name, stable: stableName }, known, read);
    return this.#blanks(this.#tags.next);
  }

  /** Something is wrong here: an error now, or, when needs were found before it, once they are met. */
  #stop(what: string, pos: number): number {
    if (this.#needs.isEmpty) throw syntaxError(what, pos);
    return -1;
  }

  #skipGroup(pos: number): number {
    const next = skipParentheses(this.#sql, pos, this.#end);
    if (next < 0) throw syntaxError('a parenthesis or a quotation mark is not closed', pos);
    return next;
  }

  /** Passes over rows without reading their values; -1 where they are malformed. */
  #skipRows(start: number): number {
    let pos = start;
    for (;;) {
      const at = skipSeparators(this.#sql, pos, this.#end);
      if (at >= this.#end || this.#sql[at] !== OPEN) return pos;
      pos = skipParentheses(this.#sql, at, this.#end);
      if (pos < 0) return -1;
    }
  }

  /**
   * `[db.]table`, a bare one of `owner` or of the session: leaves where the name lies; returns the position behind it. One
   * pair of quotes may stand around both names.
   */
  #readTableName(start: number, owner?: number): number {
    const mark = this.#sql[start];
    const isQuoted = mark === 39 || mark === 34;
    if (isQuoted && this.#sql[endOfName(this.#sql, start + 1, this.#end)] === 46) {
      const end = this.#readNames(start + 1, owner);
      if (this.#sql[end] !== mark) throw operationAt(this.#sql, start, 'table name invalid');
      return end + 1;
    }
    return this.#readNames(start, owner);
  }

  #readNames(start: number, owner: number | undefined): number {
    let pos = this.#readName(start, start);
    this.#isNamed = this.#sql[pos] === 46 && pos < this.#end;
    if (this.#isNamed) {
      this.#database = this.#findDatabase();
      pos = this.#readName(pos + 1, start);
    } else {
      this.#database = owner ?? this.#context.database;
      if (this.#context.mayWrite !== undefined && owner === undefined) this.#checkSessionDatabase();
      if (this.#database < 0 && owner === undefined) this.#needDatabase();
    }
    return pos;
  }

  /** The database whose name was read last; a need where it is not known. */
  #findDatabase(): number {
    const name = this.#name;
    if (this.#lastDatabase >= 0 && this.#lastDatabaseName.equals(name)) return this.#lastDatabase;
    this.#context.mayWrite?.(spelled(name));
    const database = this.#catalog.findDatabase(name);
    if (database < 0) this.#needs.addDatabase(spelled(name));
    this.#lastDatabase = database;
    this.#lastDatabaseName.set(name);
    return database;
  }

  #checkSessionDatabase(): void {
    const { databaseName, mayWrite } = this.#context;
    if (databaseName !== undefined) mayWrite!(databaseName);
  }

  /** A bare name, and the session's database is not known. */
  #needDatabase(): void {
    const { databaseName } = this.#context;
    if (databaseName !== undefined) this.#needs.addDatabase(databaseName);
    else if (this.#needs.isEmpty) throw new TaosError(ErrorCode.TSC_DB_NOT_SELECTED);
  }

  /** A name, bare or quoted. */
  #readName(start: number, whole: number): number {
    const next = this.#name.read(this.#sql, start, this.#end);
    const { bytes, from, to, isFolded } = this.#name;
    if (next < 0 || to - from > MAX_NAME_BYTES || (isFolded && isDigit(bytes[from]!))) {
      throw operationAt(this.#sql, whole, 'table name invalid');
    }
    return next;
  }

  /** The table name read last, to be kept while others are read. */
  #nameOfNow(): InsertName & { readonly database: number } {
    const { bytes, from, to, isFolded } = this.#name;
    return { database: this.#database, bytes, from, to, isFolded };
  }

  #finish(): InsertResult {
    const groups = this.#groups.used;
    let affectedRows = 0;
    for (let i = 0; i < groups.length; i++) {
      groups[i]!.settle();
      affectedRows += groups[i]!.rows;
    }
    return { kind: 'rows', affectedRows, parts: this.#groups.writeParts(this.#writer) };
  }
}

/** No name is looked for there. */
const NOWHERE = -2;

/** Where a table is looked for: in a database, which stands before it or is the session's. */
function placeOf(database: number, isNamed: boolean): number {
  return database < 0 ? NOWHERE : database * 2 + (isNamed ? 1 : 0);
}

/** A server opens no file that a client names: to a client there is none. */
function noFile(position: number): TaosError {
  const detail =
    'insert from a file is not supported yet: the server does not open files named by clients';
  return new TaosError(NO_SUCH_FILE, 'No such file or directory', { detail, position });
}

/** The statement with a last byte that stops every scan (see row-reader.ts); nearly always itself. */
function withStop(sql: Uint8Array): Uint8Array {
  const last = sql.length > 0 ? sql[sql.length - 1]! : 0;
  if (last === 41 || last === SEMICOLON || last === 32 || last === 10 || last === 13 || last === 9)
    return sql;
  const copy = new Uint8Array(sql.length + 1);
  copy.set(sql);
  copy[sql.length] = 32;
  return copy;
}
