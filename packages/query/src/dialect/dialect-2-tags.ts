/** In dialect 2, a query of nothing but tags has a row per table, and `count` of a tag counts tables. */
import { invalidOperation } from '@tdnode/common';
import { mapParts, someExpression } from '@tdnode/sql';
import type { Expression } from '@tdnode/sql';
import type { ExplicitSelect } from '../bind/explicit-select.ts';
import { itemOfKey } from '../bind/items.ts';
import { isTagOrName } from '../bind/scope.ts';
import type { Scope } from '../bind/scope.ts';
import { both, callsOf, isAggregated, mentionsColumns, nullTest } from '../bind/syntax.ts';
import { usesOnlyTags } from './shared.ts';

/** `select distinct` of one tag lists its values, however the rows are grouped or cut into windows. */
export function withoutGroupsOfDistinctTag(select: ExplicitSelect, scope: Scope): ExplicitSelect {
  const { distinct, items, where, groupBy, window, having } = select;
  if (!distinct || (groupBy.length === 0 && window === undefined)) return select;
  const isOneTag =
    scope.isSupertable && items.length === 1 && isTagOrName(scope.find(items[0]!.expression));
  const isPlain =
    having === undefined && callsOf(select).length === 0 && usesOnlyTags(where, scope);
  if (!isOneTag || !isPlain || namesUnknown(groupBy, scope)) return select;
  return { ...select, groupBy: [], window: undefined, sliding: undefined, fill: undefined };
}

/** Irrelevant keys are kept if they name an unknown column, so that the binder rejects them. */
function namesUnknown(keys: readonly Expression[], scope: Scope): boolean {
  const isUnknown = (part: Expression): boolean => part.kind === 'column' && !scope.has(part);
  return keys.some((key) => someExpression(key, isUnknown));
}

/** The select as `select tags …`, if it is such a query. */
export function asTagQuery(select: ExplicitSelect, scope: Scope): ExplicitSelect {
  if (scope.table === undefined || select.tagsOnly) return select;
  if (isAggregated(select)) return asTableCount(select, scope);
  const { items, distinct, where, qualify, distinctOn = [] } = select;
  const listed = items.map(({ expression }) => expression);
  if (
    !listed.some(mentionsColumns) ||
    ![...listed, qualify, ...distinctOn].every((one) => usesOnlyTags(one, scope))
  )
    return select;
  // With a condition on columns, 2.1 has a row per table, and dialect 3 one per row. Here the two agree.
  if ((distinct || select.isValue) && !usesOnlyTags(where, scope)) return select;
  // Tables have no time to be ordered by.
  const isTime = (key: Expression): boolean =>
    itemOfKey(key, items) === undefined && scope.find(key)?.role === 'time';
  const orderBy =
    !distinct && select.orderBy.length === 1 && isTime(select.orderBy[0]!.expression)
      ? []
      : select.orderBy;
  if (
    !orderBy.every(
      ({ expression }) =>
        itemOfKey(expression, items) !== undefined || usesOnlyTags(expression, scope),
    )
  )
    return select;
  if (namesUnknown(select.partitionBy, scope)) return select;
  if (!distinct) return { tagsOnly: true, ...select, orderBy, partitionBy: [] };
  const [only, second] = listed;
  if (second !== undefined || !scope.isSupertable || scope.find(only) === undefined) return select;
  return { tagsOnly: true, ...select, where: both(where, nullTest(only!, true)) };
}

function asTableCount(select: ExplicitSelect, scope: Scope): ExplicitSelect {
  const countsTables = (part: Expression): boolean =>
    part.kind === 'call' &&
    part.name === 'count' &&
    (part.distinct ?? part.over ?? part.filter) === undefined &&
    isTagOrName(scope.find(part.args[0]));
  const calls = callsOf(select);
  if (!calls.some(({ call }) => countsTables(call))) return select;
  if (select.window?.kind === 'interval') throw invalidOperation('invalid query expression');
  if (select.window !== undefined) return select;
  if (!calls.every(({ call }) => countsTables(call)))
    throw invalidOperation(
      'functions can not be mixed up',
      'count of a tag or of tbname counts tables, and the other functions take rows',
    );
  const rewrite = (part: Expression): Expression =>
    part.kind === 'call' && countsTables(part) && part.args.length === 1
      ? { ...part, args: [{ kind: 'star', table: undefined, start: part.start, end: part.end }] }
      : mapParts(part, rewrite);
  return {
    tagsOnly: true,
    ...select,
    items: select.items.map((item) => ({ ...item, expression: rewrite(item.expression) })),
    having: select.having && rewrite(select.having),
    orderBy: select.orderBy.map((item) => ({ ...item, expression: rewrite(item.expression) })),
  };
}
