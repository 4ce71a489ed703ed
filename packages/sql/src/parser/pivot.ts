/** Productions for `pivot`, which follows a source in the `from` clause. */
import type * as ast from '../ast/query.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { parseExpression, parseOperation, parseSubquery } from './expression.ts';
import { parseBy } from './keys.ts';
import { atSubquery } from './lookahead.ts';
import { parseResultAlias } from './result-alias.ts';

/** The most lists after `for`. Each adds a condition to every column. */
const MAX_LISTS = 8;

/** pivot ::= 'pivot' '(' item, … 'for' list+ ('group' 'by' item, …)? ')' */
export function parsePivot(cursor: Cursor): ast.PivotClause {
  cursor.expectWord('pivot');
  cursor.expect(TokenKind.LEFT_PAREN, '(');
  const aggregates = cursor.list(parseItem);
  cursor.expectKeyword('for');
  const lists = [parseList(cursor)];
  while (cursor.kind !== TokenKind.RIGHT_PAREN && !cursor.atKeyword('group')) {
    if (lists.length === MAX_LISTS) cursor.fail(`at most ${MAX_LISTS} lists after for`);
    lists.push(parseList(cursor));
  }
  const keys = cursor.optionalKeyword('group') ? parseBy(cursor, parseItem) : [];
  cursor.expect(TokenKind.RIGHT_PAREN, ')');
  return { aggregates, lists, keys };
}

/** list ::= operation 'in' (subquery | '(' item, … ')') */
function parseList(cursor: Cursor): ast.PivotList {
  const subject = parseOperation(cursor);
  cursor.expectKeyword('in');
  if (atSubquery(cursor)) return { subject, values: [], query: parseSubquery(cursor) };
  return { subject, values: cursor.listInParens(parseItem) };
}

/** item ::= expression ('as'? alias)? */
function parseItem(cursor: Cursor): ast.PivotItem {
  const expression = parseExpression(cursor);
  return { expression, alias: cursor.atKeyword('for') ? undefined : parseResultAlias(cursor) };
}
