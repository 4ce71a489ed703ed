/** PostgreSQL's operators on numbers. */
import { SqlType } from '@tdnode/common';
import type { BindContext } from '../../bind/context.ts';
import type { Expr } from '../../logical/expr.ts';
import type { ArithmeticOperator } from '../../scalar/arithmetic.ts';
import type { ValueType } from '../../scalar/scalar-function.ts';
import { BIGINT, DOUBLE, INT, NUMERIC, areUnsigned } from '../../scalar/value-types.ts';
import { coerced } from './coercion.ts';
import { asAnyNumber } from './literals.ts';
import { negatedInterval, timeArithmetic } from './time-operators.ts';
import {
  WHOLE_NUMERIC,
  categoryOf,
  isDecimal,
  isOpen,
  isWhole,
  noOperator,
  widestType,
} from './type-rules.ts';

/** More decimal places leave a double too few digits before the point. */
const MAX_PLACES = 12;

/** `a op b` for numbers, times and intervals. Throws TaosError. */
export function arithmetic(op: ArithmeticOperator, a: Expr, b: Expr, context: BindContext): Expr {
  if (!mayBeNumber(a) || !mayBeNumber(b)) return timeArithmetic(op, a, b, context);
  const { exprs } = context;
  const args = [numberBeside(a, b, context), numberBeside(b, a, context)];
  const type = resultType(op, args);
  if (type === NUMERIC) {
    const [left, right] = args.map(placesOf) as [number, number];
    const places = op === '*' ? left + right : Math.max(left, right);
    if (places <= MAX_PLACES) args.push(exprs.constant(places, INT));
  }
  return exprs.call(`pg ${op}`, args, type);
}

/** `-value`. */
export function negated(value: Expr, context: BindContext): Expr {
  if (value.logical === 'interval') return negatedInterval(value, context);
  if (!mayBeNumber(value)) throw noOperator('-', undefined, value);
  const number = numberBeside(value, value, context);
  const type = number.type === SqlType.UBIGINT ? WHOLE_NUMERIC : widestType([number])!;
  const { exprs } = context;
  // Only a floating-point zero changes its sign.
  return isWhole(number) || isDecimal(number)
    ? arithmetic('-', exprs.constant(0, type), number, context)
    : arithmetic('*', exprs.constant(-1, type), number, context);
}

/** `&`, `|`, `<<` and `>>`. Where PostgreSQL would lose bits in a shift, it is an error. */
export function bitwise(op: string, a: Expr, b: Expr, context: BindContext): Expr {
  const args = [numberBeside(a, b, context), numberBeside(b, a, context)];
  if (!args.every(isWhole)) throw noOperator(op, a, b);
  const { exprs } = context;
  if (args.some(isDecimal)) return exprs.call(op, args);
  const type = widestType(op === '<<' || op === '>>' ? args.slice(0, 1) : args)!;
  return op === '<<'
    ? coerced(exprs.call(op, args, BIGINT), type, context)
    : exprs.call(op, args, type);
}

function mayBeNumber(value: Expr): boolean {
  return isOpen(value) || categoryOf(value) === 'number';
}

/** Gives a literal without a type that of the other operand. */
function numberBeside(value: Expr, other: Expr, context: BindContext): Expr {
  if (!isOpen(value)) return value;
  if (categoryOf(other) === 'number')
    return coerced(value, isDecimal(other) ? NUMERIC : widestType([other])!, context);
  return value.logical === 'unknown' ? asAnyNumber(value, context) : coerced(value, INT, context);
}

function resultType(op: ArithmeticOperator, args: readonly Expr[]): ValueType {
  const type = widestType(args)!;
  if (type.type === SqlType.FLOAT)
    return args.every((arg) => arg.type === type.type) ? type : DOUBLE;
  if (op === '/' && isDecimal(type)) return NUMERIC;
  const mayBeNegative = type.type === SqlType.UBIGINT && (op === '-' || !areUnsigned(args));
  return mayBeNegative ? WHOLE_NUMERIC : type;
}

/** The most decimal places that a numeric has; infinite if its expression does not tell. */
function placesOf(value: Expr): number {
  if (isWhole(value)) return 0;
  if (value.kind === 'field') return Infinity;
  if (value.kind === 'constant') {
    const [digits = '', exponent = '0'] = Number(value.value).toExponential().split('e');
    return Math.max(0, (digits.split('.')[1]?.length ?? 0) - Number(exponent));
  }
  const { name, args } = value;
  // The seconds of a time or an interval.
  if (name === 'date_part' || name === 'pg interval field') return 6;
  const given = /^pg [-+*%]$/.test(name) ? args[2] : undefined;
  return given?.kind === 'constant' ? Number(given.value) : Infinity;
}
