/** Productions for `grant` and `revoke`, in TDengine 3's syntax. */
import { ALL_DATABASES, invalidOperation, type Right } from '@tdnode/common';
import type * as ast from '../ast/admin.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { parseExpression } from './expression.ts';
import { parseName } from './name.ts';

/** grant ::= 'grant' rights 'on' object 'to' name */
export function parseGrant(cursor: Cursor): ast.GrantRights {
  return { kind: 'grant', ...parseChange(cursor, 'to') };
}

/** revoke ::= 'revoke' rights 'on' object 'from' name */
export function parseRevoke(cursor: Cursor): ast.RevokeRights {
  return { kind: 'revoke', ...parseChange(cursor, 'from') };
}

/** tokenLimit ::= rights ('on' object)? */
export function parseTokenLimit(cursor: Cursor): ast.RightsClause {
  const rights = parseRights(cursor);
  return { rights, ...(cursor.optionalWord('on') ? parseObject(cursor) : { db: ALL_DATABASES }) };
}

function parseChange(cursor: Cursor, preposition: 'to' | 'from'): Omit<ast.GrantRights, 'kind'> {
  const start = cursor.start;
  cursor.next();
  const rights = parseRights(cursor);
  cursor.expectWord('on');
  const object = parseObject(cursor);
  if (preposition === 'from') cursor.expectKeyword('from');
  else cursor.expectWord('to');
  const user = parseName(cursor, 'a user name');
  return { rights, ...object, user, start, end: cursor.previousEnd };
}

/** rights ::= right (',' right)* */
function parseRights(cursor: Cursor): Right[] {
  return [...new Set(cursor.list(parseRight).flat())];
}

/** right ::= 'read' | 'select' | 'write' | 'insert' | 'all' */
function parseRight(cursor: Cursor): readonly Right[] {
  if (cursor.optionalKeyword('all')) return ['read', 'write'];
  if (cursor.optionalKeyword('select')) return ['read'];
  if (cursor.optionalKeyword('insert')) return ['insert'];
  const right = (['read', 'write'] as const).find((word) => cursor.atWord(word));
  if (right === undefined) return cursor.fail('read, write, insert or all');
  cursor.next();
  return [right];
}

/** object ::= ('*' | name) '.' '*' | name '.' name ('with' expression)? */
function parseObject(cursor: Cursor): Omit<ast.RightsClause, 'rights'> {
  const isAll = cursor.optional(TokenKind.STAR);
  const db = isAll ? ALL_DATABASES : parseName(cursor, 'a database, as in power.*, or *.*');
  cursor.expect(TokenKind.DOT, '<database>.* or <database>.<table>');
  if (isAll || cursor.kind === TokenKind.STAR) {
    cursor.expect(TokenKind.STAR, '*');
    if (cursor.atWord('with'))
      throw invalidOperation(
        'a condition needs a supertable',
        `tags belong to one supertable: write ${isAll ? '<database>' : db}.<supertable> with …`,
      );
    return { db };
  }
  const table = parseName(cursor, 'a table name or *');
  if (cursor.atKeyword('where')) cursor.fail('with');
  return cursor.optionalWord('with')
    ? { db, table, condition: parseExpression(cursor) }
    : { db, table };
}
