/** The durations in the options of databases and supertables. They have the units of taos.cfg. */
import { durationTicks, readAmount, syntaxError } from '@tdnode/common';
import type { Literal } from '../ast/name.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { parseLiteral } from './name.ts';

/** The mnode reads options as 32-bit integers, so a larger value would wrap into the valid range. */
const INT32_MAX = 2 ** 31 - 1;

/** The current token without its quotes. */
export function optionText(cursor: Cursor): string {
  return cursor.text().replaceAll(/^['"]|['"]$/gu, '');
}

/** Reads a duration that is not negative. The result may have a fraction. */
export function durationIn(unit: 'days' | 's', text: string): number | undefined {
  // Only SQL has letters for milli-, micro- and nanoseconds.
  const [, digits, letter] = /^([\d.]+)([aub])$/u.exec(text.toLowerCase()) ?? [];
  const written = letter === undefined ? text : `${durationTicks(Number(digits), letter, 'ms')} ms`;
  const amount = readAmount(written, unit);
  return amount !== undefined && amount >= 0 ? amount : undefined;
}

/** Whether the current token may have a unit, as in `30d` or `'30 days'`. */
export function atDuration(cursor: Cursor): boolean {
  return cursor.kind === TokenKind.DURATION || cursor.kind === TokenKind.STRING;
}

/** days ::= DURATION | STRING | literal — rounded up to whole days. The mnode validates other literals. */
export function parseDays(cursor: Cursor): Literal {
  return atDuration(cursor) ? takeRoundedUp(cursor, daysAt(cursor)) : parseLiteral(cursor);
}

/** Like `parseDays`. `6m` is usually meant as months, and as one day it would delete nearly all rows. */
export function parseKeep(cursor: Cursor): Literal {
  if (!atDuration(cursor)) return parseLiteral(cursor);
  const days = daysAt(cursor);
  if (days > 0 && days < 1)
    throw syntaxError(
      `keep ${cursor.text()} is less than a day (m is minutes, not months); write a number of days`,
      cursor.start,
    );
  return takeRoundedUp(cursor, days);
}

function daysAt(cursor: Cursor): number {
  return (
    durationIn('days', optionText(cursor)) ?? cursor.fail('a number of days, or of h, d, w or y')
  );
}

/** Consumes the current token, and returns an integer literal with its span. */
export function takeRoundedUp(cursor: Cursor, value: number): Literal {
  const { start, end } = cursor;
  cursor.next();
  const text = String(Math.min(Math.ceil(value), INT32_MAX));
  return { kind: 'literal', form: 'integer', text, start, end };
}
