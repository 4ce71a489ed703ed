/** Intervals of one length are equal, such as a day and 24 hours, although their packed forms differ. */
import { invalidOperation } from '@tdnode/common';
import { findFunction } from '../functions/table.ts';
import { newField, type Expr } from '../logical/expr.ts';
import type { AggregateCall, AggregateNode } from '../logical/nodes.ts';
import { INTERVAL } from '../scalar/value-types.ts';
import { textConstant } from './comparison.ts';
import type { BindContext } from './context.ts';
import { exactForm } from './exact-integers.ts';

/** The value by which a value is compared, sorted and grouped. */
export function comparedForm(value: Expr, context: BindContext): Expr {
  if (value.logical !== 'interval') return exactForm(value);
  return context.exprs.call(
    'pg interval adjust',
    [value, textConstant('justify_interval', context)],
    INTERVAL,
  );
}

/** Groups by the compared form of each interval. The key's field gets one of the group's intervals. */
export function withEqualIntervals(node: AggregateNode, context: BindContext): AggregateNode {
  const intervals = node.keys.filter(({ expr }) => expr.logical === 'interval');
  if (intervals.length === 0) return node;
  if (node.window !== undefined || node.companions.length > 0 || node.calls.some(hasEntries))
    throw invalidOperation(
      'not support column types',
      'an interval cannot be a key of this query: use extract(epoch from …)',
    );
  const keys = node.keys.map((key) =>
    intervals.includes(key)
      ? { field: newField(key.field.name, INTERVAL), expr: comparedForm(key.expr, context) }
      : key,
  );
  const calls = intervals.map(({ field, expr }): AggregateCall => ({
    field,
    name: 'min',
    input: expr,
    parameters: [],
    carries: false,
  }));
  return { ...node, keys, calls: [...node.calls, ...calls] };
}

function hasEntries({ name }: AggregateCall): boolean {
  return findFunction(name)!.family === 'entries';
}
