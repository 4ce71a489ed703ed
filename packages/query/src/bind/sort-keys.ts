import { SqlType } from '@tdnode/common';
import type { OrderItem } from '@tdnode/sql';
import type { Expr, Exprs } from '../logical/expr.ts';
import type { SortKey } from '../logical/nodes.ts';

/** The keys of one `order by` item. NULL sorts before all values, so the other placement takes a key of its own. */
export function sortKeysOf({ descending, nulls }: OrderItem, expr: Expr, exprs: Exprs): SortKey[] {
  const key = {
    expr: expr.type === SqlType.JSON ? exprs.call('json sort key', [expr]) : expr,
    descending,
  };
  if (nulls === undefined || (nulls === 'last') === descending) return [key];
  return [{ expr: exprs.call('is null', [expr]), descending }, key];
}
