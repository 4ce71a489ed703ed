import { dequote } from '../lexer/quoted.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { atFetch } from './limit.ts';
import { parseLabel, parseName } from './name.ts';

/** alias ::= 'as'? name — that of a result column, if one follows; a quoted one keeps its case */
export function parseResultAlias(cursor: Cursor): string | undefined {
  if (cursor.postgres) {
    const isBare = cursor.kind === TokenKind.QUOTED_NAME || cursor.atPostgresName();
    const isClause = cursor.atKeyword('offset') || atFetch(cursor);
    return cursor.optionalKeyword('as') || (isBare && !isClause) ? parseLabel(cursor) : undefined;
  }
  if (!cursor.optionalKeyword('as') && !cursor.atName()) return undefined;
  if (cursor.kind !== TokenKind.STRING) return parseName(cursor, 'an alias');
  const alias = dequote(cursor.text());
  cursor.next();
  return alias;
}
