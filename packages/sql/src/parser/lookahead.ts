/** The decisions that take more than two tokens of lookahead. */
import { Keyword } from '../lexer/keyword.ts';
import type { Lexer } from '../lexer/lexer.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';

/** What can follow a query in parentheses, and cannot follow a value. */
const QUERY_WORDS: ReadonlySet<string> = new Set([
  'union',
  'except',
  'intersect',
  'order',
  'limit',
]);
/** Words that end an expression, or belong to an inner or outer `case`. */
const NOT_IN_SUBJECT: ReadonlySet<string> = new Set([
  'case',
  'then',
  'else',
  'end',
  'as',
  'select',
  'where',
]);

function wordOf({ text, start, end }: Lexer): string {
  return text.slice(start, end).toLowerCase();
}

function isOver({ kind }: Lexer): boolean {
  return kind === TokenKind.END || kind === TokenKind.SEMICOLON;
}

/** Moves past the current token, or past all that it encloses if it is an opening parenthesis. */
function skip(lexer: Lexer): void {
  let depth = 0;
  do {
    if (lexer.kind === TokenKind.LEFT_PAREN) depth++;
    else if (lexer.kind === TokenKind.RIGHT_PAREN) depth--;
    lexer.advance();
  } while (depth > 0 && !isOver(lexer));
}

/** Whether a query in parentheses begins here: `(select`, `(with name`, or `((select …) union`. */
export function atSubquery(cursor: Cursor): boolean {
  if (cursor.kind !== TokenKind.LEFT_PAREN) return false;
  const lexer = cursor.forkLexer();
  let depth = 0;
  let innermost = lexer.start;
  for (; lexer.kind === TokenKind.LEFT_PAREN; depth++) {
    innermost = lexer.start;
    lexer.advance();
  }
  const isQuery =
    lexer.kind === Keyword.select ||
    (cursor.postgres !== undefined && ['values', 'with'].includes(wordOf(lexer))) ||
    (wordOf(lexer) === 'with' &&
      /^\(\s*with\s+(\w+|`[^`]+`)\s*(as\b|\()/i.test(cursor.slice(innermost, innermost + 512)));
  if (!isQuery || depth === 1) return isQuery;
  const after = cursor.forkLexer();
  after.advance();
  skip(after);
  return QUERY_WORDS.has(wordOf(after));
}

/** In a `from` clause: whether the parentheses that begin here enclose a join, and not a query. */
export function atEnclosedJoin(cursor: Cursor): boolean {
  if (cursor.kind !== TokenKind.LEFT_PAREN) return false;
  const lexer = cursor.forkLexer();
  const isAt = (kind: number): boolean => lexer.kind === kind;
  let depth = 0;
  for (; isAt(TokenKind.LEFT_PAREN); depth++) lexer.advance();
  // From the innermost parentheses outwards, as in `((select …) a join b)`.
  for (; depth > 0; depth--) {
    let isQuery = false;
    for (; !isAt(TokenKind.RIGHT_PAREN); skip(lexer)) {
      isQuery ||= isAt(Keyword.select);
      if (isOver(lexer) || (isQuery && depth === 1)) return false;
      if (!isQuery && isAt(Keyword.join)) return true;
    }
    lexer.advance();
  }
  return false;
}

/** Whether `lateral` precedes a subquery or, in PostgreSQL's syntax, a function. Otherwise it names a table. */
export function atLateral(cursor: Cursor): boolean {
  if (!cursor.atWord('lateral')) return false;
  const lexer = cursor.forkLexer();
  lexer.advance();
  if (cursor.postgres !== undefined && lexer.kind === TokenKind.ID) lexer.advance();
  return lexer.kind === TokenKind.LEFT_PAREN;
}

/** Whether the current word precedes a dot anywhere in the statement, as an alias in use does. */
export function isUsedAsQualifier(cursor: Cursor): boolean {
  cursor.qualifiers ??= qualifiersOf(cursor.forkLexer());
  return cursor.qualifiers.has(cursor.text().toLowerCase());
}

function qualifiersOf(lexer: Lexer): Set<string> {
  const words = new Set<string>();
  lexer.end = 0;
  for (lexer.advance(); lexer.kind !== TokenKind.END;) {
    const word = wordOf(lexer);
    lexer.advance();
    if (lexer.kind === TokenKind.DOT) words.add(word);
  }
  return words;
}

/** Whether a pivot begins here. Unlike the alias `pivot (a, b)`, it has more than names in its parentheses. */
export function atPivot(cursor: Cursor): boolean {
  if (!cursor.atClause('pivot')) return false;
  const lexer = cursor.forkLexer();
  lexer.advance();
  lexer.advance();
  for (; !isOver(lexer) && lexer.kind !== TokenKind.RIGHT_PAREN; lexer.advance())
    if (lexer.kind === TokenKind.LEFT_PAREN) return true;
  return false;
}

/** After the word `case`, at a sign: whether this is `case -a when …`, and not a sum with a column named case. */
export function atSignedSubject(cursor: Cursor): boolean {
  const { kind } = cursor;
  if (kind !== TokenKind.MINUS && kind !== TokenKind.PLUS) return false;
  for (const lexer = cursor.forkLexer(); !isOver(lexer); skip(lexer)) {
    const word = wordOf(lexer);
    if (word === 'when') return true;
    const isEnd = lexer.kind === TokenKind.COMMA || lexer.kind === TokenKind.RIGHT_PAREN;
    if (isEnd || NOT_IN_SUBJECT.has(word)) break;
  }
  return false;
}
