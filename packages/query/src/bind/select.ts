/**
 * One select as a logical plan. Its stages are: from, where, aggregate, fill, having, window
 * functions, qualify, the limits of groups, distinct, order by, limit, and the select list.
 */
import { invalidOperation, SqlType } from '@tdnode/common';
import type { SelectBranch } from '@tdnode/sql';
import { fieldsIn, newField, readsOnly } from '../logical/expr.ts';
import type { Expr, Field, Named } from '../logical/expr.ts';
import { aggregated, filtered, limited, NO_LIMIT, sorted } from '../logical/nodes.ts';
import type { AggregateNode, LogicalNode, SortKey } from '../logical/nodes.ts';
import { fieldsOf } from '../logical/properties.ts';
import type { TimeAxis } from '../logical/time-axes.ts';
import { isIntervalWindow } from '../operators/window.ts';
import type { BindContext, BoundQuery, ResultField, Site } from './context.ts';
import { meaningAt } from './dates.ts';
import { demandOf, type Demand } from './demand.ts';
import { unsupportedCorrelation } from './dependent-join.ts';
import { withEmptyGroups } from './empty-groups.ts';
import { exactForm } from './exact-integers.ts';
import { rowLimitOf } from './explicit-select.ts';
import type { ExplicitItem, ExplicitSelect } from './explicit-select.ts';
import { Filling, fillOptionsOf, fillRangeOf } from './fill.ts';
import type { Relation } from './from.ts';
import {
  finishAggregation,
  groupOrderOf,
  startAggregation,
  tagScan,
  tagsOf,
  trueForOf,
} from './grouping.ts';
import type { SelectParts } from './grouping.ts';
import { expandedSelect } from './items.ts';
import { bindFrom, type BoundFrom } from './join.ts';
import { hasOneRow, onlyRowOf } from './only-row.ts';
import { withValuesAfterJoin } from './outer-values.ts';
import { selectOfPivot } from './pivot.ts';
import type { Scope } from './scope.ts';
import { SelectBinder } from './select-binder.ts';
import { both, isAggregated } from './syntax.ts';
import { chooseTimeAxis } from './time-axis.ts';
import { bindTimeRange, requireKnownBounds } from './time-range.ts';
import { bindWhere } from './where.ts';
import type { BoundWhere } from './where.ts';
import { comparedForm, withEqualIntervals } from './equal-intervals.ts';

/** The expressions that are evaluated after the aggregate. */
interface Results {
  readonly items: readonly Expr[];
  readonly qualify: readonly Expr[];
  readonly groupOrder: readonly SortKey[];
  readonly limitKeys: readonly Expr[];
  readonly distinctOn: readonly Expr[];
  readonly orderBy: readonly SortKey[];
}

/** Binds a select; its `where` and its items may use the names of `outer`. Throws TaosError. */
export function bindSelect(
  branch: SelectBranch,
  context: BindContext,
  outer: Scope | undefined,
  ofStars: Demand,
): BoundQuery {
  const from = bindFrom(branch, context, demandOf(branch, ofStars));
  const { scope } = from;
  scope.outer = outer;
  scope.enclosing = context.enclosing;
  const { select, axis } = explicitOver(from, branch, context, outer !== undefined, ofStars);
  const binder = new SelectBinder(select, scope, context);
  const query = bindStages({ select, from, binder, context }, axis);
  const { outerFields } = binder;
  return outerFields.size === 0 ? query : withValuesAfterJoin(query, outerFields, context.exprs);
}

/** The stages after `from`. */
function bindStages(parts: SelectParts, axis: TimeAxis | undefined): BoundQuery {
  const { select, from, binder, context } = parts;
  const { exprs, dialect } = context;
  const { scope } = from;
  const where = context.reuse.rebound(() => bindWhere(select.where, binder.rows, scope.outer));
  context.reuse.where = where.conditions;
  const split = bindTimeRange(from, axis, where.conditions, context);
  const source = binder.rowSubqueries.pending()(select.tagsOnly ? tagScan(from) : from.node);
  binder.range = split;
  binder.partitionKeys = select.partitionBy.map((key) => binder.key(key, 'invalid column name'));
  const join = from.node.kind === 'join' && select.partitionBy.length === 0 ? from.node : undefined;
  if (dialect.hasSeriesPerLeftRow && join?.rowNumber !== undefined)
    binder.joinWindow = { row: join.rowNumber, time: join.near!.right };
  const isGrouped = isAggregated(select) && scope.members.length > 0;
  if (!isGrouped) refuseWindowClauses(select);
  if (isGrouped)
    binder.aggregation = startAggregation(parts, where.equalities?.map(({ own }) => own) ?? []);
  const { aggregation } = binder;
  const items = select.items.map(({ expression }) => binder.item(expression));
  const having = [...trueForOf(parts, aggregation), ...binder.conditions(select.having, 'having')];
  const results = bindResults(parts, items);
  const joinSubqueries = binder.rowSubqueries.pending();
  const rowsWhere = (conditions: readonly Expr[]): LogicalNode =>
    joinSubqueries(filtered(source, conditions, exprs));
  const correlation = correlationOf(where, parts);
  if (select.tagsOnly)
    checkTagsOnly(parts, [
      ...where.conditions,
      ...where.correlated,
      ...binder.rowSubqueries.ties,
      ...(isGrouped
        ? []
        : [...binder.resultSubqueries.ties, ...items, ...results.orderBy.map(({ expr }) => expr)]),
    ]);
  if (aggregation === undefined) {
    const hasTime =
      binder.usesTime && scope.table === undefined ? [exprs.isNotNull(scope.time!.expr)] : [];
    const stages = binder.windows.finish((expr) => expr, correlation.keys);
    const rows = binder.resultSubqueries.pending()(rowsWhere([...where.conditions, ...hasTime]));
    return finish(parts, stages(rows), results, correlation);
  }
  const aggregate = finishAggregation(
    parts,
    aggregation,
    { all: where.conditions, isOptional: axis?.isOptional === true, ...split },
    rowsWhere,
  );
  if (select.tagsOnly) checkTagsOnly(parts, inputsOf(aggregate));
  if (correlation.keys.length > 0 && hasOneRow(select, aggregate))
    return {
      node: aggregate,
      columns: select.items.map((item, i) => resultField(item, items[i]!, binder.rows)),
      correlation: correlation.conditions,
      onlyRow: onlyRowOf(parts, aggregate, items, having),
    };
  const filled =
    fillGaps(parts, aggregate, results, where) ??
    bindFill(parts, aggregate, { ...results, having }, correlation.keys, where);
  const groups = filtered(binder.resultSubqueries.pending()(filled.node), filled.having, exprs);
  return finish(parts, filled.windows(groups), filled.results, correlation);
}

/** Chooses the time of the rows, and lets the dialect restate the select. */
function explicitOver(
  from: BoundFrom,
  branch: SelectBranch,
  context: BindContext,
  isValue: boolean,
  ofStars: Demand,
): { readonly select: ExplicitSelect; readonly axis: TimeAxis | undefined } {
  const { environment, dialect } = context;
  const { scope, on } = from;
  const whole =
    on === undefined
      ? branch
      : { ...branch, where: branch.where === undefined ? on : both(on, branch.where) };
  const { pivot } = branch;
  const plain = pivot === undefined ? whole : selectOfPivot(whole, pivot, scope, context);
  const written = dialect.written?.(plain, scope) ?? plain;
  const axis = scope.table === undefined ? chooseTimeAxis(written, from, context) : undefined;
  if (scope.table === undefined) scope.useTime(axis?.time);
  const expanded = expandedSelect(written, scope, environment.keepColumnName, isValue, ofStars);
  // A pivot has the same rows and columns in all dialects.
  return { select: pivot === undefined ? dialect.explicit(expanded, scope) : expanded, axis };
}

function inputsOf({ keys, companions, calls }: AggregateNode): Expr[] {
  return [...keys, ...companions]
    .map(({ expr }) => expr)
    .concat(calls.flatMap(({ input }) => input ?? []));
}

function refuseWindowClauses({ sliding, fill, every }: SelectBranch): void {
  if (sliding !== undefined) throw invalidOperation('sliding cannot be used without interval');
  if (fill !== undefined) throw invalidOperation('fill only available for interval query');
  if (every !== undefined)
    throw invalidOperation('invalid parameters', 'range and every require interp');
}

function checkTagsOnly({ from, select }: SelectParts, used: readonly Expr[]): void {
  const tags = tagsOf(from.scope)!;
  const stored = new Set(fieldsOf(from.node));
  const column = fieldsIn(used).find((field) => stored.has(field) && !tags.has(field));
  if (column !== undefined || select.window !== undefined)
    throw invalidOperation(
      'only tag query not compatible with normal column filter',
      `a query of tags has a row per table, and no ${column?.name ?? 'time'}`,
    );
}

function bindResults({ select, binder, context }: SelectParts, items: readonly Expr[]): Results {
  return {
    items,
    qualify: binder.conditions(select.qualify, 'qualify'),
    groupOrder: binder.order(select.groupOrder),
    limitKeys: select.limitKeys.map((key) => binder.lift(binder.key(key, 'invalid column name'))),
    distinctOn: select.distinctOn?.map((key) => comparedForm(binder.orderKey(key), context)) ?? [],
    orderBy: binder.order(select.orderBy),
  };
}

/** How a correlated subquery is tied to the enclosing select. */
interface Correlation {
  /** The stages of the select are evaluated separately for each value of these keys. */
  readonly keys: readonly Expr[];
  /** The values that the result must keep so that the conditions can be evaluated. */
  readonly kept: readonly Expr[];
  readonly conditions: readonly Expr[];
  /** The conditions are not applied, and belong below the aggregate or the limit. */
  readonly isDependent?: true;
}

function correlationOf(
  where: BoundWhere,
  { select, from, binder, context }: SelectParts,
): Correlation {
  if (where.correlated.length === 0) return { keys: [], kept: [], conditions: [] };
  if (binder.added?.isEmpty === false)
    throw invalidOperation(
      'invalid expression',
      'a subquery that fills gaps or generates a series cannot use outer columns',
    );
  const isLimited =
    (select.limit ?? select.slimit ?? select.groupLimit ?? select.distinctOn) !== undefined;
  if (binder.aggregation === undefined && binder.windows.isEmpty && !isLimited) {
    const own = new Set(fieldsOf(from.node));
    return {
      keys: [],
      kept: fieldsIn(where.correlated).filter((field) => own.has(field)),
      conditions: where.correlated,
    };
  }
  if (select.slimit !== undefined)
    throw invalidOperation('invalid expression', 'a subquery with slimit cannot use outer columns');
  if (where.equalities === undefined) {
    const hasOneStage = binder.aggregation === undefined || !isLimited;
    const hasOthers = select.distinct || (select.groupLimit ?? select.distinctOn) !== undefined;
    if (!hasOneStage || hasOthers || !binder.windows.isEmpty) throw unsupportedCorrelation();
    return { keys: [], kept: [], conditions: where.correlated, isDependent: true };
  }
  const equalities = where.equalities.map(({ own, outer }) => ({ own: binder.lift(own), outer }));
  const keys = equalities.map(({ own }) => own);
  return {
    keys,
    kept: keys,
    conditions: equalities.map(({ own, outer }) => context.exprs.call('=', [own, outer])),
  };
}

/** The groups with those that filling adds, and the later stages in terms of them. */
interface Filled {
  readonly node: LogicalNode;
  readonly having: readonly Expr[];
  readonly results: Results;
  readonly windows: (below: LogicalNode) => LogicalNode;
}

function fillGaps(
  { select, binder }: SelectParts,
  aggregate: AggregateNode,
  results: Results,
  where: BoundWhere,
): Filled | undefined {
  const gaps = binder.added?.fill(aggregate, where.conditions);
  if (gaps === undefined) return undefined;
  const { node, lift } = gaps;
  // A subquery may use the other keys, which filling leaves as they are.
  const isFilled = (tie: Expr): boolean => lift(binder.lift(tie)) !== binder.lift(tie);
  if (select.having !== undefined || binder.resultSubqueries.ties.some(isFilled))
    throw invalidOperation(
      'invalid expression',
      'filled gaps can be tested only in an outer query, not by having or a subquery',
    );
  return {
    node,
    having: [],
    results: mapResults(results, lift),
    windows: binder.windows.finish(lift, []),
  };
}

function bindFill(
  { select, from, binder, context }: SelectParts,
  aggregate: AggregateNode,
  { having, ...results }: Results & { readonly having: readonly Expr[] },
  outerKeys: readonly Expr[],
  where: BoundWhere,
): Filled {
  const options = fillOptionsOf(select.fill);
  const { window, interp } = aggregate;
  if (
    options.mode === 'none' ||
    interp !== undefined ||
    window === undefined ||
    !isIntervalWindow(window.shape)
  )
    return {
      node: select.hasEmptyGroups
        ? withEmptyGroups(aggregate, from, binder.rowSubqueries, where.conditions, context.exprs)
        : aggregate,
      having,
      results,
      windows: binder.windows.finish((expr) => expr, outerKeys),
    };
  const { exprs, environment } = context;
  const { shape } = window;
  const range = context.reuse.rebound(() => {
    requireKnownBounds(binder.range, 'fill');
    return fillRangeOf(binder.range, shape, environment.now, options.reachesNow);
  });
  const filling = new Filling(aggregate, options, context);
  const tied = fieldsIn(binder.resultSubqueries.ties);
  if (having.length > 0 && aggregate.calls.some(({ field }) => tied.includes(field)))
    throw invalidOperation(
      'invalid expression',
      'with fill and having, a subquery cannot test an aggregate: use where in an outer query',
    );
  const duration = exprs.call('-', [window.end, window.start]);
  const items = filling.items(
    results.items,
    new Set([window.start, window.end, duration, ...binder.aggregation!.keyFields]),
  );
  const lifted = mapResults({ ...results, items: [] }, filling.lift);
  const windows = binder.windows.finish(filling.lift, outerKeys);
  const tests = having.map(filling.liftCondition);
  return {
    node: filling.build(range, window.shape),
    having: tests,
    results: { ...lifted, items },
    windows,
  };
}

function mapResults(results: Results, map: (expr: Expr) => Expr): Results {
  const mapKeys = (keys: readonly SortKey[]): SortKey[] =>
    keys.map(({ expr, descending }) => ({ expr: map(expr), descending }));
  return {
    items: results.items.map(map),
    qualify: results.qualify.map(map),
    groupOrder: mapKeys(results.groupOrder),
    limitKeys: results.limitKeys.map(map),
    distinctOn: results.distinctOn.map(map),
    orderBy: mapKeys(results.orderBy),
  };
}

/** The stages from `qualify` on. */
function finish(
  parts: SelectParts,
  input: LogicalNode,
  results: Results,
  correlation: Correlation,
): BoundQuery {
  const { select, from, binder, context } = parts;
  const { exprs } = context;
  const rows = binder.added?.finish(input) ?? input;
  // PostgreSQL adds the rows before or after it, depending on the order.
  if (rows !== input && select.distinctOn !== undefined)
    throw invalidOperation(
      'invalid expression',
      'with distinct on, use generate_series in a subquery',
    );
  const ordered = sorted(filtered(rows, results.qualify, exprs), results.groupOrder);
  const cut = limited(
    ordered,
    [...correlation.keys, ...results.limitKeys],
    rowLimitOf(select.groupLimit),
    rowLimitOf(select.slimit),
  );
  const distinct = select.distinct
    ? distinctOf(cut, [...correlation.kept, ...results.items], from, context)
    : undefined;
  const lift = distinct?.lift ?? ((expr: Expr): Expr => expr);
  let node = sorted(
    distinct?.node ?? cut,
    results.orderBy.map(({ expr, descending }) => ({ expr: lift(expr), descending })),
  );
  const outerKeys = correlation.keys.map(lift);
  if (results.distinctOn.length > 0)
    node = limited(node, [...outerKeys, ...results.distinctOn], { ...NO_LIMIT, limit: 1 });
  node = limited(node, outerKeys, rowLimitOf(select.limit));
  const columns = select.items.map((item, i) => resultField(item, results.items[i]!, binder.rows));
  const kept = correlation.kept.map((expr) => ({ field: newField('key', expr), expr }));
  const outputs: Named[] = [
    ...columns.map(({ field }, i) => ({ field, expr: lift(results.items[i]!) })),
    ...kept.map(({ field, expr }) => ({ field, expr: lift(expr) })),
  ];
  const outside = exprs.mapper((part) => kept.find(({ expr }) => expr === part)?.field);
  return {
    node: { kind: 'project', input: node, outputs },
    columns,
    correlation: correlation.conditions.map(outside),
    onlyRow: undefined,
    ...(correlation.isDependent && { isDependent: true }),
  };
}

/** One row for each combination of values, and how to restate an expression over such rows. */
function distinctOf(
  input: LogicalNode,
  values: readonly Expr[],
  from: Relation,
  context: BindContext,
): { readonly node: LogicalNode; readonly lift: (expr: Expr) => Expr } {
  const fields = new Map<Expr, Field>(
    values
      .map(exactForm)
      .map((expr) => [expr, newField(expr.kind === 'field' ? expr.name : 'value', expr)]),
  );
  const keys = Array.from(fields, ([expr, field]) => ({ field, expr }));
  const node = { ...aggregated(input, keys, []), order: groupOrderOf([...fields.keys()], from) };
  const map = context.exprs.mapper((part) => fields.get(part));
  const own = new Set(fields.values());
  const lift = (expr: Expr): Expr => {
    const lifted = map(expr);
    if (!readsOnly(lifted, own))
      throw invalidOperation(
        'invalid column name',
        'with distinct, order by must use the selected columns',
      );
    return lifted;
  };
  return { node: withEqualIntervals(node, context), lift };
}

function resultField(item: ExplicitItem, expr: Expr, site: Site): ResultField {
  const { name, visibility, isComputed, expression } = item;
  return {
    field: newField(name, expr, meaningAt({ written: expression, value: expr }, site)),
    name,
    visibility,
    isComputed: isComputed && expr.type === SqlType.DOUBLE,
  };
}
