import { timeShapeOf } from '../scalar/program-shape.ts';
import type { Rising } from '../scalar/time-shape.ts';
import { fieldsIn, type Expr, type Exprs } from './expr.ts';

/**
 * The shape of an expression that numbers buckets of a stored row's time, in their order. Its value
 * is never NULL. Undefined for any other expression.
 */
export function risingBucketsOf(expr: Expr, time: Expr, exprs: Exprs): Rising | undefined {
  if (expr.kind !== 'call' || !fieldsIn([expr]).every((field) => field === time)) return undefined;
  const program = exprs.program(expr, (part) => (part === time ? { kind: 'time' } : undefined));
  const shape = timeShapeOf(program);
  return shape?.kind === 'rising' ? shape : undefined;
}
