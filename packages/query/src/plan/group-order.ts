/**
 * `order by` with several keys in an aggregate query, such as `group by g order by g desc, ts desc`. As with a single key,
 * `limit` and `offset` count the rows of each group, and `slimit` takes groups in the requested direction.
 */
import type { Expression, OrderItem, SelectBranch, SelectItem } from '@tdnode/sql';
import { findFunction } from '../functions/table.ts';
import { isAggregate, someExpression } from './expression-parts.ts';
import { isSameName } from './group-by.ts';
import type { Resolved, Scope } from './scope.ts';

/** An `order by` clause, divided between the aggregate merge and a final sort. */
export interface GroupOrder {
  /** What the merge orders by before it applies the limits: the first group key, then time or the ranked column. */
  readonly merged: readonly OrderItem[];
  /** What the remaining rows are sorted by; empty if the merge already yields the requested order. */
  readonly sorted: readonly OrderItem[];
}

/** One `order by` item: a group key, the time, or the value that `top` or `bottom` ranks. */
interface Key {
  readonly by: 'group' | 'time' | 'value';
  /** The position in `group by`; -1 for time and value. */
  readonly position: number;
  readonly merged: OrderItem;
  readonly sorted: OrderItem;
}

/** Divides the clause; undefined if it has one key, or if it orders and limits the result as a whole. */
export function groupOrderOf(branch: SelectBranch, scope: Scope): GroupOrder | undefined {
  const { orderBy, groupBy, partitionBy, items, window } = branch;
  if (orderBy.length < 2 || partitionBy.length > 0) return undefined;
  if (groupBy.length > 0 && !scope.isStable) return undefined;
  if (!items.some(({ expression }) => isAggregate(expression))) return undefined;
  if (callsFunction(branch, ({ family }) => family === 'series')) return undefined;
  const keys = orderBy.map((item) => keyOf(item, branch, scope));
  if (!keys.every((key) => key !== undefined)) return undefined;

  const first = keys[0]!;
  const rowKeys = keys.filter(({ by }) => by !== 'group');
  const hasEntries = callsFunction(branch, ({ family }) => family === 'entries');
  if (first.position > 0) return undefined;
  // With one row per group and no time key, a limit can only mean a number of groups.
  if (rowKeys.length === 0 && !hasEntries && window === undefined) return undefined;
  // `order by ts, g` interleaves the windows of all groups.
  if (first.by === 'time' && rowKeys.length < keys.length && !hasEntries) return undefined;

  const merged = [...(first.by === 'group' ? [first] : []), ...rowKeys].map((key) => key.merged);
  if (isMergeOrder(keys, branch)) return { merged, sorted: [] };
  // `count(*)` and the like have no time to sort by.
  const hasTime = window !== undefined || callsFunction(branch, ({ isSelector }) => isSelector);
  const sorted = keys.filter(({ by }) => hasTime || by !== 'time').map((key) => key.sorted);
  return { merged, sorted };
}

/** The merge orders groups by all of their keys in one direction, and values only within a window. */
function isMergeOrder(keys: readonly Key[], { groupBy, window }: SelectBranch): boolean {
  const count = keys.filter(({ by }) => by === 'group').length;
  if (count === 0) return true;
  if (count !== groupBy.length) return false;
  if (window !== undefined && keys[count]?.by === 'value') return false;
  const { descending } = keys[0]!.merged;
  return keys
    .slice(0, count)
    .every(({ position, merged }, i) => position === i && merged.descending === descending);
}

function keyOf(item: OrderItem, branch: SelectBranch, scope: Scope): Key | undefined {
  const { expression } = item;
  const named = selectItemOf(expression, branch);
  const resolved = resolve(named?.expression ?? expression, scope);
  for (const { expression: call } of branch.items) {
    if (call.kind !== 'call' || (call.name !== 'top' && call.name !== 'bottom')) continue;
    const [column] = call.args;
    const ranked = resolve(column, scope);
    if (column === undefined || ranked?.kind !== 'column') continue;
    // An alias or an ordinal as the first key sorts the whole result.
    const isCall = named?.expression === call && item !== branch.orderBy[0];
    if (isCall || (resolved !== undefined && isSameName(ranked, resolved))) {
      const merged = { ...item, expression: column };
      return { by: 'value', position: -1, merged, sorted: { ...item, expression: call } };
    }
  }
  if (resolved === undefined || resolved.kind === 'column') return undefined;
  const merged = { ...item, expression: named?.expression ?? expression };
  if (resolved.kind === 'time') return { by: 'time', position: -1, merged, sorted: item };
  const position = branch.groupBy.findIndex((key) => {
    const groupKey = resolve(key, scope);
    return groupKey !== undefined && isSameName(groupKey, resolved);
  });
  return position < 0 ? undefined : { by: 'group', position, merged, sorted: item };
}

/** The select item that a key names by alias or by ordinal. */
function selectItemOf(key: Expression, { items }: SelectBranch): SelectItem | undefined {
  const name = key.kind === 'column' && key.table === undefined ? key.name : undefined;
  return items.find(
    ({ alias, expression }) => expression === key || (name !== undefined && alias === name),
  );
}

function resolve(expression: Expression | undefined, scope: Scope): Resolved | undefined {
  return expression?.kind === 'column' ? scope.find(expression) : undefined;
}

function callsFunction(
  { items }: SelectBranch,
  test: (definition: NonNullable<ReturnType<typeof findFunction>>) => boolean,
): boolean {
  return items.some(({ expression }) =>
    someExpression(expression, (part) => {
      const definition = part.kind === 'call' ? findFunction(part.name) : undefined;
      return definition !== undefined && test(definition);
    }),
  );
}
