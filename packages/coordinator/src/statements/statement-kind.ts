/**
 * Classifies a statement by its first word, from its raw bytes, so that inserts take their fast
 * path without being decoded.
 */

/** The kinds by which statements are counted: their first word, or `other`. */
export const statementKinds = [
  'insert',
  'select',
  'show',
  'describe',
  'use',
  'create',
  'alter',
  'drop',
  'delete',
  'update',
  'explain',
  'kill',
  'other',
] as const;

/** One of `statementKinds`. */
export type StatementKind = (typeof statementKinds)[number];

/** The keyword of each kind, plus the aliases `import` (insert) and `desc` (describe). */
const spellings: readonly (readonly [word: Uint8Array, kind: StatementKind])[] = [
  ...statementKinds.map((kind) => [bytesOf(kind), kind] as const),
  [bytesOf('import'), 'insert'],
  [bytesOf('desc'), 'describe'],
];

/** The kind of the statement in `sql`. */
export function statementKind(sql: Uint8Array): StatementKind {
  const at = skipSpace(sql, 0);
  for (let i = 0; i < spellings.length; i++)
    if (hasWord(sql, at, spellings[i]![0])) return spellings[i]![1];
  return 'other';
}

/** The next word from `from` on, in lower case. Empty if the next token is not a word. */
export function firstWord(sql: Uint8Array, from = 0): string {
  const at = skipSpace(sql, from);
  return String.fromCharCode(...sql.subarray(at, wordEnd(sql, at))).toLowerCase();
}

/** The offset after the first word. */
export function afterWord(sql: Uint8Array): number {
  return wordEnd(sql, skipSpace(sql, 0));
}

/** No keyword is longer than this. */
const WORD_BYTES = 32;

function wordEnd(sql: Uint8Array, from: number): number {
  let at = from;
  while (at < sql.length && at < from + WORD_BYTES && isLetter(sql[at]!)) at++;
  return at;
}

function isLetter(byte: number): boolean {
  const lower = byte | 32;
  return lower >= 97 && lower <= 122;
}

function bytesOf(word: string): Uint8Array {
  return Uint8Array.from(word, (c) => c.charCodeAt(0));
}

function hasWord(sql: Uint8Array, at: number, word: Uint8Array): boolean {
  for (let i = 0; i < word.length; i++) {
    if (((sql[at + i] ?? 0) | 32) !== word[i]) return false;
  }
  const next = sql[at + word.length];
  return next === undefined || next > 0x7f || isSpace(next) || next === 0x2f || next === 0x2d;
}

function isSpace(byte: number): boolean {
  return byte === 32 || (byte >= 9 && byte <= 13);
}

/** The first byte that is neither white space nor in a comment. */
function skipSpace(sql: Uint8Array, from: number): number {
  let at = from;
  for (;;) {
    while (at < sql.length && isSpace(sql[at]!)) at++;
    if (sql[at] === 0x2f && sql[at + 1] === 0x2a) {
      at = afterBlockComment(sql, at + 2);
    } else if (sql[at] === 0x2d && sql[at + 1] === 0x2d) {
      while (at < sql.length && sql[at] !== 10) at++;
    } else {
      return at;
    }
  }
}

function afterBlockComment(sql: Uint8Array, from: number): number {
  for (let at = from; at + 1 < sql.length; at++) {
    if (sql[at] === 0x2a && sql[at + 1] === 0x2f) return at + 2;
  }
  return sql.length;
}
