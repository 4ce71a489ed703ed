import { SqlType } from '@tdnode/common';
import type { OrderItem } from '@tdnode/sql';
import type { Expr } from '../logical/expr.ts';
import type { SortKey } from '../logical/nodes.ts';
import type { BindContext } from './context.ts';
import { comparedForm } from './equal-intervals.ts';

/** The keys of one `order by` item. NULL sorts before all values, so the other placement takes a key of its own. */
export function sortKeysOf(
  { descending, nulls }: OrderItem,
  value: Expr,
  context: BindContext,
): SortKey[] {
  const { exprs, dialect } = context;
  const expr = comparedForm(value, context);
  const key = {
    expr: expr.type === SqlType.JSON ? exprs.call('json sort key', [expr]) : expr,
    descending,
  };
  const isNullHigh = nulls === undefined ? dialect.hasNullsHigh : (nulls === 'last') !== descending;
  return isNullHigh ? [{ expr: exprs.call('is null', [expr]), descending }, key] : [key];
}
