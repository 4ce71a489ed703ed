/** The conversions that dialects make without a cast. In dialect 2 each of these returns its input. */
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
} from '../scalar/value-types.ts';
import type { BindContext } from './context.ts';

const TINYINT: ValueType = { type: SqlType.TINYINT, bytes: 1 };

/** A BOOL as 0 or 1, and a string as the number that it starts with, in the type `wanted`. */
export function asNumber(value: Expr, { dialect, exprs }: BindContext, wanted = DOUBLE): Expr {
  if (!dialect.convertsOperands || isNullLiteral(value)) return value;
  if (isBool(value)) return exprs.call('cast', [value], TINYINT);
  return isTextType(value.type) ? exprs.call('lenient cast', [value], wanted) : value;
}

/** A string as a condition: true if it starts with a number other than 0. */
export function asCondition(value: Expr, context: BindContext): Expr {
  return isTextType(value.type) ? asNumber(value, context) : value;
}

/** A value as it is compared with `other`: beside a number, a string is a number. */
export function comparedWith(value: Expr, other: Expr, context: BindContext): Expr {
  if (!isTextType(value.type) || !isNumeric(other.type)) return value;
  // A DOUBLE would not tell a long integer from its neighbours.
  const isLong = other.kind === 'constant' && typeof other.value === 'bigint';
  const wanted = isLong ? { type: other.type, bytes: other.bytes } : DOUBLE;
  return asNumber(
    value,
    context,
    other.type === SqlType.FLOAT ? { type: other.type, bytes: 4 } : wanted,
  );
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
  return context.dialect.typing?.comparable(op, a, b, context) ?? [a, b];
}

/** The values that a clause puts into one column. */
export function unified(values: readonly Expr[], context: BindContext): readonly Expr[] {
  const { typing, isLenient } = context.dialect;
  return typing?.unified(values, context) ?? (isLenient ? asResults(values, context) : values);
}
