/**
 * Facts about a statement that follow from its tokens alone. All functions but `soleCondition`
 * accept any text.
 */
import type { Expression } from '../ast/query.ts';
import { isInsertSelect } from '../insert/insert-select.ts';
import { Keyword, isKeyword } from '../lexer/keyword.ts';
import { Lexer } from '../lexer/lexer.ts';
import { dequoteName } from '../lexer/quoted.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import { Cursor } from './cursor.ts';
import { parseExpression } from './expression.ts';

interface Token {
  readonly kind: number;
  readonly text: string;
  readonly end: number;
  /** The number of open parentheses before it. */
  readonly depth: number;
}

function* tokensOf(sql: string): Generator<Token, undefined> {
  const lexer = new Lexer(sql);
  let depth = 0;
  for (lexer.advance(); lexer.kind !== TokenKind.END; lexer.advance()) {
    const { kind, start, end } = lexer;
    if (kind === TokenKind.RIGHT_PAREN) depth--;
    yield { kind, text: sql.slice(start, end), end, depth };
    if (kind === TokenKind.LEFT_PAREN) depth++;
  }
}

/** What a client needs to know to present a result. */
export interface Outline {
  /** The first token, in lower case. */
  readonly verb: string;
  /** A query without a `limit` outside parentheses. */
  readonly isUnlimitedQuery: boolean;
}

/** Reads beyond the first token only in a query. */
export function outlineOf(sql: string): Outline {
  const tokens = tokensOf(sql);
  const verb = tokens.next().value?.text.toLowerCase() ?? '';
  if (verb !== 'select' && verb !== 'with') return { verb, isUnlimitedQuery: false };
  for (const { kind, depth } of tokens)
    if (kind === Keyword.limit && depth === 0) return { verb, isUnlimitedQuery: false };
  return { verb, isUnlimitedQuery: true };
}

/** Whether the text is the start of a query or of an `insert … select` that needs a `select` next. */
export function awaitsSelect(sql: string): boolean {
  const isQuery = ['select', 'with', '('].includes(outlineOf(sql).verb);
  if (!isQuery && !isInsertSelect(sql)) return isInsertSelect(`${sql}\nselect 1`);
  const outer = [...tokensOf(sql)].filter(({ depth }) => depth === 0);
  const words = outer.map(({ text }) => text.toLowerCase());
  const lacksBody = words.includes('with') && !words.includes('select');
  return lacksBody || ['union', 'except', 'intersect'].includes(words.at(-1)!);
}

/**
 * Every word of a query that may name a column or tag, and `*` if it stands for columns, as it does
 * everywhere but in `count(*)`.
 */
export function namesIn(sql: string): ReadonlySet<string> {
  const tokens = [...tokensOf(sql)];
  const names = new Set<string>();
  tokens.forEach(({ kind, text }, i) => {
    const next = tokens[i + 1]?.kind;
    if (kind === TokenKind.QUOTED_NAME) names.add(dequoteName(text));
    else if ((kind === TokenKind.ID || isKeyword(kind)) && next !== TokenKind.LEFT_PAREN)
      names.add(text.toLowerCase());
    else if (text === '*' && tokens[i - 2]?.text.toLowerCase() !== 'count') {
      if (next === TokenKind.RIGHT_PAREN || next === TokenKind.COMMA || next === Keyword.from)
        names.add('*');
    }
  });
  return names;
}

/** Whether the text has a join in parentheses of its own. */
export function hasEnclosedJoin(sql: string): boolean {
  const isQueryAtDepth = [true];
  for (const { kind, depth } of tokensOf(sql)) {
    if (kind === TokenKind.LEFT_PAREN) isQueryAtDepth[depth + 1] = false;
    if (kind === Keyword.select) isQueryAtDepth[depth] = true;
    if (kind === Keyword.join && isQueryAtDepth[depth] === false) return true;
  }
  return false;
}

/** `db . table as alias` */
const TABLE_TOKENS = 5;

/**
 * The `where` condition of a valid query that reads one table once, so that no row failing it can
 * affect the result. Undefined for joins, subqueries, set operations and CTEs.
 */
export function soleCondition(sql: string): Expression | undefined {
  const tokens = [...tokensOf(sql)];
  if (tokens.findLastIndex(({ kind }) => kind === Keyword.select) !== 0) return undefined;
  const outer = tokens.filter(({ depth }) => depth === 0);
  const where = outer.findIndex(({ kind }) => kind === Keyword.where);
  const from = outer.findLastIndex(({ kind }, i) => kind === Keyword.from && i < where);
  const source = outer.slice(from + 1, where);
  const isJoin = source.some(({ kind }) => kind === TokenKind.COMMA || kind === Keyword.join);
  if (from < 0 || isJoin || source.length > TABLE_TOKENS) return undefined;
  return parseExpression(new Cursor(sql.slice(outer[where]!.end)));
}
