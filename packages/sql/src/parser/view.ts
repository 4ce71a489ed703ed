/** Productions for views. */
import type * as ast from '../ast/view.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import {
  parseIfExists,
  parseIfNotExists,
  parseName,
  parseNewTableName,
  parseTableName,
} from './name.ts';
import { parseSelectStatement } from './select.ts';

/** createView ::= ('or' 'replace' 'view' | 'view' ifNotExists) tableName names? 'as' union */
export function parseCreateView(cursor: Cursor, start: number): ast.CreateView {
  const orReplace = cursor.optionalKeyword('or');
  if (orReplace) cursor.expectKeyword('replace');
  cursor.expectKeyword('view');
  if (orReplace && cursor.atKeyword('if'))
    cursor.fail('a view name (or replace excludes if not exists)');
  const ifNotExists = parseIfNotExists(cursor);
  const table = parseNewTableName(cursor);
  const columns =
    cursor.kind === TokenKind.LEFT_PAREN
      ? cursor.listInParens((one) => parseName(one, 'a column name'))
      : undefined;
  cursor.expectKeyword('as');
  const { start: from } = cursor;
  // The span is the text to store, with any `with` clause and parentheses.
  const select = { ...parseSelectStatement(cursor), start: from, end: cursor.previousEnd };
  return {
    kind: 'createView',
    orReplace,
    ifNotExists,
    table,
    columns,
    select,
    start,
    end: select.end,
  };
}

/** dropView ::= ifExists tableName */
export function parseDropView(cursor: Cursor, start: number): ast.DropView {
  const ifExists = parseIfExists(cursor);
  const table = parseTableName(cursor);
  return { kind: 'dropView', ifExists, table, start, end: cursor.previousEnd };
}
