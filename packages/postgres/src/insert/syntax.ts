/** The parts that the grammars of INSERT and COPY share. */
import { TokenKind, parseName, type Cursor } from '@tdnode/sql';
import { PostgresError, SqlState } from '../wire/errors.ts';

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
