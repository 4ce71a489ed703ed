/** Productions for the clauses that cut rows into time windows, and for `fill`. */
import type * as ast from '../ast/query.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import { asNumberIfOpen } from '../postgres/bound-value.ts';
import type { Cursor } from './cursor.ts';
import { parseDuration, parseWindowDuration } from './duration.ts';
import { parseExpression } from './expression.ts';
import { parseAfterDot, parseName, parseSigned } from './name.ts';

/** Whether a window clause begins here. */
export function atWindow(cursor: Cursor): boolean {
  if (cursor.kind === TokenKind.ID)
    return (
      cursor.atClause('count_window') ||
      (cursor.atWord('event_window') && cursor.peek().word === 'start')
    );
  return (
    cursor.atKeyword('interval') || cursor.atKeyword('session') || cursor.atKeyword('state_window')
  );
}

/** window ::= interval | session | state | event | count */
export function parseWindow(cursor: Cursor): ast.WindowClause {
  if (cursor.atKeyword('interval')) return parseInterval(cursor);
  if (cursor.atKeyword('session')) return parseSession(cursor);
  if (cursor.atWord('count_window')) return parseCount(cursor);
  const window = cursor.atWord('event_window') ? parseEvent(cursor) : parseState(cursor);
  if (!cursor.atClause('true_for')) return window;
  return {
    ...window,
    trueFor: parseDurationClause(cursor, parseDuration),
    end: cursor.previousEnd,
  };
}

/** interval ::= 'interval' '(' DURATION (',' (DURATION | 'auto'))? (',' 'local')? ')' */
function parseInterval(cursor: Cursor): ast.IntervalWindow {
  const start = cursor.start;
  cursor.expectKeyword('interval');
  cursor.expect(TokenKind.LEFT_PAREN, '(');
  const width = parseWindowDuration(cursor);
  const hasMore = cursor.optional(TokenKind.COMMA);
  const hasOffset = hasMore && !cursor.atKeyword('local');
  const isAuto = hasOffset && cursor.atWord('auto');
  if (isAuto) cursor.next();
  const offset = hasOffset && !isAuto ? parseWindowDuration(cursor) : undefined;
  const isLocal = hasOffset ? cursor.optional(TokenKind.COMMA) : hasMore;
  if (isLocal) cursor.expectKeyword('local');
  cursor.expect(TokenKind.RIGHT_PAREN, ')');
  const window = { kind: 'interval', width, offset, start, end: cursor.previousEnd } as const;
  return { ...window, ...(isLocal && { isLocal }), ...(isAuto && { isAuto }) };
}

/** session ::= 'session' '(' reference ',' DURATION ')' */
function parseSession(cursor: Cursor): ast.SessionWindow {
  const start = cursor.start;
  cursor.expectKeyword('session');
  cursor.expect(TokenKind.LEFT_PAREN, '(');
  const column = parseReference(cursor);
  cursor.expect(TokenKind.COMMA, ',');
  const gap = parseWindowDuration(cursor);
  cursor.expect(TokenKind.RIGHT_PAREN, ')');
  return { kind: 'session', column, gap, start, end: cursor.previousEnd };
}

/** state ::= 'state_window' '(' expression ')' — a string by itself is a name */
function parseState(cursor: Cursor): ast.StateWindow {
  const start = cursor.start;
  cursor.expectKeyword('state_window');
  cursor.expect(TokenKind.LEFT_PAREN, '(');
  const isName = cursor.atName() && cursor.peek().kind === TokenKind.RIGHT_PAREN;
  const state = isName ? parseReference(cursor) : parseExpression(cursor);
  cursor.expect(TokenKind.RIGHT_PAREN, ')');
  return { kind: 'state', state, start, end: cursor.previousEnd };
}

/** event ::= 'event_window' 'start' 'with' expression 'end' 'with' expression */
function parseEvent(cursor: Cursor): ast.EventWindow {
  const start = cursor.start;
  cursor.next();
  cursor.expectWord('start');
  cursor.expectWord('with');
  const opens = parseExpression(cursor);
  cursor.expectKeyword('end');
  cursor.expectWord('with');
  const closes = parseExpression(cursor);
  return { kind: 'event', opens, closes, start, end: cursor.previousEnd };
}

/** count ::= 'count_window' '(' signed (',' signed)? ')' */
function parseCount(cursor: Cursor): ast.CountWindow {
  const start = cursor.start;
  cursor.next();
  cursor.expect(TokenKind.LEFT_PAREN, '(');
  const rows = parseSigned(cursor);
  const step = cursor.optional(TokenKind.COMMA) ? parseSigned(cursor) : rows;
  cursor.expect(TokenKind.RIGHT_PAREN, ')');
  return { kind: 'count', rows, step, start, end: cursor.previousEnd };
}

/** fill ::= 'fill' '(' (name | 'null') (',' value)* ')' */
export function parseFill(cursor: Cursor): ast.FillClause {
  const start = cursor.start;
  cursor.expectKeyword('fill');
  cursor.expect(TokenKind.LEFT_PAREN, '(');
  const mode = cursor.optionalKeyword('null') ? 'null' : parseName(cursor, 'a fill mode');
  const values = cursor.optional(TokenKind.COMMA) ? cursor.list(parseFillValue) : [];
  cursor.expect(TokenKind.RIGHT_PAREN, ')');
  return { mode, values, start, end: cursor.previousEnd };
}

/** value ::= ('+' | '-')? (INTEGER | FLOAT) | STRING | BOOL | 'null' */
function parseFillValue(cursor: Cursor): ast.Expression {
  const at = cursor.start;
  const value = asNumberIfOpen(parseExpression(cursor), 'float8', cursor);
  const plain = value.kind === 'unary' ? value.operand.kind : value.kind;
  if (plain === 'number' || plain === 'string' || plain === 'bool' || plain === 'null')
    return value;
  return cursor.failAt(at, 'a value');
}

/** ('sliding' | 'every' | 'true_for') '(' duration ')' */
export function parseDurationClause<T>(cursor: Cursor, parse: (cursor: Cursor) => T): T {
  cursor.next();
  cursor.expect(TokenKind.LEFT_PAREN, '(');
  const duration = parse(cursor);
  cursor.expect(TokenKind.RIGHT_PAREN, ')');
  return duration;
}

/** reference ::= name ('.' name)? */
function parseReference(cursor: Cursor): ast.ColumnReference {
  const start = cursor.start;
  const first = parseName(cursor, 'a column name');
  if (cursor.kind !== TokenKind.DOT) {
    return { kind: 'column', table: undefined, name: first, start, end: cursor.previousEnd };
  }
  const name = parseAfterDot(cursor);
  return { kind: 'column', table: first, name, start, end: cursor.previousEnd };
}
