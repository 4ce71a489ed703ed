/**
 * Exact integer arithmetic and bit operators. A block is computed in doubles, and again in big integers only if an
 * operand or a result leaves ±2⁵³. A result that its type cannot hold is an error.
 */
import {
  f64Vector,
  invalidOperation,
  isUnsignedType,
  SqlType,
  sqlTypes,
  typeName,
} from '@tdnode/common';
import type { Vector } from '@tdnode/common';
import type { Numbers, Target } from '@tdnode/kernels';
import { valueAt } from '../functions/extreme.ts';
import { ColumnBuilder } from '../column-builder.ts';
import { applyOperator } from './arithmetic.ts';
import { exactNumbersOf, newTarget } from './numbers.ts';
import type { Argument, ArgumentType, Evaluation, ScalarFunction } from './scalar-function.ts';
import { OPERATOR_SHAPES } from './shape-arithmetic.ts';
import { areUnsigned, BIGINT, isInteger, UBIGINT } from './value-types.ts';
import type { Trend } from './trend.ts';

interface Operation {
  readonly symbol: string;
  /** Computes in doubles. Returns false if a result is outside the safe integers, and so may be inexact. */
  readonly doubles: (x: Numbers, y: Numbers, target: Target) => boolean;
  readonly isVectorized?: true;
  /** Undefined for a negative shift. */
  readonly exact: (x: bigint, y: bigint) => bigint | null | undefined;
  /** The way around an overflow. */
  readonly remedy?: string;
  /** Whether operands within ±x and ±y always have a result. */
  readonly isSafe: (x: number, y: number) => boolean;
}

const USE_DOUBLES = 'cast an operand to double';
const TWO_32 = 2 ** 32;
/** Every result type holds integers of this size. */
const SAFE_SIZE = 2 ** 62;
const POWERS_OF_TWO = Float64Array.from({ length: 64 }, (_, i) => Number(1n << BigInt(i)));

function applySafely(op: '+' | '-' | '*', x: Numbers, y: Numbers, target: Target): boolean {
  return !applyOperator(op, x, y, target, Number.MAX_SAFE_INTEGER);
}

/** `doubles` for an operation without a kernel. `loop` fills the rows of the target. */
function byLoop(
  loop: (x: Float64Array, y: Float64Array, target: Target) => void,
): Operation['doubles'] {
  return (x, y, target) => {
    loop(repeated(x, target.to), repeated(y, target.to), target);
    return withoutNegativeZeros(target);
  };
}

function repeated(numbers: Numbers, rows: number): Float64Array {
  return typeof numbers === 'number' ? new Float64Array(rows).fill(numbers) : numbers;
}

/** Adds 0, which turns -0 into 0. Returns whether all results are safe integers. */
function withoutNegativeZeros(target: Target): boolean {
  return applySafely('+', target.out, 0, target);
}

function isPositiveConstant(numbers: Numbers): boolean {
  return typeof numbers === 'number' && numbers > 0;
}

const add: Operation = {
  symbol: '+',
  doubles: (x, y, target) => applySafely('+', x, y, target),
  isVectorized: true,
  exact: (x, y) => x + y,
  remedy: USE_DOUBLES,
  isSafe: (x, y) => x + y <= SAFE_SIZE,
};

const subtract: Operation = {
  symbol: '-',
  doubles: (x, y, target) => applySafely('-', x, y, target),
  isVectorized: true,
  exact: (x, y) => x - y,
  remedy: USE_DOUBLES,
  isSafe: add.isSafe,
};

const multiply: Operation = {
  symbol: '*',
  doubles(x, y, target) {
    if (!applySafely('*', x, y, target)) return false;
    // Only 0 times a negative number gives -0.
    return isPositiveConstant(x) || isPositiveConstant(y) || withoutNegativeZeros(target);
  },
  isVectorized: true,
  exact: (x, y) => x * y,
  remedy: USE_DOUBLES,
  isSafe: (x, y) => x * y <= SAFE_SIZE,
};

const remainder: Operation = {
  symbol: '%',
  doubles(x, y, target) {
    applyOperator('%', x, y, target, Infinity);
    return withoutNegativeZeros(target);
  },
  exact: (x, y) => (y === 0n ? null : x % y),
  isSafe: () => true,
};

const quotient: Operation = {
  symbol: '/',
  doubles: byLoop((x, y, { out, from, to }) => {
    for (let i = from; i < to; i++) out[i] = y[i] === 0 ? NaN : Math.trunc(x[i]! / y[i]!);
  }),
  exact: (x, y) => (y === 0n ? null : x / y),
  isSafe: () => true,
};

function bitwise(symbol: '&' | '|' | '^'): Operation {
  // x | y is (x & y) | (x ^ y), so two masks select the operator without a branch in the loop.
  const common = symbol === '^' ? 0 : -1;
  const differing = symbol === '&' ? 0 : -1;
  return {
    symbol,
    doubles: byLoop((x, y, { out, from, to }) => {
      for (let i = from; i < to; i++) {
        const a = x[i]!;
        const b = y[i]!;
        const upperA = Math.floor(a / TWO_32);
        const upperB = Math.floor(b / TWO_32);
        const upper = (upperA & upperB & common) | ((upperA ^ upperB) & differing);
        const lower = (a & b & common) | ((a ^ b) & differing);
        out[i] = a !== a || b !== b ? NaN : upper * TWO_32 + (lower >>> 0);
      }
    }),
    exact: (x, y) => (symbol === '&' ? x & y : symbol === '|' ? x | y : x ^ y),
    isSafe: add.isSafe,
  };
}

function shift(symbol: '<<' | '>>'): Operation {
  const isLeft = symbol === '<<';
  return {
    symbol,
    doubles: byLoop((x, y, { out, from, to }) => {
      for (let i = from; i < to; i++) {
        const count = y[i]!;
        if (count >= 0 && count < 64) {
          const factor = POWERS_OF_TWO[count | 0]!;
          out[i] = isLeft ? x[i]! * factor : Math.floor(x[i]! / factor);
        } else out[i] = count === count ? Infinity : NaN;
      }
    }),
    exact(x, y) {
      if (y < 0n) return undefined;
      const count = y > 64n ? 64n : y;
      return isLeft ? x << count : x >> count;
    },
    isSafe: () => false,
  };
}

/** The block in doubles; undefined if that would not be exact. */
function inDoubles(
  operation: Operation,
  left: Numbers | undefined,
  right: Numbers | undefined,
  evaluation: Evaluation,
): Vector | undefined {
  if (left === undefined || right === undefined) return undefined;
  const target = newTarget(evaluation);
  return operation.doubles(left, right, target) ? f64Vector(target.out) : undefined;
}

function inBigIntegers(
  [left, right]: readonly [Vector, Vector],
  { from, to, type, fail }: Evaluation,
  exact: Operation['exact'],
  describe: (x: bigint, y: bigint) => string,
  remedy = '',
): Vector {
  const [min, max] = sqlTypes[type].range!;
  const builder = new ColumnBuilder(to, type);
  builder.appendValue(null, from);
  for (let i = from; i < to; i++) {
    const x = valueAt(left, i);
    const y = valueAt(right, i);
    const value = x !== x || y !== y ? null : exact(BigInt(x), BigInt(y));
    if (value === undefined || (value !== null && (value < min || value > max))) {
      fail(i, () => {
        const text = describe(BigInt(x), BigInt(y));
        return value === undefined
          ? invalidOperation('invalid parameters', `${text}: the shift is negative`)
          : invalidOperation(
              'integer out of range',
              `${text} overflows ${typeName(type)}${remedy}`,
            );
      });
      builder.appendNumber(NaN);
      continue;
    }
    const number = value === null ? NaN : Number(value);
    if (Math.abs(number) > Number.MAX_SAFE_INTEGER) builder.appendValue(value, 1);
    else builder.appendNumber(number);
  }
  return builder.finish();
}

function binary(
  name: string,
  operation: Operation,
  trend: Trend,
  keepsUnsigned = true,
): ScalarFunction {
  const describe = (x: bigint, y: bigint): string => `${x} ${operation.symbol} ${y}`;
  const remedy = operation.remedy === undefined ? '' : `; ${operation.remedy}`;
  return {
    name,
    arity: [2, 2],
    roles: ['value'],
    strictIn: 'all',
    trend,
    neverFails: ([a, b]) => operation.isSafe(sizeOf(a!), sizeOf(b!)),
    isVectorized: operation.isVectorized === true,
    result: (args) => integerResult(args, keepsUnsigned),
    evaluate: ([a, b], evaluation) =>
      inDoubles(operation, exactNumbersOf(a!), exactNumbersOf(b!), evaluation) ??
      inBigIntegers([a!.vector, b!.vector], evaluation, operation.exact, describe, remedy),
  };
}

/** The largest absolute value that an argument can have. */
function sizeOf({ type, value }: ArgumentType): number {
  if (value !== undefined) return Math.abs(Number(value));
  const [min, max] = sqlTypes[type].range ?? [0n, 1n];
  return Math.max(-Number(min), Number(max));
}

function integerResult(
  args: readonly ArgumentType[],
  keepsUnsigned: boolean,
): ArgumentType | undefined {
  if (!args.every(isInteger)) return undefined;
  return keepsUnsigned && areUnsigned(args) ? UBIGINT : BIGINT;
}

/** Computes `minuend - x`, to which both unary operators reduce. */
function subtractFrom(
  minuend: bigint,
  symbol: string,
  { vector }: Argument,
  evaluation: Evaluation,
): Vector {
  if (vector.kind === 'f64' && minuend < Number.MAX_SAFE_INTEGER) {
    const result = inDoubles(subtract, Number(minuend), vector.data, evaluation);
    if (result !== undefined) return result;
  }
  return inBigIntegers(
    [vector, vector],
    evaluation,
    (x) => minuend - x,
    (x) => `${symbol}(${x})`,
  );
}

const negative: ScalarFunction = {
  name: 'integer negative',
  arity: [1, 1],
  roles: ['value'],
  strictIn: 'all',
  trend: 'monotonic',
  neverFails: ([x]) => x!.type !== SqlType.UBIGINT,
  isVectorized: true,
  result: (args) => integerResult(args, false),
  evaluate: ([x], evaluation) => subtractFrom(0n, '-', x!, evaluation),
};

/** An unsigned value is inverted within the width of its type, as in DuckDB. */
const invert: ScalarFunction = {
  name: '~',
  arity: [1, 1],
  roles: ['value'],
  strictIn: 'all',
  trend: 'none',
  result: (args) => integerResult(args, true),
  evaluate([x], evaluation) {
    const bits = BigInt(sqlTypes[x!.type].width * 8);
    return subtractFrom(isUnsignedType(x!.type) ? (1n << bits) - 1n : -1n, '~', x!, evaluation);
  },
};

/** The exact remainder of two integer arguments, in a type that always holds it. */
export function integerRemainder(args: readonly Argument[], evaluation: Evaluation): Vector {
  const type = isUnsignedType(args[0]!.type) ? SqlType.UBIGINT : SqlType.BIGINT;
  return modulo.evaluate(args, { ...evaluation, type });
}

const modulo = { ...binary('integer %', remainder, 'repeating'), overTime: OPERATOR_SHAPES['%'] };

/** By symbol. Only PostgreSQL's operator divides integers. */
export const EXACT_OPERATORS = {
  '+': { ...binary('integer +', add, 'monotonic'), overTime: OPERATOR_SHAPES['+'] },
  '-': { ...binary('integer -', subtract, 'monotonic', false), overTime: OPERATOR_SHAPES['-'] },
  '*': { ...binary('integer *', multiply, 'monotonic'), overTime: OPERATOR_SHAPES['*'] },
  '/': binary('integer /', quotient, 'none'),
  '%': modulo,
} as const;

/** An operator in big integers. A unary one ignores its second operand. */
export type UnboundedOperator = Operation['exact'];

/** By the name of the function whose result has at most 64 bits. */
export const UNBOUNDED_OPERATORS: ReadonlyMap<string, UnboundedOperator> = new Map([
  [EXACT_OPERATORS['+'].name, add.exact],
  [EXACT_OPERATORS['-'].name, subtract.exact],
  [EXACT_OPERATORS['*'].name, multiply.exact],
  [modulo.name, remainder.exact],
  [negative.name, (x) => -x],
]);

export const integerOperators: readonly ScalarFunction[] = [
  EXACT_OPERATORS['+'],
  EXACT_OPERATORS['-'],
  EXACT_OPERATORS['*'],
  modulo,
  negative,
  binary('&', bitwise('&'), 'none'),
  binary('|', bitwise('|'), 'none'),
  binary('^', bitwise('^'), 'none'),
  binary('<<', shift('<<'), 'none'),
  binary('>>', shift('>>'), 'none'),
  invert,
];
