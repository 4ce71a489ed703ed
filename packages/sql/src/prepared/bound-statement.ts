import type { SqlDialect } from '@tdnode/common';
import type { Bindings } from '../ast/bound.ts';
import { partsOf } from '../ast/map-parts.ts';
import type { TableName } from '../ast/name.ts';
import { objectsIn } from '../ast/objects-in.ts';
import type { Expression } from '../ast/query.ts';
import { comparesTbname } from '../ast/tbname.ts';
import { isInsertSelect } from '../insert/insert-select.ts';
import { Lexer } from '../lexer/lexer.ts';
import { quoteName } from '../lexer/quoted.ts';
import { parseStatement } from '../parser/statement.ts';
import {
  boundTableName,
  findExactTables,
  isShortName,
  mayBeExactName,
  type BoundName,
  type NameCatalog,
} from './bound-names.ts';
import {
  fill,
  isList,
  marked,
  misfit,
  needsCast,
  printLiteral,
  printRawBytes,
  type BoundLiteral,
  type BoundValue,
  type FilledText,
} from './bound-text.ts';
import { assignedFieldsOf, insertOutlineOf, type InsertedField } from './insert-outline.ts';
import { findPlaceholders, type Placeholder } from './placeholders.ts';

/** Where a statement is bound. */
export interface BindScope {
  readonly catalog: NameCatalog;
  /** The database of unqualified names. */
  readonly db: string | undefined;
  /** Undefined if it is not known. */
  readonly dialect: SqlDialect | undefined;
}

/** A statement that is ready to run. */
export interface BoundSql {
  /** It has the values in it, as listings and logs show them. */
  readonly sql: Uint8Array;
  /**
   * Undefined if the text alone is enough: it is an insert of values, or has marks on its values.
   */
  readonly bindings?: Bindings;
}

const LIST_SEPARATOR = ', ';
/** The statements whose queries are stored as text. */
const DEFINING_VERBS = new Set(['create', 'restore']);
/** Dialect 3.3, which parses whatever the others do. */
const LENIENT_DIALECT = 33;
/**
 * Statements that cannot store bytes through a cast: they either accept no cast, or would put its
 * hex digits into a BINARY column.
 */
const STORING_VERBS = new Set(['insert', 'import', 'update', 'create', 'alter']);

/**
 * A statement with a value for each `?`. A value becomes one token, so it also serves where the
 * grammar has no expression: as a name, a count, an option, or the number of a duration. Wherever
 * the parser reads that token as an expression, it makes the same node as for a parameter such as
 * `$1`.
 *
 * For example, `select * from ? where v > ? limit ?` with 'd1', 5 and 10 becomes
 * `select * from 'd1' where v > 5 limit 10`. Only the 5 is an expression, and its node has
 * `isBound`.
 */
export class BoundStatement {
  readonly #sql: string;
  readonly #values: readonly BoundValue[];
  readonly #placeholders: readonly Placeholder[];
  /** The first token, in lower case. */
  readonly #verb: string;
  readonly #isInsert: boolean;
  /** By placeholder, the quoted name that replaces its string. */
  readonly #names = new Map<number, string>();
  /** In dialect 2, the strings with capitals that are compared with `tbname`. */
  readonly #comparedNames = new Set<string>();
  /** Those of them that are the name of a table. */
  readonly #exactTables = new Set<string>();

  /** Throws TaosError 512 if the values do not fit the placeholders. */
  constructor(sql: string, values: readonly BoundValue[]) {
    this.#sql = sql;
    this.#values = values;
    this.#placeholders = findPlaceholders(sql);
    const { length } = this.#placeholders;
    if (length !== values.length)
      throw misfit(
        `the statement has ${length} placeholders, but ${values.length} values are bound`,
      );
    for (const [i, value] of values.entries()) {
      if (!isList(value)) continue;
      if (this.#placeholders[i]!.role !== 'list')
        throw misfit(`parameter ${i + 1} is a list, which only "in (?)" takes`);
      if (value.length === 0) throw misfit(`parameter ${i + 1} is an empty list`);
    }
    this.#verb = verbOf(sql);
    this.#isInsert =
      this.#verb === 'import' || (this.#verb === 'insert' && hasValues(sql, this.#placeholders));
  }

  /** Makes each string that stands for a name mean the database or table of exactly that name, if there is one. */
  async resolveNames(scope: BindScope): Promise<void> {
    const tableAt: number[] = [];
    for (const [i, { role, depth, isOperand }] of this.#placeholders.entries()) {
      const value = this.#values[i]!;
      const mayBeName = !isOperand && (depth === 0 || !this.#isInsert);
      if (!mayBeName || isList(value) || value.form !== 'string' || !mayBeExactName(value.text))
        continue;
      if (role === 'value') tableAt.push(i);
      else if (
        role === 'database' &&
        isShortName(value.text) &&
        (await scope.catalog.hasDatabase(value.text))
      )
        this.#names.set(i, quoteName(value.text));
    }
    if (tableAt.length > 0) await this.#resolveTables(tableAt, scope);
    if ((scope.dialect ?? 2) === 2 && this.#mayCompareNames()) await this.#resolveCompared(scope);
  }

  /** The fields in which the statement stores those of its values that pass a test. */
  fieldsOf(
    test: (value: BoundLiteral) => boolean,
  ): { value: BoundLiteral; field: InsertedField }[] {
    const isWanted = (value: BoundValue): value is BoundLiteral => !isList(value) && test(value);
    if (!this.#values.some(isWanted)) return [];
    const verb = this.#verb;
    const assigns = verb === 'update' || verb === 'alter';
    if (!this.#isInsert && !assigns && verb !== 'create') return [];
    const { text, starts } = this.#outline();
    const wanted = new Set(starts.filter((_, i) => isWanted(this.#values[i]!)));
    const fields = assigns ? assignedFieldsOf(text, wanted) : insertOutlineOf(text, wanted).fields;
    return this.#values.flatMap((value, i) => {
      const field = fields.get(starts[i]!);
      return field === undefined || isList(value) ? [] : [{ value, field }];
    });
  }

  /** The statement for a coordinator. */
  toRun(): BoundSql {
    if (this.#isInsert || DEFINING_VERBS.has(this.#verb)) return { sql: this.toBytes() };
    const { text, bindings } = this.#withBindings();
    return { sql: Buffer.from(text), bindings };
  }

  /**
   * The statement as text alone, without `Bindings`: UTF-8, except for the bytes that an insert
   * stores. Values get `BOUND_MARK` where they need it.
   */
  toBytes(): Buffer {
    if (this.#isInsert && this.#needsCasts()) return this.#toRawBytes();
    return Buffer.from(this.#filled(this.#tokens(true)).text);
  }

  #withBindings(): { readonly text: string; readonly bindings: Bindings } {
    const printed = this.#tokens(false);
    const filled = this.#filled(printed);
    const starts = new Set<number>();
    for (const [i, list] of printed.entries()) {
      let start = filled.starts[i]!;
      for (const token of typeof list === 'string' ? [list] : list) {
        starts.add(token.startsWith('-') ? start + 1 : start);
        start += token.length + LIST_SEPARATOR.length;
      }
    }
    const tokens = this.#placeholders.map(({ token }) => token).join();
    return { text: filled.text, bindings: { tokens, starts, exactTables: this.#exactTables } };
  }

  /** By placeholder, its token or those of its list. */
  #tokens(hasMarks: boolean): (string | string[])[] {
    if (STORING_VERBS.has(this.#verb) && this.#needsCasts())
      throw misfit(
        'only "insert … values" and writers store bytes that are not text; for VARBINARY, pass a string of \\x and hex digits',
      );
    return this.#values.map((value, i) =>
      isList(value)
        ? value.map((item) => this.#print(item, i, hasMarks))
        : this.#print(value, i, hasMarks),
    );
  }

  #filled(tokens: readonly (string | string[])[]): FilledText {
    const texts = tokens.map((one) => (typeof one === 'string' ? one : one.join(LIST_SEPARATOR)));
    return fill(this.#sql, this.#placeholders, texts);
  }

  #needsCasts(): boolean {
    return this.#values.some((value) => (isList(value) ? value.some(needsCast) : needsCast(value)));
  }

  /**
   * A quick test of whether a string with capitals may be compared with `tbname`. It saves most
   * statements the parsing in `#resolveCompared`.
   */
  #mayCompareNames(): boolean {
    if (this.#isInsert || !/tbname/iu.test(this.#sql)) return false;
    const values = this.#values.filter((_, i) => !this.#placeholders[i]!.followsColumn);
    return values.flat().some(({ text }) => hasCapitals(text));
  }

  async #resolveCompared(scope: BindScope): Promise<void> {
    const { text: sql, bindings } = this.#withBindings();
    const tableNames: TableName[] = [];
    const tree = parseStatement(sql, {
      dialect: scope.dialect ?? LENIENT_DIALECT,
      bindings,
      tableNames,
    });
    const comparisons = ([...objectsIn(tree)] as Expression[]).filter(comparesTbname);
    for (const part of comparisons.flatMap(partsOf))
      if (part.kind === 'string' && part.isValue && hasCapitals(part.value))
        this.#comparedNames.add(part.value);
    for (const db of new Set(tableNames.map((table) => table.db ?? scope.db))) {
      const names = Array.from(this.#comparedNames, (text) => ({ text, db, isQualified: true }));
      for (const table of await findExactTables(names, scope.catalog))
        if (table !== undefined) this.#exactTables.add(table.name);
    }
  }

  async #resolveTables(tableAt: readonly number[], scope: BindScope): Promise<void> {
    const { catalog, db } = scope;
    const { starts, text: outline } = this.#outline();
    const tables = this.#tablesIn(outline, scope);
    const byEnd = new Map(tables.map((table) => [table.end, table]));
    const bound: (BoundName & { at: number })[] = [];
    const lexer = new Lexer(outline);
    for (const at of tableAt) {
      lexer.end = starts[at]!;
      lexer.advance();
      const table = byEnd.get(lexer.end);
      if (table === undefined) continue;
      const isQualified = table.start < lexer.start;
      const { text } = this.#values[at] as BoundLiteral;
      bound.push({ at, text, db: isQualified ? table.db : db, isQualified });
    }
    const exact = await findExactTables(bound, catalog);
    for (const [i, { at, text, isQualified }] of bound.entries()) {
      const table = exact[i] ?? (text.includes('`') ? boundTableName(text) : undefined);
      if (table === undefined) continue;
      const hasDb = table.db !== undefined && table.name !== text;
      // A string with two parts cannot follow a database's name.
      if (hasDb && isQualified === true) continue;
      this.#names.set(at, (hasDb ? `${quoteName(table.db)}.` : '') + quoteName(table.name));
    }
  }

  #tablesIn(text: string, { dialect = LENIENT_DIALECT }: BindScope): readonly TableName[] {
    if (this.#isInsert) return insertOutlineOf(text).tables;
    const tableNames: TableName[] = [];
    parseStatement(text, { dialect, tableNames });
    return tableNames;
  }

  /** The statement with one item of each list, to be examined but not run. */
  #outline(): FilledText {
    const tokens = this.#values.map((value, i) =>
      this.#print(isList(value) ? value[0]! : value, i, false),
    );
    return fill(this.#sql, this.#placeholders, tokens);
  }

  #print(literal: BoundLiteral, index: number, hasMarks: boolean): string {
    const placeholder = this.#placeholders[index]!;
    const name = this.#names.get(index);
    if (name !== undefined) return name;
    const token = printLiteral(literal, placeholder.role, index + 1);
    return hasMarks && this.#needsMark(literal, placeholder) ? marked(token) : token;
  }

  /**
   * Whether a value needs `BOUND_MARK`, because as a plain literal it might mean something else.
   */
  #needsMark({ form, text }: BoundLiteral, placeholder: Placeholder): boolean {
    const { position, isInQuery, followsKeyword, followsColumn } = placeholder;
    if (this.#isInsert || !isInQuery) return false;
    // In `d?` and `d.?`, the value is a part of a name.
    const before = this.#sql.charAt(position - 1);
    if (!followsKeyword && /[\w.]/u.test(before)) return false;
    // In `?h`, it is a part of a duration.
    if (/^[a-z]\b/iu.test(this.#sql.slice(position + 1, position + 3))) return false;
    if (form !== 'string') return form === 'integer' || form === 'number' || form === 'float';
    // A marked string is also compared with `tbname` in its exact case, so mark it only if a table
    // has exactly that name.
    if (this.#comparedNames.has(text)) return this.#exactTables.has(text);
    return !followsColumn;
  }

  /**
   * Builds an insert whose strings hold raw bytes. An insert accepts no cast, but its parser reads
   * bytes instead of text. It is put together in Latin-1, where each character is one byte.
   */
  #toRawBytes(): Buffer {
    const latin1 = (text: string): string => Buffer.from(text).toString('latin1');
    const tokens = (this.#values as readonly BoundLiteral[]).map((value, i) =>
      value.form === 'bytes' ? printRawBytes(value, i + 1) : latin1(this.#print(value, i, false)),
    );
    const sql = latin1(this.#sql);
    return Buffer.from(fill(sql, findPlaceholders(sql), tokens).text, 'latin1');
  }
}

function hasCapitals(text: string): boolean {
  return text !== text.toLowerCase();
}

function verbOf(sql: string): string {
  const lexer = new Lexer(sql);
  lexer.advance();
  return sql.slice(lexer.start, lexer.end).toLowerCase();
}

function hasValues(sql: string, placeholders: readonly Placeholder[]): boolean {
  // The table's name may be bound, in up to two parts.
  const names = placeholders.slice(0, 2);
  return !isInsertSelect(fill(sql, names, ['t', 't']).text);
}
