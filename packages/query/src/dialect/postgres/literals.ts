/** The constants that literals stand for. */
import { SqlType } from '@tdnode/common';
import type { DurationLiteral, Expression, NumberLiteral } from '@tdnode/sql';
import { typeOfNumber, utf8Of } from '../../bind/comparison.ts';
import { foldNumber } from '../../bind/constant.ts';
import type { BindContext } from '../../bind/context.ts';
import { isOpenParameter } from '../../bind/open-parameters.ts';
import type { Expr, Exprs } from '../../logical/expr.ts';
import { literalText } from '../../scalar/literals.ts';
import { integerIn } from '../../scalar/postgres/checked-arithmetic.ts';
import { Interval } from '../../types/interval.ts';
import { addUnits, unitNamed } from '../../scalar/postgres/read-interval.ts';
import { readClock, readTime } from '../../scalar/postgres/read-time.ts';
import { isIntegerText } from '../../scalar/postgres/read-value.ts';
import { BIGINT, DOUBLE, INT, INTERVAL, NUMERIC } from '../../scalar/value-types.ts';
import type { PlanEnvironment } from '../../types/metadata.ts';
import { coerced } from './coercion.ts';
import { PARAMETER_TYPES } from './parameters.ts';

const MAX_TICKS = 2n ** 63n - 1n;

/** A string whose place has yet to give it a type. */
export function untypedConstant(text: string, { exprs }: BindContext): Expr {
  const bytes = utf8Of(text);
  return exprs.constant(bytes, {
    type: SqlType.BINARY,
    bytes: Math.max(1, bytes.length),
    logical: 'unknown',
  });
}

/** The text of such a string; undefined for any other value. */
export function untypedText(value: Expr): string | undefined {
  const isUntyped =
    value.kind === 'constant' && value.logical === 'unknown' && value.value !== null;
  return isUntyped ? literalText(value.value) : undefined;
}

/** Reads a string without a type as the integer or fraction that it spells. Other values stay. */
export function asAnyNumber(value: Expr, context: BindContext): Expr {
  if (value.logical !== 'unknown') return value;
  if (isOpenParameter(value)) return coerced(value, DOUBLE, context);
  const text = untypedText(value) ?? '';
  return (
    (isIntegerText(text) ? integerConstant(BigInt(text), context.exprs) : undefined) ??
    coerced(value, DOUBLE, context)
  );
}

/** An `int4` or `int8` if it fits, and otherwise a numeric. A parameter keeps the type that it was sent in. */
export function numberConstant(literal: NumberLiteral, sign: '' | '-', context: BindContext): Expr {
  const { form, text, sentAs } = literal;
  const sent = sentAs && PARAMETER_TYPES[sentAs];
  // A numeric is an integer only where a double would round it.
  const isInteger = form !== 'float' && (sent !== NUMERIC || !Number.isSafeInteger(Number(text)));
  if (isInteger) {
    const size = foldNumber(literal)!.value;
    const value = sign === '-' && size !== 0 ? -size : size;
    const narrow = sent === undefined || sent === NUMERIC ? INT : sent;
    if (integerIn(narrow.type, value) !== undefined) return context.exprs.constant(value, narrow);
    const wide = integerConstant(value, context.exprs);
    if (wide !== undefined) return wide;
  }
  // A numeric has no negative zero.
  const signed = Number(text) === 0 ? text : sign + text;
  return coerced(
    untypedConstant(signed, context),
    isInteger ? NUMERIC : (sent ?? NUMERIC),
    context,
  );
}

/**
 * The ticks of a string that an instant is compared with; undefined if it is no plain time. It may
 * lie beyond the range of nanoseconds, as the year 9999 and `infinity` do.
 */
export function comparedTicks(
  text: string,
  { precision, timeZone }: PlanEnvironment,
): number | bigint | undefined {
  if (text === 'infinity' || text === '-infinity')
    return text === 'infinity' ? MAX_TICKS : -MAX_TICKS;
  const ticks = readTime(text, 'timestamptz', { precision, zone: timeZone });
  if (typeof ticks !== 'bigint') return ticks;
  return ticks > MAX_TICKS ? MAX_TICKS : ticks < -MAX_TICKS ? -MAX_TICKS : ticks;
}

/**
 * What reading a written time has cut off, as a fraction of a tick. Only an inequality counts it, so
 * that `=` finds the row that was inserted with that time.
 */
export function lostFraction(op: string, time: Expression, { precision }: PlanEnvironment): number {
  const isCast =
    time.kind === 'cast' && time.type.startsWith('timestamp') && time.length === undefined;
  const text = isCast ? time.operand : time;
  if (precision !== 'ms' || text.kind !== 'string' || !/^[<>]=?$/.test(op)) return 0;
  const isBetweenTicks = /\.\d{4}/.test(text.value) && (readClock(text.value) ?? 0) % 1000 !== 0;
  return isBetweenTicks ? 0.5 : 0;
}

/** Undefined beyond 64 bits. */
function integerConstant(value: number | bigint, exprs: Exprs): Expr | undefined {
  const type = typeof value === 'bigint' ? typeOfNumber(value) : BIGINT;
  const held = integerIn(type.type, value);
  return held === undefined ? undefined : exprs.constant(held, type);
}

/** Undefined for nanoseconds, which no interval holds. */
export function intervalOfDuration({ amount, unit }: DurationLiteral): Interval | undefined {
  const name = unitNamed(unit);
  return name && addUnits(new Interval(), amount, name);
}

/** Throws TaosError if it is out of range. */
export function intervalConstant(interval: Interval, exprs: Exprs): Expr {
  if (!interval.isInRange) throw interval.overflow()();
  return exprs.constant(interval.pack(), INTERVAL);
}

/** The value of a constant interval; undefined for NULL and any other expression. */
export function knownInterval(value: Expr): Interval | undefined {
  const isKnown = value.kind === 'constant' && value.logical === 'interval' && value.value !== null;
  return isKnown ? new Interval().unpack(value.value as Uint8Array) : undefined;
}
