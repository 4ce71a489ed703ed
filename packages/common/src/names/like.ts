/**
 * SQL `like`: `%` matches any sequence, `_` one byte or one UTF-8 character, and ASCII letters
 * match regardless of case.
 *
 * A backslash is an ordinary character here. The parser turns dialect 3's `\%` and `\_` into two
 * Unicode noncharacters, so a parsed pattern means the same wherever it is sent or printed.
 */
import { countWork } from '../accounts/work-meter.ts';

const PERCENT = 37;
const UNDERSCORE = 95;
const LITERAL_PERCENT = '\uFDD0';
const LITERAL_UNDERSCORE = '\uFDD1';
/** The UTF-8 length of each of these noncharacters. */
const LITERAL_BYTES = 3;

/**
 * Converts a pattern of SQL dialect 3 to the form that `matchesLike` reads, in which a wildcard
 * after a backslash matches only itself.
 */
export function withEscapedWildcards(pattern: string): string {
  return pattern.replaceAll('\\%', LITERAL_PERCENT).replaceAll('\\_', LITERAL_UNDERSCORE);
}

/** Text to be matched: `bytes[from, to)`. */
export interface LikeText {
  readonly bytes: Uint8Array;
  readonly from: number;
  readonly to: number;
}

/**
 * Whether the text matches the pattern. With `characters`, `_` matches a whole UTF-8 character
 * instead of a byte. The running time is at most proportional to the product of both lengths,
 * because a mismatch backtracks only to the most recent `%`. That work is counted.
 */
export function matchesLike(pattern: Uint8Array, text: LikeText, characters: boolean): boolean {
  const { bytes, to } = text;
  const stepAt = (at: number): number =>
    characters ? Math.min(to, at + characterBytes(bytes[at]!)) : at + 1;
  countWork((to - text.from + pattern.length) >> 3);
  let p = 0;
  let at = text.from;
  let restartPattern = -1;
  let restartText = 0;
  while (at < to) {
    const wanted = p < pattern.length ? pattern[p]! : -1;
    if (wanted === PERCENT) {
      restartPattern = ++p;
      restartText = at;
      continue;
    }
    if (wanted === UNDERSCORE) {
      at = stepAt(at);
      p++;
      continue;
    }
    if (lower(wanted) === lower(bytes[at]!)) {
      at++;
      p++;
      continue;
    }
    if (wanted === 0xef && escapedWildcardAt(pattern, p) === bytes[at]) {
      at++;
      p += LITERAL_BYTES;
      continue;
    }
    if (restartPattern < 0) return false;
    if (p - restartPattern > 2) countWork(p - restartPattern);
    p = restartPattern;
    restartText = stepAt(restartText);
    at = restartText;
  }
  while (pattern[p] === PERCENT) p++;
  return p >= pattern.length;
}

/** The byte that the noncharacter at `p` stands for; -1 for any other character that begins with 0xEF. */
function escapedWildcardAt(pattern: Uint8Array, p: number): number {
  if (pattern[p + 1] !== 0xb7) return -1;
  return pattern[p + 2] === 0x90 ? PERCENT : pattern[p + 2] === 0x91 ? UNDERSCORE : -1;
}

function lower(byte: number): number {
  return byte >= 65 && byte <= 90 ? byte + 32 : byte;
}

/** Length of a UTF-8 character by its first byte. */
function characterBytes(first: number): number {
  if (first < 0xc0) return 1;
  return first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
}
