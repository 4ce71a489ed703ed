/** Finds the `?` placeholders of a statement, and what the tokens around each one say about it. */
import { Keyword, isKeyword } from '../lexer/keyword.ts';
import { Lexer } from '../lexer/lexer.ts';
import { TokenKind } from '../lexer/token-kind.ts';

/** One `?`. */
export interface Placeholder {
  readonly position: number;
  /** The number of tokens before it. */
  readonly token: number;
  /**
   * `pattern` follows an operator such as `match`, and `list` follows `in (`. `database` can only be
   * the name of one.
   */
  readonly role: 'value' | 'pattern' | 'list' | 'database';
  readonly followsKeyword: boolean;
  /** The number of parentheses around it. */
  readonly depth: number;
  /** It follows an operator, and so is no name. */
  readonly isOperand: boolean;
  /** It has the form `a = ?` or `a in (?`, and `a` is not `tbname`. */
  readonly followsColumn: boolean;
  /** It follows the statement's first `select` or `where`. */
  readonly isInQuery: boolean;
}

/** The tokens of a statement. `words` are in lower case, and empty for literals and quoted names. */
interface Tokens {
  readonly kinds: number[];
  readonly words: string[];
}

const REGEX_OPERATORS = new Set(['match', 'nmatch', 'regexp']);
const COMPARISONS = new Set(['=', '==', '<>', '!=', '<', '<=', '>', '>=', 'like']);
const BEFORE_OPERAND = new Set([...COMPARISONS, 'between', 'and']);
const IF_EXISTS = new Set(['if', 'not', 'exists']);

/** The positions of a statement's `?` placeholders, excluding those in quotes and comments. */
export function placeholdersOf(sql: string): number[] {
  return findPlaceholders(sql).map(({ position }) => position);
}

/** Accepts any text. */
export function findPlaceholders(sql: string): Placeholder[] {
  const tokens: Tokens = { kinds: [], words: [] };
  const { kinds, words } = tokens;
  const found: Pick<Placeholder, 'position' | 'token' | 'depth' | 'isInQuery'>[] = [];
  let depth = 0;
  let isInQuery = false;
  const lexer = new Lexer(sql);
  for (lexer.advance(); lexer.kind !== TokenKind.END; lexer.advance()) {
    const { kind, start, end } = lexer;
    const isQuoted = kind === TokenKind.STRING || kind === TokenKind.QUOTED_NAME;
    const word = isQuoted ? '' : sql.slice(start, end).toLowerCase();
    const token = words.push(word) - 1;
    kinds.push(kind);
    if (word === '?') found.push({ position: start, token, depth, isInQuery });
    else if (word === '(') depth++;
    else if (word === ')') depth--;
    else if (word === 'select' || word === 'where') isInQuery = true;
  }
  return found.map((one) => ({
    position: one.position,
    token: one.token,
    role: roleOf(tokens, one.token),
    followsKeyword: isKeyword(kinds[one.token - 1] ?? TokenKind.END),
    depth: one.depth,
    isOperand: BEFORE_OPERAND.has(words[one.token - 1] ?? ''),
    followsColumn: followsColumn(tokens, one.token),
    isInQuery: one.isInQuery,
  }));
}

function roleOf({ kinds, words }: Tokens, at: number): Placeholder['role'] {
  const previous = words[at - 1] ?? '';
  if (REGEX_OPERATORS.has(previous)) return 'pattern';
  if (previous === '(' && kinds[at - 2] === Keyword.in) return 'list';
  const isDatabase =
    kinds[at + 1] === TokenKind.DOT ||
    wordBefore(words, at, IF_EXISTS) === 'database' ||
    (at === 1 && previous === 'use') ||
    (previous === 'from' &&
      ['tables', 'stables', 'vgroups'].includes(words[at - 2]!) &&
      words[0] === 'show');
  return isDatabase ? 'database' : 'value';
}

function followsColumn({ kinds, words }: Tokens, at: number): boolean {
  const isListed = words[at - 1] === '(' && words[at - 2] === 'in';
  if (!isListed && !COMPARISONS.has(words[at - 1] ?? '')) return false;
  const operand = isListed ? at - 3 : at - 2;
  return kinds[operand] === TokenKind.ID && words[operand] !== 'tbname';
}

/** The nearest word before a token that is not one of `skipped`. */
function wordBefore(
  words: readonly string[],
  from: number,
  skipped: ReadonlySet<string>,
): string | undefined {
  let at = from - 1;
  while (skipped.has(words[at] ?? '')) at--;
  return words[at];
}
