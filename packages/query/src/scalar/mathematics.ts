/** Functions of numbers. What has no value (the root of -1, the logarithm of 0) is NULL. */
import { isFloatType, SqlType } from '@tdnode/common';
import type { Vector } from '@tdnode/common';
import { asNumbers } from '../functions/ranges.ts';
import type { Argument, Evaluation, ScalarFunction, ValueType } from './scalar-function.ts';
import { DOUBLE, isNumber } from './value-types.ts';

/** A function of one number that gives a DOUBLE. */
function ofOne(name: string, says: string, apply: (x: number) => number): ScalarFunction {
  return {
    name,
    doc: { usage: `${name}(x)`, says, example: `select ${name}(f / 20) from t1 limit 2` },
    arity: [1, 1],
    result: ([x]) => (isNumber(x!) ? DOUBLE : undefined),
    evaluate: ([x], { from, to }) => mapNumbers(x!.vector, from, to, apply),
  };
}

function mapNumbers(
  vector: Vector,
  from: number,
  to: number,
  apply: (x: number) => number,
): Vector {
  const numbers = asNumbers(vector, from, to);
  const data = new Float64Array(to);
  for (let i = from; i < to; i++) {
    const value = apply(numbers[i]!);
    data[i] = value - value === 0 ? value : NaN;
  }
  return { kind: 'f64', data, nullCount: -1 };
}

function mapPairs(
  [x, y]: readonly Argument[],
  { from, to }: Evaluation,
  apply: (x: number, y: number) => number,
): Vector {
  const left = asNumbers(x!.vector, from, to);
  const right = asNumbers(y!.vector, from, to);
  const data = new Float64Array(to);
  for (let i = from; i < to; i++) {
    const value = apply(left[i]!, right[i]!);
    data[i] = value - value === 0 ? value : NaN;
  }
  return { kind: 'f64', data, nullCount: -1 };
}

const sameType = ([x]: readonly ValueType[]): ValueType | undefined =>
  isNumber(x!) ? x : undefined;

const abs: ScalarFunction = {
  name: 'abs',
  doc: {
    usage: 'abs(x)',
    says: 'Absolute value, in the input type.',
    example: 'select a, abs(a - 3) from t1',
  },
  arity: [1, 1],
  result: sameType,
  evaluate([x], { from, to }) {
    const { vector } = x!;
    if (vector.kind !== 'i64') return mapNumbers(vector, from, to, Math.abs);
    if (vector.unsigned) return vector;
    // The least integer is NULL and stays it: its negative is itself in 64 bits.
    const data = new BigInt64Array(to);
    for (let i = from; i < to; i++)
      data[i] = vector.data[i]! < 0n ? -vector.data[i]! : vector.data[i]!;
    return { ...vector, data };
  },
};

/** A function that makes numbers whole: integers are it already. */
function toWhole(name: string, says: string, apply: (x: number) => number): ScalarFunction {
  return {
    name,
    doc: { usage: `${name}(x)`, says, example: `select f, ${name}(f) from t1 limit 2` },
    arity: [1, 1],
    result: sameType,
    evaluate: ([x], { from, to }) =>
      isFloatType(x!.type) ? mapNumbers(x!.vector, from, to, apply) : x!.vector,
  };
}

/** Halves go away from 0. */
function roundHalf(x: number): number {
  const whole = Math.trunc(x);
  return Math.abs(x - whole) >= 0.5 ? whole + Math.sign(x) : whole;
}

const round: ScalarFunction = {
  name: 'round',
  doc: {
    usage: 'round(x), round(x, digits)',
    says: 'Rounds to an integer or to the given decimal places; halves round away from 0.',
    example: 'select round(f), round(f / 3, 2) from t1 limit 2',
  },
  arity: [1, 2],
  result: (args) => (args.every(isNumber) ? args[0] : undefined),
  evaluate(args, evaluation) {
    const [x, digits] = args;
    const { from, to, type } = evaluation;
    if (!isFloatType(type)) return x!.vector;
    if (digits === undefined) return mapNumbers(x!.vector, from, to, roundHalf);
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
    says: 'Natural logarithm, or logarithm to the given base.',
    example: 'select log(f), log(8, 2) from t1 limit 1',
  },
  arity: [1, 2],
  result: (args) => (args.every(isNumber) ? DOUBLE : undefined),
  evaluate(args, evaluation) {
    const { from, to } = evaluation;
    if (args.length === 1) return mapNumbers(args[0]!.vector, from, to, Math.log);
    return mapPairs(args, evaluation, logarithm);
  },
};

/** Exact where Math is: 2 and 10 have functions of their own. */
function logarithm(x: number, base: number): number {
  if (base === 2) return Math.log2(x);
  return base === 10 ? Math.log10(x) : Math.log(x) / Math.log(base);
}

const pow: ScalarFunction = {
  name: 'pow',
  doc: {
    usage: 'pow(x, y)',
    says: 'x to the power of y.',
    example: 'select pow(f, 2) from t1 limit 2',
  },
  arity: [2, 2],
  result: (args) => (args.every(isNumber) ? DOUBLE : undefined),
  evaluate: (args, evaluation) => mapPairs(args, evaluation, (x, y) => x ** y),
};

export const mathematics: readonly ScalarFunction[] = [
  abs,
  ofOne('acos', 'Arc cosine, in radians.', Math.acos),
  ofOne('asin', 'Arc sine, in radians.', Math.asin),
  ofOne('atan', 'Arc tangent, in radians.', Math.atan),
  toWhole('ceil', 'Rounds up, in the input type.', Math.ceil),
  ofOne('cos', 'Cosine of x radians.', Math.cos),
  toWhole('floor', 'Rounds down, in the input type.', Math.floor),
  log,
  pow,
  round,
  ofOne('sin', 'Sine of x radians.', Math.sin),
  ofOne('sqrt', 'Square root.', Math.sqrt),
  ofOne('tan', 'Tangent of x radians.', Math.tan),
];
