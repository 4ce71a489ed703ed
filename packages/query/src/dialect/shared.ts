/** What TDengine's own clauses, `partition by` and `slimit`, mean in both dialects. */
import { invalidOperation } from '@tdnode/common';
import { asLiterals, printExpression, someExpression } from '@tdnode/sql';
import type { Expression, LimitClause, OrderItem, SelectBranch } from '@tdnode/sql';
import { rowLimitOf } from '../bind/explicit-select.ts';
import type { ExplicitSelect } from '../bind/explicit-select.ts';
import { itemOfKey } from '../bind/items.ts';
import { isTagOrName } from '../bind/scope.ts';
import type { Scope } from '../bind/scope.ts';
import { callsOf, definitionOf, isAggregated } from '../bind/syntax.ts';

/** If the select has only series functions such as `diff`, `group by` defines the series. */
export function withSeriesPartitions(select: ExplicitSelect): ExplicitSelect {
  const { groupBy, partitionBy } = select;
  if (groupBy.length === 0 || !isSeries(select)) return select;
  return { ...select, partitionBy: [...partitionBy, ...groupBy], groupBy: [] };
}

/** Whether the select calls series functions and no aggregates. */
export function isSeries(select: ExplicitSelect): boolean {
  const calls = callsOf(select);
  return calls.length > 0 && calls.every(({ definition }) => definition.family === 'series');
}

/**
 * `slimit` counts the groups of `keys`. With `partition by` and no `order by`, `limit` counts the
 * rows of each of them; otherwise those of the whole result.
 */
export function withLimits(
  select: ExplicitSelect,
  keys: readonly Expression[],
  scope: Scope,
): ExplicitSelect {
  const { slimit, limit, orderBy, partitionBy, distinct } = select;
  if (slimit !== undefined && keys.length === 0) {
    if (!scope.isSupertable)
      throw invalidOperation('slimit/soffset only available for STable query');
    if (!isAggregated(select))
      throw invalidOperation('slimit/soffset can not apply to projection query');
  }
  const [first] = orderBy;
  if (slimit !== undefined && first !== undefined && hasOneRowPerGroup(select, keys))
    return { ...select, slimit: undefined, limit: composed(slimit, limit) };
  const isPerGroup =
    limit !== undefined && partitionBy.length > 0 && first === undefined && !distinct;
  if (slimit === undefined && !isPerGroup) return select;
  const groupOrder = slimit === undefined ? [] : groupOrderOf(select, keys, scope);
  return {
    ...select,
    limitKeys: keys,
    groupOrder,
    groupLimit: isPerGroup ? limit : undefined,
    limit: isPerGroup ? undefined : limit,
  };
}

function hasOneRowPerGroup(select: ExplicitSelect, keys: readonly Expression[]): boolean {
  const { window, range, partitionBy, groupBy, distinct } = select;
  if (
    !isAggregated(select) ||
    distinct ||
    (window ?? range) !== undefined ||
    keys.length < partitionBy.length + groupBy.length
  )
    return false;
  return !callsOf(select).some(({ definition }) => definition.family === 'entries');
}

function composed(first: LimitClause, second: LimitClause | undefined): LimitClause {
  const [outer, inner] = [rowLimitOf(second), rowLimitOf(first)];
  const left = Math.max(0, (inner.limit ?? Infinity) - outer.offset);
  const limit = Math.min(left, outer.limit ?? Infinity);
  return { ...first, limit: limit === Infinity ? -1 : limit, offset: inner.offset + outer.offset };
}

/**
 * If `order by` starts with a key, `slimit` takes the groups in that order. Raw rows have no order
 * of groups by themselves.
 */
function groupOrderOf(
  select: ExplicitSelect,
  keys: readonly Expression[],
  scope: Scope,
): OrderItem[] {
  const [first] = select.orderBy;
  const wanted =
    first && (itemOfKey(first.expression, select.items)?.expression ?? first.expression);
  const key = wanted && keys.find((one) => isSameKey(one, wanted, scope));
  if (key === undefined && isAggregated(select)) return [];
  const descending = key !== undefined && first!.descending;
  const others = keys.flatMap((one) =>
    one === key ? [] : orderItem(pinned(one, scope), descending),
  );
  return key === undefined ? others : [{ ...first!, expression: pinned(key, scope) }, ...others];
}

export function orderItem(expression: Expression, descending: boolean): OrderItem {
  return { expression, descending, start: expression.start, end: expression.end };
}

/** Pins the expression if it is a column, so that it cannot be mistaken for an alias. */
export function pinned(expression: Expression, scope: Scope): Expression {
  const column = scope.find(expression);
  return column === undefined ? expression : scope.pin(column, expression);
}

function isSameKey(a: Expression, b: Expression, scope: Scope): boolean {
  const column = scope.find(a);
  return column === undefined
    ? printExpression(asLiterals(a)) === printExpression(asLiterals(b))
    : column === scope.find(b);
}

/**
 * Whether the expression reads only a stored table's tags and name, with no aggregate or window
 * function.
 */
export function usesOnlyTags(expression: Expression | undefined, scope: Scope): boolean {
  const isOther = (part: Expression): boolean => {
    if (part.kind === 'column') return !isTagOrName(scope.find(part));
    if ('select' in part) return part.select.branches.some((one) => usesOuterRows(one, scope));
    return part.kind === 'call' && (part.over ?? definitionOf(part)) !== undefined;
  };
  return expression === undefined || !someExpression(expression, isOther);
}

/** Whether a subquery's condition names a column of the outer table, other than a tag, as `table.column`. */
function usesOuterRows({ from, where }: SelectBranch, outer: Scope): boolean {
  const own = new Set(from.map((item) => item.alias ?? (item.kind === 'table' ? item.name : '')));
  const isOuter = (part: Expression): boolean => {
    if (part.kind !== 'column' || part.table === undefined || own.has(part.table)) return false;
    return outer.has(part) && !isTagOrName(outer.find(part));
  };
  return [where, ...from.map(({ join }) => join?.on)].some(
    (condition) => condition !== undefined && someExpression(condition, isOuter),
  );
}
