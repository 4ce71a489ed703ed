/**
 * Mathematical functions. An undefined result (the square root of -1, the logarithm of 0) is NULL.
 */
import { SqlType, invalidOperation, isFloatType, sqlTypes, typeName } from '@tdnode/common';
import type { TaosError, Vector } from '@tdnode/common';
import { Operation } from '@tdnode/kernels';
import { valueOf } from '../functions/cells.ts';
import { asNumbers } from '../functions/ranges.ts';
import { isIntegral } from '../functions/types.ts';
import { ColumnBuilder } from '../column-builder.ts';
import { integerRemainder } from './integers.ts';
import { finiteResults, numbersOf } from './numbers.ts';
import type { Argument, Evaluation, ScalarFunction, ValueType } from './scalar-function.ts';
import { floorShape, roundingShape, truncationShape } from './shape-arithmetic.ts';
import { DOUBLE, isNumber, typeOf } from './value-types.ts';
import { monotonicIn } from './trend.ts';

/** Defines a function of one number that returns a DOUBLE. */
function unaryFunction(
  name: string,
  description: string,
  apply: (x: number) => number,
): ScalarFunction {
  return {
    name,
    doc: { usage: `${name}(x)`, description, example: `select ${name}(f / 20) from t1 limit 2` },
    arity: [1, 1],
    roles: ['value'],
    strictIn: 'all',
    trend: 'none',
    neverFails: true,
    result: ([x]) => (isNumber(x!) ? DOUBLE : undefined),
    evaluate: ([x], evaluation) => mapNumbers(x!.vector, evaluation, apply),
  };
}

function mapNumbers(
  vector: Vector,
  { from, to, temporaries }: Evaluation,
  apply: (x: number) => number,
): Vector {
  const numbers = asNumbers(vector, from, to);
  const data = temporaries.take(to);
  for (let i = from; i < to; i++) {
    const value = apply(numbers[i]!);
    data[i] = value - value === 0 ? value : NaN;
  }
  return { kind: 'f64', data, nullCount: -1 };
}

function mapPairs(
  [x, y]: readonly Argument[],
  { from, to, temporaries }: Evaluation,
  apply: (x: number, y: number) => number,
): Vector {
  const left = asNumbers(x!.vector, from, to);
  const right = asNumbers(y!.vector, from, to);
  const data = temporaries.take(to);
  for (let i = from; i < to; i++) {
    const value = apply(left[i]!, right[i]!);
    data[i] = value - value === 0 ? value : NaN;
  }
  return { kind: 'f64', data, nullCount: -1 };
}

const sameType = ([x]: readonly ValueType[]): ValueType | undefined =>
  isNumber(x!) ? typeOf(x!) : undefined;

/** Whether negating the type's least value overflows it, as -128 does for TINYINT. */
function hasUnmatchedLeast(type: SqlType): boolean {
  const { family, width } = sqlTypes[type];
  return family === 'signed' && width < 8;
}

function failLeast(values: Float64Array, type: SqlType, { from, to, fail }: Evaluation): void {
  const least = Number(sqlTypes[type].range![0]);
  const overflow = (): TaosError =>
    invalidOperation(
      'integer out of range',
      `abs(${least}) overflows ${typeName(type)}: use abs(cast(... as bigint))`,
    );
  for (let row = from; row < to; row++) if (values[row] === least) fail(row, overflow);
}

const abs: ScalarFunction = {
  name: 'abs',
  doc: {
    usage: 'abs(x)',
    description:
      'Absolute value, in the input type. That of -128 overflows a TINYINT, and is an error.',
    example: 'select a, abs(a - 3) from t1',
  },
  arity: [1, 1],
  roles: ['value'],
  strictIn: 'all',
  trend: 'none',
  neverFails: ([x]) => !hasUnmatchedLeast(x!.type),
  isVectorized: true,
  result: sameType,
  evaluate([x], evaluation) {
    const { from, to } = evaluation;
    const { vector, type } = x!;
    if (vector.kind === 'f64' && hasUnmatchedLeast(type)) failLeast(vector.data, type, evaluation);
    if (vector.kind !== 'i64')
      return finiteResults(Operation.ABS, numbersOf(x!, evaluation), 0, evaluation);
    if (vector.unsigned) return vector;
    // NULL is the smallest 64-bit integer, whose negation wraps to itself, so it stays NULL.
    const data = new BigInt64Array(to);
    for (let i = from; i < to; i++)
      data[i] = vector.data[i]! < 0n ? -vector.data[i]! : vector.data[i]!;
    return { ...vector, data };
  },
};

/** Defines a rounding function. Integers pass through unchanged. */
function roundingFunction(name: string, description: string, operation: Operation): ScalarFunction {
  return {
    name,
    doc: { usage: `${name}(x)`, description, example: `select f, ${name}(f) from t1 limit 2` },
    arity: [1, 1],
    roles: ['value'],
    strictIn: 'all',
    trend: 'monotonic',
    neverFails: true,
    isVectorized: true,
    result: sameType,
    evaluate: ([x], evaluation) =>
      isFloatType(x!.type)
        ? finiteResults(operation, numbersOf(x!, evaluation), 0, evaluation)
        : x!.vector,
  };
}

/** Rounds halves away from 0. */
function roundHalf(x: number): number {
  const integer = Math.trunc(x);
  return Math.abs(x - integer) >= 0.5 ? integer + Math.sign(x) : integer;
}

/** 10²⁰ is more than twice any 64-bit integer. */
const MAX_INTEGER_DIGITS = 20;

/** Rounds or truncates to tens, hundreds and so on. `places` is negative. */
export function roundToTens(value: bigint, places: number, truncates = false): bigint {
  const unit = 10n ** BigInt(Math.min(MAX_INTEGER_DIGITS, -Math.trunc(places)));
  const half = truncates ? 0n : (value < 0 ? -unit : unit) / 2n;
  return ((value + half) / unit) * unit;
}

/** A result that the type cannot hold is NULL. */
function roundIntegers(
  x: Argument,
  digits: Argument,
  { from, to, type }: Evaluation,
  truncates = false,
): Vector {
  const places = asNumbers(digits.vector, from, to);
  const [min, max] = sqlTypes[type].range!;
  const builder = new ColumnBuilder(to, type);
  builder.appendValue(null, from);
  for (let i = from; i < to; i++) {
    const value = valueOf(x.vector, i) as number | bigint | null;
    if (value === null || Number.isNaN(places[i])) builder.appendValue(null, 1);
    else if (places[i]! > -1) builder.appendValue(value, 1);
    else {
      const rounded = roundToTens(BigInt(value), places[i]!, truncates);
      const exact =
        typeof value === 'number' && Number.isSafeInteger(Number(rounded))
          ? Number(rounded)
          : rounded;
      builder.appendValue(rounded < min || rounded > max ? null : exact, 1);
    }
  }
  return builder.finish();
}

const round: ScalarFunction = {
  name: 'round',
  doc: {
    usage: 'round(x), round(x, digits)',
    description:
      'Rounds to an integer or to the given decimal places; halves round away from 0. Negative digits round to tens, hundreds and so on; an integer that outgrows its type becomes NULL.',
    example: 'select round(f), round(f / 3, 2) from t1 limit 2',
  },
  arity: [1, 2],
  roles: ['value'],
  strictIn: 'all',
  trend: monotonicIn(0),
  overTime: roundingShape,
  neverFails: true,
  result: (args) => (args.every(isNumber) ? typeOf(args[0]!) : undefined),
  evaluate(args, evaluation) {
    const [x, digits] = args;
    const { type } = evaluation;
    if (!isFloatType(type))
      return digits === undefined ? x!.vector : roundIntegers(x!, digits, evaluation);
    if (digits === undefined) return mapNumbers(x!.vector, evaluation, roundHalf);
    return mapPairs(args, evaluation, (value, places) => {
      if (places !== places) return NaN;
      const scale = 10 ** Math.trunc(places);
      const moved = roundHalf(value * scale) / scale;
      if (moved - moved !== 0) return value;
      return type === SqlType.FLOAT ? Math.fround(moved) : moved;
    });
  },
};

const log: ScalarFunction = {
  name: 'log',
  doc: {
    usage: 'log(x), log(x, base)',
    description: 'Natural logarithm, or logarithm to the given base.',
    example: 'select log(f), log(8, 2) from t1 limit 1',
  },
  arity: [1, 2],
  roles: ['value'],
  strictIn: 'all',
  trend: 'none',
  neverFails: true,
  result: (args) => (args.every(isNumber) ? DOUBLE : undefined),
  evaluate(args, evaluation) {
    if (args.length === 1) return mapNumbers(args[0]!.vector, evaluation, Math.log);
    return mapPairs(args, evaluation, logarithm);
  },
};

/** Bases 2 and 10 use their own functions, which are exact for powers of the base. */
export function logarithm(x: number, base: number): number {
  if (base === 2) return Math.log2(x);
  return base === 10 ? Math.log10(x) : Math.log(x) / Math.log(base);
}

const pow: ScalarFunction = {
  name: 'pow',
  aliases: ['power'],
  doc: {
    usage: 'pow(x, y)',
    description: 'x to the power of y.',
    example: 'select pow(f, 2) from t1 limit 2',
  },
  arity: [2, 2],
  roles: ['value'],
  // Anything to the power of 0 is 1, even NULL.
  strictIn: 'none',
  trend: 'none',
  neverFails: true,
  result: (args) => (args.every(isNumber) ? DOUBLE : undefined),
  evaluate: (args, evaluation) => mapPairs(args, evaluation, (x, y) => x ** y),
};

const atan2: ScalarFunction = {
  name: 'atan2',
  doc: {
    usage: 'atan2(y, x)',
    description: 'Angle of the point (x, y), from -π to π.',
    example: 'select degrees(atan2(1, -1)) from t1 limit 1',
  },
  arity: [2, 2],
  roles: ['value'],
  strictIn: 'all',
  trend: 'none',
  neverFails: true,
  result: (args) => (args.every(isNumber) ? DOUBLE : undefined),
  evaluate: (args, evaluation) => mapPairs(args, evaluation, Math.atan2),
};

const div0: ScalarFunction = {
  name: 'div0',
  doc: {
    usage: 'div0(x, y)',
    description: 'x / y, and 0 if y is 0.',
    example: 'select a, div0(f, a - 1) from t1 limit 2',
  },
  arity: [2, 2],
  roles: ['value'],
  strictIn: 'all',
  trend: 'none',
  neverFails: true,
  result: (args) => (args.every(isNumber) ? DOUBLE : undefined),
  evaluate: (args, evaluation) =>
    mapPairs(args, evaluation, (x, y) => (y === 0 && x === x ? 0 : x / y)),
};

const pi: ScalarFunction = {
  name: 'pi',
  doc: { usage: 'pi()', description: 'The number π.', example: 'select f * pi() from t1 limit 1' },
  arity: [0, 0],
  roles: ['value'],
  strictIn: 'none',
  trend: 'none',
  neverFails: true,
  result: () => DOUBLE,
  evaluate: (_, { to }) => ({
    kind: 'f64',
    data: new Float64Array(to).fill(Math.PI),
    nullCount: 0,
  }),
};

const mod: ScalarFunction = {
  name: 'mod',
  doc: {
    usage: 'mod(x, y)',
    description:
      'Remainder of x / y with the sign of x, as DOUBLE; NULL if y is 0. Integers are divided exactly.',
    example: 'select a, mod(a, 3) from t1',
  },
  arity: [2, 2],
  roles: ['value'],
  strictIn: 'all',
  trend: 'repeating',
  neverFails: true,
  result: (args) => (args.every(isNumber) ? DOUBLE : undefined),
  evaluate(args, evaluation) {
    if (!args.every(({ type }) => isIntegral(type)))
      return mapPairs(args, evaluation, (x, y) => (x % y) + 0);
    const data = asNumbers(integerRemainder(args, evaluation), evaluation.from, evaluation.to);
    return { kind: 'f64', data, nullCount: -1 };
  },
};

const sign: ScalarFunction = {
  name: 'sign',
  doc: {
    usage: 'sign(x)',
    description: '-1, 0 or 1, in the input type.',
    example: 'select a, sign(a - 2) from t1',
  },
  arity: [1, 1],
  roles: ['value'],
  strictIn: 'all',
  trend: 'none',
  neverFails: true,
  result: sameType,
  evaluate: ([x], evaluation) => mapNumbers(x!.vector, evaluation, (value) => Math.sign(value) + 0),
};

/** Parsed, because `10 ** n` is not always the nearest double. */
export const POWERS_OF_TEN = Float64Array.from({ length: 309 }, (_, n) => Number(`1e${n}`));

/**
 * Truncates the decimal form of a number: 0.29 keeps both digits, although its double is slightly
 * less.
 */
function truncateDecimals(x: number, places: number, isFloat: boolean): number {
  if (places !== places) return NaN;
  const scale = POWERS_OF_TEN[Math.min(308, Math.abs(Math.trunc(places)))]!;
  const size = Math.abs(x);
  const nearest = Math.round(places < 0 ? size / scale : size * scale);
  if (nearest > Number.MAX_SAFE_INTEGER) return x;
  let cut = places < 0 ? nearest * scale : nearest / scale;
  if ((isFloat ? Math.fround(cut) : cut) > size)
    cut = places < 0 ? (nearest - 1) * scale : (nearest - 1) / scale;
  return Math.sign(x) * (isFloat ? Math.fround(cut) : cut) + 0;
}

const truncate: ScalarFunction = {
  name: 'truncate',
  aliases: ['trunc'],
  doc: {
    usage: 'truncate(x), truncate(x, digits)',
    description:
      'Rounds towards 0, to an integer or to the given decimal places, in the input type. Negative digits cut to tens, hundreds and so on.',
    example: 'select truncate(f), truncate(f / 7, 2) from t1 limit 2',
  },
  arity: [1, 2],
  roles: ['value'],
  strictIn: 'all',
  trend: 'none',
  overTime: truncationShape,
  neverFails: true,
  result: (args) => (args.every(isNumber) ? typeOf(args[0]!) : undefined),
  evaluate(args, evaluation) {
    const [x, digits] = args;
    const { type } = evaluation;
    if (!isFloatType(type))
      return digits === undefined ? x!.vector : roundIntegers(x!, digits, evaluation, true);
    if (digits === undefined)
      return mapNumbers(x!.vector, evaluation, (value) => Math.trunc(value) + 0);
    const isFloat = type === SqlType.FLOAT;
    return mapPairs(args, evaluation, (value, places) => truncateDecimals(value, places, isFloat));
  },
};

export const mathematics: readonly ScalarFunction[] = [
  abs,
  unaryFunction('acos', 'Arc cosine, in radians.', Math.acos),
  unaryFunction('asin', 'Arc sine, in radians.', Math.asin),
  unaryFunction('atan', 'Arc tangent, in radians.', Math.atan),
  atan2,
  {
    ...roundingFunction('ceil', 'Rounds up, in the input type.', Operation.CEIL),
    aliases: ['ceiling'],
  },
  unaryFunction('cos', 'Cosine of x radians.', Math.cos),
  unaryFunction('degrees', 'Converts radians to degrees.', (x) => x * (180 / Math.PI)),
  div0,
  unaryFunction('exp', 'e to the power of x.', Math.exp),
  {
    ...roundingFunction('floor', 'Rounds down, in the input type.', Operation.FLOOR),
    overTime: floorShape,
  },
  unaryFunction('ln', 'Natural logarithm.', Math.log),
  log,
  unaryFunction('log10', 'Logarithm to base 10.', Math.log10),
  unaryFunction('log2', 'Logarithm to base 2.', Math.log2),
  mod,
  pi,
  pow,
  unaryFunction('radians', 'Converts degrees to radians.', (x) => x * (Math.PI / 180)),
  round,
  sign,
  unaryFunction('sin', 'Sine of x radians.', Math.sin),
  unaryFunction('sqrt', 'Square root.', Math.sqrt),
  unaryFunction('tan', 'Tangent of x radians.', Math.tan),
  truncate,
];
