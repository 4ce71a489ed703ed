/** The aggregate stage of a select: from its input rows to a row per group and window. */
import { invalidOperation, isCalendarUnit } from '@tdnode/common';
import { findFunction } from '../functions/table.ts';
import { fieldsIn } from '../logical/expr.ts';
import type { Expr, Exprs, Field } from '../logical/expr.ts';
import { filtered, nodesOf } from '../logical/nodes.ts';
import type { AggregateCall, AggregateNode, LogicalNode, LookBack } from '../logical/nodes.ts';
import { fieldsOf } from '../logical/properties.ts';
import { holdsValues, looksBack, storedRowsOf, withSeries } from '../logical/series.ts';
import { isTag } from '../logical/time-axes.ts';
import { isIntervalWindow, windowCutter } from '../operators/window.ts';
import type { AggregateOrder } from '../types/metadata.ts';
import { BIGINT } from '../scalar/value-types.ts';
import { Aggregation } from './aggregation.ts';
import type { BindContext } from './context.ts';
import type { ExplicitSelect } from './explicit-select.ts';
import { ticksOfDuration } from './expression.ts';
import { fillOptionsOf } from './fill.ts';
import type { Relation } from './from.ts';
import {
  bindInterp,
  bindInterpCalls,
  bindLookBack,
  bindPoints,
  carrying,
  checkJoinedSeries,
  windowOfPoints,
} from './look-around.ts';
import { isTagOrName } from './scope.ts';
import type { Scope } from './scope.ts';
import type { SelectBinder } from './select-binder.ts';
import { withCallsBySeries } from './series-calls.ts';
import { requireKnownBounds, type SelectRange } from './time-range.ts';
import { bindWindowShape } from './time-window.ts';
import { withEqualIntervals } from './equal-intervals.ts';

/** The state of one select during binding. */
export interface SelectParts {
  readonly select: ExplicitSelect;
  readonly from: Relation;
  readonly binder: SelectBinder;
  readonly context: BindContext;
}

/** Binds the keys and the window clause. `outerKeys` are those of a correlated subquery. */
export function startAggregation(
  { select, from, binder, context }: SelectParts,
  outerKeys: readonly Expr[],
): Aggregation {
  const { scope, node } = from;
  const groups = select.groupBy.map((key) =>
    binder.key(key, 'invalid column name in group by clause'),
  );
  const keys = [...outerKeys, ...binder.partitionKeys, ...groups];
  const points = bindPoints(select, context);
  const shape =
    points === undefined
      ? bindWindowShape(select, binder.rows, () => binder.range)
      : windowOfPoints(points, context);
  const determined = determinedBy(keys, scope, select.window !== undefined || keys.length > 0);
  // The aggregates of a window join are those of each left row.
  if (
    node.kind === 'join' &&
    node.rowNumber !== undefined &&
    keys.length === 0 &&
    shape === undefined
  ) {
    keys.push(node.rowNumber);
    for (const field of fieldsOf(node.left)) determined.add(field);
  }
  return new Aggregation(
    { keys, shape, inputs: new Set(fieldsOf(node)), determined },
    context.exprs,
  );
}

/** The tags and table names that are constant within each group. */
function determinedBy(
  keys: readonly Expr[],
  { members, table }: Scope,
  isGrouped: boolean,
): Set<Expr> {
  const determined = new Set<Expr>();
  for (const { names } of members) {
    const name = names.get('tbname');
    const isOneTable =
      table !== undefined && table.kind !== 'stable' && (isGrouped || table.kind === 'child');
    if (name?.role !== 'tbname' || !(isOneTable || keys.includes(name.expr))) continue;
    for (const column of names.values()) if (isTagOrName(column)) determined.add(column.expr);
  }
  return determined;
}

/** The fields of a stored table that are its tags or its name; undefined for joins and subqueries. */
export function tagsOf({ members, table }: Scope): ReadonlySet<Field> | undefined {
  if (table === undefined) return undefined;
  return new Set(
    fieldsIn([...members[0]!.names.values()].filter(isTagOrName).map(({ expr }) => expr)),
  );
}

/** One row for each table of a stored table or supertable, with its tags and name. Throws TaosError for other sources. */
export function tagScan({ node, scope }: Relation): LogicalNode {
  if (node.kind !== 'scan')
    throw invalidOperation('invalid table name', 'select tags reads one table or supertable');
  const tags: ReadonlySet<Expr> = tagsOf(scope)!;
  return {
    ...node,
    sources: new Map([...node.sources].filter(([field]) => tags.has(field))),
    tagsOnly: true,
  };
}

/**
 * The groups of a supertable or pivot are sorted by key, and so are groups by tags, unless a subquery orders,
 * joins or aggregates the rows.
 */
export function groupOrderOf(
  keys: readonly Expr[],
  { node, scope }: Relation,
  isPivot = false,
): AggregateOrder {
  const isSorted = isPivot || scope.isSupertable || keys.every((key) => isStoredTag(node, key));
  return { groups: isSorted ? 'ascending' : 'appearance', windowsDescending: false, entries: [] };
}

/** Whether the node has the rows of a table as they are stored, and the expression is one of its tags or its name. */
function isStoredTag(node: LogicalNode, expr: Expr): boolean {
  return storedRowsOf(node)?.isSorted === false && isTag(node, expr);
}

/**
 * The aggregate node. `rowsWhere` gives the input under some conditions; `where` is split into its
 * time range and the rest.
 */
export function finishAggregation(
  { select, from, context }: SelectParts,
  aggregation: Aggregation,
  where: SelectRange & { readonly all: readonly Expr[]; readonly isOptional: boolean },
  rowsWhere: (conditions: readonly Expr[]) => LogicalNode,
): AggregateNode {
  const { exprs, environment } = context;
  const { scope, node: source } = from;
  const tags = tagsOf(scope);
  const isPerLeftRow =
    source.kind === 'join' && source.rowNumber !== undefined && aggregation.isKey(source.rowNumber);
  // The rows in the window of a window join follow the time of the right side.
  const rowTime = isPerLeftRow ? source.near?.right : scope.time?.expr;
  const time = select.tagsOnly ? undefined : rowTime;
  const built = aggregation.build(rowsWhere([]), time, (expr) => isStoredTag(source, expr));
  const fill = fillOptionsOf(select.fill);
  const isInterp = built.calls.some(({ name }) => name === 'interp');
  if (select.range !== undefined && !isInterp)
    throw invalidOperation('invalid parameters', 'range and every require interp');
  if (select.fill !== undefined && !isInterp) checkFill(built, fill.mode !== 'none');
  const { calls, conditions } = isInterp
    ? bindInterpCalls(built.calls, fill, exprs)
    : { calls: overSlidingWindows(built, context), conditions: [] };
  const node = { ...built, calls: fill.carries ? carrying(calls) : calls };
  const interp = isInterp
    ? bindInterp(built, bindPoints(select, context), where, fill, context.dialect)
    : undefined;
  const now = context.reuse.rebound(() => environment.now);
  const lookBack = bindLookBack(node, where, now, tags);
  if (lookBack !== undefined || interp?.extends === false) {
    context.reuse.forbid();
    requireKnownBounds(where, node.calls[0]!.name);
  }
  if (source.kind === 'join') checkJoinedSeries(node, source);
  // These functions read beyond the range and apply it themselves.
  const ownsRange = lookBack !== undefined || (interp?.points !== undefined && !interp.extends);
  const needsTime =
    (node.window ?? lookBack ?? interp) !== undefined ||
    node.calls.some(
      // A row that an outer join has added has NULL in each column, and keeps its group.
      ({ name, input }) =>
        findFunction(name)!.needsTime === true &&
        !((where.isOptional || isPerLeftRow) && input?.kind === 'field'),
    );
  const order = groupOrderOf(
    node.keys.map(({ expr }) => expr),
    from,
    select.pivot !== undefined,
  );
  const isNewestFirst =
    context.dialect.hasTailNewestFirst && calls.some(({ name }) => name === 'tail');
  const input = rowsWhere([...(ownsRange ? where.rest : where.all), ...conditions]);
  const aggregate: AggregateNode = {
    ...node,
    input:
      needsTime && time !== undefined && tags === undefined
        ? filtered(input, [exprs.isNotNull(time)], exprs)
        : input,
    dropsEmptyRows: (select.dropsEmptyRows && !isPerLeftRow) || isInterp,
    needsInput: select.needsInput,
    order: isNewestFirst ? { ...order, entries: [{ by: 'time', descending: true }] } : order,
    followsTables:
      interp === undefined
        ? followsTables(node, source, select.partitionBy.length > 0 && tags === undefined)
        : tags !== undefined && !interp.extends,
    interp,
  };
  const grouped = withEqualIntervals(withCallsBySeries(aggregate, context), context);
  if (lookBack === undefined) return inSubqueryOrder(grouped, context);
  return withLookBack(grouped, lookBack, exprs);
}

/**
 * Replaces the calls with their `sliding` forms, if the windows overlap and the dialect links such
 * windows.
 */
function overSlidingWindows(
  { calls, window }: AggregateNode,
  { dialect }: BindContext,
): readonly AggregateCall[] {
  if (!dialect.linksSlidingWindows || !isIntervalWindow(window?.shape)) return calls;
  if (!windowCutter(window.shape).overlaps) return calls;
  return calls.map((call) => ({ ...call, name: findFunction(call.name)!.sliding ?? call.name }));
}

/** PostgreSQL's `string_agg` follows the order of a subquery, where TDnode's follows its time. */
function inSubqueryOrder(node: AggregateNode, { dialect }: BindContext): AggregateNode {
  const { calls, input, window } = node;
  if (dialect.typing === undefined || window !== undefined) return node;
  const definitions = calls.map(({ name }) => findFunction(name)!);
  const isOrdered =
    definitions.some(({ packs }) => packs === 'keyed text') &&
    definitions.every(({ needsTime }) => needsTime !== true) &&
    nodesOf(input).some(({ kind }) => kind === 'sort' || kind === 'sequence');
  return isOrdered ? { ...node, time: undefined } : node;
}

/** See `AggregateNode.followsTables`. */
function followsTables(
  { calls, keys, time }: AggregateNode,
  source: LogicalNode,
  partitionsSubquery: boolean,
): boolean {
  const rows = storedRowsOf(source);
  if (rows === undefined) return false;
  // A value holds within its group, so that must be the same for all rows of its table.
  if (calls.some(holdsValues)) return keys.every(({ expr }) => isTag(source, expr));
  // This is how a column tells several counters in one table apart.
  const isValue = (field: Expr): boolean => field !== time && !isTag(source, field);
  if (
    partitionsSubquery &&
    calls.some(looksBack) &&
    fieldsIn(keys.map(({ expr }) => expr)).some(isValue)
  )
    return false;
  // A subquery's order decides between rows of equal times, but changes no step.
  return !rows.isSorted || calls.some(looksBack);
}

function withLookBack(
  node: AggregateNode,
  range: Omit<LookBack, 'series'>,
  exprs: Exprs,
): AggregateNode {
  const values = node.calls.filter(looksBack).flatMap(({ input }) => input ?? []);
  const { node: input, series } = withSeries(node.input, values, exprs);
  return { ...node, input, lookBack: { ...range, series } };
}

function checkFill({ window, calls }: AggregateNode, fills: boolean): void {
  if (!isIntervalWindow(window?.shape))
    throw invalidOperation('fill only available for interval query');
  if (fills && calls.some(({ name }) => findFunction(name)!.family === 'entries'))
    throw invalidOperation('top/bottom not support fill');
}

/** The condition of `true_for`, if the window clause has one. */
export function trueForOf(
  { select: { window }, context }: SelectParts,
  aggregation: Aggregation | undefined,
): Expr[] {
  const least = window !== undefined && 'trueFor' in window ? window.trueFor : undefined;
  if (least === undefined || aggregation?.window === undefined) return [];
  if (isCalendarUnit(least.unit))
    throw invalidOperation('invalid parameters', 'true_for takes a duration of fixed length');
  const { exprs } = context;
  const { start, end } = aggregation.window;
  return [
    exprs.call('>=', [
      exprs.call('-', [end, start]),
      exprs.constant(ticksOfDuration(least, context), BIGINT),
    ]),
  ];
}
