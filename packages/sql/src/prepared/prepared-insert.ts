/**
 * A prepared INSERT, whose values are bound separately from its text:
 *
 *   prepared ::= ('insert' | 'import') rule 'into' ('?' | table) using? columns? 'values' '(' '?' (',' '?')* ')' ';'?
 *   using    ::= 'using' stable columns? 'tags' '(' tag (',' tag)* ')'
 *   tag      ::= '?' | literal | keyword
 *   columns  ::= '(' name (',' name)* ')'
 *
 * `insert into <supertable> (tbname, ts, …) values (?, ?, …)` binds the child table's name as a
 * value.
 */
import type { DuplicateRule } from '@tdnode/common';
import type { Literal, TableName } from '../ast/name.ts';
import { isInsertSelect } from '../insert/insert-select.ts';
import { Keyword } from '../lexer/keyword.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import { Cursor, type ParseOptions } from '../parser/cursor.ts';
import { parseName, parseTableName, parseTag } from '../parser/name.ts';
import { parseDuplicateRule } from '../parser/duplicate-rule.ts';

/** The tables and columns that a prepared INSERT names. */
export interface PreparedInsert {
  readonly rule?: DuplicateRule;
  /** Undefined for a `?`. */
  readonly table: TableName | undefined;
  readonly using:
    | {
        readonly supertable: TableName;
        /** Undefined means all tags in schema order. */
        readonly tagNames: readonly string[] | undefined;
        /** An element is undefined for a `?`. */
        readonly tags: readonly (Literal | undefined)[];
      }
    | undefined;
  /** Undefined means all columns in schema order. */
  readonly columns: readonly string[] | undefined;
  /** The number of values per row. */
  readonly values: number;
}

/** Whether a statement begins as an INSERT of values. The rest is not validated. */
export function isPreparedInsert(sql: string): boolean {
  const { kind } = new Cursor(sql, { dialect: 2 }); // these words are the same in all
  return (kind === Keyword.insert && !isInsertSelect(sql)) || kind === Keyword.import;
}

/** Reads a prepared INSERT; throws TaosError 534. */
export function parsePreparedInsert(sql: string, options: ParseOptions): PreparedInsert {
  const cursor = new Cursor(sql, options);
  if (!cursor.optionalKeyword('import')) cursor.expectKeyword('insert');
  const rule = parseDuplicateRule(cursor);
  cursor.expectKeyword('into');
  const table = takePlaceholder(cursor) ? undefined : parseTableName(cursor);
  const using = cursor.optionalKeyword('using') ? parseUsing(cursor) : undefined;
  const columns = parseNames(cursor);
  cursor.expectKeyword('values');
  const values = cursor.listInParens((one) => {
    if (!takePlaceholder(one)) one.fail('a ? for each value');
  }).length;
  cursor.optional(TokenKind.SEMICOLON);
  if (cursor.kind !== TokenKind.END) cursor.fail('one row of ? and nothing after it');
  return { ...rule, table, using, columns, values };
}

function parseUsing(cursor: Cursor): PreparedInsert['using'] {
  const supertable = parseTableName(cursor);
  const tagNames = parseNames(cursor);
  cursor.expectKeyword('tags');
  const tags = cursor.listInParens((one) => (takePlaceholder(one) ? undefined : parseTag(one)));
  return { supertable, tagNames, tags };
}

function parseNames(cursor: Cursor): string[] | undefined {
  if (cursor.kind !== TokenKind.LEFT_PAREN) return undefined;
  return cursor.listInParens((one) => parseName(one, 'a name'));
}

function takePlaceholder(cursor: Cursor): boolean {
  if (cursor.kind !== TokenKind.ILLEGAL || cursor.text() !== '?') return false;
  cursor.next();
  return true;
}
