/** Times in conditions: string literals, ticks, and `now`, plus or minus durations. */
import {
  addMonths,
  durationTicks,
  invalidOperation,
  storedNanoseconds,
  ticksOfStored,
} from '@tdnode/common';
import type { Expression } from '@tdnode/sql';
import { ticksOfText } from '../scalar/times.ts';
import { foldNumber } from './constant.ts';
import type { PlanEnvironment } from './metadata.ts';
import { bareInvalid } from './refuse.ts';

/** The stored time of a time expression; refuses everything else. */
export function timeValue(expression: Expression, environment: PlanEnvironment): number {
  const ticks = timeTicks(expression, environment);
  return environment.precision === 'ns' ? storedNanoseconds(BigInt(ticks)) : Number(ticks);
}

/** Ticks of a time expression, whole and exact; refuses everything else. */
export function timeTicks(expression: Expression, environment: PlanEnvironment): number | bigint {
  const ticks = literalTicks(expression, environment) ?? movedTicks(expression, environment);
  if (ticks === undefined)
    throw bareInvalid('a time is a string, a number of ticks, or now; durations may be added');
  return ticks;
}

/** `20-08-12` as a bound means no year 20, of which everything is later. */
const SHORT_YEAR = /^\s*\d{1,3}-/;

/** Refuses `2024-03-30` without quotes: the difference of three numbers is a time of 1970, and everything is later. */
function refuseBareDate(expression: Expression): void {
  if (expression.kind !== 'binary' || expression.op !== '-' || expression.left.kind !== 'binary')
    return;
  const { left, op } = expression.left;
  const parts = [left, expression.left.right, expression.right].map((part) =>
    part.kind === 'number' ? part.text : '',
  );
  const date = parts.join('-');
  if (op === '-' && /^[12]\d{3}-\d{1,2}-\d{1,2}$/.test(date))
    throw invalidOperation('invalid timestamp', `a date needs quotes: '${date}'`);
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
    if (ticks === undefined)
      throw invalidOperation(
        'invalid timestamp',
        `'${expression.value}' is not a timestamp such as '2026-03-29 08:00:00'`,
      );
    return ticks;
  }
  refuseBareDate(expression);
  const exact = precision === 'ns' ? foldWhole(expression) : undefined;
  if (exact !== undefined) return exact;
  const number = foldNumber(expression);
  if (number === undefined) return undefined;
  const ticks = Math.floor(Number(number.value));
  if (!Number.isFinite(ticks)) throw invalidOperation('invalid timestamp');
  return ticks;
}

/** Whole numbers, and their sums and differences: ticks in ns are beyond what doubles count. */
function foldWhole(expression: Expression): bigint | undefined {
  if (expression.kind === 'number')
    return /^(\d+|0x[0-9a-f]+)$/i.test(expression.text) ? BigInt(expression.text) : undefined;
  if (expression.kind === 'unary') {
    const operand = expression.op === 'not' ? undefined : foldWhole(expression.operand);
    return operand !== undefined && expression.op === '-' ? -operand : operand;
  }
  if (expression.kind !== 'binary' || (expression.op !== '+' && expression.op !== '-'))
    return undefined;
  const left = foldWhole(expression.left);
  const right = foldWhole(expression.right);
  if (left === undefined || right === undefined) return undefined;
  return expression.op === '+' ? left + right : left - right;
}

/** `now`, and any time with durations added. */
function movedTicks(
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
  const base = (isWritten ? literalTicks : movedTicks)(left, environment);
  if (base === undefined) return undefined;
  const { unit } = expression.right;
  const amount = expression.op === '+' ? expression.right.amount : -expression.right.amount;
  if (unit === 'n' || unit === 'y')
    return movedByMonths(base, unit === 'y' ? amount * 12 : amount, environment);
  const ticks = durationTicks(amount, unit, precision);
  return typeof base === 'bigint' ? base + BigInt(ticks) : base + ticks;
}

function movedByMonths(
  base: number | bigint,
  months: number,
  { precision, timeZone }: PlanEnvironment,
): number | bigint {
  if (typeof base === 'number') return addMonths(base, months, precision, timeZone);
  const rest = base % 1_000_000n;
  return (
    BigInt(addMonths(Number((base - rest) / 1_000_000n), months, 'ms', timeZone)) * 1_000_000n +
    rest
  );
}
