/** Facts about a statement that follow from its tokens alone. The functions accept any text. */
import { isInsertSelect } from '../insert/insert-select.ts';
import { Keyword } from '../lexer/keyword.ts';
import { Lexer } from '../lexer/lexer.ts';
import { TokenKind } from '../lexer/token-kind.ts';

interface Token {
  readonly kind: number;
  readonly text: string;
  /** The number of open parentheses before it. */
  readonly depth: number;
}

function* tokensOf(sql: string): Generator<Token, undefined> {
  const lexer = new Lexer(sql);
  let depth = 0;
  for (lexer.advance(); lexer.kind !== TokenKind.END; lexer.advance()) {
    const { kind, start, end } = lexer;
    if (kind === TokenKind.RIGHT_PAREN) depth--;
    yield { kind, text: sql.slice(start, end), depth };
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
