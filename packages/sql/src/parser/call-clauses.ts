/** Productions for what may follow a function call: `within group`, `filter` and `over`. */
import type { Call, Expression, Frame, FrameBound, Over } from '../ast/query.ts';
import { Keyword } from '../lexer/keyword.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import { asNumberIfOpen } from '../postgres/bound-value.ts';
import type { Cursor } from './cursor.ts';
import { parseBy, parseOrderItem } from './keys.ts';
import { parseName } from './name.ts';
import { asDuration } from './duration.ts';

type Parse = (cursor: Cursor) => Expression;

/**
 * callClauses ::= ('within' 'group' '(' 'order' 'by' orderItem, … ')')? ('filter' '(' 'where'
 * expression ')')? ('over' (name | window))?
 */
export function parseCallClauses(cursor: Cursor, call: Call, parseExpression: Parse): Call {
  if (cursor.kind !== TokenKind.ID) return call;
  let { height } = cursor;
  const parsePart: Parse = () => {
    const part = cursor.nested(parseExpression);
    height = Math.max(height, cursor.height + 1);
    return part;
  };
  let full = call;
  if (
    call.within === undefined &&
    cursor.atWord('within') &&
    cursor.peek().kind === Keyword.group
  ) {
    cursor.next();
    cursor.next();
    cursor.expect(TokenKind.LEFT_PAREN, '(');
    cursor.expectKeyword('order');
    full = { ...full, within: parseBy(cursor, (at) => parseOrderItem(at, parsePart)) };
    cursor.expect(TokenKind.RIGHT_PAREN, ')');
  }
  if (cursor.atClause('filter')) {
    cursor.next();
    cursor.next();
    cursor.expectKeyword('where');
    full = { ...full, filter: parsePart(cursor) };
    cursor.expect(TokenKind.RIGHT_PAREN, ')');
  }
  if (cursor.atClause('over')) {
    cursor.next();
    full = { ...full, over: parseOver(cursor, parsePart) };
  } else if (cursor.atWord('over') && isName(cursor.peek())) {
    cursor.next();
    const over = { base: parseName(cursor), partitionBy: [], orderBy: [], frame: undefined };
    full = { ...full, over };
  }
  cursor.setHeight(height);
  return full === call ? call : { ...full, end: cursor.previousEnd };
}

/** window ::= '(' name? ('partition' 'by' expression, …)? ('order' 'by' orderItem, …)? frame? ')' */
export function parseOver(cursor: Cursor, parseExpression: Parse): Over {
  cursor.expect(TokenKind.LEFT_PAREN, '(');
  const atFrame = (): boolean => cursor.atWord('rows') || cursor.atWord('range');
  const hasBase = isName(cursor) && !cursor.atWord('partition') && !atFrame();
  const base = hasBase ? parseName(cursor) : undefined;
  let partitionBy: readonly Expression[] = [];
  if (cursor.atWord('partition')) {
    cursor.next();
    partitionBy = parseBy(cursor, parseExpression);
  }
  const orderBy = cursor.optionalKeyword('order')
    ? parseBy(cursor, (at) => parseOrderItem(at, parseExpression))
    : [];
  const frame = atFrame() ? parseFrame(cursor, parseExpression) : undefined;
  cursor.expect(TokenKind.RIGHT_PAREN, ')');
  return { base, partitionBy, orderBy, frame };
}

function isName({ kind }: { readonly kind: number }): boolean {
  return kind === TokenKind.ID || kind === TokenKind.QUOTED_NAME;
}

/** frame ::= ('rows' | 'range') (bound | 'between' bound 'and' bound) */
function parseFrame(cursor: Cursor, parseExpression: Parse): Frame {
  const unit = cursor.atWord('rows') ? 'rows' : 'range';
  cursor.next();
  const hasEnd = cursor.optionalKeyword('between');
  const from = parseBound(cursor, parseExpression);
  if (!hasEnd) return { unit, from, to: { side: 'current', offset: undefined } };
  cursor.expectKeyword('and');
  return { unit, from, to: parseBound(cursor, parseExpression) };
}

/** bound ::= 'current' 'row' | ('unbounded' | number | duration) ('preceding' | 'following') */
function parseBound(cursor: Cursor, parseExpression: Parse): FrameBound {
  const { start } = cursor;
  if (cursor.atWord('current')) {
    cursor.next();
    cursor.expectKeyword('row');
    return { side: 'current', offset: undefined };
  }
  let offset: FrameBound['offset'];
  if (cursor.atWord('unbounded')) cursor.next();
  else {
    const written = asDuration(asNumberIfOpen(parseExpression(cursor), 'int8', cursor), cursor);
    if (written.kind !== 'number' && written.kind !== 'duration')
      cursor.failAt(start, 'unbounded, current row, a number or a duration');
    offset = written;
  }
  const side = cursor.atWord('following') ? 'following' : 'preceding';
  cursor.expectWord(side);
  return { side, offset };
}
