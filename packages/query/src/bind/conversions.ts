/** The conversions that dialects make without a cast. Dialect 2 makes only those of comparisons. */
import { isFloatType, isTextType, SqlType } from '@tdnode/common';
import { isNumeric } from '../functions/types.ts';
import type { Expr } from '../logical/expr.ts';
import { textType } from '../scalar/cast.ts';
import { unifiedType } from '../scalar/conditionals.ts';
import type { ValueType } from '../scalar/scalar-function.ts';
import {
  BIGINT,
  commonType,
  DOUBLE,
  isBool,
  isNullLiteral,
  isText,
  typeOf,
} from '../scalar/value-types.ts';
import type { BindContext } from './context.ts';
import { exactBeside, exactForm } from './exact-integers.ts';

const TINYINT: ValueType = { type: SqlType.TINYINT, bytes: 1 };

/** The comparisons that need an order. */
export const ORDERED: ReadonlySet<string> = new Set(['<', '<=', '>', '>=']);

/** A string as a number of the type `wanted`: NULL if it is none, except in a lenient dialect. */
function textAsNumber(value: Expr, { dialect, exprs }: BindContext, wanted: ValueType): Expr {
  return exprs.call(dialect.isLenient ? 'lenient cast' : 'cast', [value], wanted);
}

/** A BOOL as 0 or 1, and a string as a number of the type `wanted`. */
export function asNumber(value: Expr, context: BindContext, wanted = DOUBLE): Expr {
  const { dialect, exprs } = context;
  if (!dialect.convertsOperands || isNullLiteral(value)) return value;
  if (isBool(value)) return exprs.call('cast', [value], TINYINT);
  return isTextType(value.type) ? textAsNumber(value, context, wanted) : value;
}

/** A string as a condition: true if it is a number other than 0. */
export function asCondition(value: Expr, context: BindContext): Expr {
  return isTextType(value.type) ? asNumber(value, context) : value;
}

/**
 * Whether `op` compares a string with a number as numbers. For equality, dialect 2 compares the
 * string with the number's digits instead.
 */
export function comparesAsNumbers(op: string, { dialect }: BindContext): boolean {
  return dialect.convertsOperands || ORDERED.has(op);
}

/** A value as `op` compares it with `other`. */
export function comparedWith(op: string, value: Expr, other: Expr, context: BindContext): Expr {
  if (!isTextType(value.type)) return exactBeside(value, other);
  if (!isNumeric(other.type) || !comparesAsNumbers(op, context)) return value;
  // A DOUBLE would not tell a long integer from its neighbours.
  const isLong = other.kind === 'constant' && typeof other.value === 'bigint';
  const takesOwnType = isLong || other.type === SqlType.FLOAT;
  return textAsNumber(value, context, takesOwnType ? typeOf(other) : DOUBLE);
}

/** Compares two values, with the conversions of `comparedWith`. */
export function comparisonOf(op: string, a: Expr, b: Expr, context: BindContext): Expr {
  const { exprs, dialect } = context;
  const plain = exprs.call(op, [comparedWith(op, a, b, context), comparedWith(op, b, a, context)]);
  const text = [a, b].find(({ type }) => isTextType(type));
  const wide = [a, b].map(exactForm).find(isWideVariable);
  if (text === undefined || wide === undefined || dialect.isLenient) return plain;
  // As a DOUBLE, a string of more than 15 digits may be rounded, so it is also read as an integer.
  const integer = textAsNumber(text, context, typeOf(wide));
  const double = textAsNumber(text, context, DOUBLE);
  const exact = exprs.call(op, text === a ? [integer, wide] : [wide, integer]);
  // The cast to an integer cuts off fractions.
  const isWhole = exprs.call('=', [double, exprs.call('cast', [integer], DOUBLE)]);
  if (op !== '=') return exprs.when(isWhole, exact, plain);
  // In this form, the comparison can still be the key of a join.
  const isNear = exprs.call('=', [double, exprs.call('cast', [wide], DOUBLE)]);
  return exprs.and([exact, isNear])!;
}

/** Whether it is a 64-bit integer, and no constant. */
function isWideVariable({ kind, type }: Expr): boolean {
  return kind !== 'constant' && (type === SqlType.BIGINT || type === SqlType.UBIGINT);
}

/** The results of a `case`, converted as those of `iif` are if they have no common type. */
export function asResults(
  results: readonly Expr[],
  { dialect, exprs }: BindContext,
): readonly Expr[] {
  if (!dialect.convertsOperands || commonType(results) !== undefined) return results;
  const wanted = unifiedType(results);
  if (wanted === undefined) return results;
  return results.map((one) =>
    isNullLiteral(one) || one.type === wanted.type
      ? one
      : exprs.call('cast', [one], isText(wanted) ? textType(one) : wanted),
  );
}

/** An operand of a bit operator. */
export function asInteger(value: Expr, context: BindContext): Expr {
  if (context.dialect.isLenient && isFloatType(value.type))
    return context.exprs.call('cast', [value], BIGINT);
  return asNumber(value, context, BIGINT);
}

/** A condition of a clause, or an operand of `and` or `or` in it. A lenient dialect tests a number for 0. */
export function asTruth(value: Expr, context: BindContext): Expr {
  const { dialect, exprs } = context;
  if (!dialect.isLenient) return value;
  if (isNumeric(value.type)) return exprs.call('<>', [value, exprs.constant(0, BIGINT)]);
  if (value.kind !== 'call' || (value.name !== 'and' && value.name !== 'or')) return value;
  const operands = value.args.map((operand) => asTruth(operand, context));
  return operands.every((one, i) => one === value.args[i])
    ? value
    : exprs.call(value.name, operands);
}

/** The operands of a comparison that a clause makes, such as `using` or `in (select …)`. */
export function comparable(
  op: string,
  a: Expr,
  b: Expr,
  context: BindContext,
): readonly [Expr, Expr] {
  return (
    context.dialect.typing?.comparable(op, a, b, context) ?? [exactBeside(a, b), exactBeside(b, a)]
  );
}

/** The values that a clause puts into one column. */
export function unified(values: readonly Expr[], context: BindContext): readonly Expr[] {
  const { typing, isLenient } = context.dialect;
  return typing?.unified(values, context) ?? (isLenient ? asResults(values, context) : values);
}
