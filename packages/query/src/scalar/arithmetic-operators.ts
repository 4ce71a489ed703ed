/**
 * `+ - * / %` in doubles, as in the select list of TDengine 2.1, and on timestamps: a timestamp
 * plus or minus a duration is a timestamp, and the difference of two timestamps is a duration in
 * ticks.
 */
import { SqlType } from '@tdnode/common';
import { asNumbers } from '../functions/ranges.ts';
import { loops } from './arithmetic.ts';
import type { ScalarFunction, ValueType } from './scalar-function.ts';
import { OPERATOR_SHAPES } from './shape-arithmetic.ts';
import { combineIntegers } from './times.ts';
import { BIGINT, DOUBLE, isNullLiteral, isNumber, TIMESTAMP } from './value-types.ts';
import { monotonicIn } from './trend.ts';

/** The least value is its negation, since the 64-bit integer below that stands for NULL. */
const MAX_TICKS = 2n ** 63n - 1n;

/**
 * Nanoseconds reach only from 1677 to 2262. A result that wrapped around would turn a bound in the far
 * past into one in the future, which every row meets.
 */
function saturated(ticks: bigint): bigint {
  if (ticks > MAX_TICKS) return MAX_TICKS;
  return ticks < -MAX_TICKS ? -MAX_TICKS : ticks;
}

function resultOf(op: string, [a, b]: readonly ValueType[]): ValueType | undefined {
  const [left, right] = [a!, b!];
  if (isNumber(left) && isNumber(right)) return DOUBLE;
  const areTimes = [left, right].map(({ type }) => type === SqlType.TIMESTAMP);
  if (areTimes[0] && areTimes[1]) return op === '-' ? BIGINT : undefined;
  if (areTimes[0] && isNumber(right)) return op === '+' || op === '-' ? TIMESTAMP : undefined;
  return areTimes[1] && isNumber(left) && op === '+' ? TIMESTAMP : undefined;
}

function operator(op: '+' | '-' | '*' | '/' | '%', trend: ScalarFunction['trend']): ScalarFunction {
  return {
    name: op,
    arity: [2, 2],
    roles: ['value'],
    strictIn: 'all',
    trend,
    overTime: OPERATOR_SHAPES[op],
    neverFails: true,
    result: (args) => resultOf(op, args),
    evaluate([a, b], evaluation) {
      const { from, to, type } = evaluation;
      if (type !== SqlType.DOUBLE) {
        return combineIntegers(a!.vector, b!.vector, evaluation, {
          numbers: (x, y) => Math.trunc(op === '+' ? x + y : x - y),
          wide: (x, y) => saturated(op === '+' ? x + y : x - y),
        });
      }
      const data = new Float64Array(to);
      loops[op](asNumbers(a!.vector, from, to), asNumbers(b!.vector, from, to), data, from);
      for (let i = from; i < to; i++) {
        const value = data[i]!;
        if (value - value !== 0) data[i] = NaN;
      }
      return { kind: 'f64', data, nullCount: -1 };
    },
  };
}

const negative: ScalarFunction = {
  name: 'negative',
  arity: [1, 1],
  roles: ['value'],
  strictIn: 'all',
  trend: 'monotonic',
  neverFails: true,
  result: ([x]) => (isNumber(x!) && !isNullLiteral(x!) ? DOUBLE : undefined),
  evaluate([x], { from, to }) {
    const numbers = asNumbers(x!.vector, from, to);
    const data = new Float64Array(to);
    for (let i = from; i < to; i++) data[i] = 0 - numbers[i]!;
    return { kind: 'f64', data, nullCount: -1 };
  },
};

export const arithmeticOperators: readonly ScalarFunction[] = [
  operator('+', 'monotonic'),
  operator('-', 'monotonic'),
  operator('*', 'monotonic'),
  operator('/', monotonicIn(0)),
  operator('%', 'repeating'),
  negative,
];
