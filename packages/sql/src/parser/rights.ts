/** Productions for `grant` and `revoke`, in TDengine 3's syntax. */
import { ALL_DATABASES, invalidOperation, type Right } from '@tdnode/common';
import type * as ast from '../ast/admin.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { parseName } from './name.ts';

/** grant ::= 'grant' rights 'on' databases 'to' name */
export function parseGrant(cursor: Cursor): ast.GrantRights {
  return { kind: 'grant', ...parseRights(cursor, 'to') };
}

/** revoke ::= 'revoke' rights 'on' databases 'from' name */
export function parseRevoke(cursor: Cursor): ast.RevokeRights {
  return { kind: 'revoke', ...parseRights(cursor, 'from') };
}

function parseRights(cursor: Cursor, preposition: 'to' | 'from'): Omit<ast.GrantRights, 'kind'> {
  const start = cursor.start;
  cursor.next();
  const rights = [...new Set(cursor.list(parseRight).flat())];
  cursor.expectWord('on');
  const db = parseDatabases(cursor);
  if (preposition === 'from') cursor.expectKeyword('from');
  else cursor.expectWord('to');
  const user = parseName(cursor, 'a user name');
  return { rights, db, user, start, end: cursor.previousEnd };
}

/** right ::= 'read' | 'write' | 'all' */
function parseRight(cursor: Cursor): readonly Right[] {
  if (cursor.optionalKeyword('all')) return ['read', 'write'];
  const right = (['read', 'write'] as const).find((word) => cursor.atWord(word));
  if (right === undefined) return cursor.fail('read, write or all');
  cursor.next();
  return [right];
}

/** databases ::= ('*' | name) '.' '*' */
function parseDatabases(cursor: Cursor): string {
  const isAll = cursor.optional(TokenKind.STAR);
  const db = isAll ? ALL_DATABASES : parseName(cursor, 'a database, as in power.*, or *.*');
  cursor.expect(TokenKind.DOT, '.');
  if (cursor.atName())
    throw invalidOperation(
      'privileges are granted per database',
      `${db}.${cursor.text()}: write ${db}.*, table-level privileges are not supported`,
    );
  cursor.expect(TokenKind.STAR, '*');
  return db;
}
