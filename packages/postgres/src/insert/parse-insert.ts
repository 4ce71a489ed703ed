/**
 * The grammar of an INSERT. Commas between rows are optional, as in TDengine.
 *
 *   insert ::= 'insert' rule 'into' (clause+ | table names? query) conflict? returning?
 *   clause ::= table ('using' table names? 'tags' row)? names? 'values' row (','? row)*
 *   row    ::= '(' (expression | 'default'), … ')'
 */
import { syntaxError, type DuplicateRule } from '@tdnode/common';
import {
  Cursor,
  TokenKind,
  atSubquery,
  parseDuplicateRule,
  parseExpression,
  parseTableName,
  type Expression,
  type TableName,
} from '@tdnode/sql';
import { atConflict, parseConflict, type OnConflict } from './on-conflict.ts';
import { parseReturning, type ReturnedItem } from './returning.ts';
import { parseNames, unsupported } from './syntax.ts';

/** `insert … values`. */
export interface InsertValues {
  readonly kind: 'values';
  readonly text: string;
  readonly clauses: readonly InsertClause[];
  /** Those whose schemas it needs. */
  readonly tables: readonly TableName[];
  /** From `insert or` or `on conflict`. */
  readonly rule: DuplicateRule | undefined;
  readonly returning: readonly ReturnedItem[] | undefined;
  readonly conflict: OnConflict | undefined;
}

/** `insert … select`, whose query is left to the common grammar. */
export interface InsertQuery extends Pick<InsertClause, 'table' | 'columns'> {
  readonly kind: 'query';
  readonly text: string;
  readonly conflict: OnConflict | undefined;
}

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

/** Whether a value was written as `default`. It is NULL, but erases no stored value. */
export function isDefault(value: Expression): boolean {
  return 'isDefault' in value;
}

/** Parses the statement, and yields after each row so that the caller can pause. Throws TaosError. */
export function* parseInsert(text: string): Generator<void, InsertValues | InsertQuery> {
  const cursor = new Cursor(text, { postgres: { parameters: [] } });
  if (!cursor.optionalKeyword('import')) cursor.expectKeyword('insert');
  const { rule } = parseDuplicateRule(cursor);
  cursor.expectKeyword('into');
  const clauses: InsertClause[] = [];
  do {
    const table = parseTableName(cursor);
    const early = atSubquery(cursor) ? undefined : parseNames(cursor);
    if (clauses.length === 0 && atQuery(cursor))
      return {
        kind: 'query',
        text,
        table,
        columns: early,
        conflict: parseAfterQuery(cursor, rule),
      };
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
  } while (cursor.kind !== TokenKind.END && !cursor.atWord('on') && !cursor.atWord('returning'));
  const tables = clauses.flatMap(tablesOf);
  return { kind: 'values', text, clauses, tables, ...parseAfterValues(cursor, clauses, rule) };
}

function parseAfterValues(
  cursor: Cursor,
  clauses: readonly InsertClause[],
  written: DuplicateRule | undefined,
): Pick<InsertValues, 'rule' | 'conflict' | 'returning'> {
  const conflict = optionalConflict(cursor, written);
  const rule = conflict?.rule ?? written;
  if (cursor.atWord('returning') && rule === 'ignore')
    throw unsupported(cursor, 'returning with ignored duplicates', 'use the number of rows');
  if (cursor.atWord('returning') && clauses.length > 1)
    throw unsupported(cursor, 'returning from several tables', 'insert into one');
  const returning = parseReturning(cursor, clauses[0]!.table.name);
  cursor.expect(TokenKind.END, 'the end of the statement');
  return { rule, conflict, returning };
}

/** A child table has the schema of its supertable, whose database it may spell in another way. */
function tablesOf({ table, using }: InsertClause): TableName[] {
  if (using === undefined) return [table];
  const { supertable } = using;
  return table.db === supertable.db ? [supertable] : [supertable, { ...supertable, db: table.db }];
}

function atQuery(cursor: Cursor): boolean {
  return (
    cursor.kind === TokenKind.LEFT_PAREN || cursor.atKeyword('select') || cursor.atWord('with')
  );
}

function parseAfterQuery(cursor: Cursor, rule: DuplicateRule | undefined): OnConflict | undefined {
  while (cursor.kind !== TokenKind.END && !atConflict(cursor)) cursor.next();
  const conflict = optionalConflict(cursor, rule);
  cursor.expect(TokenKind.END, 'the end of the statement');
  // It must fail if two rows have one key, but a query's first rows are stored before the last are known.
  if (conflict?.rule === 'overwrite')
    throw unsupported(conflict, 'do update after a query', 'use insert or replace');
  return conflict;
}

function optionalConflict(cursor: Cursor, rule: DuplicateRule | undefined): OnConflict | undefined {
  const conflict = cursor.atWord('on') ? parseConflict(cursor) : undefined;
  if (conflict !== undefined && rule !== undefined)
    throw syntaxError('insert or ignore and insert or replace take no on conflict', conflict.start);
  return conflict;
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
