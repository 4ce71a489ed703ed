/** An aggregate that the vnodes cannot run: its fragment runs at the coordinator, over the rows of its input. */
import type { AggregateFragment, GroupKey } from '@tdnode/contracts';
import { needsWholeSeries } from '../functions/consecutive.ts';
import { findFunction } from '../functions/table.ts';
import { fieldsIn, type Expr } from '../logical/expr.ts';
import { filtered, type AggregateNode, type Source, type WindowShape } from '../logical/nodes.ts';
import { isNeverNull } from '../logical/properties.ts';
import { ALL_TIME, withinRange } from '../logical/ranges.ts';
import { holdsValues } from '../logical/series.ts';
import { isTag } from '../logical/time-axes.ts';
import { dependsOnlyOn } from '../rules/rule.ts';
import { MIN_TIME } from '../types/all-time.ts';
import { aggregateMergeOf, neededCalls, needsWholeGroups } from './aggregate-shape.ts';
import { FragmentColumns } from './fragment-columns.ts';
import { Layout, columnsOf, partitioningOf, type Lowering } from './lowering.ts';
import type { Aggregate, PhysicalNode } from './nodes.ts';
import { usesTime } from './push-aggregate.ts';
import { pushScan } from './push-scan.ts';

export function lowerAggregate(
  node: AggregateNode,
  fields: readonly Expr[],
  lowering: Lowering,
): Aggregate {
  const { window, interp, lookBack } = node;
  const { exprs, environment } = lowering;
  const calls = neededCalls(node, fields);
  const keys = node.keys.map(({ expr }) => expr);
  const isWhole = needsWholeGroups(node, calls) || interp !== undefined;
  const takesSeries = calls.some(({ name }) => findFunction(name)!.takesSeries);
  const isPartitioned = isWhole || takesSeries || lookBack !== undefined;
  const partitionBy = isPartitioned ? partitionKeysOf(node, isWhole) : [];
  const time =
    isPartitioned || window !== undefined || usesTime(node, calls) ? node.time : undefined;
  const companions = node.companions.flatMap(({ field, expr }) =>
    fields.includes(field) ? [expr] : [],
  );
  const layout = new Layout([
    ...keys,
    ...calls.flatMap(({ input }) => input ?? []),
    ...companions,
    ...valuesThatCut(window?.shape),
  ]);
  const timeAt = time && layout.add(time);
  const sources = new Map<Expr, Source>(
    layout.exprs.map((expr, colId) => [expr, { kind: 'column', colId }]),
  );
  if (time !== undefined && isNeverNull(node.input, time)) sources.set(time, { kind: 'time' });
  const columns = new FragmentColumns(sources, exprs);
  const groupBy = keys.map((key): GroupKey =>
    partitionBy.includes(key)
      ? { kind: 'tag', colId: layout.add(key), type: key.type }
      : columns.groupKey(key),
  );
  const merge = aggregateMergeOf(node, fields, columns, groupBy, isWhole);
  const { from, to } = lookBack ?? ALL_TIME;
  const fragment: AggregateFragment = {
    kind: 'aggregate',
    tables: { kind: 'children', stableUid: 0 },
    filter: undefined,
    scan: { columns: columns.list, from, to },
    memoryBudgetBytes: environment.memoryBudgetBytes,
    windowLimit: undefined,
    interp,
    lookBack: lookBack && { from: MIN_TIME, heldTo: lookBack.heldTo },
    pieces: { bytes: environment.memoryBudgetBytes / 4, order: undefined },
    ...merge.shape,
  };
  const order = time === undefined ? [] : [{ expr: time, descending: false }];
  const partitioning = isPartitioned
    ? partitioningOf(node.input, partitionBy, order, layout)
    : undefined;
  const series = (lookBack?.series ?? [])
    .filter((expr) => !partitionBy.includes(expr))
    .map((expr) => layout.add(expr));
  const input = lowerInput(node, layout.exprs, lowering);
  return {
    kind: 'aggregate',
    input,
    fragment,
    merge,
    time: timeAt,
    partitioning,
    series,
    columns: columnsOf(fields),
  };
}

function valuesThatCut(shape: WindowShape | undefined): Expr[] {
  if (shape?.kind === 'state') return [shape.state];
  return shape?.kind === 'event' ? [shape.opens, shape.closes] : [];
}

/** The keys of the partitions that the fragment takes for tables. `isWhole`: it must see each group as one. */
function partitionKeysOf(node: AggregateNode, isWhole: boolean): Expr[] {
  const { input, time, calls, lookBack, followsTables } = node;
  const keys = node.keys.map(({ expr }) => expr);
  if (lookBack === undefined) return keys;
  const isOfTable = (key: Expr): boolean => fieldsIn([key]).every((field) => isTag(input, field));
  // Other keys would cut a table, and lose the steps between its groups.
  const dividing = followsTables ? keys.filter(isOfTable) : keys;
  if (isWhole && dividing.length < keys.length) throw needsWholeSeries();
  if (isWhole) return keys;
  // A key that is a bucket of time would lose steps in the same way, so drop it. Keep it only if a
  // call holds values until the next row, since such a value must stay in its group.
  const takesSteps = !calls.some(holdsValues);
  const isOfTime = (key: Expr): boolean => dependsOnlyOn(key, new Set([time]));
  const ofSeries = takesSteps ? dividing.filter((key) => !isOfTime(key)) : dividing;
  return [...new Set([...ofSeries, ...lookBack.series])];
}

function lowerInput(
  node: AggregateNode,
  wanted: readonly Expr[],
  lowering: Lowering,
): PhysicalNode {
  const { input, calls, time, lookBack } = node;
  const isListOfTag =
    input.kind === 'scan' &&
    input.tagsOnly &&
    input.order === undefined &&
    calls.length === 0 &&
    wanted.length === 1;
  if (isListOfTag && input.sources.get(wanted[0]!)?.kind === 'tag')
    return pushScan(input, wanted, lowering, true);
  if (lookBack === undefined || time === undefined) return lowering.lower(input, wanted);
  return lowering.lower(
    filtered(
      input,
      withinRange(time, { ...ALL_TIME, to: lookBack.to }, lowering.exprs),
      lowering.exprs,
    ),
    wanted,
  );
}
