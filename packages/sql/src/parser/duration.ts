/** Productions for durations: `10s`, `'10s'` and `interval '1 day'`. */
import { traitsOf } from '@tdnode/common';
import type { DurationLiteral, DurationUnit, Expression, WindowDuration } from '../ast/query.ts';
import {
  durationOfInterval,
  durationOfText,
  unitOfWord,
  integerDuration,
} from '../lexer/duration.ts';
import { dequote } from '../lexer/quoted.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import { takeParameter } from '../postgres/bound-value.ts';
import type { Cursor } from './cursor.ts';
import { integerOf } from './name.ts';

const FIELD = /^(?:year|month|day|hour|minute|second)$/;

/**
 * duration ::= DURATION | STRING | PARAMETER — a fraction becomes an integer number of a smaller unit: `1.5s`
 * is `1500a`
 */
export function parseDuration(cursor: Cursor): DurationLiteral {
  const { start, end } = cursor;
  const text = cursor.text();
  if (cursor.kind === TokenKind.PARAMETER) {
    const parameter = takeParameter(cursor, 'interval');
    // A tree without values is only described, and no type depends on the length.
    if (parameter === undefined) return spelled(cursor, '1d', start);
    return spelled(cursor, 'text' in parameter ? parameter.text : '', start);
  }
  if (cursor.optional(TokenKind.STRING)) return spelled(cursor, dequote(text), start);
  cursor.expect(TokenKind.DURATION, 'a duration such as 10s');
  const unit = text.slice(-1).toLowerCase() as DurationUnit;
  if (text.includes('.')) {
    const whole = integerDuration(text.slice(0, -1), unit);
    if (whole === undefined) cursor.failAt(start, 'a duration of whole nanoseconds');
    return { kind: 'duration', amount: whole.amount, unit: whole.unit, start, end };
  }
  const amount = integerOf(text.slice(0, -1));
  return { kind: 'duration', amount, unit, ...capitalOf(text, unit), start, end };
}

/** windowDuration ::= duration | INTEGER — in dialect 3.3, an integer counts the database's ticks */
export function parseWindowDuration(cursor: Cursor): WindowDuration {
  if (cursor.kind !== TokenKind.INTEGER || !traitsOf(cursor.dialect).hasLenientSyntax)
    return parseDuration(cursor);
  const { start, end } = cursor;
  const amount = integerOf(cursor.text());
  cursor.next();
  return { kind: 'duration', amount, unit: '', start, end };
}

/** intervalLiteral ::= 'interval' (STRING | (STRING | INTEGER) unit) — PostgreSQL's other forms are casts */
export function parseIntervalLiteral(cursor: Cursor): Expression {
  const { start } = cursor;
  const { kind } = cursor.peek();
  if (kind !== TokenKind.STRING && kind !== TokenKind.INTEGER) cursor.fail('an expression');
  cursor.next();
  let text = kind === TokenKind.STRING ? dequote(cursor.text()) : cursor.text();
  cursor.next();
  const word = cursor.text().toLowerCase();
  if (cursor.postgres && FIELD.test(word)) {
    // PostgreSQL drops all that is smaller than the field, which is right here only for a number.
    const [, whole, fraction = ''] =
      /^([+-]?\d*)(\.\d*)?$/.exec(text) ??
      cursor.fail('an operator (only a number takes a unit here)');
    text = `${whole === '' ? '0' : whole}${word === 'second' ? fraction : ''} ${word}`;
    cursor.next();
  } else if (/^[\d.]+$/.test(text) && unitOfWord(word) !== undefined) {
    text += word;
    cursor.next();
  }
  if (!cursor.postgres || durationOfInterval(text) !== undefined)
    return spelled(cursor, text, start);
  const end = cursor.previousEnd;
  const operand: Expression = { kind: 'string', value: text, start, end };
  return { kind: 'cast', operand, type: 'interval', length: undefined, start, end };
}

/** Where only a duration can stand, PostgreSQL's other forms of an interval are one too. */
export function asDuration(written: Expression, cursor: Cursor): Expression {
  const text = written.kind === 'cast' && written.type === 'interval' ? written.operand : written;
  return cursor.postgres && text.kind === 'string'
    ? spelled(cursor, text.value, written.start)
    : written;
}

function spelled(cursor: Cursor, text: string, start: number): DurationLiteral {
  const duration = durationOfText(text);
  if (duration === undefined) cursor.failAt(start, "a duration such as 10s or '1 day'");
  const { amount, unit } = duration;
  const end = cursor.previousEnd;
  return { kind: 'duration', amount, unit, ...capitalOf(text, unit), start, end };
}

function capitalOf(text: string, unit: DurationUnit): Pick<DurationLiteral, 'isCapitalM'> {
  return unit === 'm' && text.endsWith('M') ? { isCapitalM: true } : {};
}
