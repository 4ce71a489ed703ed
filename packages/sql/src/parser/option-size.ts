/** The size in the option `max_size`. It has the units of taos.cfg. */
import { exactSize, readAmount, syntaxError } from '@tdnode/common';
import type { Literal } from '../ast/name.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { optionText } from './option-durations.ts';

const MIN_BYTES = 1024;
const EXPECTED = 'a size such as 500MB or 20GB, or 0 for no limit';

/**
 * size ::= NUMBER unit | STRING | 0 — returned as a string such as '500MB'. A number without a unit is
 * refused, because a limit that is read in the wrong unit deletes rows.
 */
export function parseSize(cursor: Cursor, name: string): Literal {
  const { start } = cursor;
  const written = takeSize(cursor);
  const bytes = Math.round(readAmount(written, 'byte') ?? NaN);
  const refuse = (cause: string): never => {
    throw syntaxError(`${name} ${written} ${cause}; write ${EXPECTED}`, start);
  };
  if (!Number.isSafeInteger(bytes) || bytes < 0) refuse('is not a size');
  if (Number.parseFloat(written) !== 0) {
    if (!/[a-z]$/iu.test(written)) refuse('has no unit');
    if (bytes < MIN_BYTES) refuse('is less than 1KB');
  }
  const text = bytes === 0 ? '0' : exactSize(bytes);
  return { kind: 'literal', form: 'string', text, start, end: cursor.previousEnd };
}

/** The lexer makes one token of `500M`, which it takes for a duration, and two of `500MB`. */
function takeSize(cursor: Cursor): string {
  const isNumber = cursor.kind === TokenKind.INTEGER || cursor.kind === TokenKind.FLOAT;
  if (!isNumber && cursor.kind !== TokenKind.DURATION && cursor.kind !== TokenKind.STRING)
    cursor.fail(EXPECTED);
  const first = optionText(cursor).trim();
  const { end } = cursor;
  cursor.next();
  if (!isNumber || cursor.kind !== TokenKind.ID) return first;
  const withUnit = first + cursor.text();
  // After a space, a word that is no unit is the next option.
  if (cursor.start > end && readAmount(withUnit, 'byte') === undefined) return first;
  cursor.next();
  return withUnit;
}
