/**
 * Operators on doubles, row by row, with NaN as NULL. A result in a borrowed vector is computed by a
 * kernel, except for a last odd row, and any other by a plain loop. The result may overwrite an operand.
 */
import { instanceHolding, type Instance } from './instance.ts';
import { addressOfRows } from './staging.ts';

/** A value for each row, or one for all. */
export type Numbers = Float64Array | number;

/** Where results go: rows `[from, to)` of `out`. Operands are read at the same indexes. */
export interface Target {
  readonly out: Float64Array;
  readonly from: number;
  readonly to: number;
}

/** `FLOOR`, `CEIL` and `ABS` ignore their second operand. The kernel uses the same numbers. */
export const Operation = {
  ADD: 0,
  SUBTRACT: 1,
  MULTIPLY: 2,
  DIVIDE: 3,
  FLOOR: 4,
  CEIL: 5,
  ABS: 6,
} as const;
/** One of the values of `Operation`. */
export type Operation = (typeof Operation)[keyof typeof Operation];

/** The result of a comparison, by how the left side relates to the right. */
export interface Outcomes {
  readonly less: number;
  readonly equal: number;
  readonly greater: number;
}

/** Computes an operation. A result whose size exceeds `limit` becomes NaN; returns whether any did. */
export function calculate(
  operation: Operation,
  a: Numbers,
  b: Numbers,
  target: Target,
  limit: number,
): boolean {
  const { out, from, to } = target;
  const own = instanceFor(target);
  const rest = own === undefined ? from : endOfPairs(target);
  let exceeds = false;
  if (own !== undefined) {
    const flag = own.kernels.calculate(
      operation,
      addressOf(own, 0, a, target),
      stepOf(a),
      addressOf(own, 1, b, target),
      stepOf(b),
      out.byteOffset + 8 * from,
      out.byteOffset + 8 * rest,
      limit,
    );
    exceeds = flag === 1;
  }
  const xs = arrayOf(a, 0);
  const ys = arrayOf(b, 1);
  const xMask = maskOf(a);
  const yMask = maskOf(b);
  for (let i = rest; i < to; i++) {
    const value = resultOf(operation, xs[i & xMask]!, ys[i & yMask]!);
    const size = Math.abs(value);
    if (size > limit) exceeds = true;
    // This also gives every NaN the same bits.
    if (size <= limit) out[i] = value;
    else out[i] = NaN;
  }
  return exceeds;
}

function resultOf(operation: Operation, x: number, y: number): number {
  switch (operation) {
    case Operation.ADD:
      return x + y;
    case Operation.SUBTRACT:
      return x - y;
    case Operation.MULTIPLY:
      return x * y;
    case Operation.DIVIDE:
      return x / y;
    case Operation.FLOOR:
      return Math.floor(x);
    case Operation.CEIL:
      return Math.ceil(x);
    case Operation.ABS:
      return Math.abs(x);
  }
}

/** Compares two operands. The result is NaN if either is. */
export function compare(outcomes: Outcomes, a: Numbers, b: Numbers, target: Target): void {
  const { less, equal, greater } = outcomes;
  const { out, from, to } = target;
  const own = instanceFor(target);
  const rest = own === undefined ? from : endOfPairs(target);
  own?.kernels.compare(
    addressOf(own, 0, a, target),
    stepOf(a),
    addressOf(own, 1, b, target),
    stepOf(b),
    out.byteOffset + 8 * from,
    out.byteOffset + 8 * rest,
    less,
    equal,
    greater,
  );
  const xs = arrayOf(a, 0);
  const ys = arrayOf(b, 1);
  const xMask = maskOf(a);
  const yMask = maskOf(b);
  for (let i = rest; i < to; i++) {
    const x = xs[i & xMask]!;
    const y = ys[i & yMask]!;
    if (x < y) out[i] = less;
    else if (x > y) out[i] = greater;
    else out[i] = x === y ? equal : NaN;
  }
}

/** `and` or `or` in three-valued logic. Any number but 0 is true, and the result is 1, 0 or NaN. */
export function connect(junction: 'and' | 'or', a: Numbers, b: Numbers, target: Target): void {
  const isOr = junction === 'or';
  const { out, from, to } = target;
  const own = instanceFor(target);
  const rest = own === undefined ? from : endOfPairs(target);
  own?.kernels.connect(
    Number(isOr),
    addressOf(own, 0, a, target),
    stepOf(a),
    addressOf(own, 1, b, target),
    stepOf(b),
    out.byteOffset + 8 * from,
    out.byteOffset + 8 * rest,
  );
  const xs = arrayOf(a, 0);
  const ys = arrayOf(b, 1);
  const xMask = maskOf(a);
  const yMask = maskOf(b);
  for (let i = rest; i < to; i++) {
    const x = Math.abs(xs[i & xMask]!);
    const y = Math.abs(ys[i & yMask]!);
    const isTrue = isOr ? x > 0 || y > 0 : x > 0 && y > 0;
    const isFalse = isOr ? x === 0 && y === 0 : x === 0 || y === 0;
    if (isTrue) out[i] = 1;
    else out[i] = isFalse ? 0 : NaN;
  }
}

/** Takes `a` where the condition is true, and `b` where it is 0 or NaN. */
export function blend(condition: Numbers, a: Numbers, b: Numbers, target: Target): void {
  const { out, from, to } = target;
  const own = instanceFor(target);
  const rest = own === undefined ? from : endOfPairs(target);
  own?.kernels.blend(
    addressOf(own, 2, condition, target),
    stepOf(condition),
    addressOf(own, 0, a, target),
    stepOf(a),
    addressOf(own, 1, b, target),
    stepOf(b),
    out.byteOffset + 8 * from,
    out.byteOffset + 8 * rest,
  );
  const xs = arrayOf(a, 0);
  const ys = arrayOf(b, 1);
  const conditions = arrayOf(condition, 2);
  const xMask = maskOf(a);
  const yMask = maskOf(b);
  const conditionMask = maskOf(condition);
  for (let i = rest; i < to; i++)
    out[i] = Math.abs(conditions[i & conditionMask]!) > 0 ? xs[i & xMask]! : ys[i & yMask]!;
}

/**
 * Fewer rows take the plain loop. `instanceHolding` reads the array's `buffer`, which for a short
 * array would make V8 move the content out of its heap, and that is slow.
 */
const MIN_ROWS = 16;

function instanceFor({ out, from, to }: Target): Instance | undefined {
  return to - from < MIN_ROWS ? undefined : instanceHolding(out);
}

function endOfPairs({ from, to }: Target): number {
  return to - ((to - from) & 1);
}

/**
 * The address of an operand's first two values, which a kernel reads as one vector. A constant, or
 * an array outside the kernels' memory, is first copied to the staging area with the number `area`.
 */
function addressOf({ staging }: Instance, area: number, operand: Numbers, target: Target): number {
  if (typeof operand !== 'number')
    return addressOfRows(staging, area, operand, target.from, target.to);
  const pair = staging.operands[area]!;
  pair[0] = operand;
  pair[1] = operand;
  return pair.byteOffset;
}

/** The bytes from one pair of an operand to the next. */
function stepOf(operand: Numbers): number {
  return typeof operand === 'number' ? 0 : 16;
}

const constants = [new Float64Array(1), new Float64Array(1), new Float64Array(1)];

/** An array with the operand's value for row `i` at `i & maskOf(operand)`, so that one loop serves both kinds. */
function arrayOf(operand: Numbers, position: number): Float64Array {
  if (typeof operand !== 'number') return operand;
  const constant = constants[position]!;
  constant[0] = operand;
  return constant;
}

function maskOf(operand: Numbers): number {
  return typeof operand === 'number' ? 0 : -1;
}
