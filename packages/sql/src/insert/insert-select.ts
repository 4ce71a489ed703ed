/**
 * Distinguishes `insert … select`, which the statement parser reads, from `insert … values`, by the
 * bytes before the first row.
 */
import type { DuplicateRule } from '@tdnode/common';
import {
  BACKQUOTE,
  CLOSE,
  COMMA,
  DOUBLE_QUOTE,
  LOWER_CASE,
  OPEN,
  POINT,
  QUOTE,
} from '../lexer/ascii.ts';
import { endOfQuoted, skipComments, skipParentheses } from './skip.ts';
import { endOfName, isWord } from './token.ts';

/** Whether the query follows the table's name or a column list; undefined if this is no `insert … select`. */
export function insertSelectForm(sql: Uint8Array): 'allColumns' | 'listedColumns' | undefined {
  const end = sql.length;
  const afterVerb = afterWord(sql, skipComments(sql, 0, end), 'insert');
  const into = afterVerb < 0 ? -1 : (readRule(sql, afterVerb)?.next ?? afterVerb);
  const table = into < 0 ? -1 : afterWord(sql, into, 'into');
  if (table < 0) return undefined;
  let at = afterName(sql, table);
  if (sql[at] === POINT) at = afterName(sql, at + 1);
  at = skipComments(sql, at, end);
  if (beginsQuery(sql, at)) return 'allColumns';
  const afterList = sql[at] === OPEN ? skipParentheses(sql, at, end) : -1;
  return afterList >= 0 && beginsQuery(sql, skipComments(sql, afterList, end))
    ? 'listedColumns'
    : undefined;
}

/** Whether the statement is an `insert … select`. */
export function isInsertSelect(sql: Uint8Array | string): boolean {
  return insertSelectForm(typeof sql === 'string' ? encoder.encode(sql) : sql) !== undefined;
}

/** The rule for duplicates that an `insert` or `import` names. */
export function ruleOfInsert(sql: Uint8Array): DuplicateRule | undefined {
  const start = skipComments(sql, 0, sql.length);
  const afterVerb = Math.max(afterWord(sql, start, 'insert'), afterWord(sql, start, 'import'));
  return afterVerb < 0 ? undefined : readRule(sql, afterVerb)?.rule;
}

/** Reads `or ignore` or `or replace`, if that is at `at`. `next` is the start of the next token. */
export function readRule(
  sql: Uint8Array,
  at: number,
): { rule: DuplicateRule; next: number } | undefined {
  const word = afterWord(sql, at, 'or');
  if (word < 0) return undefined;
  const afterIgnore = afterWord(sql, word, 'ignore');
  if (afterIgnore >= 0) return { rule: 'ignore', next: afterIgnore };
  const afterReplace = afterWord(sql, word, 'replace');
  return afterReplace < 0 ? undefined : { rule: 'overwrite', next: afterReplace };
}

const encoder = new TextEncoder();

function beginsQuery(sql: Uint8Array, start: number): boolean {
  let at = start;
  while (sql[at] === OPEN) at = skipComments(sql, at + 1, sql.length);
  const next = Math.max(afterWord(sql, at, 'select'), afterWord(sql, at, 'with'));
  // In a column list, these words are names.
  return next >= 0 && sql[next] !== COMMA && sql[next] !== CLOSE;
}

/** The start of the token after this word, or -1 if another token is at `at`. */
function afterWord(sql: Uint8Array, at: number, word: string): number {
  if (at >= sql.length || (sql[at]! | LOWER_CASE) !== word.charCodeAt(0)) return -1;
  const end = endOfName(sql, at, sql.length);
  return isWord(sql, at, end, word) ? skipComments(sql, end, sql.length) : -1;
}

function afterName(sql: Uint8Array, start: number): number {
  const mark = sql[start];
  if (mark !== QUOTE && mark !== DOUBLE_QUOTE && mark !== BACKQUOTE)
    return endOfName(sql, start, sql.length);
  let at = start;
  while (sql[at] === mark) at = endOfQuoted(sql, at, sql.length) + 1;
  return at;
}
