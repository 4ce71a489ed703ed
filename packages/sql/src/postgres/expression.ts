/**
 * Productions for the expressions that only PostgreSQL has. Those without a node of their own
 * become calls, with names that no function can have:
 *
 *   array[a, b]    array[](a, b)        a[i]     [](a, i)
 *   array(query)   array[] of(query)    (a).x    .(a, 'x')
 *   a = any(b)     any =(a, b)          a ~* b   ~*(a, b)
 */
import type { Call, Expression } from '../ast/query.ts';
import { Keyword } from '../lexer/keyword.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from '../parser/cursor.ts';
import { parseLabel } from '../parser/name.ts';
import { parseParameter } from './bound-value.ts';
import { parsePostgresType } from './type-name.ts';

type Parse = (cursor: Cursor) => Expression;

/** The productions of the common grammar that these contain. */
export interface CommonProductions {
  readonly expression: Parse;
  readonly subquery: Parse;
  readonly primary: Parse;
}

/** Functions that are written without parentheses. */
const BARE_FUNCTIONS =
  /^(?:current_(?:catalog|role|schema|user)|localtimestamp|(?:session_)?user)$/;
const TYPED_LITERALS =
  /^(?:bool(?:ean)?|bytea|date|float[48]|int(?:[248]|eger)?|numeric|text|time(?:stamp)?(?:tz)?)$/;
const BYTEWISE_COLLATIONS: ReadonlySet<string> = new Set(['default', 'C', 'POSIX']);

/** A call that ends with the previous token. */
export function callOf(cursor: Cursor, name: string, args: Expression[], start: number): Call {
  return { kind: 'call', name, args, start, end: cursor.previousEnd };
}

/**
 * primary ::= PARAMETER | 'array' ('[' expression, … ']' | subquery) | type STRING | bare function
 *
 * Undefined for any other. A catalog's name before a function is skipped.
 */
export function parsePostgresPrimary(
  cursor: Cursor,
  common: CommonProductions,
): Expression | undefined {
  const { kind, start } = cursor;
  if (kind === TokenKind.PARAMETER) return parseParameter(cursor);
  if (!cursor.atAnyWord()) return undefined;
  skipFunctionSchema(cursor);
  const word = cursor.text().toLowerCase();
  if (cursor.optionalWord('array')) return parseArray(cursor, start, common);
  if (BARE_FUNCTIONS.test(word) && cursor.peek().kind !== TokenKind.LEFT_PAREN) {
    cursor.next();
    return callOf(cursor, word, [], start);
  }
  if (!TYPED_LITERALS.test(word)) return undefined;
  const next = cursor.peek();
  if (next.kind !== TokenKind.STRING && !/^with(?:out)?$/.test(next.word)) return undefined;
  const type = parsePostgresType(cursor);
  if (cursor.kind !== TokenKind.STRING) cursor.fail('a string');
  const operand = common.primary(cursor);
  return { kind: 'cast', operand, ...type, start, end: operand.end };
}

/** Consumes `pg_catalog.` or `information_schema.` if a call follows. */
export function skipFunctionSchema(cursor: Cursor): void {
  if (!cursor.atWord('pg_catalog') && !cursor.atWord('information_schema')) return;
  const lexer = cursor.forkLexer();
  for (let i = 0; i < 3; i++) lexer.advance();
  if (lexer.kind !== TokenKind.LEFT_PAREN) return;
  cursor.next();
  cursor.expect(TokenKind.DOT, '.');
}

function parseArray(cursor: Cursor, start: number, common: CommonProductions): Expression {
  if (!cursor.optional(TokenKind.LEFT_BRACKET))
    return callOf(cursor, 'array[] of', [common.subquery(cursor)], start);
  let height = 0;
  const parseItem = (): Expression => {
    const item = cursor.nested(common.expression);
    height = Math.max(height, cursor.height);
    return item;
  };
  const items = cursor.kind === TokenKind.RIGHT_BRACKET ? [] : cursor.list(parseItem);
  cursor.expect(TokenKind.RIGHT_BRACKET, ']');
  cursor.setHeight(height + 1);
  return callOf(cursor, 'array[]', items, start);
}

/**
 * suffix ::= '[' expression ']' | '.' name | ('->>' | 'overlaps') primary | 'collate' name —
 * undefined for any other
 */
export function parsePostgresSuffix(
  cursor: Cursor,
  operand: Expression,
  common: CommonProductions,
): Expression | undefined {
  const { start } = operand;
  if (cursor.optional(TokenKind.LEFT_BRACKET)) {
    const index = cursor.nested(common.expression);
    cursor.expect(TokenKind.RIGHT_BRACKET, ']');
    return callOf(cursor, '[]', [operand, index], start);
  }
  if (isPair(operand) && cursor.optionalWord('overlaps')) {
    const other = common.primary(cursor);
    if (!isPair(other)) cursor.failAt(other.start, 'a start and an end in parentheses');
    return callOf(cursor, 'overlaps', [...operand.args, ...other.args], start);
  }
  if (cursor.optional(TokenKind.DOT)) {
    const { end } = cursor;
    const field: Expression = { kind: 'string', value: parseLabel(cursor), start, end };
    return callOf(cursor, '.', [operand, field], start);
  }
  if (cursor.kind === TokenKind.ARROW && cursor.text() === '->>') {
    cursor.next();
    return callOf(cursor, '->>', [operand, common.primary(cursor)], start);
  }
  if (!cursor.optionalWord('collate')) return undefined;
  if (cursor.optionalWord('pg_catalog')) cursor.expect(TokenKind.DOT, '.');
  const nameStart = cursor.start;
  if (!BYTEWISE_COLLATIONS.has(parseLabel(cursor))) cursor.failAt(nameStart, 'the collation "C"');
  return operand;
}

/** test ::= (pattern operator | 'operator(pg_catalog.' pattern operator ')') operand | 'isnull' | 'notnull' */
export function parsePostgresTest(
  cursor: Cursor,
  left: Expression,
  parseOperand: Parse,
): Expression | undefined {
  const { start } = left;
  const negated = cursor.kind === Keyword.notnull;
  if (cursor.optionalKeyword('isnull') || cursor.optionalKeyword('notnull'))
    return { kind: 'isNull', operand: left, negated, start, end: cursor.previousEnd };
  const isQualified = cursor.atClause('operator');
  if (isQualified) {
    cursor.next();
    cursor.next();
    cursor.expectWord('pg_catalog');
    cursor.expect(TokenKind.DOT, '.');
  } else if (cursor.kind !== TokenKind.TILDE) return undefined;
  const op = cursor.text();
  cursor.expect(TokenKind.TILDE, 'a pattern operator');
  if (isQualified) cursor.expect(TokenKind.RIGHT_PAREN, ')');
  const operand = callOf(cursor, op.replace('!', ''), [left, parseOperand(cursor)], start);
  return op[0] === '!' ? { kind: 'unary', op: 'not', operand, start, end: operand.end } : operand;
}

function isPair(expression: Expression): expression is Call & { readonly name: 'row' } {
  return expression.kind === 'call' && expression.name === 'row' && expression.args.length === 2;
}

/** similar ::= 'similar' 'to' operand ('escape' operand)? */
export function parseSimilar(cursor: Cursor, left: Expression, parseOperand: Parse): Expression {
  cursor.next();
  cursor.next();
  const args = [parseOperand(cursor)];
  const { height } = cursor;
  if (cursor.optionalWord('escape')) args.push(parseOperand(cursor));
  cursor.setHeight(Math.max(height, cursor.height) + 1);
  const regex = callOf(cursor, 'similar_to_escape', args, args[0]!.start);
  return callOf(cursor, '~', [left, regex], left.start);
}
