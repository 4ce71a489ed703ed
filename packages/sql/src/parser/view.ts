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

/** createView ::= ('or' 'replace' 'view' | 'view' ifNotExists) tableName names? security? 'as' union */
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
  const security = parseSecurity(cursor);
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
    ...(security && { security }),
    select,
    start,
    end: select.end,
  };
}

/** security ::= 'sql' 'security' ('definer' | 'invoker') */
function parseSecurity(cursor: Cursor): ast.CreateView['security'] {
  // PostgreSQL writes `with (security_invoker)`.
  if (cursor.atWord('with')) cursor.fail('as, or sql security invoker');
  if (!cursor.optionalWord('sql')) return undefined;
  cursor.expectWord('security');
  if (cursor.optionalWord('invoker')) return 'invoker';
  return cursor.optionalWord('definer') ? 'definer' : cursor.fail('invoker or definer');
}

/** dropView ::= ifExists tableName */
export function parseDropView(cursor: Cursor, start: number): ast.DropView {
  const ifExists = parseIfExists(cursor);
  const table = parseTableName(cursor);
  return { kind: 'dropView', ifExists, table, start, end: cursor.previousEnd };
}
