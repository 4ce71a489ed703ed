/** Evaluates time literals in conditions: strings, ticks and `now`, plus or minus durations. */
import {
  WITHOUT_SECONDS,
  addMonthsExactly,
  durationTicks,
  invalidOperation,
  ticksOfStored,
  ticksOfText,
  type TaosError,
} from '@tdnode/common';
import type { Expression } from '@tdnode/sql';
import { foldNumber } from './constant.ts';
import type { PlanEnvironment } from '../types/metadata.ts';
import { bareInvalid } from './refuse.ts';

/**
 * Evaluates a time expression to an exact integer number of ticks. Throws TaosError for any other
 * expression.
 */
export function timeTicks(expression: Expression, environment: PlanEnvironment): number | bigint {
  const ticks = literalTicks(expression, environment) ?? shiftedTicks(expression, environment);
  if (ticks === undefined)
    throw bareInvalid('a time is a string, a number of ticks, or now; durations may be added');
  return ticks;
}

/** `20-08-12` is rejected: read as the year 20, it would be earlier than every row. */
const SHORT_YEAR = /^\s*\d{1,3}-/;

/**
 * Unquoted dates, which parse as arithmetic: year first, year last, two-digit year, or year and
 * month.
 */
const BARE_DATE =
  /^(?:[12]\d{3}([-/])\d\d?\1\d\d?|\d\d?([-/])\d\d?\2(?:19|20)\d\d|\d\d([-/])\d\d\3\d\d|(?:19|20)\d\d[-/](?:0\d|1[0-2]))$/;

/**
 * Rejects `2024-03-30` or `2024/03/30` without quotes, which evaluates to a time in 1970, earlier
 * than every row.
 */
export function refuseBareDate(expression: Expression): void {
  if (expression.kind !== 'binary') return;
  const date = chainText(expression);
  if (BARE_DATE.test(date))
    throw invalidOperation(
      'invalid timestamp',
      /^\d{4}-\d+-/.test(date)
        ? `a date needs quotes: '${date}'`
        : `${date} is arithmetic; write a date in quotes, such as '2026-03-29'`,
    );
  refuseBareDate(expression.left);
  refuseBareDate(expression.right);
}

/** The source text of a left-associative chain of numbers; `?` stands for any other operand. */
function chainText(expression: Expression): string {
  if (expression.kind === 'number') return expression.text;
  if (expression.kind !== 'binary' || expression.right.kind !== 'number') return '?';
  return chainText(expression.left) + expression.op + expression.right.text;
}

/** The error for a string in the place of a time. */
export function notATimestamp(text: string): TaosError {
  return invalidOperation(
    'invalid timestamp',
    `'${text}' is not a timestamp such as '2026-03-29 08:00:00'`,
  );
}

function literalTicks(
  expression: Expression,
  environment: PlanEnvironment,
): number | bigint | undefined {
  const { precision, timeZone } = environment;
  if (expression.kind === 'string') {
    if (SHORT_YEAR.test(expression.value))
      throw invalidOperation('invalid timestamp', 'a year has four digits');
    const ticks = ticksOfText(expression.value, precision, timeZone);
    const lacksSeconds = environment.dialect === 2 && WITHOUT_SECONDS.test(expression.value);
    if (ticks === undefined || lacksSeconds) throw notATimestamp(expression.value);
    return ticks;
  }
  refuseBareDate(expression);
  const exact = precision === 'ns' ? foldExactInteger(expression) : undefined;
  if (exact !== undefined) return exact;
  const number = foldNumber(expression);
  if (number === undefined) return undefined;
  const ticks = Math.floor(Number(number.value));
  if (!Number.isFinite(ticks)) throw invalidOperation('invalid timestamp');
  return ticks;
}

/**
 * Folds integers and their sums and differences exactly, since nanosecond ticks exceed the
 * precision of a double.
 */
function foldExactInteger(expression: Expression): bigint | undefined {
  if (expression.kind === 'number')
    return /^(\d+|0x[0-9a-f]+)$/i.test(expression.text) ? BigInt(expression.text) : undefined;
  if (expression.kind === 'unary') {
    const operand = expression.op === 'not' ? undefined : foldExactInteger(expression.operand);
    return operand !== undefined && expression.op === '-' ? -operand : operand;
  }
  if (expression.kind !== 'binary' || (expression.op !== '+' && expression.op !== '-'))
    return undefined;
  const left = foldExactInteger(expression.left);
  const right = foldExactInteger(expression.right);
  if (left === undefined || right === undefined) return undefined;
  return expression.op === '+' ? left + right : left - right;
}

/** Evaluates `now`, or any time plus or minus durations. */
function shiftedTicks(
  expression: Expression,
  environment: PlanEnvironment,
): number | bigint | undefined {
  const { precision, now } = environment;
  if (expression.kind === 'now') return precision === 'ns' ? ticksOfStored(now) : now;
  if (expression.kind !== 'binary' || (expression.op !== '+' && expression.op !== '-'))
    return undefined;
  if (expression.right.kind !== 'duration') return undefined;
  const { left } = expression;
  const isWritten = left.kind === 'string' || left.kind === 'number';
  const base = (isWritten ? literalTicks : shiftedTicks)(left, environment);
  if (base === undefined) return undefined;
  const { unit } = expression.right;
  const amount = expression.op === '+' ? expression.right.amount : -expression.right.amount;
  if (unit === 'n' || unit === 'y')
    return addMonthsExactly(
      base,
      unit === 'y' ? amount * 12 : amount,
      precision,
      environment.timeZone,
    );
  const ticks = durationTicks(amount, unit, precision);
  return typeof base === 'bigint' ? base + BigInt(ticks) : base + ticks;
}
