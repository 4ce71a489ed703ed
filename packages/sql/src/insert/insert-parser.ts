import {
  TABLE_NAME_MAX,
  ErrorCode,
  SubmitWriter,
  TaosError,
  exactText,
  invalidOperation,
  syntaxError,
  refuseStateTable,
  type DuplicateRule,
  type SqlDialect,
  type TagValue,
  type TimeZone,
} from '@tdnode/common';
import {
  CARRIAGE_RETURN,
  CLOSE,
  DOLLAR,
  DOUBLE_QUOTE,
  LINE_FEED,
  OPEN,
  POINT,
  QUOTE,
  SEMICOLON,
  SPACE,
  TAB,
} from '../lexer/ascii.ts';
import { mayBeginStatement } from '../lexer/characters.ts';
import { invisibleCharacterError } from '../lexer/invisible.ts';
import type { InsertCatalog, InsertNeeds, TableSchema } from './catalog.ts';
import { GroupPool, RepeatedTable, type SubmitPart } from './group-pool.ts';
import { NameToken, decodeName, type InsertName } from './name-token.ts';
import { NeedList } from './needs.ts';
import { RowReader } from './row-reader.ts';
import { operationAt, skipComments, skipParentheses, skipRows, skipSeparators } from './skip.ts';
import { SupertableRows, withoutTbname, type SupertableClause } from './supertable-rows.ts';
import { TableOrder } from './table-order.ts';
import { TagReader } from './tag-reader.ts';
import { endOfName, isDigit, isNameByte, isWord, skipBlanks } from './token.ts';
import { readRule } from './insert-select.ts';

/** The session state under which a statement is parsed. */
export interface InsertContext {
  /** The session's database, if any. It is looked up only when an unqualified name needs it. */
  readonly databaseName: string | undefined;
  /** Its ordinal in the catalog, or -1 if it is not cached. */
  readonly database: number;
  readonly zone: TimeZone;
  /** Decides the escapes in strings. Default 2. */
  readonly dialect?: SqlDialect;
  /** See `DuplicateOptions`. */
  readonly nullErases?: boolean;
  /** See `StatementContext`. */
  readonly takesExtremes?: boolean;
  /** The value of `now`. */
  readonly nowMs: number;
  /** Throws if the user may not write to the database. Undefined if the user may write to all. */
  readonly mayWrite?: ((db: string) => void) | undefined;
  /** Uids of tables whose rows are left out, because an earlier attempt has stored them. */
  readonly skippedTables?: ReadonlySet<number> | undefined;
  /** The ordinal of a series' table, or -1. Without it, the hint `by_tags` is a comment. */
  readonly findSeries?:
    | ((supertable: TableSchema, tags: readonly TagValue[]) => number)
    | undefined;
}

/** Payloads by vgroup, or what must be looked up before the statement can be parsed again. */
export type InsertResult =
  | { readonly kind: 'rows'; readonly affectedRows: number; readonly parts: readonly SubmitPart[] }
  | { readonly kind: 'needs'; readonly needs: InsertNeeds };

const BY_TAGS_HINT = '/*+ by_tags */';
/** ENOENT, which TDengine passes on as an error code. */
const NO_SUCH_FILE = 2;

/**
 * Parses INSERT statements from the request's bytes to submit payloads, one at a time, reusing its
 * memory.
 *
 *   insert := ('insert' | 'import') ['or' ('ignore' | 'replace')] 'into' clause ([','] clause)* [','] ';'*
 *   clause := table [columns] [using] [columns] ('values' row ([','] row)* | 'file' string)
 *   using  := 'using' table [columns] 'tags' '(' value (',' value)* ')'
 *   table  := [name '.'] name        name := word | 'word' | "word" | `any name`
 *   columns := '(' name (',' name)* ')'        row := '(' value (',' value)* [','] ')'
 *
 * A supertable accepts rows if its column list includes `tbname` (supertable-rows.ts). With
 * `BY_TAGS_HINT` after `into`, each clause writes to the table that has the tags of its `using`.
 *
 * A table that is not in the catalog is recorded in `InsertNeeds`. The rest of the statement is
 * then only scanned for further missing names, and the caller parses again after it has fetched or
 * created them. Errors follow TDengine 2.1: clauses before the invalid one may already have created
 * their tables.
 */
export class InsertParser {
  /** The rule that the last statement names. */
  rule: DuplicateRule | undefined;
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
  /** The table name read last, the ordinal of its database, and whether the name was qualified. */
  #database = -1;
  #isQualified = false;
  readonly #name = new NameToken();
  /** The database named last, cached because statements repeat it. */
  #lastDatabase = -1;
  readonly #lastDatabaseName = new NameToken();
  readonly #order = new TableOrder();
  /** The catalog generation for which `#order` is valid. */
  #generation = -1;
  /** Created for a statement's first clause that inserts into a supertable. */
  #supertableRows: SupertableRows | undefined;
  #isByTags = false;
  /** With the hint: the table that has the tags of the last `using`, or -1. */
  #seriesTable = -1;

  constructor(catalog: InsertCatalog) {
    this.#catalog = catalog;
    this.#groups = new GroupPool(catalog);
    this.#tags = new TagReader(this.#rows.token);
  }

  /** Parses a statement. Throws TaosError. The payloads are valid until the next call. */
  parse(sql: Uint8Array, context: InsertContext): InsertResult {
    this.#sql = withSentinel(sql);
    this.#end = this.#sql.length;
    this.#context = context;
    this.#tags.statement = context;
    this.#order.begin(this.#sql);
    this.#rows.token.dialect = context.dialect ?? 2;
    try {
      return this.#parseOnceOrTwice();
    } catch (error) {
      throw this.#invisibleCharacterError() ?? error;
    }
  }

  #invisibleCharacterError(): TaosError | undefined {
    const isAscii = this.#sql.every((byte) => byte < 0x80);
    return isAscii ? undefined : invisibleCharacterError(exactText(this.#sql));
  }

  #parseOnceOrTwice(): InsertResult {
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
    let pos = this.#readInsertInto();
    this.#isByTags = this.#hasByTagsHint(pos);
    let clauses = 0;
    for (;;) {
      pos = clauses > 0 ? skipSeparators(this.#sql, pos, this.#end) : this.#skipBlanks(pos);
      if (pos >= this.#end) break;
      if (this.#sql[pos] === SEMICOLON) {
        this.#checkEnd(pos);
        break;
      }
      pos = this.#readClause(pos);
      if (pos >= 0 && !this.#isByTags) pos = this.#readPredictedClauses(pos);
      clauses++;
      if (pos < 0) break;
    }
    if (clauses === 0)
      throw new TaosError(ErrorCode.TSC_INVALID_OPERATION, 'invalid SQL: Invalid operation');
    if (!this.#needs.isEmpty) return { kind: 'needs', needs: this.#needs.take() };
    return this.#finish();
  }

  /**
   * Rejects a second statement after the `;` at `pos`, since it would not be executed. Other
   * trailing text is ignored.
   */
  #checkEnd(pos: number): void {
    let at = pos;
    while (at < this.#end && this.#sql[at] === SEMICOLON) at = this.#skipBlanks(at + 1);
    if (at < this.#end && mayBeginStatement(this.#sql[at]!))
      throw syntaxError('only one statement per request is allowed: another follows the ;', at);
    const hidden = at < this.#end ? this.#invisibleCharacterError() : undefined;
    if (hidden !== undefined) throw hidden;
  }

  /** Reads `insert into` or `import into`. */
  #readInsertInto(): number {
    const start = this.#skipBlanks(0);
    const verb = endOfName(this.#sql, start, this.#end);
    const isInsert =
      isWord(this.#sql, start, verb, 'insert') || isWord(this.#sql, start, verb, 'import');
    const afterVerb = this.#skipBlanks(verb);
    const named = readRule(this.#sql, afterVerb);
    this.rule = named?.rule;
    const pos = this.#keyword(named?.next ?? afterVerb, 'into');
    if (!isInsert || pos < 0)
      throw syntaxError('expected INSERT [OR IGNORE | OR REPLACE] INTO', start);
    return pos;
  }

  #hasByTagsHint(pos: number): boolean {
    const start = skipBlanks(this.#sql, pos, this.#end);
    for (let i = 0; i < BY_TAGS_HINT.length; i++)
      if (this.#sql[start + i] !== BY_TAGS_HINT.charCodeAt(i)) return false;
    return this.#context.findSeries !== undefined;
  }

  /** The position after `word`, or -1 if something else is at `pos`. */
  #keyword(pos: number, word: string): number {
    const sql = this.#sql;
    const next = pos + word.length;
    if (next > this.#end || !isWord(sql, pos, next, word)) return -1;
    return next < this.#end && isNameByte(sql[next]!) ? -1 : next;
  }

  /** Skips whitespace and comments. */
  #skipBlanks(pos: number): number {
    return skipComments(this.#sql, pos, this.#end);
  }

  /**
   * Reads one table and its rows. Returns the position after them, or -1 if the scan for missing
   * names cannot continue.
   */
  #readClause(start: number): number {
    const pos = this.#skipBlanks(this.#readTableName(start));
    if (this.#isByTags) return this.#readLongClause(-1, pos);
    const table = this.#database < 0 ? -1 : this.#catalog.findTable(this.#database, this.#name);
    if (pos >= this.#end) throw syntaxError('keyword VALUES or FILE is missing', start);
    const values =
      table < 0 || this.#catalog.isSupertable(table) ? -1 : this.#keyword(pos, 'values');
    if (values < 0) return this.#readLongClause(table, pos);
    this.#noteOrder(table, start, values);
    return this.#readRows(table, 0, values);
  }

  /**
   * Reads clauses for as long as each is for the table that followed the previous one last time;
   * returns the position after them.
   */
  #readPredictedClauses(start: number): number {
    if (this.#generation !== this.#catalog.generation) return start;
    const { database, mayWrite } = this.#context;
    // Write access was already checked for the database named last. For the session's database it
    // is checked per name.
    const named = scopeOf(this.#lastDatabase, true);
    const bare = mayWrite === undefined ? scopeOf(database, false) : NO_SCOPE;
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
    this.#order.learn(table, scopeOf(this.#database, this.#isQualified), from, to);
  }

  /**
   * Reads the rest of a clause that has a column list, `using`, a supertable or an unknown table.
   */
  #readLongClause(table: number, start: number): number {
    let pos = start;
    const name = this.#copyName();
    let columns = 0;
    if (this.#sql[pos] === OPEN) {
      columns = pos;
      pos = this.#skipBlanks(this.#skipGroup(pos));
    }
    const using = this.#keyword(pos, 'using');
    if (using >= 0) {
      pos = this.#readUsing(name, table, using);
      if (pos < 0) return pos;
      if (this.#sql[pos] === OPEN) {
        if (columns > 0) throw syntaxError('columns are listed twice', pos);
        columns = pos;
        pos = this.#skipBlanks(this.#skipGroup(pos));
      }
    } else if (this.#isByTags) {
      throw syntaxError('with the hint by_tags, every table needs USING', pos);
    } else if (table < 0) {
      if (this.#database >= 0)
        this.#needs.addTable(this.#catalog.databaseName(this.#database), name);
    } else if (this.#catalog.isSupertable(table)) {
      return this.#readSupertableRows({ supertable: table, name, list: columns }, pos);
    }
    return this.#readData(this.#isByTags ? this.#seriesTable : table, columns, pos);
  }

  /** Reads `values` and rows that each name their child table. */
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

  /** Reads `values` and the rows. */
  #readData(table: number, columns: number, pos: number): number {
    const values = this.#keyword(pos, 'values');
    if (values >= 0) return this.#readRows(table, columns, values);
    if (!this.#needs.isEmpty) return -1;
    if (this.#keyword(pos, 'file') >= 0) throw noFile(pos);
    if (this.#keyword(pos, 'comment') >= 0 || this.#keyword(pos, 'ttl') >= 0)
      throw syntaxError('an insert takes no table options: use create table or alter table', pos);
    throw syntaxError('expected VALUES or FILE', pos);
  }

  /** The rows after `values`. */
  #readRows(table: number, columns: number, values: number): number {
    if (!this.#needs.isEmpty || this.#context.skippedTables?.has(this.#catalog.uid(table)) === true)
      return skipRows(this.#sql, values, this.#end);
    const group = this.#groups.open(table, this.#sql, columns, this.#end);
    this.#rows.begin(this.#context, group.layout.schema.precision);
    const next = this.#rows.readRows(group, this.#sql, values, this.#end);
    group.closeSegment();
    return next;
  }

  /**
   * Reads `st [(tags)] tags (values)`. Records an unknown table for creation; for a known one the
   * clause is only validated.
   */
  #readUsing(
    name: InsertName & { readonly database: number },
    table: number,
    start: number,
  ): number {
    const supertableAt = this.#skipBlanks(start);
    const nameEnd = this.#readTableName(supertableAt, name.database);
    let pos = this.#skipBlanks(nameEnd);
    const database = this.#database;
    const supertable = database < 0 ? -1 : this.#catalog.findTable(database, this.#name);
    if (supertable >= 0 && !this.#catalog.isSupertable(supertable)) {
      throw operationAt(this.#sql, supertableAt, 'create table only from super table is allowed');
    }
    if (database !== name.database)
      throw invalidOperation('table and super table are in different databases');
    const supertableName = this.#copyName();
    const listed = this.#sql[pos] === OPEN ? pos : 0;
    if (listed > 0) pos = this.#skipBlanks(this.#skipGroup(pos));
    const tags = this.#keyword(pos, 'tags');
    if (tags < 0) return this.#failUnlessIncomplete('expected TAGS', pos);
    pos = this.#skipBlanks(tags);
    if (this.#sql[pos] !== OPEN)
      return this.#failUnlessIncomplete('expected the values of the tags', pos);
    if (database < 0) return this.#skipBlanks(this.#skipGroup(pos));
    const db = this.#catalog.databaseName(database);
    if (supertable < 0) {
      this.#needs.addTable(db, supertableName);
      return this.#skipBlanks(this.#skipGroup(pos));
    }
    const known = this.#catalog.schema(supertable);
    const read = this.#tags.read(known, this.#sql, { listed, values: pos, end: this.#end });
    if (this.#isByTags) {
      this.#seriesTable = this.#context.findSeries!(known, read);
      if (this.#seriesTable < 0)
        this.#needs.addSeries(db, { table: name, supertable: supertableName }, known, read);
    } else if (table < 0)
      this.#needs.addChild(db, { table: name, supertable: supertableName }, known, read);
    return this.#skipBlanks(this.#tags.next);
  }

  /**
   * Throws a syntax error. If names are already missing, returns -1 instead, deferring the error
   * until they are resolved.
   */
  #failUnlessIncomplete(what: string, pos: number): number {
    if (this.#needs.isEmpty) throw syntaxError(what, pos);
    return -1;
  }

  #skipGroup(pos: number): number {
    const next = skipParentheses(this.#sql, pos, this.#end);
    if (next < 0) throw syntaxError('a parenthesis or a quotation mark is not closed', pos);
    return next;
  }

  /**
   * Reads `[db.]table` into `#name` and `#database`, and returns the position after it. An
   * unqualified name belongs to database `owner`, or else to the session's. One pair of quotes may
   * enclose both names.
   */
  #readTableName(start: number, owner?: number): number {
    const mark = this.#sql[start];
    const isQuoted = mark === QUOTE || mark === DOUBLE_QUOTE;
    if (isQuoted && this.#sql[endOfName(this.#sql, start + 1, this.#end)] === POINT) {
      const end = this.#readNames(start + 1, owner);
      if (this.#sql[end] !== mark) throw operationAt(this.#sql, start, 'table name invalid');
      return end + 1;
    }
    return this.#readNames(start, owner);
  }

  #readNames(start: number, owner: number | undefined): number {
    let pos = this.#readName(start, start);
    this.#isQualified = this.#sql[pos] === POINT && pos < this.#end;
    if (this.#isQualified) {
      this.#database = this.#findDatabase();
      pos = this.#readName(pos + 1, start);
    } else {
      this.#database = owner ?? this.#context.database;
      if (this.#context.mayWrite !== undefined && owner === undefined) this.#checkSessionDatabase();
      if (this.#database < 0 && owner === undefined) this.#needDatabase();
    }
    return pos;
  }

  /** Looks up the name read last as a database, and records it as missing if it is not cached. */
  #findDatabase(): number {
    const name = this.#name;
    if (this.#lastDatabase >= 0 && this.#lastDatabaseName.equals(name)) return this.#lastDatabase;
    this.#context.mayWrite?.(decodeName(name));
    const database = this.#catalog.findDatabase(name);
    if (database < 0) this.#needs.addDatabase(decodeName(name));
    this.#lastDatabase = database;
    this.#lastDatabaseName.set(name);
    return database;
  }

  #checkSessionDatabase(): void {
    const { databaseName, mayWrite } = this.#context;
    if (databaseName !== undefined) mayWrite!(databaseName);
  }

  /** Handles an unqualified name while the session's database is unset or not cached. */
  #needDatabase(): void {
    const { databaseName } = this.#context;
    if (databaseName !== undefined) this.#needs.addDatabase(databaseName);
    else if (this.#needs.isEmpty) throw new TaosError(ErrorCode.TSC_DB_NOT_SELECTED);
  }

  /** A name, bare or quoted. */
  #readName(start: number, whole: number): number {
    const next = this.#name.read(this.#sql, start, this.#end);
    const { bytes, from, to, isFolded } = this.#name;
    if (next < 0 || to - from > TABLE_NAME_MAX || (isFolded && isDigit(bytes[from]!))) {
      throw operationAt(this.#sql, whole, 'table name invalid');
    }
    // The names of state tables begin with `$`.
    if (bytes[from] === DOLLAR) refuseStateTable(decodeName(this.#name));
    return next;
  }

  /** A copy of the table name read last, which stays valid while others are read. */
  #copyName(): InsertName & { readonly database: number } {
    const { bytes, from, to, isFolded } = this.#name;
    return { database: this.#database, bytes, from, to, isFolded };
  }

  #finish(): InsertResult {
    const groups = this.#groups.used;
    // Without a NULL, merging has the same result, and the vnode need not look for stored rows.
    const nullErases =
      this.#context.nullErases === true &&
      groups.some(({ columns }) => columns.some(({ hasNull }) => hasNull));
    const options = { rule: this.rule, nullErases };
    let affectedRows = 0;
    for (let i = 0; i < groups.length; i++) {
      groups[i]!.normalize(options);
      affectedRows += groups[i]!.rows;
    }
    return { kind: 'rows', affectedRows, parts: this.#groups.writeParts(this.#writer) };
  }
}

/** A scope that matches no name. */
const NO_SCOPE = -2;

/**
 * Encodes the scope in which a table name is resolved: its database, and whether the name is
 * qualified.
 */
function scopeOf(database: number, isQualified: boolean): number {
  return database < 0 ? NO_SCOPE : database * 2 + (isQualified ? 1 : 0);
}

/** The server never opens a file that a client names, and reports every such file as missing. */
function noFile(position: number): TaosError {
  const detail =
    'insert from a file is not supported yet: the server does not open files named by clients';
  return new TaosError(NO_SUCH_FILE, 'No such file or directory', { detail, position });
}

/**
 * The statement with a sentinel last byte that stops every scan (see row-reader.ts). A copy is
 * rarely needed.
 */
function withSentinel(sql: Uint8Array): Uint8Array {
  const last = sql.length > 0 ? sql[sql.length - 1]! : 0;
  if (
    last === CLOSE ||
    last === SEMICOLON ||
    last === SPACE ||
    last === LINE_FEED ||
    last === CARRIAGE_RETURN ||
    last === TAB
  )
    return sql;
  const copy = new Uint8Array(sql.length + 1);
  copy.set(sql);
  copy[sql.length] = SPACE;
  return copy;
}
