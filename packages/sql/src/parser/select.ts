/**
 * Productions for SELECT and its clauses. Clauses that cut rows into groups and windows come in any order, and so do
 * `order by` and `having`: TDengine 2 and 3 differ in it, and tools write both.
 */
import { invalidOperation } from '@tdnode/common';
import type { ColumnReference, Expression } from '../ast/expression.ts';
import type * as ast from '../ast/select.ts';
import { Keyword } from '../lexer/keyword.ts';
import type { KeywordName } from '../lexer/keyword.ts';
import { dequote, lowerOutsideQuotes } from '../lexer/quoted.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { parseDuration, parseExpression } from './expression.ts';
import { parseAfterDot, parseName, parseSigned, parseTableName } from './name.ts';

/** Selects that a union may have. */
const MAX_BRANCHES = 500;
/** Items that a select may have: no table has more columns. */
const MAX_ITEMS = 4096;
/** Selects that may stand inside each other: each plans all columns of what it reads anew. */
const MAX_INNER = 16;
/** Keys of `group by`, `partition by` and `order by`: each is looked for among the items, and compared for every row. */
const MAX_KEYS = 128;

/** union ::= select ('union' 'all' select)* */
export function parseSelectStatement(cursor: Cursor): ast.SelectStatement {
  const start = cursor.start;
  const branches = [parseSelect(cursor)];
  while (cursor.optionalKeyword('union')) {
    cursor.expectKeyword('all');
    if (branches.length === MAX_BRANCHES)
      throw invalidOperation('too many selects in a union', `at most ${MAX_BRANCHES}`);
    branches.push(parseSelect(cursor));
  }
  return { kind: 'select', branches, start, end: cursor.previousEnd };
}

/** select ::= '(' select ')' | branch */
function parseSelect(cursor: Cursor): ast.SelectBranch {
  if (!cursor.optional(TokenKind.LEFT_PAREN)) return parseBranch(cursor);
  const inner = cursor.nested(parseSelect);
  cursor.expect(TokenKind.RIGHT_PAREN, ')');
  return inner;
}

/** branch ::= 'select' 'distinct'? item (',' item)* ('from' from where? cut* (order | having)* slimit? limit?)? */
function parseBranch(cursor: Cursor): ast.SelectBranch {
  const start = cursor.start;
  cursor.expectKeyword('select');
  const distinct = cursor.optionalKeyword('distinct');
  let count = 0;
  const items = cursor.list((at) => {
    if (++count > MAX_ITEMS)
      throw invalidOperation('too many items in selection clause', `at most ${MAX_ITEMS}`);
    return parseItem(at);
  });
  const tail = cursor.optionalKeyword('from') ? parseTail(cursor) : emptyTail;
  return { distinct, items, ...tail, start, end: cursor.previousEnd };
}

type Tail = Omit<ast.SelectBranch, 'distinct' | 'items' | 'start' | 'end'>;

const emptyTail: Tail = {
  from: [],
  where: undefined,
  window: undefined,
  sliding: undefined,
  fill: undefined,
  groupBy: [],
  partitionBy: [],
  having: undefined,
  orderBy: [],
  slimit: undefined,
  limit: undefined,
};

function parseTail(cursor: Cursor): Tail {
  const { from, on } = parseFrom(cursor);
  const asked = cursor.optionalKeyword('where') ? parseExpression(cursor) : undefined;
  const where = [...on, asked].reduce(both, undefined);
  const cuts = parseCuts(cursor);
  let orderBy: readonly ast.OrderItem[] = [];
  let having: Expression | undefined;
  for (;;) {
    if (having === undefined && cursor.optionalKeyword('having')) having = parseExpression(cursor);
    else if (orderBy.length === 0 && cursor.optionalKeyword('order'))
      orderBy = parseBy(cursor, parseOrderItem);
    else break;
  }
  const slimit = parseLimit(cursor, 'slimit', 'soffset');
  const limit = parseLimit(cursor, 'limit', 'offset');
  return { from, where, ...cuts, orderBy, having, slimit, limit };
}

type Cuts = Pick<Tail, 'window' | 'fill' | 'sliding' | 'groupBy' | 'partitionBy'>;

/** cut ::= window | fill | sliding | group | partition — each once at most, in any order */
function parseCuts(cursor: Cursor): Cuts {
  let { window, fill, sliding, groupBy, partitionBy }: Cuts = emptyTail;
  for (;;) {
    if (atWindow(cursor) && !(window !== undefined && cursor.atKeyword('interval'))) {
      if (window !== undefined) throw invalidOperation('only one type time window allowed');
      window = parseWindow(cursor);
    } else if (fill === undefined && cursor.atKeyword('fill')) fill = parseFill(cursor);
    else if (sliding === undefined && cursor.atKeyword('sliding')) sliding = parseSliding(cursor);
    else if (groupBy.length === 0 && cursor.optionalKeyword('group'))
      groupBy = parseBy(cursor, parseKey);
    else if (partitionBy.length === 0 && cursor.atWord('partition')) {
      cursor.next();
      partitionBy = parseBy(cursor, parseKey);
    } else return { window, fill, sliding, groupBy, partitionBy };
  }
}

/** item ::= '*' | expression ('as'? alias)? */
function parseItem(cursor: Cursor): ast.SelectItem {
  const { start, end } = cursor;
  if (cursor.optional(TokenKind.STAR)) {
    const expression: Expression = { kind: 'star', table: undefined, start, end };
    return { expression, alias: undefined, text: '*', start, end };
  }
  const expression = parseExpression(cursor);
  const text = headOf(cursor, expression);
  const alias = parseAlias(cursor);
  return { expression, alias, text, start, end: cursor.previousEnd };
}

/** The head of a column without alias: a string's content, any other expression's text in lower case. */
function headOf(cursor: Cursor, expression: Expression): string {
  if (expression.kind === 'string') return expression.value;
  return lowerOutsideQuotes(cursor.slice(expression.start, expression.end));
}

/** alias ::= name — a quoted one keeps its case */
function parseAlias(cursor: Cursor): string | undefined {
  if (!cursor.optionalKeyword('as') && !cursor.atName()) return undefined;
  if (cursor.kind !== TokenKind.STRING) return parseName(cursor, 'an alias');
  const alias = dequote(cursor.text());
  cursor.next();
  return alias;
}

/** from ::= source (',' source | 'inner'? 'join' source 'on' expression)* — what is behind `on` is asked as if it stood in `where` */
function parseFrom(cursor: Cursor): { readonly from: ast.FromItem[]; readonly on: Expression[] } {
  const from = [parseSource(cursor)];
  const on: Expression[] = [];
  for (;;) {
    if (cursor.optional(TokenKind.COMMA)) from.push(parseSource(cursor));
    else if (cursor.atKeyword('join') || atJoinKind(cursor)) {
      if (atJoinKind(cursor)) takeJoinKind(cursor);
      cursor.expectKeyword('join');
      from.push(parseSource(cursor));
      cursor.expectWord('on');
      on.push(parseExpression(cursor));
    } else return { from, on };
  }
}

const JOIN_KINDS = ['inner', 'left', 'right', 'full', 'cross', 'asof'];

function atJoinKind(cursor: Cursor): boolean {
  return cursor.kind === TokenKind.ID && JOIN_KINDS.some((word) => cursor.atWord(word));
}

/** Takes `inner`, `left` and the like; true before `join`, else it was a name. Throws 534 for joins that are not inner. */
function takeJoinKind(cursor: Cursor): boolean {
  const { start } = cursor;
  const isInner = cursor.atWord('inner');
  cursor.next();
  if (!cursor.atKeyword('join') && !cursor.atWord('outer')) return false;
  if (!isInner) cursor.failAt(start, 'an inner join (other joins are not supported)');
  return true;
}

function both(left: Expression | undefined, right: Expression | undefined): Expression | undefined {
  if (left === undefined || right === undefined) return left ?? right;
  return { kind: 'binary', op: 'and', left, right, start: left.start, end: right.end };
}

/** source ::= subquery | table */
function parseSource(cursor: Cursor): ast.FromItem {
  return cursor.kind === TokenKind.LEFT_PAREN ? parseSubquery(cursor) : parseFromTable(cursor);
}

/** subquery ::= '(' union ')' alias? */
function parseSubquery(cursor: Cursor): ast.FromSelect {
  const start = cursor.start;
  cursor.expect(TokenKind.LEFT_PAREN, '(');
  if (++cursor.selects > MAX_INNER)
    throw invalidOperation('too many nested subqueries', `at most ${MAX_INNER}`);
  const select = cursor.nested(parseSelectStatement);
  cursor.selects--;
  cursor.expect(TokenKind.RIGHT_PAREN, ')');
  const alias = parseSourceAlias(cursor);
  return { kind: 'subquery', select, alias, start, end: cursor.previousEnd };
}

/** table ::= tableName alias? */
function parseFromTable(cursor: Cursor): ast.FromTable {
  const { db, name, start } = parseTableName(cursor);
  const alias = parseSourceAlias(cursor);
  return { kind: 'table', db, name, alias, start, end: cursor.previousEnd };
}

/** sourceAlias ::= 'as'? name — words that begin clauses are none, nor is `inner` before `join` */
function parseSourceAlias(cursor: Cursor): string | undefined {
  if (cursor.optionalKeyword('as')) return parseName(cursor, 'an alias');
  const isClause =
    cursor.atKeyword('offset') ||
    cursor.atKeyword('soffset') ||
    cursor.atKeyword('join') ||
    cursor.atWord('partition') ||
    cursor.atWord('on');
  if (!cursor.atName() || isClause) return undefined;
  if (!atJoinKind(cursor)) return parseName(cursor);
  const word = cursor.text().toLowerCase();
  return takeJoinKind(cursor) ? undefined : word;
}

function atWindow(cursor: Cursor): boolean {
  return (
    cursor.atKeyword('interval') || cursor.atKeyword('session') || cursor.atKeyword('state_window')
  );
}

/** window ::= interval | session | state */
function parseWindow(cursor: Cursor): ast.WindowClause {
  if (cursor.atKeyword('interval')) return parseInterval(cursor);
  return cursor.atKeyword('session') ? parseSession(cursor) : parseState(cursor);
}

/** interval ::= 'interval' '(' DURATION (',' DURATION)? ')' */
function parseInterval(cursor: Cursor): ast.IntervalWindow {
  const start = cursor.start;
  cursor.expectKeyword('interval');
  cursor.expect(TokenKind.LEFT_PAREN, '(');
  const width = parseDuration(cursor);
  const offset = cursor.optional(TokenKind.COMMA) ? parseDuration(cursor) : undefined;
  cursor.expect(TokenKind.RIGHT_PAREN, ')');
  return { kind: 'interval', width, offset, start, end: cursor.previousEnd };
}

/** session ::= 'session' '(' reference ',' DURATION ')' */
function parseSession(cursor: Cursor): ast.SessionWindow {
  const start = cursor.start;
  cursor.expectKeyword('session');
  cursor.expect(TokenKind.LEFT_PAREN, '(');
  const column = parseReference(cursor);
  cursor.expect(TokenKind.COMMA, ',');
  const gap = parseDuration(cursor);
  cursor.expect(TokenKind.RIGHT_PAREN, ')');
  return { kind: 'session', column, gap, start, end: cursor.previousEnd };
}

/** state ::= 'state_window' '(' name ')' */
function parseState(cursor: Cursor): ast.StateWindow {
  const start = cursor.start;
  cursor.expectKeyword('state_window');
  cursor.expect(TokenKind.LEFT_PAREN, '(');
  const at = cursor.start;
  const name = parseName(cursor, 'a column name');
  const column: ColumnReference = {
    kind: 'column',
    table: undefined,
    name,
    start: at,
    end: cursor.previousEnd,
  };
  cursor.expect(TokenKind.RIGHT_PAREN, ')');
  return { kind: 'state', column, start, end: cursor.previousEnd };
}

/** fill ::= 'fill' '(' (name | 'null') (',' value)* ')' */
function parseFill(cursor: Cursor): ast.FillClause {
  const start = cursor.start;
  cursor.expectKeyword('fill');
  cursor.expect(TokenKind.LEFT_PAREN, '(');
  const mode = cursor.optionalKeyword('null') ? 'null' : parseName(cursor, 'a fill mode');
  const values = cursor.optional(TokenKind.COMMA) ? cursor.list(parseFillValue) : [];
  cursor.expect(TokenKind.RIGHT_PAREN, ')');
  return { mode, values, start, end: cursor.previousEnd };
}

/** value ::= ('+' | '-')? (INTEGER | FLOAT) | STRING | BOOL | 'null' */
function parseFillValue(cursor: Cursor): Expression {
  const at = cursor.start;
  const value = parseExpression(cursor);
  const plain = value.kind === 'unary' ? value.operand.kind : value.kind;
  if (plain === 'number' || plain === 'string' || plain === 'bool' || plain === 'null')
    return value;
  return cursor.failAt(at, 'a value');
}

/** sliding ::= 'sliding' '(' DURATION ')' */
function parseSliding(cursor: Cursor): ast.SelectBranch['sliding'] {
  if (!cursor.optionalKeyword('sliding')) return undefined;
  cursor.expect(TokenKind.LEFT_PAREN, '(');
  const width = parseDuration(cursor);
  cursor.expect(TokenKind.RIGHT_PAREN, ')');
  return width;
}

/** 'by' item (',' item)* — behind `group`, `partition` and `order` */
function parseBy<T>(cursor: Cursor, parse: (cursor: Cursor) => T): T[] {
  cursor.expectKeyword('by');
  let count = 0;
  return cursor.list((at) => {
    if (++count > MAX_KEYS)
      throw invalidOperation('too many columns in group/order by', `at most ${MAX_KEYS}`);
    return parse(at);
  });
}

/** key ::= reference | expression — a literal by itself is a name: `order by 1`, `group by 'a'` */
function parseKey(cursor: Cursor): Expression {
  const expression = parseExpression(cursor);
  const { kind, start, end } = expression;
  const isName = kind === 'string' || kind === 'number' || kind === 'bool' || kind === 'now';
  if (!isName || cursor.slice(end - 1, end) === ')') return expression;
  const name = kind === 'string' ? expression.value : cursor.slice(start, end);
  return { kind: 'column', table: undefined, name: name.toLowerCase(), start, end };
}

/** orderItem ::= key ('asc' | 'desc')? */
function parseOrderItem(cursor: Cursor): ast.OrderItem {
  const expression = parseKey(cursor);
  const descending = cursor.optionalKeyword('desc');
  if (!descending) cursor.optionalKeyword('asc');
  return { expression, descending, start: expression.start, end: cursor.previousEnd };
}

/** reference ::= name ('.' name)? */
function parseReference(cursor: Cursor): ColumnReference {
  const start = cursor.start;
  const first = parseName(cursor, 'a column name');
  if (cursor.kind !== TokenKind.DOT) {
    return { kind: 'column', table: undefined, name: first, start, end: cursor.previousEnd };
  }
  const name = parseAfterDot(cursor);
  return { kind: 'column', table: first, name, start, end: cursor.previousEnd };
}

/** limit ::= 'limit' signed ('offset' signed | ',' signed)? — `limit a, b` is `limit b offset a` */
function parseLimit(
  cursor: Cursor,
  word: KeywordName,
  offsetWord: KeywordName,
): ast.LimitClause | undefined {
  const start = cursor.start;
  if (!cursor.optionalKeyword(word)) return undefined;
  const first = parseSigned(cursor);
  let limit = first;
  let offset = 0;
  if (cursor.optional(Keyword[offsetWord])) offset = parseSigned(cursor);
  else if (cursor.optional(TokenKind.COMMA)) {
    offset = first;
    limit = parseSigned(cursor);
  }
  return { limit, offset, start, end: cursor.previousEnd };
}
