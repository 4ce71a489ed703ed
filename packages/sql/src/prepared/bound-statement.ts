import type { SqlDialect } from '@tdnode/common';
import type { TableName } from '../ast/name.ts';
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

/** Dialect 3.3, which parses whatever the others do. */
const LENIENT_DIALECT = 33;
/** These take no cast, or would put its hex digits into a BINARY column. */
const STORING_VERBS = new Set(['insert', 'import', 'update', 'create', 'alter']);

/**
 * A statement with a value for each `?`. A value becomes one token, so it also serves where the
 * grammar has no expression: as a name, a count, an option, or the number of a duration.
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
  /** The strings that are compared with `tbname`, and are the name of a table. */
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
    const compared: string[] = [];
    for (const [i, { role, depth, comparedWith }] of this.#placeholders.entries()) {
      const value = this.#values[i]!;
      if (comparedWith === 'tbname' && (scope.dialect ?? 2) === 2)
        for (const { form, text } of isList(value) ? value : [value])
          if (form === 'string' && text !== text.toLowerCase()) compared.push(text);
      const mayBeName = comparedWith === undefined && (depth === 0 || !this.#isInsert);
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
    if (tableAt.length + compared.length === 0) return;

    const outline = this.#outline();
    const tables = this.#tablesIn(outline.text, scope);
    await this.#resolveTables(tableAt, outline, tables, scope);
    if (compared.length === 0) return;
    const read = tableAt.length === 0 ? tables : this.#tablesIn(this.#outline().text, scope);
    for (const db of new Set(read.map((table) => table.db ?? scope.db))) {
      const names = compared.map((text) => ({ text, db, isQualified: true }));
      for (const table of await findExactTables(names, scope.catalog))
        if (table !== undefined) this.#exactTables.add(table.name);
    }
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

  /** The statement as UTF-8, except for the bytes that an insert stores. Older releases gain nothing from marks. */
  toBytes({ hasMarks }: { readonly hasMarks: boolean }): Buffer {
    const needsCasts = this.#values.some((value) =>
      isList(value) ? value.some(needsCast) : needsCast(value),
    );
    if (needsCasts && this.#isInsert) return this.#toRawBytes();
    if (needsCasts && STORING_VERBS.has(this.#verb))
      throw misfit(
        'only "insert … values" and writers store bytes that are not text; for VARBINARY, pass a string of \\x and hex digits',
      );
    const tokens = this.#values.map((value, i) =>
      isList(value)
        ? value.map((item) => this.#print(item, i, hasMarks)).join(', ')
        : this.#print(value, i, hasMarks),
    );
    return Buffer.from(fill(this.#sql, this.#placeholders, tokens).text);
  }

  async #resolveTables(
    tableAt: readonly number[],
    { starts, text: outline }: FilledText,
    tables: readonly TableName[],
    { catalog, db }: BindScope,
  ): Promise<void> {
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
    const token = this.#names.get(index) ?? printLiteral(literal, placeholder.role, index + 1);
    return hasMarks && this.#needsMark(literal, placeholder) ? marked(token) : token;
  }

  /** Whether the literal would have another meaning than the value. */
  #needsMark(
    { form, text }: BoundLiteral,
    { comparedWith, position, followsKeyword }: Placeholder,
  ): boolean {
    if (comparedWith === undefined || this.#isInsert) return false;
    if (form === 'string')
      return comparedWith === 'tbname' ? this.#exactTables.has(text) : comparedWith === 'other';
    const isNumber = form === 'integer' || form === 'number' || form === 'float';
    // In `d? = 1`, the number is a part of a name.
    return isNumber && (followsKeyword || !/[\w.]/u.test(this.#sql.charAt(position - 1)));
  }

  /** An insert takes no cast, but is read as bytes. It is put together in Latin-1, where each character is one. */
  #toRawBytes(): Buffer {
    const latin1 = (text: string): string => Buffer.from(text).toString('latin1');
    const tokens = (this.#values as readonly BoundLiteral[]).map((value, i) =>
      value.form === 'bytes' ? printRawBytes(value, i + 1) : latin1(this.#print(value, i, false)),
    );
    const sql = latin1(this.#sql);
    return Buffer.from(fill(sql, findPlaceholders(sql), tokens).text, 'latin1');
  }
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
