import { SqlType } from '@tdnode/common';
import type { OrderItem } from '@tdnode/sql';
import type { Expr } from '../logical/expr.ts';
import type { SortKey } from '../logical/nodes.ts';
import { INTERVAL } from '../scalar/value-types.ts';
import { textConstant } from './comparison.ts';
import type { BindContext } from './context.ts';

/** The keys of one `order by` item. NULL sorts before all values, so the other placement takes a key of its own. */
export function sortKeysOf(
  { descending, nulls }: OrderItem,
  value: Expr,
  context: BindContext,
): SortKey[] {
  const { exprs, dialect } = context;
  const expr = value.logical === 'interval' ? comparedInterval(value, context) : value;
  const key = {
    expr: expr.type === SqlType.JSON ? exprs.call('json sort key', [expr]) : expr,
    descending,
  };
  const isNullHigh = nulls === undefined ? dialect.hasNullsHigh : (nulls === 'last') !== descending;
  return isNullHigh ? [{ expr: exprs.call('is null', [expr]), descending }, key] : [key];
}

/** The one form of all intervals of a length, such as a day and 24 hours. */
export function comparedInterval(interval: Expr, context: BindContext): Expr {
  return context.exprs.call(
    'pg interval adjust',
    [interval, textConstant('justify_interval', context)],
    INTERVAL,
  );
}
