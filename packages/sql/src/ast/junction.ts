import type { Expression } from './query.ts';

/**
 * Joins `operands[from, to)`, of which there is at least one, with the larger half on the left. So
 * recursion over a long list of conditions stays shallow.
 */
export function balanced(
  op: 'and' | 'or',
  operands: readonly Expression[],
  from = 0,
  to = operands.length,
): Expression {
  if (to - from === 1) return operands[from]!;
  const middle = (from + to + 1) >>> 1;
  const left = balanced(op, operands, from, middle);
  const right = balanced(op, operands, middle, to);
  return { kind: 'binary', op, left, right, start: left.start, end: right.end };
}
