/** Finds the `?` placeholders of a statement, and what the tokens around each one say about it. */
import { Keyword, isKeyword } from '../lexer/keyword.ts';
import { Lexer } from '../lexer/lexer.ts';
import { TokenKind } from '../lexer/token-kind.ts';

/** One `?`. */
export interface Placeholder {
  readonly position: number;
  /**
   * `pattern` follows an operator such as `match`, and `list` follows `in (`. `database` can only be
   * the name of one.
   */
  readonly role: 'value' | 'pattern' | 'list' | 'database';
  readonly followsKeyword: boolean;
  /** The number of parentheses around it. */
  readonly depth: number;
  /** What a condition compares it with. Undefined if it is no operand of a comparison. */
  readonly comparedWith: Subject | undefined;
}

type Subject = 'tbname' | 'column' | 'other';

/** The tokens of a statement. `words` are in lower case, and empty for literals and quoted names. */
interface Tokens {
  readonly kinds: number[];
  readonly words: string[];
}

const REGEX_OPERATORS = new Set(['match', 'nmatch', 'regexp']);
const COMPARISONS = ['=', '==', '<>', '!=', '<', '<=', '>', '>='];
const BEFORE_OPERAND = new Set([...COMPARISONS, 'between', 'and', 'case', 'when']);
const AFTER_OPERAND = new Set([
  ...COMPARISONS,
  'between',
  'in',
  'is',
  'not',
  'like',
  'ilike',
  'match',
]);
/** Before the first of these, an `=` outside parentheses is an assignment. */
const BEFORE_CONDITION = new Set(['select', 'where', 'with', 'case']);
const BEFORE_NAME = new Set(['from', 'join', '.']);
const SIGNS_AND_OPENING = new Set(['(', '-', '+']);
const CLOSING = new Set([')']);
const BEFORE_OPERATOR = new Set([')', 'not']);
const IF_EXISTS = new Set(['if', 'not', 'exists']);

/** The positions of a statement's `?` placeholders, excluding those in quotes and comments. */
export function placeholdersOf(sql: string): number[] {
  return findPlaceholders(sql).map(({ position }) => position);
}

/** Accepts any text. */
export function findPlaceholders(sql: string): Placeholder[] {
  const tokens: Tokens = { kinds: [], words: [] };
  const { kinds, words } = tokens;
  /** The index of each open parenthesis. */
  const open: number[] = [];
  const found: { position: number; at: number; depth: number; opening: number }[] = [];
  let conditionsFrom = Infinity;
  const lexer = new Lexer(sql);
  for (lexer.advance(); lexer.kind !== TokenKind.END; lexer.advance()) {
    const { kind, start, end } = lexer;
    const isQuoted = kind === TokenKind.STRING || kind === TokenKind.QUOTED_NAME;
    const word = isQuoted ? '' : sql.slice(start, end).toLowerCase();
    const at = words.push(word) - 1;
    kinds.push(kind);
    if (word === '?')
      found.push({ position: start, at, depth: open.length, opening: open.at(-1) ?? 0 });
    else if (word === '(') open.push(at);
    else if (word === ')') open.pop();
    else if (at < conditionsFrom && BEFORE_CONDITION.has(word)) conditionsFrom = at;
  }
  return found.map(({ position, at, depth, opening }) => ({
    position,
    role: roleOf(tokens, at),
    followsKeyword: isKeyword(kinds[at - 1] ?? TokenKind.END),
    depth,
    comparedWith: depth > 0 || at > conditionsFrom ? subjectOf(tokens, at, opening) : undefined,
  }));
}

function roleOf({ kinds, words }: Tokens, at: number): Placeholder['role'] {
  const previous = words[at - 1] ?? '';
  if (REGEX_OPERATORS.has(previous)) return 'pattern';
  if (previous === '(' && kinds[at - 2] === Keyword.in) return 'list';
  const isDatabase =
    kinds[at + 1] === TokenKind.DOT ||
    words[skipping(words, at, -1, IF_EXISTS)] === 'database' ||
    (at === 1 && previous === 'use') ||
    (previous === 'from' &&
      ['tables', 'stables', 'vgroups'].includes(words[at - 2]!) &&
      words[0] === 'show');
  return isDatabase ? 'database' : 'value';
}

/** `opening` is the index of the innermost parenthesis around the placeholder. */
function subjectOf(tokens: Tokens, at: number, opening: number): Subject | undefined {
  const { words } = tokens;
  const before = skipping(words, at, -1, SIGNS_AND_OPENING);
  const previous = words[before] ?? '';
  if (previous === 'from' && words[before - 1] === 'distinct') return 'other';
  // The end of a subquery that is compared, as in `(select v from ?) > 0`.
  if (BEFORE_NAME.has(previous)) return undefined;
  const isListed =
    words[opening - 1] === 'in' &&
    (previous === 'in' || previous === ',') &&
    !['select', 'with'].includes(words[opening + 1]!);
  if (isListed) return subjectAt(tokens, skipping(words, opening - 1, -1, BEFORE_OPERATOR));
  const after = skipping(words, at, 1, CLOSING);
  if (BEFORE_OPERAND.has(previous) && !AFTER_OPERAND.has(words[at + 1] ?? ''))
    return subjectAt(tokens, skipping(words, before, -1, BEFORE_OPERATOR));
  if (!AFTER_OPERAND.has(words[after] ?? '')) return undefined;
  return words[after + 1] === 'tbname' ? 'tbname' : 'other';
}

function subjectAt({ kinds, words }: Tokens, at: number): Subject {
  if (words[at] === 'tbname') return 'tbname';
  return kinds[at] === TokenKind.ID || kinds[at] === TokenKind.QUOTED_NAME ? 'column' : 'other';
}

/** The index of the next token in a direction that is not one of `skipped`. */
function skipping(
  words: readonly string[],
  from: number,
  step: 1 | -1,
  skipped: ReadonlySet<string>,
): number {
  let at = from + step;
  while (skipped.has(words[at] ?? '')) at += step;
  return at;
}
