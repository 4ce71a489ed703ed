/** PostgreSQL's mathematical functions. Where TDnode's give NULL for an undefined result, these fail. */
import { ColumnBuilder } from '../../column-builder.ts';
import { valueOf } from '../../functions/cells.ts';
import { asNumbers } from '../../functions/ranges.ts';
import { logarithm, POWERS_OF_TEN, roundToTens } from '../mathematics.ts';
import type { ScalarFunction } from '../scalar-function.ts';
import { truncationShape } from '../shape-arithmetic.ts';
import { monotonicIn } from '../trend.ts';
import { roundToEven } from '../../types/round-to-even.ts';
import { integerIn } from './checked-arithmetic.ts';
import { rangeFailure, strict } from './row-functions.ts';

/** A function of up to four doubles. */
function ofDoubles(name: string, apply: (...values: number[]) => number): ScalarFunction {
  return strict(`pg ${name}`, (args, { from, to, fail }) => {
    const columns = args.map(({ vector }) => asNumbers(vector, from, to));
    const [a, b = a, c = a, d = a] = columns as [Float64Array, ...Float64Array[]];
    const failAt = (row: number): void => {
      const values = columns.map((column) => column[row]).join(', ');
      fail(row, rangeFailure(`${name}(${values}) is undefined or out of range`));
    };
    const data = new Float64Array(to);
    // Each argument of an indirect call is boxed, so the usual forms pass no more than they have.
    if (args.length === 1) for (let i = from; i < to; i++) data[i] = apply(a[i]!);
    else if (args.length === 2) for (let i = from; i < to; i++) data[i] = apply(a[i]!, b[i]!);
    else for (let i = from; i < to; i++) data[i] = apply(a[i]!, b[i]!, c[i]!, d[i]!);
    for (let i = from; i < to; i++) {
      if (a[i] !== a[i] || b[i] !== b[i] || c[i] !== c[i] || d[i] !== d[i]) data[i] = NaN;
      else if (!Number.isFinite(data[i])) failAt(i);
    }
    return { kind: 'f64', data, nullCount: -1 };
  });
}

function ofIntegers(name: string, apply: (a: bigint, b: bigint) => bigint): ScalarFunction {
  return strict(`pg ${name}`, (args, { from, to, type, fail }) => {
    const builder = new ColumnBuilder(to, type);
    builder.appendValue(null, from);
    for (let i = from; i < to; i++) {
      const a = valueOf(args[0]!.vector, i) as number | bigint | null;
      const b = valueOf(args[1]!.vector, i) as number | bigint | null;
      if (a === null || b === null) {
        builder.appendValue(null, 1);
        continue;
      }
      const value = integerIn(type, apply(BigInt(a), BigInt(b)));
      if (value === undefined) fail(i, rangeFailure(`${name}(${a}, ${b}) is out of range`));
      builder.appendValue(value ?? null, 1);
    }
    return builder.finish();
  });
}

function abs(a: bigint): bigint {
  return a < 0n ? -a : a;
}

function gcd(a: bigint, b: bigint): bigint {
  return b === 0n ? abs(a) : gcd(b, a % b);
}

/** The relative error that a few operations leave in a double that stands for a decimal. */
const ROUNDING_ERROR = 2 ** -51;
/** From here on, that error could reach the digit that decides. */
const MAX_TOLERANT = 1e13;

/** Rounds the decimal that a double stands for, with halves away from 0: 1.005 becomes 1.01. */
export function roundDecimal(x: number, places: number): number {
  const scale = POWERS_OF_TEN[Math.abs(places)];
  if (scale === undefined) return places < 0 ? 0 : x;
  const scaled = places < 0 ? Math.abs(x) / scale : Math.abs(x) * scale;
  if (scaled > Number.MAX_SAFE_INTEGER) return x;
  const whole = Math.round(scaled < MAX_TOLERANT ? scaled * (1 + ROUNDING_ERROR) : scaled);
  return Math.sign(x) * (places < 0 ? whole * scale : whole / scale) + 0;
}

/** It is common enough for a loop of its own, in which no number is boxed. */
const roundToPlaces = strict('pg round', ([value, digits], { from, to, fail }) => {
  const numbers = asNumbers(value!.vector, from, to);
  const places = asNumbers(digits!.vector, from, to);
  const data = new Float64Array(to);
  for (let i = from; i < to; i++) {
    if (Number.isNaN(numbers[i]! + places[i]!)) data[i] = NaN;
    else data[i] = roundDecimal(numbers[i]!, places[i]!);
    if (Math.abs(data[i]!) === Infinity)
      fail(i, rangeFailure(`round(${numbers[i]}, ${places[i]}) is undefined or out of range`));
  }
  return { kind: 'f64', data, nullCount: -1 };
});

/** `10 ** -5` is not the nearest double, but the inverse of an exact power is. */
function power(x: number, y: number): number {
  const inverse = y < 0 && Number.isInteger(x) ? x ** -y : NaN;
  return Number.isSafeInteger(inverse) ? 1 / inverse : x ** y;
}

const MAX_BUCKETS = 2 ** 31 - 2;

function widthBucket(x: number, first: number, last: number, count: number): number {
  if (count <= 0 || count > MAX_BUCKETS || first === last) return NaN;
  if (first > last) return widthBucket(-x, -first, -last, count);
  if (x < first) return 0;
  return x >= last ? count + 1 : Math.floor((count * (x - first)) / (last - first) + 1);
}

/** The functions of one double that are bound under their own names. */
export const UNARY_FUNCTIONS: Readonly<Record<string, (x: number) => number>> = {
  acos: Math.acos,
  acosh: Math.acosh,
  asin: Math.asin,
  asinh: Math.asinh,
  atanh: Math.atanh,
  cbrt: Math.cbrt,
  cosh: Math.cosh,
  cot: (x) => 1 / Math.tan(x),
  exp: Math.exp,
  ln: Math.log,
  log10: Math.log10,
  sinh: Math.sinh,
  sqrt: Math.sqrt,
  tanh: Math.tanh,
};

export const postgresNumberFunctions: readonly ScalarFunction[] = [
  ...Object.entries(UNARY_FUNCTIONS).map(([name, apply]) => ofDoubles(name, apply)),
  ofDoubles('log', (base, x) => (base > 0 ? logarithm(x, base) : NaN)),
  ofDoubles('power', power),
  ofDoubles('width_bucket', widthBucket),
  // A negative float becomes -0.
  {
    ...ofDoubles('trunc', Math.trunc),
    neverFails: true,
    trend: 'monotonic',
    overTime: truncationShape,
  },
  {
    ...ofDoubles('round even', (x) => roundToEven(x) || Math.trunc(x)),
    neverFails: true,
    trend: 'monotonic',
  },
  {
    ...roundToPlaces,
    neverFails: ([, places]) => Number(places!.value) >= 0,
    trend: monotonicIn(0),
  },
  ofIntegers('gcd', gcd),
  ofIntegers('lcm', (a, b) => (a === 0n ? a : abs(a * b) / gcd(a, b))),
  ofIntegers('round integer', (x, places) => (places < 0n ? roundToTens(x, Number(places)) : x)),
];
