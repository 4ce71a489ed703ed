/** PostgreSQL's operators on dates, times and intervals. */
import { ticksPerSecond } from '@tdnode/common';
import type { BindContext } from '../../bind/context.ts';
import { inStorageType } from '../../bind/storage-types.ts';
import type { Expr } from '../../logical/expr.ts';
import type { ArithmeticOperator } from '../../scalar/arithmetic.ts';
import { readInterval } from '../../scalar/postgres/read-interval.ts';
import { isIntegerText } from '../../scalar/postgres/read-value.ts';
import type { ValueType } from '../../scalar/scalar-function.ts';
import {
  BIGINT,
  DATE,
  DOUBLE,
  INT,
  INTERVAL,
  LOCAL_TIMESTAMP,
  TIME,
  TIMESTAMP,
  typeOf,
} from '../../scalar/value-types.ts';
import { SECONDS_PER_DAY } from '../../types/interval.ts';
import { coerced } from './coercion.ts';
import { knownInterval, untypedText } from './literals.ts';
import {
  categoryOf,
  isOpen,
  isWhole,
  mayBeTicks,
  noOperator,
  widestType,
  type Category,
} from './type-rules.ts';

/** The order into which the operands of `+` and `*` are put. */
const OPERAND_ORDER: readonly Category[] = ['datetime', 'time', 'interval', 'number'];
/** A shift by up to a century, in microseconds, stays within the ticks that a double holds exactly. */
const MAX_PLAIN_SHIFT = 36_525 * SECONDS_PER_DAY * 1e6;

/** `a op b`, where one is not a number. Throws TaosError. */
export function timeArithmetic(
  op: ArithmeticOperator,
  a: Expr,
  b: Expr,
  context: BindContext,
): Expr {
  const rank = (value: Expr): number => OPERAND_ORDER.indexOf(categoryOf(value));
  if ([a, b].some((value) => !isOpen(value) && rank(value) < 0)) throw noOperator(op, a, b);
  const left = isOpen(a) ? coerced(a, typeBeside(a, op, b), context) : a;
  const right = isOpen(b) ? coerced(b, typeBeside(b, op, a), context) : b;
  const isExchanged = (op === '+' || op === '*') && rank(left) > rank(right);
  const result = isExchanged
    ? applied(op, right, left, context)
    : applied(op, left, right, context);
  if (result === undefined) throw noOperator(op, a, b);
  return result;
}

export function negatedInterval(interval: Expr, { exprs }: BindContext): Expr {
  return exprs.call('pg interval *', [interval, exprs.constant(-1, INT)], INTERVAL);
}

/** The zone in which the calendar of a time is read. */
export function zoneOf({ logical }: ValueType, { environment }: BindContext): string {
  return logical === undefined ? environment.timeZone.name : 'UTC';
}

/** The type of a literal. Where PostgreSQL would fail to read it, its text decides. */
function typeBeside(literal: Expr, op: ArithmeticOperator, other: Expr): ValueType {
  if (op !== '+' && op !== '-') return DOUBLE;
  const text = untypedText(literal);
  const isInterval = text !== undefined && readInterval(text) !== undefined;
  if (other.logical === 'interval') return text === undefined || isInterval ? INTERVAL : TIMESTAMP;
  if (other.logical === 'time') return op === '+' ? INTERVAL : TIME;
  // Eight digits are a date.
  const isCount = text !== undefined && isIntegerText(text) && text.length < 8;
  if (other.logical === 'date' && (isCount || (op === '+' && text === undefined))) return INT;
  return op === '+' || (isInterval && !isIntegerText(text)) ? INTERVAL : other;
}

function applied(op: ArithmeticOperator, a: Expr, b: Expr, context: BindContext): Expr | undefined {
  const { exprs } = context;
  const signed = (): Expr => {
    const interval = coerced(b, INTERVAL, context);
    return op === '-' ? negatedInterval(interval, context) : interval;
  };
  switch (`${categoryOf(a)} ${op === '+' || op === '-' ? '±' : op} ${categoryOf(b)}`) {
    case 'datetime ± interval':
    case 'datetime ± time':
      return shifted(a, signed(), context);
    case 'datetime ± number':
      // Beside a timestamp, a number counts ticks, as in TDnode's other dialects.
      if (a.logical !== 'date') return exprs.call(op, [a, b], typeOf(a));
      return isWhole(b)
        ? plusDays(a, op === '-' ? exprs.call('integer negative', [b]) : b, context)
        : undefined;
    case 'datetime ± datetime':
      return op === '-' ? difference(a, b, context) : undefined;
    case 'time ± time':
      return op === '-'
        ? applied(op, coerced(a, INTERVAL, context), coerced(b, INTERVAL, context), context)
        : undefined;
    case 'time ± interval':
      return coerced(
        exprs.call('pg interval +', [coerced(a, INTERVAL, context), signed()], INTERVAL),
        TIME,
        context,
      );
    case 'interval ± interval':
      return exprs.call('pg interval +', [a, signed()], INTERVAL);
    case 'interval * number':
    case 'interval / number':
      return exprs.call(`pg interval ${op}`, [a, b], INTERVAL);
    // TDnode's own, as in `(a - b) / 1s`.
    case 'interval / interval':
    case 'number / interval':
      if (a.logical !== 'interval' && !mayBeTicks(a)) return undefined;
      return exprs.call('pg /', [inStorageType(a, context), inStorageType(b, context)], DOUBLE);
    default:
      return undefined;
  }
}

function shifted(time: Expr, interval: Expr, context: BindContext, type = shiftedType(time)): Expr {
  const zone = zoneOf(time, context);
  const known = knownInterval(interval);
  // Time ranges and joins see through a plain sum.
  const isPlain =
    time.kind !== 'constant' &&
    known?.months === 0 &&
    (known.days === 0 || zone === 'UTC') &&
    Math.abs(known.length) <= MAX_PLAIN_SHIFT;
  return isPlain
    ? context.exprs.call('+', [time, inStorageType(interval, context)], type)
    : context.exprs.call('pg shift', [time, interval], type, zone);
}

function shiftedType(time: Expr): ValueType {
  return time.logical === 'date' ? LOCAL_TIMESTAMP : typeOf(time);
}

function plusDays(date: Expr, days: Expr, context: BindContext): Expr {
  const zero = context.exprs.constant(0, INT);
  return shifted(
    date,
    context.exprs.call('pg interval', [zero, days, zero], INTERVAL),
    context,
    DATE,
  );
}

function difference(a: Expr, b: Expr, context: BindContext): Expr {
  const { exprs } = context;
  const type = widestType([a, b])!;
  const times = [coerced(a, type, context), coerced(b, type, context)];
  if (type !== DATE) return exprs.call('pg difference', times, INTERVAL);
  const day = exprs.constant(SECONDS_PER_DAY * ticksPerSecond(exprs.precision), BIGINT);
  return exprs.call('pg /', [exprs.call('-', times), day], INT);
}
