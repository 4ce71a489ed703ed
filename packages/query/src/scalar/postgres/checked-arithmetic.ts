/** PostgreSQL's operators and casts of numbers, in which an overflow or a division by zero is an error. */
import {
  POWERS_OF_TEN,
  SqlType,
  f64Vector,
  isFloatType,
  isUnsignedType,
  postgresTypeOf,
  sqlTypes,
  type Vector,
} from '@tdnode/common';
import { ColumnBuilder } from '../../column-builder.ts';
import { valueAt } from '../../functions/extreme.ts';
import { asNumbers } from '../../functions/ranges.ts';
import { applyOperator, type ArithmeticOperator } from '../arithmetic.ts';
import { EXACT_OPERATORS } from '../integers.ts';
import { newTarget, numbersOf } from '../numbers.ts';
import type {
  Argument,
  ArgumentType,
  Evaluation,
  Failure,
  ScalarFunction,
} from '../scalar-function.ts';
import { OPERATOR_SHAPES, roundingShape } from '../shape-arithmetic.ts';
import { monotonicIn } from '../trend.ts';
import { divisionByZero, outOfRange } from '../../types/data-errors.ts';
import { INTERNAL } from './internal.ts';
import { roundToEven } from '../../types/round-to-even.ts';

/** Below this, a decimal that is scaled to an integer can be told from its neighbours. */
const MAX_SCALED = 2 ** 51;

/** An integer as a vector holds it; undefined if it is out of the type's range. */
export function integerIn(type: SqlType, value: number | bigint): number | bigint | undefined {
  const [min, max] = sqlTypes[type].range!;
  if (!(value >= min && value <= max)) return undefined;
  return Number.isSafeInteger(Number(value)) ? Number(value) : BigInt(value);
}

function overflow(value: string | number | bigint, type: SqlType): Failure {
  return () => outOfRange(value, postgresTypeOf(type).sqlName);
}

/** Rounds numbers to the evaluation's integer type. */
function toIntegers(vector: Vector, { from, to, type, fail }: Evaluation): Vector {
  const most = Math.min(Number(sqlTypes[type].range![1]), Number.MAX_SAFE_INTEGER);
  const least = isUnsignedType(type) ? 0 : -most;
  if (vector.kind === 'f64' && areIntegers(vector.data.subarray(from, to), least, most))
    return vector;
  const builder = new ColumnBuilder(to, type);
  builder.appendValue(null, from);
  for (let row = from; row < to; row++) {
    const given = valueAt(vector, row);
    const rounded = typeof given === 'number' ? roundToEven(given) : given;
    if (typeof rounded === 'number' && !(rounded < least || rounded > most)) {
      builder.appendNumber(rounded);
      continue;
    }
    const value = integerIn(type, rounded);
    if (value === undefined) fail(row, overflow(given, type));
    builder.appendValue(value ?? null, 1);
  }
  return builder.finish();
}

/** NULL passes. */
function areIntegers(values: Float64Array, least: number, most: number): boolean {
  for (let i = 0; i < values.length; i++) {
    const value = values[i]!;
    if (value < least || value > most || value > Math.floor(value) || Object.is(value, -0))
      return false;
  }
  return true;
}

/** Rounds numbers to the evaluation's floating-point type, in place. */
function toFloats(data: Float64Array, { from, to, type, fail }: Evaluation): Vector {
  const isSingle = type === SqlType.FLOAT;
  for (let row = from; row < to; row++) {
    const value = isSingle ? Math.fround(data[row]!) : data[row]!;
    if (Math.abs(value) === Infinity) fail(row, overflow(data[row]!, type));
    data[row] = value;
  }
  return { kind: 'f64', data, nullCount: -1 };
}

function failZeroDivisors(
  dividend: Argument,
  divisor: Argument,
  { from, to, fail }: Evaluation,
): void {
  if (Number(divisor.constant ?? 0) !== 0) return;
  const dividends = asNumbers(dividend.vector, from, to);
  const divisors = asNumbers(divisor.vector, from, to);
  for (let row = from; row < to; row++)
    if (divisors[row] === 0 && !Number.isNaN(dividends[row])) fail(row, divisionByZero);
}

/**
 * Computes decimals of so many places again as integers, so that 0.1 + 0.2 is 0.3. Rows with too
 * many digits for that keep their result.
 */
function correctDecimals(
  op: ArithmeticOperator,
  [left, right, result]: readonly [Float64Array, Float64Array, Float64Array],
  places: number,
  { from, to }: Evaluation,
): void {
  const scale = 10 ** places;
  const isQuotient = op === '/';
  for (let row = from; row < to; row++) {
    const x = Math.round(left[row]! * scale);
    const y = Math.round(right[row]! * scale);
    const scaled = result[row]! * scale;
    const fits =
      Math.abs(x) < MAX_SCALED && Math.abs(y) < MAX_SCALED && Math.abs(scaled) < MAX_SCALED;
    if (!fits) continue;
    if (isQuotient) result[row] = x / y + 0;
    else result[row] = (op === '%' ? x % y : Math.round(scaled)) / scale + 0;
  }
}

/** A third argument gives the decimal places of numerics. */
function operator(op: ArithmeticOperator, trend: ScalarFunction['trend']): ScalarFunction {
  const divides = op === '/' || op === '%';
  // Only numbers near the end of a floating-point type overflow it, and plans disregard that.
  const neverFails = (args: readonly ArgumentType[]): boolean =>
    divides ? Number(args[1]!.value) > 0 : args.some(({ type }) => isFloatType(type));
  return {
    ...INTERNAL,
    name: `pg ${op}`,
    arity: [2, 3],
    trend,
    overTime: OPERATOR_SHAPES[op],
    neverFails,
    isVectorized: op !== '%',
    evaluate(args, evaluation) {
      const [a, b, places] = args as readonly [Argument, Argument, Argument?];
      const { from, to, type } = evaluation;
      if (divides) failZeroDivisors(a, b, evaluation);
      if (!isFloatType(type)) {
        const exact = EXACT_OPERATORS[op].evaluate(args, evaluation);
        return sqlTypes[type].width === 8 ? exact : toIntegers(exact, evaluation);
      }
      const target = newTarget(evaluation);
      const left = numbersOf(a, evaluation);
      const right = numbersOf(b, evaluation);
      const isFinal = type === SqlType.DOUBLE && places === undefined;
      if (isFinal && !applyOperator(op, left, right, target, Number.MAX_VALUE))
        return f64Vector(target.out);
      applyOperator(op, left, right, target, Infinity);
      if (places !== undefined) {
        const operands = [asNumbers(a.vector, from, to), asNumbers(b.vector, from, to)] as const;
        correctDecimals(op, [...operands, target.out], Number(places.constant), evaluation);
      }
      return toFloats(target.out, evaluation);
    },
  };
}

/** A cast that may not hold every value. */
const narrow: ScalarFunction = {
  ...INTERNAL,
  name: 'pg narrow',
  arity: [1, 1],
  trend: 'monotonic',
  overTime: roundingShape,
  evaluate([value], evaluation) {
    const { from, to, type } = evaluation;
    if (!isFloatType(type)) return toIntegers(value!.vector, evaluation);
    return toFloats(asNumbers(value!.vector, from, to).slice(0, to), evaluation);
  },
};

/** A cast to a type that holds the values in the same way. */
const relabel: ScalarFunction = {
  ...INTERNAL,
  name: 'pg as',
  arity: [1, 1],
  trend: 'monotonic',
  overTime: ({ args: [value] }) => value,
  neverFails: true,
  evaluate: ([value]) => value!.vector,
};

/** The cast of a floating-point number to numeric, which keeps only the digits that are certain. */
const toDecimal: ScalarFunction = {
  ...INTERNAL,
  name: 'pg decimal',
  arity: [1, 1],
  trend: 'monotonic',
  neverFails: true,
  evaluate([value], { from, to }) {
    const digits = value!.type === SqlType.FLOAT ? 6 : 15;
    const numbers = asNumbers(value!.vector, from, to);
    const data = new Float64Array(to);
    for (let row = from; row < to; row++) data[row] = withDigits(numbers[row]!, digits);
    return { kind: 'f64', data, nullCount: -1 };
  },
};

/** The decimal exponent of a positive number. Counting a few digits is faster than a logarithm. */
function exponentOf(size: number): number {
  if (size < 1 || size > Number.MAX_SAFE_INTEGER) return Math.floor(Math.log10(size));
  let exponent = 0;
  for (let power = 10; power <= size; power *= 10) exponent++;
  return exponent;
}

function withDigits(value: number, digits: number): number {
  if (value === 0 || value !== value) return value + 0;
  const scale = POWERS_OF_TEN[digits - 1 - exponentOf(Math.abs(value))] ?? NaN;
  const scaled = value * scale;
  const rounded = roundToEven(scaled);
  // The product of a double may have been rounded to a half. That of a FLOAT is exact.
  const isCertain = Math.abs(rounded - scaled) < (Math.fround(value) === value ? 1 : 0.5);
  return isCertain ? rounded / scale : Number(value.toPrecision(digits));
}

export const checkedArithmetic: readonly ScalarFunction[] = [
  operator('+', 'monotonic'),
  operator('-', 'monotonic'),
  operator('*', 'monotonic'),
  operator('/', monotonicIn(0)),
  operator('%', 'repeating'),
  narrow,
  relabel,
  toDecimal,
];
