/** Productions for the `from` clause: tables, subqueries, common table expressions and joins. */
import { invalidOperation } from '@tdnode/common';
import { allFrom, selectOfRows } from '../ast/branch.ts';
import type * as ast from '../ast/query.ts';
import { Keyword } from '../lexer/keyword.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import { skipFunctionSchema } from '../postgres/expression.ts';
import type { CommonTable, Cursor } from './cursor.ts';
import { parseExpression } from './expression.ts';
import { atFetch } from './limit.ts';
import { atEnclosedJoin, atLateral, atPivot, isUsedAsQualifier } from './lookahead.ts';
import { parseName, parseSigned, parseReadTableName } from './name.ts';
import { parsePivot } from './pivot.ts';
import { atWindow } from './windows.ts';

/** The most items in one `from` clause, since joins are planned and run recursively. */
const MAX_SOURCES = 256;
/** A pivot nests its source without parentheses, so the limit on their depth does not count it. */
const MAX_PIVOTS = 64;
/**
 * Each reference to a common table expression is planned separately, so chains of them could grow
 * exponentially.
 */
const MAX_INLINED_LENGTH = 1_048_576;
const MAX_INLINED_DEPTH = 48;

/** from ::= joins (',' joins)* */
export function parseFrom(cursor: Cursor): ast.FromItem[] {
  const from = parseJoins(cursor);
  while (cursor.optional(TokenKind.COMMA)) append(from, parseJoins(cursor));
  return from;
}

/** joins ::= operand (joinType 'join' operand joinCondition pivoted?)* */
function parseJoins(cursor: Cursor): ast.FromItem[] {
  let items = parseOperand(cursor);
  while (atJoin(cursor)) {
    append(items, parseJoin(cursor));
    if (atPivot(cursor)) items = parsePivoted(cursor, items);
  }
  return items;
}

/** pivoted ::= pivot (alias names?)? */
function parsePivoted(cursor: Cursor, from: readonly ast.FromItem[]): ast.FromItem[] {
  if (++cursor.pivots > MAX_PIVOTS)
    throw invalidOperation(
      'too many nested subqueries',
      `a statement takes at most ${MAX_PIVOTS} pivots`,
    );
  const pivot = cursor.nested(parsePivot);
  const branch = { ...allFrom(from[0]!), from, pivot, end: cursor.previousEnd };
  return [asSource(cursor, branch, parseAlias(cursor), branch.start)];
}

/**
 * Wraps a select that the parser has built for other syntax, such as a pivot, as a subquery in
 * `from`. Consumes the column names that may follow its alias.
 */
function asSource(
  cursor: Cursor,
  branch: ast.SelectBranch,
  alias: string | undefined,
  start: number,
): ast.FromSelect {
  const hasNames = alias !== undefined && cursor.kind === TokenKind.LEFT_PAREN;
  const names = hasNames && { columns: cursor.listInParens(parseName) };
  const span = { start, end: cursor.previousEnd };
  const select: ast.SelectStatement = { kind: 'select', branches: [branch], ...span };
  return { kind: 'subquery', select, alias, ...names, ...span };
}

function append(items: ast.FromItem[], more: readonly ast.FromItem[]): void {
  if (items.push(...more) > MAX_SOURCES)
    throw invalidOperation('too many tables in from clause', `at most ${MAX_SOURCES}`);
}

/** operand ::= (source | enclosed) pivoted* */
function parseOperand(cursor: Cursor): ast.FromItem[] {
  let items = atEnclosedJoin(cursor) ? parseEnclosed(cursor) : [parseSource(cursor)];
  while (atPivot(cursor)) items = parsePivoted(cursor, items);
  return items;
}

/** enclosed ::= '(' joins ')' (alias names?)? — with an alias, it is `(select * from joins) alias` */
function parseEnclosed(cursor: Cursor): ast.FromItem[] {
  const { start } = cursor;
  cursor.next();
  const from = cursor.nested(parseJoins);
  cursor.expect(TokenKind.RIGHT_PAREN, ')');
  const alias = parseAlias(cursor);
  if (alias === undefined) return from;
  return [asSource(cursor, { ...allFrom(from[0]!), from }, alias, start)];
}

const SIDES = ['inner', 'left', 'right', 'full', 'cross'] as const;
const MODES = ['semi', 'anti', 'asof', 'window'] as const;
/** The modes that may also precede the side, or stand without one. */
const EARLY_MODES = ['semi', 'anti', 'asof'] as const;

/** Words with which other databases begin a join. Read as aliases, they would give an inner join. */
const FOREIGN_JOINS: ReadonlyMap<string, string> = new Map([
  ['outer', 'write left, right or full before outer join'],
  ['any', 'for one match per row, write left semi join'],
  ['natural', 'name the common columns with join … using (columns)'],
]);

function atJoin(cursor: Cursor): boolean {
  if (cursor.atKeyword('join')) return true;
  if (cursor.atWord('asof')) return ['join', 'left'].includes(cursor.peek().word);
  if (cursor.atKeyword('semi') || cursor.atWord('anti')) return beginsJoin(cursor);
  if (!SIDES.some((side) => cursor.atWord(side))) return false;
  return ['join', 'outer', ...MODES].includes(cursor.peek().word);
}

/**
 * Whether the current word belongs to the join that follows it. If the statement uses that word
 * before a dot anywhere, it is a table's alias instead.
 */
function beginsJoin(cursor: Cursor): boolean {
  return ['join', ...SIDES].includes(cursor.peek().word) && !isUsedAsQualifier(cursor);
}

function takeOneOf<T extends string>(cursor: Cursor, words: readonly T[]): T | undefined {
  const text = cursor.text().toLowerCase();
  const word = words.find((one) => one === text);
  if (word !== undefined) cursor.next();
  return word;
}

/**
 * joinType ::= ('semi' | 'anti' | 'asof')? side? ('outer' | 'semi' | 'anti' | 'asof' | 'window')?
 *
 * joinCondition ::= ('on' expression | 'using' names)? ('window_offset' '(' offset ',' offset ')')?
 * ('jlimit' signed)?
 */
function parseJoin(cursor: Cursor): ast.FromItem[] {
  const { start } = cursor;
  const early = takeOneOf(cursor, EARLY_MODES);
  const side =
    takeOneOf(cursor, SIDES) ?? (early === 'semi' || early === 'anti' ? 'left' : 'inner');
  const mode = early ?? takeOneOf(cursor, MODES);
  if (mode === undefined && side !== 'inner' && side !== 'cross') takeOneOf(cursor, ['outer']);
  cursor.expectKeyword('join');
  const isOneSided = side === 'left' || side === 'right' || (side === 'inner' && mode === 'asof');
  if (mode !== undefined && !isOneSided) cursor.failAt(start, `a left or right ${mode} join`);
  const items = parseOperand(cursor);
  const isOfTime = mode === 'asof' || mode === 'window';
  let on: ast.Expression | undefined;
  let using: readonly string[] = [];
  if (side !== 'cross' && cursor.optionalKeyword('using')) using = cursor.listInParens(parseName);
  else if (side !== 'cross' && (!isOfTime || cursor.atWord('on'))) {
    cursor.expectWord('on');
    on = parseExpression(cursor);
  }
  let offsets: readonly ast.Expression[] = [];
  if (mode === 'window') {
    cursor.expectWord('window_offset');
    offsets = cursor.listInParens(parseExpression);
  }
  const limit = isOfTime && takeOneOf(cursor, ['jlimit']) ? parseSigned(cursor) : undefined;
  const enclosed = items.length > 1 && { sources: items.length };
  const join = { side, mode, on, using, offsets, limit, ...enclosed };
  return items.with(0, { ...items[0]!, join });
}

/** source ::= tableName alias? | 'lateral'? ('(' query ')' | call) (alias names?)? — `f(x) a` is `(select f(x) a) a` */
function parseSource(cursor: Cursor): ast.FromItem {
  const isLateral = atLateral(cursor);
  if (isLateral) cursor.next();
  const call = cursor.postgres && parseTableFunction(cursor);
  if (call !== undefined || cursor.kind === TokenKind.LEFT_PAREN) {
    const { start } = call ?? cursor;
    const query = call ? undefined : cursor.parseSubquery!(cursor);
    const alias = parseAlias(cursor) ?? call?.name;
    const select = query ?? selectOfRows([alias!], [[call!]], call!);
    const hasNames = alias !== undefined && cursor.kind === TokenKind.LEFT_PAREN;
    const names = hasNames ? { columns: cursor.listInParens(parseName) } : {};
    const lateral = isLateral && { isLateral };
    return {
      kind: 'subquery',
      select,
      alias,
      ...names,
      ...lateral,
      start,
      end: cursor.previousEnd,
    };
  }
  const { db, name, start } = parseReadTableName(cursor);
  const alias = parseAlias(cursor);
  const end = cursor.previousEnd;
  const common = db === undefined && cursor.commonTables.findLast((one) => one.name === name);
  if (!common) return { kind: 'table', db, name, alias, start, end };
  countInlined(cursor, common);
  const { select, columns } = common;
  return {
    kind: 'subquery',
    select,
    alias: alias ?? name,
    ...(columns && { columns }),
    start,
    end,
  };
}

function parseTableFunction(cursor: Cursor): ast.Call | undefined {
  skipFunctionSchema(cursor);
  if (!cursor.atAnyWord() || cursor.peek().kind !== TokenKind.LEFT_PAREN) return undefined;
  const call = parseExpression(cursor);
  return call.kind === 'call' ? call : cursor.failAt(call.start, 'a table or a function');
}

function countInlined(cursor: Cursor, { name, length, depth }: CommonTable): void {
  cursor.inlinedLength += length;
  cursor.inlinedDepth = Math.max(cursor.inlinedDepth, depth);
  if (cursor.inlinedLength > MAX_INLINED_LENGTH || depth > MAX_INLINED_DEPTH)
    throw invalidOperation(
      'too many nested subqueries',
      `with ${name} written out at each use, the statement exceeds ${MAX_INLINED_LENGTH} characters or ${MAX_INLINED_DEPTH} levels`,
    );
}

/** alias ::= 'as'? name — an unreserved word that begins a clause is not an alias */
function parseAlias(cursor: Cursor): string | undefined {
  if (cursor.optionalKeyword('as')) return parseName(cursor, 'an alias');
  if (!cursor.atName() || atClause(cursor)) return undefined;
  const word = cursor.text().toLowerCase();
  const remedy = FOREIGN_JOINS.get(word);
  if (remedy !== undefined && beginsJoin(cursor))
    throw invalidOperation(`${word} joins are not supported`, remedy, cursor.start);
  return parseName(cursor);
}

function atClause(cursor: Cursor): boolean {
  return (
    cursor.atKeyword('offset') ||
    cursor.atWord('partition') ||
    cursor.atWord('on') ||
    (['range', 'every', 'window_offset'] as const).some((word) => cursor.atClause(word)) ||
    (cursor.atWord('jlimit') && cursor.peek().kind === TokenKind.INTEGER) ||
    atFetch(cursor) ||
    atPivot(cursor) ||
    atJoin(cursor) ||
    atWindow(cursor) ||
    atSetOperator(cursor) ||
    ((cursor.atWord('window') || cursor.atWord('qualify')) && isOperandNext(cursor))
  );
}

/** Whether the next token cannot follow an alias. */
function isOperandNext(cursor: Cursor): boolean {
  const { kind, word } = cursor.peek();
  if (kind === TokenKind.LEFT_PAREN) return true;
  return kind === TokenKind.ID && !['on', 'partition', 'inner'].includes(word);
}

/** Whether `union`, `except` or `intersect` begins here. */
export function atSetOperator(cursor: Cursor): boolean {
  if (cursor.atKeyword('union')) return true;
  if (!cursor.atWord('except') && !cursor.atWord('intersect')) return false;
  const next: number[] = [Keyword.select, Keyword.all, Keyword.distinct, TokenKind.LEFT_PAREN];
  return next.includes(cursor.peek().kind);
}
