/**
 * `order by` and `limit` of aggregates in dialect 2. As long as the order is one that TDengine 2.1
 * has (the first group key, the time, the column that `top` ranks), it applies within each group,
 * and so does `limit`. Any other order is that of the whole result.
 */
import { invalidOperation } from '@tdnode/common';
import type { Call, Expression, OrderItem } from '@tdnode/sql';
import type { ExplicitItem, ExplicitSelect } from '../bind/explicit-select.ts';
import { isTagOrName } from '../bind/scope.ts';
import type { Scope, ScopeColumn } from '../bind/scope.ts';
import {
  bareName,
  callsOf,
  columnNamed,
  hasAggregate,
  isAggregated,
  ordinalOf,
  windowPartOf,
} from '../bind/syntax.ts';
import { orderItem, pinned, withLimits } from './shared.ts';

/** One `order by` item: a group key, the time, or the value that `top` or `bottom` ranks. */
interface Key {
  readonly by: 'group' | 'time' | 'value';
  /** The position in `group by`; -1 for time and value. */
  readonly position: number;
  readonly item: OrderItem;
}

export function withGroupOrder(select: ExplicitSelect, scope: Scope): ExplicitSelect {
  const { partitionBy, groupBy, orderBy, window, slimit, distinct } = select;
  const keys = [...partitionBy, ...groupBy];
  if (partitionBy.length > 0 || distinct || !isAggregated(select) || select.range !== undefined)
    return withLimits(select, keys, scope);
  if (slimit !== undefined && !scope.isSupertable)
    throw invalidOperation('slimit/soffset only available for STable query');
  const perGroup = { ...select, limitKeys: keys, groupLimit: select.limit, limit: undefined };
  // Groups of one table have a row each, which `limit` counts.
  if (orderBy.length === 0) return !scope.isSupertable && window === undefined ? select : perGroup;
  const parsed = orderBy.map((item, i) => keyOf(item, i, select, scope));
  if (!parsed.every((key) => key !== undefined) || !isOrderOfGroups(parsed, select, scope))
    return withLimits(
      { ...select, orderBy: orderBy.map((item) => withWindowStart(item, select, scope)) },
      keys,
      scope,
    );
  const groupOrder = groupOrderOf(parsed, select, scope);
  if (parsed.length === 1 || isGroupOrderFinal(parsed, select))
    return { ...perGroup, groupOrder, orderBy: [] };
  // `count(*)` and the like have no time to sort by.
  const hasTime =
    window !== undefined || callsOf(select).some(({ definition }) => definition.isSelector);
  const final = parsed.flatMap(({ by, item }) => {
    if (by === 'value') return [{ ...item, expression: rankingOf(select, scope)!.call }];
    return by === 'time' && !hasTime ? [] : [withWindowStart(item, select, scope)];
  });
  return { ...perGroup, groupOrder, orderBy: final };
}

/** The added window column `ts` takes precedence over an alias with the time column's name. */
function withWindowStart(item: OrderItem, select: ExplicitSelect, scope: Scope): OrderItem {
  const isStart = select.window !== undefined && scope.find(item.expression)?.role === 'time';
  if (!isStart) return item;
  const hasEntries = callsOf(select).some(
    ({ definition }) => definition.family === 'entries' && definition.isSelector,
  );
  return {
    ...item,
    expression: hasEntries ? pinned(item.expression, scope) : columnNamed('_wstart', item),
  };
}

/** The call of `top` or `bottom`, and the column that it ranks. */
function rankingOf(
  { items }: ExplicitSelect,
  scope: Scope,
): { readonly call: Call; readonly column: ScopeColumn } | undefined {
  for (const { expression: call } of items) {
    const column =
      call.kind === 'call' && (call.name === 'top' || call.name === 'bottom')
        ? scope.find(call.args[0])
        : undefined;
    if (column !== undefined && call.kind === 'call') return { call, column };
  }
  return undefined;
}

function keyOf(
  item: OrderItem,
  index: number,
  select: ExplicitSelect,
  scope: Scope,
): Key | undefined {
  if (item.nulls !== undefined) return undefined;
  const written = scope.find(item.expression);
  const named = namedItem(item.expression, select.items);
  const isStart = select.window !== undefined && written?.role === 'time';
  const target = isStart || named === undefined ? item.expression : named.expression;
  // As the only key, an alias sorts the whole result, unless it is also the name of a column.
  const isAlias =
    named !== undefined && written === undefined && ordinalOf(item.expression) === undefined;
  if (isAlias && select.orderBy.length === 1) return undefined;
  const column = scope.find(target);
  const ranking = rankingOf(select, scope);
  if (
    ranking !== undefined &&
    (column === ranking.column || (target === ranking.call && index > 0))
  )
    return { by: 'value', position: -1, item };
  if (column === undefined || hasAggregate(target) || windowPartOf(target) !== undefined)
    return undefined;
  if (column.role === 'time') return { by: 'time', position: -1, item };
  const position = select.groupBy.findIndex((key) => scope.find(key) === column);
  return position < 0 || scope.table === undefined || !isTagOrName(column)
    ? undefined
    : { by: 'group', position, item };
}

function namedItem(key: Expression, items: readonly ExplicitItem[]): ExplicitItem | undefined {
  const at = ordinalOf(key);
  const name = bareName(key);
  return at === undefined
    ? items.find(({ alias }) => name !== undefined && alias === name)
    : items[at];
}

function isOrderOfGroups(keys: readonly Key[], select: ExplicitSelect, scope: Scope): boolean {
  const { by, position } = keys[0]!;
  // A time that is grouped by is a key like any other.
  if (position > 0 || select.groupBy.some((key) => scope.find(key)?.role === 'time')) return false;
  if (keys.length === 1) return true;
  if (select.groupBy.length > 0 && !scope.isSupertable) return false;
  const rowKeys = keys.filter((key) => key.by !== 'group');
  const hasEntries = callsOf(select).some(({ definition }) => definition.family === 'entries');
  // With one row per group and no time key, a limit can only mean a number of groups.
  if (rowKeys.length === 0 && !hasEntries && select.window === undefined) return false;
  // `order by ts, g` interleaves the windows of all groups.
  return by !== 'time' || rowKeys.length === keys.length || hasEntries;
}

/**
 * Orders groups by all their keys in one direction, then windows, then the entries of functions
 * such as `top`.
 */
function groupOrderOf(keys: readonly Key[], select: ExplicitSelect, scope: Scope): OrderItem[] {
  const [first] = keys as readonly [Key];
  const rowKeys = keys.filter(({ by }) => by !== 'group');
  const hasEntries = callsOf(select).some(
    ({ definition }) => definition.family === 'entries' && definition.isSelector,
  );
  const isNewestFirst = rowKeys[0]?.by === 'time' && rowKeys[0].item.descending;
  const windows =
    select.window === undefined ? [] : [orderItem(columnNamed('_wstart', select), isNewestFirst)];
  const entries = (hasEntries ? rowKeys : []).map(({ by, item }) =>
    orderItem(
      by === 'time' ? scope.pin(scope.time!, item) : rankingOf(select, scope)!.call,
      item.descending,
    ),
  );
  const descending = first.by === 'group' && first.item.descending;
  const isNatural =
    !descending &&
    !(isNewestFirst && (hasEntries || windows.length > 0)) &&
    rowKeys.every(({ by }) => by === 'time');
  return isNatural
    ? []
    : [
        ...select.groupBy.map((key) => orderItem(pinned(key, scope), descending)),
        ...windows,
        ...entries,
      ];
}

/** Whether the order within groups already is the requested one. */
function isGroupOrderFinal(keys: readonly Key[], { groupBy, window }: ExplicitSelect): boolean {
  const count = keys.filter(({ by }) => by === 'group').length;
  if (count === 0) return true;
  if (count !== groupBy.length || (window !== undefined && keys[count]?.by === 'value'))
    return false;
  const { descending } = keys[0]!.item;
  return keys
    .slice(0, count)
    .every(({ position, item }, i) => position === i && item.descending === descending);
}
