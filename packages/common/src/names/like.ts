/**
 * SQL `like`: `%` matches any sequence, `_` one byte or one UTF-8 character, and ASCII letters
 * match regardless of case, except in PostgreSQL's dialect.
 *
 * A backslash is an ordinary character here. The parser turns dialect 3's `\%` and `\_` into two
 * Unicode noncharacters, so a parsed pattern means the same wherever it is sent or printed.
 */
import { countWork } from '../accounts/work-meter.ts';
import { invalidOperation } from '../errors/taos-error.ts';

const PERCENT = 37;
const UNDERSCORE = 95;
/** From an ASCII capital to its small letter. */
const CASE_SHIFT = 32;
const LITERAL_PERCENT = '\uFDD0';
const LITERAL_UNDERSCORE = '\uFDD1';
/** The UTF-8 length of each of these noncharacters. */
const LITERAL_BYTES = 3;
/** Backtracking is given up after this many repeated comparisons per byte of text and pattern. */
const RETRIES_PER_BYTE = 4;

/**
 * Converts a pattern of SQL dialect 3 to the form that `matchesLike` reads, in which a wildcard
 * after a backslash matches only itself.
 */
export function withEscapedWildcards(pattern: string): string {
  return pattern.replaceAll('\\%', LITERAL_PERCENT).replaceAll('\\_', LITERAL_UNDERSCORE);
}

/**
 * The same for a pattern with an `escape` clause, in which a backslash is ordinary. Throws TaosError if
 * the pattern ends in the escape.
 */
export function withEscape(pattern: string, escape: string): string {
  const written = withWrittenEscapes(pattern);
  let result = '';
  let isEscaped = false;
  for (const character of written) {
    if (isEscaped)
      result +=
        character === '%' ? LITERAL_PERCENT : character === '_' ? LITERAL_UNDERSCORE : character;
    else if (character !== escape) result += character;
    isEscaped = !isEscaped && character === escape;
  }
  if (isEscaped)
    throw invalidOperation(
      'invalid parameters',
      `the pattern '${written}' ends in its escape character`,
    );
  return result;
}

/** The inverse of `withEscapedWildcards`. */
export function withWrittenEscapes(text: string): string {
  return text.replaceAll(LITERAL_PERCENT, '\\%').replaceAll(LITERAL_UNDERSCORE, '\\_');
}

/** A literal part of a `like` pattern. Every matching text contains these bytes, ignoring case. */
export interface LikeLiteral {
  readonly bytes: Uint8Array;
  /** Whether the pattern begins with them, and whether it ends with them. */
  readonly isAtStart: boolean;
  readonly isAtEnd: boolean;
  /** Whether the rest of the pattern is only `%`. */
  readonly isOnly: boolean;
}

/** The longest run of bytes in a pattern that has no wildcard, not even an escaped one. It may be empty. */
export function likeLiteralOf(pattern: Uint8Array): LikeLiteral {
  countWork(pattern.length >> 2);
  let from = 0;
  let to = 0;
  let percents = 0;
  for (let start = 0, p = 0; p < pattern.length; p++) {
    const byte = pattern[p]!;
    if (byte === PERCENT) percents++;
    if (byte === PERCENT || byte === UNDERSCORE) start = p + 1;
    else if (byte === 0xef && escapedWildcardAt(pattern, p) >= 0) start = p + LITERAL_BYTES;
    else if (p + 1 - start > to - from) {
      from = start;
      to = p + 1;
    }
  }
  return {
    bytes: pattern.subarray(from, to),
    isAtStart: from === 0,
    isAtEnd: to === pattern.length,
    isOnly: to - from + percents === pattern.length,
  };
}

/** Text to be matched: `bytes[from, to)`. */
export interface LikeText {
  readonly bytes: Uint8Array;
  readonly from: number;
  readonly to: number;
}

/**
 * Whether the text matches the pattern. With `characters`, `_` matches a whole UTF-8 character
 * instead of a byte, and with `isExact` case counts.
 * A mismatch backtracks to the most recent `%`. If that happens much, as in
 * repetitive text, all positions are tried at once instead. The work is counted.
 */
export function matchesLike(
  pattern: Uint8Array,
  text: LikeText,
  characters: boolean,
  isExact = false,
): boolean {
  const shift = isExact ? 0 : CASE_SHIFT;
  const { bytes, to } = text;
  countWork((to - text.from + pattern.length) >> 3);
  let p = 0;
  let at = text.from;
  let restartPattern = -1;
  let restartText = 0;
  let retriesLeft = RETRIES_PER_BYTE * (to - at + pattern.length);
  while (at < to) {
    const wanted = p < pattern.length ? pattern[p]! : -1;
    if (wanted === PERCENT) {
      restartPattern = ++p;
      if (p === pattern.length) return true;
      restartText = at;
      continue;
    }
    if (wanted === UNDERSCORE) {
      at += characters ? characterBytes(bytes[at]!) : 1;
      p++;
      continue;
    }
    if (wanted === bytes[at] || lower(wanted, shift) === lower(bytes[at]!, shift)) {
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
    const retries = p - restartPattern;
    if (retries > 2) {
      countWork(retries);
      if ((retriesLeft -= retries) < 0) {
        if (!characters || bytes.subarray(text.from, to).every((byte) => byte < 0x80))
          return matchesAtOnce(pattern, text, shift);
        retriesLeft = Infinity;
      }
    }
    p = restartPattern;
    restartText += characters ? characterBytes(bytes[restartText]!) : 1;
    at = restartText;
  }
  while (p < pattern.length && pattern[p] === PERCENT) p++;
  return p >= pattern.length;
}

/**
 * Matches by the shift-and method, with `_` as one byte: bit `i` of the state says that the text so
 * far matches the first `i` positions of the pattern. One step takes 32 positions.
 */
function matchesAtOnce(pattern: Uint8Array, { bytes, from, to }: LikeText, shift: number): boolean {
  const words = (pattern.length >> 5) + 1;
  countWork((to - from + 256) * words);
  const accepts = new Int32Array(256 * words);
  const [any, loops, state] = [0, 1, 2].map(() => new Int32Array(words)) as [
    Int32Array,
    Int32Array,
    Int32Array,
  ];
  let last = 0;
  for (let p = 0; p < pattern.length; p++) {
    const wanted = pattern[p]!;
    if (wanted !== PERCENT) last++;
    const [word, bit] = [last >> 5, 1 << (last & 31)];
    const escaped = wanted === 0xef ? escapedWildcardAt(pattern, p) : -1;
    if (wanted === PERCENT) loops[word]! |= bit;
    else if (wanted === UNDERSCORE) any[word]! |= bit;
    else accepts[(escaped < 0 ? lower(wanted, shift) : escaped) * words + word]! |= bit;
    if (escaped >= 0) p += LITERAL_BYTES - 1;
  }
  state[0] = 1;
  for (let at = from; at < to; at++) {
    const row = lower(bytes[at]!, shift) * words;
    for (let word = 0, carry = 0; word < words; word++) {
      const bits = state[word]!;
      state[word] =
        (((bits << 1) | carry) & (accepts[row + word]! | any[word]!)) | (bits & loops[word]!);
      carry = bits >>> 31;
    }
  }
  return (state[last >> 5]! & (1 << (last & 31))) !== 0;
}

/** The byte that the noncharacter at `p` stands for; -1 for any other character that begins with 0xEF. */
function escapedWildcardAt(pattern: Uint8Array, p: number): number {
  if (pattern[p + 1] !== 0xb7) return -1;
  return pattern[p + 2] === 0x90 ? PERCENT : pattern[p + 2] === 0x91 ? UNDERSCORE : -1;
}

function lower(byte: number, shift: number): number {
  return byte >= 65 && byte <= 90 ? byte + shift : byte;
}

/** Length of a UTF-8 character by its first byte. */
function characterBytes(first: number): number {
  if (first < 0xc0) return 1;
  return first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
}
