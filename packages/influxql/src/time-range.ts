/** The times in a `where` clause. Pure. */
import { localToUtcMs, type TimeZone } from '@tdnode/common';
import { InfluxQueryError } from './query-error.ts';
import type { Binary, Expression } from './syntax.ts';

/** The first and the last time, in nanoseconds; undefined: open. */
export interface TimeRange {
  readonly from: bigint | undefined;
  readonly to: bigint | undefined;
}

/** What `now()` and times without an offset mean. */
export interface Clock {
  readonly nowMs: number;
  readonly zone: TimeZone | undefined;
}

/** The range without bounds. */
export const ALL_TIME: TimeRange = { from: undefined, to: undefined };

/** Nanoseconds per millisecond. */
export const MILLISECOND = 1_000_000n;

/** A condition as a time range and the rest. */
export interface SplitCondition {
  readonly range: TimeRange;
  readonly rest: Expression | undefined;
}

/**
 * As in InfluxDB, a bound holds for the whole condition, also after `or`:
 * `a = 'x' or a = 'y' and time > now() - 1h`. Only alternatives between times stay in the rest.
 * Throws InfluxQueryError.
 */
export function splitCondition(condition: Expression | undefined, clock: Clock): SplitCondition {
  if (condition?.kind !== 'binary') return { range: ALL_TIME, rest: condition };
  const { operator } = condition;
  if (operator !== 'and' && operator !== 'or') {
    const range = rangeOfComparison(condition, clock);
    return range === undefined ? { range: ALL_TIME, rest: condition } : { range, rest: undefined };
  }
  const [a, b] = [splitCondition(condition.left, clock), splitCondition(condition.right, clock)];
  if (operator === 'or' && mentionsTime(condition.right) && mentionsTime(condition.left))
    return { range: ALL_TIME, rest: condition };
  return {
    range: intersection(a.range, b.range),
    rest: a.rest && b.rest ? { ...condition, left: a.rest, right: b.rest } : (a.rest ?? b.rest),
  };
}

/** The times that are in both ranges. */
export function intersection(a: TimeRange, b: TimeRange): TimeRange {
  return {
    from: a.from === undefined || (b.from !== undefined && b.from > a.from) ? b.from : a.from,
    to: a.to === undefined || (b.to !== undefined && b.to < a.to) ? b.to : a.to,
  };
}

/** Whether an expression is the time of a point. */
export function isTime(expression: Expression): boolean {
  return expression.kind === 'reference' && expression.name.toLowerCase() === 'time';
}

function mentionsTime(expression: Expression): boolean {
  if (expression.kind !== 'binary') return isTime(expression);
  return mentionsTime(expression.right) || mentionsTime(expression.left);
}

/** The condition without its times, for statements about tags; undefined if nothing is left. */
export function withoutTimes(expression: Expression): Expression | undefined {
  if (expression.kind !== 'binary') return expression;
  const { operator, left, right } = expression;
  if (operator !== 'and' && operator !== 'or')
    return isTime(left) || isTime(right) ? undefined : expression;
  const [a, b] = [withoutTimes(left), withoutTimes(right)];
  return a === undefined || b === undefined ? (a ?? b) : { ...expression, left: a, right: b };
}

const MIRRORED: Readonly<Record<string, string>> = { '<': '>', '<=': '>=', '>': '<', '>=': '<=' };

/** The times that meet a comparison; undefined if it is not about `time`. Throws InfluxQueryError. */
export function rangeOfComparison(
  { operator, left, right }: Binary,
  clock: Clock,
): TimeRange | undefined {
  if (!isTime(left) && !isTime(right)) return undefined;
  const time = nanosecondsOf(isTime(left) ? right : left, clock);
  switch (isTime(left) ? operator : (MIRRORED[operator] ?? operator)) {
    case '>':
      return { from: time + 1n, to: undefined };
    case '>=':
      return { from: time, to: undefined };
    case '<':
      return { from: undefined, to: time - 1n };
    case '<=':
      return { from: undefined, to: time };
    case '=':
      return { from: time, to: time };
    default:
      throw new InfluxQueryError(`invalid operator ${operator} for time`);
  }
}

/** `now()`, in nanoseconds. */
export function nowOf({ nowMs }: Clock): bigint {
  return BigInt(Math.floor(nowMs)) * MILLISECOND;
}

/** Division that rounds towards the past. */
export function floorDivided(value: bigint, by: bigint): bigint {
  const quotient = value / by;
  return value % by < 0n ? quotient - 1n : quotient;
}

/** The value of a time expression, in which numbers are nanoseconds. */
function nanosecondsOf(expression: Expression, clock: Clock): bigint {
  switch (expression.kind) {
    case 'number':
      // 19 digits are more than a double holds.
      if (/^-?\d+(\.\d*)?$/u.test(expression.text))
        return BigInt(expression.text.split('.', 1)[0]!);
      return BigInt(Math.trunc(expression.value));
    case 'duration':
      return expression.nanoseconds;
    case 'string':
      return timeOfText(expression.text, clock);
    case 'call':
      if (expression.name === 'now') return nowOf(clock);
      break;
    case 'binary': {
      const left = nanosecondsOf(expression.left, clock);
      const right = nanosecondsOf(expression.right, clock);
      if (expression.operator === '+') return left + right;
      if (expression.operator === '-') return left - right;
      if (expression.operator === '*') return left * right;
      if (expression.operator === '/' && right !== 0n) return left / right;
      break;
    }
    default:
  }
  throw new InfluxQueryError(
    'invalid time: expected a number, a time in quotes or now() and durations',
  );
}

function timeOfText(text: string, { zone }: Clock): bigint {
  const hasOffset = /Z$|[+-]\d\d:\d\d$/u.test(text);
  const iso = hasOffset ? text : `${text.replace(' ', 'T')}${text.includes(':') ? 'Z' : ''}`;
  const ms = Date.parse(iso.replace(/\.\d+/u, ''));
  // Date.parse takes February 30 for a day in March.
  const date = /^\d{4}-\d\d-\d\d/u.exec(text)?.[0];
  if (Number.isNaN(ms) || (date !== undefined && new Date(date).toJSON()?.slice(0, 10) !== date))
    throw new InfluxQueryError(`invalid time "${text}"`);
  const fraction = /\.(\d{1,9})/u.exec(text)?.[1] ?? '';
  const utc = hasOffset || zone === undefined ? ms : localToUtcMs(zone, ms);
  return BigInt(utc) * MILLISECOND + BigInt(fraction.padEnd(9, '0'));
}
