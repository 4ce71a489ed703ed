/**
 * Productions for queries and their clauses. Grouping and window clauses may come in any order, and
 * so may `order by` and `having`: TDengine 2 and 3 differ in this, and tools generate both.
 */
import { invalidOperation, traitsOf } from '@tdnode/common';
import { NO_CLAUSES, allFrom, selectOfRows, type Clauses } from '../ast/branch.ts';
import type * as ast from '../ast/query.ts';
import { lowerOutsideQuotes } from '../lexer/quoted.ts';
import { withoutMarks } from '../lexer/bound-mark.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import { parseOver } from './call-clauses.ts';
import type { Cursor } from './cursor.ts';
import { parseDuration, parseWindowDuration } from './duration.ts';
import { parseExpression } from './expression.ts';
import { atSetOperator, parseFrom } from './from.ts';
import { checkKeyCount, parseBy, parseOrderItem } from './keys.ts';
import { parseLimit, parseRowLimit } from './limit.ts';
import { parseName } from './name.ts';
import { parseResultAlias } from './result-alias.ts';
import { atWindow, parseDurationClause, parseFill, parseWindow } from './windows.ts';

/** The most selects in a union. */
const MAX_BRANCHES = 500;
/** The most items in a select; no table has more columns. */
const MAX_ITEMS = 4096;
/** The deepest nesting of selects. Each level plans all columns of its input again. */
const MAX_SELECT_DEPTH = 16;

/** query ::= with? select (setOperator select)* — after a select in parentheses: order? limit? */
export function parseSelectStatement(cursor: Cursor): ast.SelectStatement {
  const { start, commonTables } = cursor;
  cursor.parseSubquery = parseSubquery;
  if (cursor.atWord('with')) parseWith(cursor);
  const branches = [parseSelect(cursor)];
  const operators: ast.SetOperator[] = [];
  while (atSetOperator(cursor)) {
    const name = cursor.text().toLowerCase() as ast.SetOperator['name'];
    cursor.next();
    const all = cursor.optionalKeyword('all');
    if (!all) cursor.optionalKeyword('distinct');
    operators.push({ name, all });
    if (branches.length === MAX_BRANCHES)
      throw invalidOperation('too many selects in a union', `at most ${MAX_BRANCHES}`);
    branches.push(parseSelect(cursor));
  }
  let select: ast.SelectStatement = { kind: 'select', branches, start, end: cursor.previousEnd };
  if (operators.some(({ name, all }) => name !== 'union' || !all))
    select = { ...select, operators };
  // A branch does not span the parentheses around it.
  if (select.end > branches.at(-1)!.end) {
    const tail = parseOrderAndLimit(cursor);
    if (isArranged(tail)) select = { ...select, tail, end: cursor.previousEnd };
  }
  cursor.commonTables = commonTables;
  return select;
}

/** with ::= 'with' name names? 'as' subquery (',' name names? 'as' subquery)* */
function parseWith(cursor: Cursor): void {
  cursor.next();
  if (cursor.atWord('recursive') && cursor.peek().kind === TokenKind.ID)
    cursor.fail('a name (recursive queries are not supported)');
  cursor.list(() => {
    const { start, inlinedLength, inlinedDepth } = cursor;
    const name = parseName(cursor);
    const columns =
      cursor.kind === TokenKind.LEFT_PAREN ? cursor.listInParens(parseName) : undefined;
    cursor.expectKeyword('as');
    cursor.inlinedDepth = 0;
    const select = parseSubquery(cursor);
    const length = cursor.previousEnd - start + cursor.inlinedLength - inlinedLength;
    const depth = cursor.inlinedDepth + 1;
    cursor.commonTables = [...cursor.commonTables, { name, columns, select, length, depth }];
    cursor.inlinedLength = inlinedLength;
    cursor.inlinedDepth = inlinedDepth;
    if (cursor.commonTables.length > MAX_BRANCHES)
      throw invalidOperation('too many nested subqueries', `with takes at most ${MAX_BRANCHES}`);
  });
}

/** subquery ::= '(' query ')' */
export function parseSubquery(cursor: Cursor): ast.SelectStatement {
  cursor.expect(TokenKind.LEFT_PAREN, '(');
  if (++cursor.selects > MAX_SELECT_DEPTH)
    throw invalidOperation('too many nested subqueries', `at most ${MAX_SELECT_DEPTH}`);
  const select = cursor.nested(parseSelectStatement);
  cursor.selects--;
  cursor.expect(TokenKind.RIGHT_PAREN, ')');
  return select;
}

/** select ::= '(' query ')' | branch — a query of several selects becomes `select * from (query)` */
function parseSelect(cursor: Cursor): ast.SelectBranch {
  if (cursor.postgres && cursor.atKeyword('values')) return parseValues(cursor);
  if (!cursor.optional(TokenKind.LEFT_PAREN)) return parseBranch(cursor);
  const select = cursor.nested(parseSelectStatement);
  cursor.expect(TokenKind.RIGHT_PAREN, ')');
  const { branches, tail, start, end } = select;
  const only = branches[0]!;
  if (branches.length === 1 && tail === undefined)
    return isArranged(only) ? { ...only, enclosed: true } : only;
  return allFrom({ kind: 'subquery', select, alias: undefined, start, end });
}

/** values ::= 'values' '(' expression, … ')', … order? limit? */
function parseValues(cursor: Cursor): ast.SelectBranch {
  const { start } = cursor;
  cursor.next();
  const rows = cursor.list((at) => at.listInParens(parseExpression));
  const names = rows[0]!.map((_, i) => `column${i + 1}`);
  if (rows.length > MAX_BRANCHES || names.length > MAX_ITEMS)
    throw invalidOperation('too many values', `at most ${MAX_BRANCHES} rows of ${MAX_ITEMS}`);
  if (rows.some((row) => row.length !== names.length)) cursor.failAt(start, 'rows of one length');
  const span = { start, end: cursor.previousEnd };
  const select = selectOfRows(names, rows, span);
  const branch = allFrom({ kind: 'subquery', select, alias: undefined, ...span });
  return { ...branch, ...parseOrderAndLimit(cursor), end: cursor.previousEnd };
}

function isArranged({ orderBy, limit }: Pick<ast.SelectBranch, 'orderBy' | 'limit'>): boolean {
  return orderBy.length > 0 || limit !== undefined;
}

/** branch ::= 'select' ('distinct' ('on' '(' key, … ')')?)? 'tags'? item (',' item)* ('from' tail | order? limit?) */
function parseBranch(cursor: Cursor): ast.SelectBranch {
  const start = cursor.start;
  cursor.expectKeyword('select');
  let modifiers: Pick<ast.SelectBranch, 'distinctOn' | 'tagsOnly' | 'skipsRollups'> | undefined;
  if (isAfterSkipHint(cursor)) modifiers = { skipsRollups: true };
  skipAll(cursor);
  let distinct = cursor.optionalKeyword('distinct');
  if (distinct && cursor.atClause('on')) {
    cursor.next();
    modifiers = { ...modifiers, distinctOn: cursor.listInParens(parseKey) };
    distinct = false;
  }
  const isColumn =
    cursor.postgres && cursor.atKeyword('tags') && /^(?:from$|as$|[,.:-])/.test(cursor.peek().word);
  if (!isColumn && cursor.optionalKeyword('tags')) modifiers = { ...modifiers, tagsOnly: true };
  let count = 0;
  const items = cursor.list((at) => {
    if (++count > MAX_ITEMS)
      throw invalidOperation('too many items in selection clause', `at most ${MAX_ITEMS}`);
    return parseItem(at);
  });
  const tail = cursor.optionalKeyword('from')
    ? parseTail(cursor, parseFrom(cursor))
    : cursor.postgres
      ? parseTail(cursor, [])
      : { ...NO_CLAUSES, ...parseOrderAndLimit(cursor) };
  return { distinct, items, start, end: cursor.previousEnd, ...tail, ...modifiers };
}

/** `select all` is `select`. A column of that name is followed by `from`, `as` or punctuation. */
function skipAll(cursor: Cursor): void {
  if (!traitsOf(cursor.dialect).hasLenientSyntax || !cursor.atKeyword('all')) return;
  if (/^(?!from$|as$)[\w`*]/u.test(cursor.peek().word)) cursor.next();
}

/** A hint is a comment that begins with a plus sign. As in TDengine 3, unknown ones are ignored. */
function isAfterSkipHint(cursor: Cursor): boolean {
  const comment = cursor.slice(cursor.previousEnd, cursor.start);
  return /^\s*\/\*\+[^*]*\bskip_tsma\b/i.test(comment);
}

/** tail ::= from where? cut* (order | having | namedWindows | qualify)* slimit? limit? */
function parseTail(cursor: Cursor, from: readonly ast.FromItem[]): Clauses {
  const where = cursor.optionalKeyword('where') ? parseExpression(cursor) : undefined;
  const cuts = parseCuts(cursor);
  let orderBy: readonly ast.OrderItem[] = [];
  let having: ast.Expression | undefined;
  let more: Pick<Clauses, 'namedWindows' | 'qualify'> | undefined;
  for (;;) {
    if (having === undefined && cursor.optionalKeyword('having')) having = parseExpression(cursor);
    else if (orderBy.length === 0 && cursor.atKeyword('order')) orderBy = parseOrder(cursor);
    else if (more?.namedWindows === undefined && cursor.atWord('window')) {
      cursor.next();
      more = { ...more, namedWindows: cursor.list(parseNamedWindow) };
    } else if (more?.qualify === undefined && cursor.atWord('qualify')) {
      cursor.next();
      more = { ...more, qualify: parseExpression(cursor) };
    } else break;
  }
  const slimit = parseLimit(cursor, 'slimit', 'soffset');
  const limit = parseRowLimit(cursor);
  return { from, where, orderBy, having, slimit, limit, ...cuts, ...more };
}

type Cuts = Pick<
  Clauses,
  'window' | 'fill' | 'sliding' | 'groupBy' | 'partitionBy' | 'partitionAliases' | 'range' | 'every'
>;

/**
 * cut ::= window | fill | sliding | group | partition | range | every — each at most once, in any
 * order
 */
function parseCuts(cursor: Cursor): Cuts {
  let { window, fill, sliding, groupBy }: Cuts = NO_CLAUSES;
  let partition: Partition = { partitionBy: NO_CLAUSES.partitionBy };
  let points: Pick<Cuts, 'range' | 'every'> | undefined;
  for (;;) {
    if (atWindow(cursor) && !(window !== undefined && cursor.atKeyword('interval'))) {
      if (window !== undefined) throw invalidOperation('only one type time window allowed');
      window = parseWindow(cursor);
    } else if (fill === undefined && cursor.atKeyword('fill')) fill = parseFill(cursor);
    else if (sliding === undefined && cursor.atKeyword('sliding'))
      sliding = parseDurationClause(cursor, parseWindowDuration);
    else if (groupBy.length === 0 && cursor.optionalKeyword('group'))
      groupBy = parseGroupKeys(cursor);
    else if (partition.partitionBy.length === 0 && cursor.optionalWord('partition'))
      partition = parsePartition(cursor);
    else if (points?.range === undefined && cursor.atClause('range')) {
      cursor.next();
      points = { ...points, range: cursor.listInParens(parseExpression) };
    } else if (points?.every === undefined && cursor.atClause('every'))
      points = { ...points, every: parseDurationClause(cursor, parseDuration) };
    else return { window, fill, sliding, groupBy, ...partition, ...points };
  }
}

type Partition = Pick<Cuts, 'partitionBy' | 'partitionAliases'>;

/** partition ::= 'partition' 'by' key ('as'? name)? (',' key ('as'? name)?)* */
function parsePartition(cursor: Cursor): Partition {
  const keys = parseBy(cursor, (at) => ({ key: parseKey(at), alias: parseKeyAlias(at) }));
  const partitionBy = keys.map(({ key }) => key);
  if (keys.every(({ alias }) => alias === undefined)) return { partitionBy };
  return { partitionBy, partitionAliases: keys.map(({ alias }) => alias) };
}

/** The unreserved words that may follow a key, and so are no alias without `as`. */
const CLAUSE_WORDS = ['partition', 'range', 'every', 'window', 'qualify', 'notify'] as const;

function parseKeyAlias(cursor: Cursor): string | undefined {
  if (!cursor.hasKeyAliases && !traitsOf(cursor.dialect).hasLenientSyntax) return undefined;
  if (cursor.optionalKeyword('as')) return parseName(cursor, 'an alias');
  const isName = cursor.kind === TokenKind.ID || cursor.kind === TokenKind.QUOTED_NAME;
  const isClause =
    atWindow(cursor) || atSetOperator(cursor) || CLAUSE_WORDS.some((word) => cursor.atWord(word));
  return isName && !isClause ? parseName(cursor, 'an alias') : undefined;
}

/** namedWindow ::= name 'as' window */
function parseNamedWindow(cursor: Cursor): ast.NamedWindow {
  const name = parseName(cursor, 'the name of a window');
  cursor.expectKeyword('as');
  return { name, over: parseOver(cursor, parseExpression) };
}

/** item ::= '*' | expression ('as'? alias)? */
function parseItem(cursor: Cursor): ast.SelectItem {
  const { start, end } = cursor;
  if (cursor.optional(TokenKind.STAR)) {
    const expression: ast.Expression = { kind: 'star', table: undefined, start, end };
    return { expression, alias: undefined, text: '*', start, end };
  }
  const expression = parseExpression(cursor);
  const text = defaultColumnName(cursor, expression);
  if (cursor.start === cursor.previousEnd && /^\[[\d\s:+-]*\]$/.test(cursor.text()))
    cursor.fail('an alias; there are no subscripts, so use substr for a part of a string');
  const alias = atSetOperator(cursor) ? undefined : parseResultAlias(cursor);
  return { expression, alias, text, start, end: cursor.previousEnd };
}

/**
 * The name of a column without an alias: a string's content, or any other expression's text in
 * lower case.
 */
function defaultColumnName(cursor: Cursor, expression: ast.Expression): string {
  if (expression.kind === 'string') return expression.value;
  return lowerOutsideQuotes(withoutMarks(cursor.slice(expression.start, expression.end)));
}

/** key ::= reference | expression — a literal by itself is a name: `order by 1`, `group by 'a'` */
function parseKey(cursor: Cursor): ast.Expression {
  const expression = parseExpression(cursor);
  const { kind, start, end } = expression;
  const position = cursor.postgres && positionOf(expression);
  if (position !== undefined) return position;
  const isName = kind === 'string' || kind === 'number' || kind === 'bool' || kind === 'now';
  if (!isName || cursor.slice(end - 1, end) === ')') return expression;
  const text = cursor.slice(start, end);
  if (/^\d+$/.test(text))
    return { kind: 'column', table: undefined, name: text, isPosition: true, start, end };
  if (cursor.postgres)
    cursor.failAt(start, 'a column, a position or an expression, not a constant');
  const name = kind === 'string' ? expression.value : text;
  return { kind: 'column', table: undefined, name: name.toLowerCase(), start, end };
}

/** In PostgreSQL's syntax, an integer is a position even in parentheses. A parameter is none. */
function positionOf(key: ast.Expression): ast.ColumnReference | undefined {
  if (key.kind !== 'number' || key.isBound || !/^\d+$/.test(key.text)) return undefined;
  const { text: name, start, end } = key;
  return { kind: 'column', table: undefined, name, isPosition: true, start, end };
}

/** groupKeys ::= 'by' key (',' key)* — in PostgreSQL's syntax, `group by (a, 2)` has two */
function parseGroupKeys(cursor: Cursor): ast.Expression[] {
  const keys = parseBy(cursor, parseKey);
  if (cursor.postgres === undefined) return keys;
  const flattened = (key: ast.Expression): ast.Expression[] => {
    const isList =
      key.kind === 'call' && key.name === 'row' && cursor.slice(key.start, key.start + 1) === '(';
    return isList ? key.args.flatMap(flattened) : [positionOf(key) ?? key];
  };
  const all = keys.flatMap(flattened);
  checkKeyCount(all.length);
  return all;
}

/** order ::= 'order' 'by' orderItem (',' orderItem)* */
function parseOrder(cursor: Cursor): ast.OrderItem[] {
  if (!cursor.optionalKeyword('order')) return [];
  return parseBy(cursor, (at) => parseOrderItem(at, parseKey));
}

function parseOrderAndLimit(cursor: Cursor): Pick<ast.SelectBranch, 'orderBy' | 'limit'> {
  return { orderBy: parseOrder(cursor), limit: parseRowLimit(cursor) };
}
