/** The `order by`, `limit` and `slimit` clauses: what they ask, and what they may not. */
import { invalidOperation, type TaosError } from '@tdnode/common';
import type { LimitClause, OrderItem } from '@tdnode/sql';
import type { Ordering, RowLimit } from './metadata.ts';
import type { Resolved, Scope } from './scope.ts';

/** What `order by` may name besides time and tbname. */
export interface OrderContext {
  readonly scope: Scope;
  /** Names the first group key, or the tag of `select distinct`. */
  readonly isGroupKey: (resolved: Resolved) => boolean;
  /** Name of the column that the single `top` or `bottom` ranks. */
  readonly rankedColumn: string | undefined;
}

const NONE: Ordering = { by: 'none', descending: false };

/** The order that one `order by` item asks for; none without an item, or for a number. */
export function bindOrder(item: OrderItem | undefined, context: OrderContext): Ordering {
  if (item === undefined || item.expression.kind === 'number') return NONE;
  if (item.expression.kind !== 'column') throw invalidOperation('invalid column name');
  const { descending } = item;
  const resolved = context.scope.resolve(item.expression, 'invalid column name');
  if (resolved.kind === 'time') return { by: 'time', descending };
  if (context.isGroupKey(resolved) && resolved.kind !== 'column')
    return { by: 'group', descending };
  if (resolved.kind === 'tbname' && context.scope.isStable) return { by: 'name', descending };
  if (resolved.kind === 'column' && resolved.column.name === context.rankedColumn) {
    return { by: 'value', descending };
  }
  const allowed = 'primary timestamp or first tag in groupby clause allowed';
  throw invalidOperation(
    resolved.kind === 'column' && context.scope.isStable
      ? `invalid column in order by clause, only ${allowed}`
      : `order by ${allowed}`,
  );
}

/** A number; in backquotes it is the name of a column. */
export function isOrdinal({ expression }: OrderItem): boolean {
  if (expression.kind !== 'column' || !/^\d+$/.test(expression.name)) return false;
  return expression.end - expression.start === expression.name.length;
}

/** A limit clause; a negative limit is none. */
export function bindLimit(clause: LimitClause | undefined): RowLimit {
  if (clause === undefined) return { limit: undefined, offset: 0 };
  if (clause.offset < 0) throw invalidOperation('soffset/offset can not be less than 0');
  return { limit: clause.limit < 0 ? undefined : clause.limit, offset: clause.offset };
}

/** Why rows of partitions have no `limit`: who writes it means some rows of each. */
export function uncountedPartitions(): TaosError {
  return invalidOperation(
    'projection query on columns not allowed',
    'limit with partition by is not supported for raw rows: use first, last, top, tail or sample',
  );
}
