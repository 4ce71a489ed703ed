/**
 * The grammar of an INSERT with values. Commas between rows are optional, as in TDengine.
 *
 *   insert ::= 'insert' 'into' clause+
 *   clause ::= table ('using' table names? 'tags' row)? names? 'values' row (','? row)*
 *   row    ::= '(' (expression | 'default'), … ')'
 */
import type { DuplicateRule } from '@tdnode/common';
import {
  Cursor,
  TokenKind,
  atSubquery,
  parseDuplicateRule,
  parseExpression,
  parseName,
  parseTableName,
  type Expression,
  type Parameter,
  type TableName,
} from '@tdnode/sql';
import { PostgresError, SqlState } from '../wire/errors.ts';

/** The rows of one table or supertable. */
export interface InsertClause {
  readonly table: TableName;
  readonly using: UsingClause | undefined;
  readonly columns: readonly string[] | undefined;
  readonly rows: readonly (readonly Expression[])[];
}

/** How a missing child table is created. */
export interface UsingClause {
  readonly supertable: TableName;
  readonly names: readonly string[] | undefined;
  readonly tags: readonly Expression[];
}

/** Whether a query, instead of `values`, follows the table and its columns. */
export function insertsQuery(text: string): boolean {
  const cursor = cursorAtTable(text, []);
  parseTableName(cursor);
  if (!atSubquery(cursor)) parseNames(cursor);
  return (
    cursor.kind === TokenKind.LEFT_PAREN || cursor.atKeyword('select') || cursor.atWord('with')
  );
}

/** The rule after `insert`, as a field to spread. */
export function ruleOf(text: string): { readonly rule?: DuplicateRule } {
  const cursor = new Cursor(text, { postgres: { parameters: [] } });
  cursor.next();
  return parseDuplicateRule(cursor);
}

/** Whether a value was written as `default`. It is NULL, but erases no stored value. */
export function isDefault(value: Expression): boolean {
  return 'isDefault' in value;
}

/** Parses the statement, and yields after each row so that the caller can pause. Throws TaosError. */
export function* parseInsert(
  text: string,
  parameters: readonly Parameter[],
): Generator<void, InsertClause[]> {
  const cursor = cursorAtTable(text, parameters);
  const clauses: InsertClause[] = [];
  do {
    const table = parseTableName(cursor);
    const early = parseNames(cursor);
    const using = cursor.optionalKeyword('using') ? parseUsing(cursor) : undefined;
    const columns = early ?? parseNames(cursor);
    if (cursor.atWord('file')) throw unsupported(cursor, 'insert … file', "use psql's \\copy");
    cursor.expectKeyword('values');
    const rows: Expression[][] = [];
    do {
      rows.push(cursor.listInParens(parseValue));
      yield;
    } while (cursor.optional(TokenKind.COMMA) || cursor.kind === TokenKind.LEFT_PAREN);
    clauses.push({ table, using, columns, rows });
    if (cursor.atWord('returning'))
      throw unsupported(cursor, 'returning', 'an insert returns only its number of rows');
    if (cursor.atWord('on'))
      throw unsupported(cursor, 'on conflict', 'use insert or ignore, or insert or replace');
  } while (cursor.kind !== TokenKind.END);
  return clauses;
}

/** names ::= '(' name, … ')' — undefined if no parenthesis is next */
export function parseNames(cursor: Cursor): string[] | undefined {
  if (cursor.kind !== TokenKind.LEFT_PAREN) return undefined;
  return cursor.listInParens((one) => parseName(one, 'a column name'));
}

/** The error for a feature that begins at the current token. */
export function unsupported(
  { start }: Pick<Cursor, 'start'>,
  what: string,
  remedy: string,
): PostgresError {
  return new PostgresError(SqlState.featureNotSupported, `${what} is not supported: ${remedy}`, {
    position: start,
  });
}

function cursorAtTable(text: string, parameters: readonly Parameter[]): Cursor {
  const cursor = new Cursor(text, { postgres: { parameters } });
  if (!cursor.optionalKeyword('import')) cursor.expectKeyword('insert');
  parseDuplicateRule(cursor);
  cursor.expectKeyword('into');
  return cursor;
}

function parseUsing(cursor: Cursor): UsingClause {
  const supertable = parseTableName(cursor);
  const names = parseNames(cursor);
  cursor.expectKeyword('tags');
  return { supertable, names, tags: cursor.listInParens(parseValue) };
}

function parseValue(cursor: Cursor): Expression {
  const { start, end } = cursor;
  if (cursor.optionalWord('default')) {
    const value = { kind: 'null', isDefault: true, start, end } as const;
    return value;
  }
  // The limits of a statement apply to each value, because they are never planned all together.
  cursor.operations = cursor.conditions = 0;
  return parseExpression(cursor);
}
