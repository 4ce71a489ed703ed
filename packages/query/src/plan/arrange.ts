/**
 * Orders that no table and no merge has by itself: several keys, any column, an alias, an expression. The select is
 * planned without its order and limit, with the keys that it does not have as columns more; the answer is sorted at the
 * end. There `limit` counts the rows of the whole answer, also where groups have their own otherwise.
 */
import { invalidOperation } from '@tdnode/common';
import { printExpression } from '@tdnode/sql';
import type { ColumnReference, Expression, OrderItem, SelectBranch, SelectItem } from '@tdnode/sql';
import { findFunction } from '../functions/table.ts';
import { windowPartOf } from './bind-items.ts';
import { isAggregate } from './expression-parts.ts';
import type { PlanColumn, QueryPlan, SortKey } from './metadata.ts';
import { bindLimit, isOrdinal, uncountedPartitions } from './order.ts';
import type { Resolved, Scope } from './scope.ts';
import { isSameName } from './group-by.ts';

/** `order by 2`: the second item of the select list; with `*` in it, the second column of the answer. */
export function withOrdinals(branch: SelectBranch, scope: Scope): SelectBranch {
  const { items, orderBy } = branch;
  if (!orderBy.some(isOrdinal)) return branch;
  const expressions = items.map(({ expression }) => expression);
  const hasStar = expressions.some(({ kind }) => kind === 'star');
  return {
    ...branch,
    orderBy: orderBy.map((item) => {
      if (!isOrdinal(item)) return item;
      const at = ordinalOf(item);
      const wanted = hasStar ? undefined : expressions[at];
      if (wanted !== undefined) return { ...item, expression: wanted };
      // Rows of one table come by their first column.
      const isTime = at === 0 && expressions[0]?.kind === 'star' && scope.hasUniqueTimes;
      if (!isTime) return item;
      const { start, end } = item;
      const time = { kind: 'column', table: undefined, name: scope.time.name, start, end } as const;
      return { ...item, expression: time };
    }),
  };
}

function ordinalOf({ expression }: OrderItem): number {
  return Number((expression as ColumnReference).name) - 1;
}

/** The time of partitions' windows is their start: the answer is ordered by it, not each partition by itself. */
export function withWindowStarts(branch: SelectBranch, scope: Scope): SelectBranch {
  const { partitionBy, window, orderBy } = branch;
  if (partitionBy.length === 0 || window === undefined) return branch;
  return {
    ...branch,
    orderBy: orderBy.map((item) => {
      const { expression } = item;
      if (expression.kind !== 'column' || isResult(expression, branch)) return item;
      if (scope.find(expression)?.kind !== 'time') return item;
      return { ...item, expression: { ...expression, table: undefined, name: '_wstart' } };
    }),
  };
}

/** Whether the name is the alias of a function's result: `last(ts) as ts`. */
function isResult({ table, name }: ColumnReference, { items }: SelectBranch): boolean {
  return (
    table === undefined &&
    items.some(({ alias, expression }) => alias === name && isOfGroups(expression))
  );
}

function isOfGroups(expression: Expression): boolean {
  return isAggregate(expression) || windowPartOf(expression) !== undefined;
}

/** Whether tables, groups or windows come in the order asked for without sorting the answer. */
export function isPlainOrder(branch: SelectBranch, scope: Scope): boolean {
  const [first, ...more] = branch.orderBy;
  if (first === undefined) return !isLimitedAsAWhole(branch, scope);
  if (isOrdinal(first)) return false;
  const { expression } = first;
  if (expression.kind !== 'column') return false;
  // Results of partitions are ordered, and limited, as a whole.
  const isOfResults = branch.items.some((item) => isOfGroups(item.expression));
  if (branch.partitionBy.length > 0 && isOfResults) return false;
  // The windows of `group by` come with a column `ts` of their own.
  const hasStarts = branch.window !== undefined && branch.partitionBy.length === 0;
  if (!hasStarts && isResult(expression, branch)) return false;
  const resolved = scope.find(expression);
  if (resolved === undefined) return false;
  // What depends on the rows before is made forwards, table by table.
  if (isSeries(branch))
    return resolved.kind === 'time' && !first.descending && more.length === 0 && !scope.isStable;
  if (more.length > 0) return resolved.kind === 'time' && scope.hasUniqueTimes && isOfRows(branch);
  if (resolved.kind === 'time') return true;
  const keys = [...branch.partitionBy, ...branch.groupBy].map((key) =>
    key.kind === 'column' ? scope.find(key) : undefined,
  );
  const isFirstKey = isSame(keys[0], resolved);
  if (resolved.kind === 'column') return isRanked(branch, resolved, scope);
  if (isFirstKey) return true;
  const [item] = branch.items;
  const isDistinct = branch.distinct && item?.expression.kind === 'column';
  if (isDistinct) return isSame(scope.find(item.expression as ColumnReference), resolved);
  // Plain rows of a stable come table by table.
  return resolved.kind === 'tbname' && scope.isStable && isOfRows(branch) && !isOfResults;
}

/** Groups of one table have a row each: `limit` counts them, as in 2.1.2. Those of a stable have a limit of their own. */
function isLimitedAsAWhole({ groupBy, window, limit }: SelectBranch, scope: Scope): boolean {
  return limit !== undefined && !scope.isStable && groupBy.length > 0 && window === undefined;
}

function isSeries({ items }: SelectBranch): boolean {
  return items.some(
    ({ expression }) =>
      expression.kind === 'call' && findFunction(expression.name)?.family === 'series',
  );
}

function isOfRows({ partitionBy, groupBy, window }: SelectBranch): boolean {
  return partitionBy.length === 0 && groupBy.length === 0 && window === undefined;
}

function isSame(a: Resolved | undefined, b: Resolved): boolean {
  return a !== undefined && isSameName(a, b);
}

/** `top` and `bottom` come by the column that they rank. */
function isRanked({ items }: SelectBranch, resolved: Resolved, scope: Scope): boolean {
  return items.some(({ expression }) => {
    const isRanking =
      expression.kind === 'call' && (expression.name === 'top' || expression.name === 'bottom');
    const argument = isRanking ? expression.args[0] : undefined;
    return argument?.kind === 'column' && isSame(scope.find(argument), resolved);
  });
}

/** Plans a branch whose order is not plain; `plan` plans the same one without it. */
export function planArranged(
  branch: SelectBranch,
  plan: (branch: SelectBranch) => QueryPlan,
): QueryPlan {
  const { orderBy, limit, partitionBy, items } = branch;
  const hasResults = items.some(({ expression }) => isOfGroups(expression));
  if (limit !== undefined && partitionBy.length > 0 && !hasResults) throw uncountedPartitions();
  const bare: SelectBranch = { ...branch, orderBy: [], limit: undefined };
  const shown = plan(bare);
  const hidden: SelectItem[] = [];
  const found = orderBy.map((item) => {
    const at = columnOf(item, branch.items, shown.columns);
    if (at < 0) hidden.push(hiddenItem(item, hidden.length));
    return at;
  });
  if (hidden.length > 0 && branch.distinct)
    throw invalidOperation(
      'invalid column name',
      'with distinct, order by must use the selected columns',
    );
  const inner = hidden.length === 0 ? shown : plan({ ...bare, items: [...bare.items, ...hidden] });
  const columns = inner.columns.flatMap((column, i) => (isHidden(column) ? [] : [i]));
  let next = 0;
  const keys = orderBy.map(({ descending }, i): SortKey => {
    const name = found[i]! < 0 ? HIDDEN + String(next++) : undefined;
    const column =
      name === undefined
        ? columns[found[i]!]!
        : inner.columns.findIndex((one) => one.name === name);
    return { column, descending };
  });
  return {
    columns: columns.map((i) => inner.columns[i]!),
    precision: inner.precision,
    targets: [],
    merge: { kind: 'arranged', plan: inner, keys, shown: columns, ...bindLimit(limit) },
    memoryBudgetBytes: inner.memoryBudgetBytes,
  };
}

/** No name that anybody writes begins so. */
const HIDDEN = '\0order';

/** Whether the column is there for the order only, and not shown. */
export function isHidden({ name }: PlanColumn): boolean {
  return name.startsWith(HIDDEN);
}

function hiddenItem({ expression, start, end }: OrderItem, at: number): SelectItem {
  const name = HIDDEN + String(at);
  return { expression, alias: name, text: name, start, end };
}

/** The column of the answer that the key is; -1: none, or several. */
function columnOf(
  item: OrderItem,
  items: readonly SelectItem[],
  columns: readonly PlanColumn[],
): number {
  const { expression } = item;
  if (isOrdinal(item)) {
    const at = ordinalOf(item);
    if (columns[at] !== undefined) return at;
    throw invalidOperation('invalid column name', `the result has no column ${at + 1}`);
  }
  const head = headOf(expression, items, columns);
  const at = columns.findIndex(({ name }) => name === head);
  return columns.findLastIndex(({ name }) => name === head) === at ? at : -1;
}

/** How the key's column is headed: a head may be written, or what stands under one; a number stands for its very item. */
function headOf(
  expression: Expression,
  items: readonly SelectItem[],
  columns: readonly PlanColumn[],
): string {
  const isName = expression.kind === 'column' && expression.table === undefined;
  const text = isName ? expression.name : printExpression(expression);
  let item = items.find((one) => one.expression === expression);
  if (item === undefined && !columns.some(({ name }) => name === text)) {
    const printed = printExpression(expression);
    item = items.find((one) => printExpression(one.expression) === printed);
  }
  if (item === undefined) return text;
  if (item.alias !== undefined) return item.alias;
  // A column's head is its name, however it is written.
  const { expression: wanted } = item;
  return wanted.kind === 'column' && wanted.name !== 'tbname' ? wanted.name : item.text;
}
