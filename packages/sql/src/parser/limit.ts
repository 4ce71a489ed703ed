/** Productions for the clauses that limit rows and groups. A negative limit means no limit. */
import type * as ast from '../ast/query.ts';
import { Keyword } from '../lexer/keyword.ts';
import type { KeywordName } from '../lexer/keyword.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { parseSigned } from './name.ts';

/** rowLimit ::= limit | ('offset' signed rows?)? ('limit' signed | 'fetch' ('first' | 'next') signed? rows 'only')? */
export function parseRowLimit(cursor: Cursor): ast.LimitClause | undefined {
  const { start } = cursor;
  if (!cursor.atKeyword('offset') && !atFetch(cursor)) return parseLimit(cursor, 'limit', 'offset');
  const offset = cursor.optionalKeyword('offset') ? parseSigned(cursor) : 0;
  if (atRows(cursor)) cursor.next();
  let limit = -1;
  if (cursor.optionalKeyword('limit')) limit = parseCount(cursor);
  else if (atFetch(cursor)) {
    cursor.next();
    cursor.next();
    limit = atRows(cursor) ? 1 : parseSigned(cursor);
    if (!atRows(cursor)) cursor.fail('rows');
    cursor.next();
    cursor.expectWord('only');
  }
  return { limit, offset, start, end: cursor.previousEnd };
}

/** Whether `fetch first` or `fetch next` begins here. */
export function atFetch(cursor: Cursor): boolean {
  return cursor.atWord('fetch') && ['first', 'next'].includes(cursor.peek().word);
}

/** count ::= signed | 'all' | 'null' — the words only in PostgreSQL's syntax */
function parseCount(cursor: Cursor): number {
  const isAll =
    cursor.postgres && (cursor.optionalKeyword('all') || cursor.optionalKeyword('null'));
  return isAll ? -1 : parseSigned(cursor);
}

function atRows(cursor: Cursor): boolean {
  return cursor.atWord('rows') || cursor.atKeyword('row');
}

/** limit ::= 'limit' signed ('offset' signed | ',' signed)? — `limit a, b` is `limit b offset a` */
export function parseLimit(
  cursor: Cursor,
  word: KeywordName,
  offsetWord: KeywordName,
): ast.LimitClause | undefined {
  const start = cursor.start;
  if (!cursor.optionalKeyword(word)) return undefined;
  const first = parseCount(cursor);
  let limit = first;
  let offset = 0;
  if (cursor.optional(Keyword[offsetWord])) offset = parseSigned(cursor);
  else if (cursor.optional(TokenKind.COMMA)) {
    offset = first;
    limit = parseSigned(cursor);
  }
  return { limit, offset, start, end: cursor.previousEnd };
}
