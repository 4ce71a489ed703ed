/** The beginning of a statement, for recognizing it without a parser. Pure. */
import { QUOTED } from '@tdnode/sql';

/** Adjacent pieces in the same quotes are one name with a doubled quote. */
// Backtracking: only an unterminated name fails, and `QUOTED` then takes the rest of the text.
const TOKENS = new RegExp(`(?:\`[^\`]*\`)+|${QUOTED}|[\\p{L}\\p{N}_]+|[^\\s;]`, 'gu');
/** More than `subscribe topic t from earliest` has. */
const MAX_TOKENS = 8;

/** The first few words, names and signs with their positions, without comments and semicolons. */
export function firstTokens(sql: string): RegExpExecArray[] {
  const tokens: RegExpExecArray[] = [];
  for (const token of sql.matchAll(TOKENS))
    if (!/^(?:--|\/\*)/u.test(token[0]) && tokens.push(token) === MAX_TOKENS) break;
  return tokens;
}

/** The first word of a statement, in lower case. */
export function verbOf(sql: string): string {
  return firstTokens(sql)[0]?.[0].toLowerCase() ?? '';
}

/** The name that a token stands for. Only backquotes preserve case. */
export function nameOf(token: string): string {
  if (token.startsWith('`')) return token.slice(1, -1).replaceAll('``', '`');
  return (/^['"]/u.test(token) ? token.slice(1, -1) : token).toLowerCase();
}

const READS: ReadonlySet<string> = new Set([
  'select',
  'with',
  '(',
  'show',
  'describe',
  'desc',
  'explain',
]);

/** Whether a statement only reads, so that the console may run it again by itself. */
export function isRead(sql: string): boolean {
  return READS.has(verbOf(sql));
}
