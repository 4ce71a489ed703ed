/** Patterns of `show … like`. */
import { invalidOperation, matchesLike } from '@tdnode/common';
import type { Word } from '@tdnode/sql';
import { CASE_BIT, type TableFilter } from '../pages/table-list.ts';

/** The ASCII characters before a pattern's first wildcard, and those after its last. */
const LITERAL_START = /^[ -$&-^`-~]*/;
const LITERAL_END = /(?<![ -$&-^`-~])[ -$&-^`-~]*$/;

/**
 * Returns a predicate for names, or undefined if there is no pattern. Throws TSC_INVALID_OPERATION
 * for an empty pattern.
 */
export function nameFilter(like: Word | undefined): ((name: string) => boolean) | undefined {
  const test = tableFilter(like?.text).name;
  if (test === undefined) return undefined;
  return (name) => {
    const bytes = Buffer.from(name);
    return test(bytes, 0, bytes.length);
  };
}

/** Like `nameFilter`, for millions of names. Most fail in a few nanoseconds, at one of their two ends. */
export function tableFilter(like: string | undefined): TableFilter {
  if (like === undefined) return {};
  if (like === '') throw invalidOperation('pattern string is empty');
  const pattern = Buffer.from(like);
  const folded = (literal: RegExp): Uint8Array =>
    Uint8Array.from(Buffer.from(literal.exec(like)![0]), (byte) => byte | CASE_BIT);
  const start = folded(LITERAL_START);
  const end = folded(LITERAL_END);
  const name = (bytes: Uint8Array, from: number, to: number): boolean => {
    if (to - from < Math.max(start.length, end.length)) return false;
    for (let back = 1; back <= end.length; back++)
      if ((bytes[to - back]! | CASE_BIT) !== end[end.length - back]) return false;
    for (let at = start.length - 1; at >= 0; at--)
      if ((bytes[from + at]! | CASE_BIT) !== start[at]) return false;
    return matchesLike(pattern, { bytes, from, to }, true);
  };
  return { name, lastByte: end.at(-1) };
}
