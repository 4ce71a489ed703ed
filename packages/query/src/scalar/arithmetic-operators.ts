/**
 * `+ - * / %` in doubles, as in the select list of TDengine 2.1, and on timestamps: a timestamp
 * plus or minus a duration is a timestamp, and the difference of two timestamps is a duration in
 * ticks.
 */
import { SqlType, f64Vector } from '@tdnode/common';
import { Operation, calculate } from '@tdnode/kernels';
import { applyOperator, type ArithmeticOperator } from './arithmetic.ts';
import { newTarget, numbersOf } from './numbers.ts';
import type { ScalarFunction, ValueType } from './scalar-function.ts';
import { OPERATOR_SHAPES } from './shape-arithmetic.ts';
import { combineIntegers } from './times.ts';
import { BIGINT, DOUBLE, isNullLiteral, isNumber, TIMESTAMP } from './value-types.ts';
import { monotonicIn } from './trend.ts';

/**
 * The least number of ticks is `-MAX_TICKS`, since the 64-bit integer below that stands for NULL.
 */
const MAX_TICKS = 2n ** 63n - 1n;

/**
 * Clamps a number of ticks to 64 bits. Nanoseconds reach only from 1677 to 2262, and a result that
 * wrapped around would turn an upper bound in the far past into one in the future, which every row
 * meets.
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

function operator(op: ArithmeticOperator, trend: ScalarFunction['trend']): ScalarFunction {
  return {
    name: op,
    arity: [2, 2],
    roles: ['value'],
    strictIn: 'all',
    trend,
    overTime: OPERATOR_SHAPES[op],
    neverFails: true,
    isVectorized: op !== '%',
    result: (args) => resultOf(op, args),
    evaluate([a, b], evaluation) {
      if (evaluation.type !== SqlType.DOUBLE) {
        return combineIntegers(a!.vector, b!.vector, evaluation, {
          numbers: (x, y) => Math.trunc(op === '+' ? x + y : x - y),
          wide: (x, y) => saturated(op === '+' ? x + y : x - y),
        });
      }
      const target = newTarget(evaluation);
      const left = numbersOf(a!, evaluation);
      const right = numbersOf(b!, evaluation);
      // An overflow, or a division by 0, is NULL.
      applyOperator(op, left, right, target, Number.MAX_VALUE);
      return f64Vector(target.out);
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
  isVectorized: true,
  result: ([x]) => (isNumber(x!) && !isNullLiteral(x!) ? DOUBLE : undefined),
  evaluate([x], evaluation) {
    const target = newTarget(evaluation);
    calculate(Operation.SUBTRACT, 0, numbersOf(x!, evaluation), target, Infinity);
    return f64Vector(target.out);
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
