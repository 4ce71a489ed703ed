import type { Expression } from './query.ts';

/** The value of a number, or of a product such as `30 * 86400`. Undefined for any other expression. */
export function writtenNumber(expression: Expression): number | undefined {
  if (expression.kind === 'number') return Number(expression.text);
  if (expression.kind === 'unary' && expression.op === '-') {
    const value = writtenNumber(expression.operand);
    return value === undefined ? undefined : -value;
  }
  if (expression.kind !== 'binary' || expression.op !== '*') return undefined;
  const [left, right] = [writtenNumber(expression.left), writtenNumber(expression.right)];
  return left === undefined || right === undefined ? undefined : left * right;
}
