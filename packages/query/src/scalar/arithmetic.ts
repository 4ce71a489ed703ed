/** `+ - * / %` on doubles, with NaN as NULL. */
import { Operation, calculate, type Numbers, type Target } from '@tdnode/kernels';

export type ArithmeticOperator = '+' | '-' | '*' | '/' | '%';

const OPERATIONS = {
  '+': Operation.ADD,
  '-': Operation.SUBTRACT,
  '*': Operation.MULTIPLY,
  '/': Operation.DIVIDE,
} as const;

/**
 * Applies an operator to each row. A result whose size exceeds `limit` becomes NaN; returns whether
 * any did. A remainder is no larger than its dividend, and is not checked.
 */
export function applyOperator(
  op: ArithmeticOperator,
  left: Numbers,
  right: Numbers,
  target: Target,
  limit: number,
): boolean {
  if (op !== '%') return calculate(OPERATIONS[op], left, right, target, limit);
  const { out, from, to } = target;
  for (let i = from; i < to; i++) {
    const dividend = typeof left === 'number' ? left : left[i]!;
    const divisor = typeof right === 'number' ? right : right[i]!;
    const remainder = dividend % divisor;
    // Write the literal NaN, so that every NULL has the same bits.
    if (remainder === remainder) out[i] = remainder;
    else out[i] = NaN;
  }
  return false;
}
