/** Productions for `cast` and `case`, which 2.1.2 does not have. */
import { syntaxError } from '@tdnode/common';
import type { Case, CaseBranch, Cast, Expression } from '../ast/query.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import { parsePostgresType } from '../postgres/type-name.ts';
import type { Cursor } from './cursor.ts';
import { parseName, parseSigned } from './name.ts';

type Parse = (cursor: Cursor) => Expression;

/** cast ::= 'cast' '(' expression 'as' type ')' — `cast` is already consumed */
export function parseCast(cursor: Cursor, start: number, parseExpression: Parse): Cast {
  cursor.expect(TokenKind.LEFT_PAREN, '(');
  const operand = cursor.nested(parseExpression);
  cursor.setHeight(cursor.height + 1);
  cursor.expectKeyword('as');
  const { type, length } = parseType(cursor);
  cursor.expect(TokenKind.RIGHT_PAREN, ')');
  return { kind: 'cast', operand, type, length, start, end: cursor.previousEnd };
}

/** type ::= name ('(' signed ')' | 'unsigned' | 'precision')? */
export function parseType(cursor: Cursor): Pick<Cast, 'type' | 'length'> {
  if (cursor.postgres) return parsePostgresType(cursor);
  const { start } = cursor;
  const type = cursor.optionalKeyword('interval') ? 'interval' : parseName(cursor, 'a type');
  if (cursor.optionalKeyword('unsigned')) return { type: `${type} unsigned`, length: undefined };
  if (type === 'double') cursor.optionalKeyword('precision');
  if (!cursor.optional(TokenKind.LEFT_PAREN)) return { type, length: undefined };
  const length = parseSigned(cursor);
  if (cursor.kind === TokenKind.COMMA)
    throw syntaxError(`the type ${type} is not supported, use double`, start);
  cursor.expect(TokenKind.RIGHT_PAREN, ')');
  return { type, length };
}

/**
 * case ::= 'case' expression? ('when' expression 'then' expression)+ ('else' expression)? 'end' —
 * `case` is already consumed
 */
export function parseCase(cursor: Cursor, start: number, parseExpression: Parse): Case {
  let height = 0;
  const parsePart = (): Expression => {
    const part = cursor.nested(parseExpression);
    height = Math.max(height, cursor.height);
    return part;
  };
  const subject = cursor.atWord('when') ? undefined : parsePart();
  const branches: CaseBranch[] = [];
  do {
    cursor.expectWord('when');
    const when = parsePart();
    cursor.expectWord('then');
    branches.push({ when, result: parsePart() });
  } while (cursor.atWord('when'));
  let otherwise: Expression | undefined;
  if (cursor.atWord('else')) {
    cursor.next();
    otherwise = parsePart();
  }
  cursor.expectKeyword('end');
  cursor.setHeight(height + 1);
  return { kind: 'case', subject, branches, otherwise, start, end: cursor.previousEnd };
}
