/** An aggregate that the vnodes cannot run: its fragment runs at the coordinator, over the rows of its input. */
import { invalidOperation } from '@tdnode/common';
import type { AggregateFragment, GroupKey } from '@tdnode/contracts';
import type { Expr } from '../logical/expr.ts';
import { filtered, type AggregateNode, type Source } from '../logical/nodes.ts';
import { isNeverNull, separatesTables } from '../logical/properties.ts';
import { ALL_TIME, withinRange } from '../logical/ranges.ts';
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
  checkSeries(node, keys);
  const isPartitioned = needsWholeGroups(node, calls) || (interp ?? lookBack) !== undefined;
  const time =
    isPartitioned || window !== undefined || usesTime(node, calls) ? node.time : undefined;
  const shape = window?.shape;
  const cutBy =
    shape?.kind === 'state'
      ? [shape.state]
      : shape?.kind === 'event'
        ? [shape.opens, shape.closes]
        : [];
  const companions = node.companions.flatMap(({ field, expr }) =>
    fields.includes(field) ? [expr] : [],
  );
  const layout = new Layout([
    ...keys,
    ...calls.flatMap(({ input }) => input ?? []),
    ...companions,
    ...cutBy,
  ]);
  const timeAt = time && layout.add(time);
  const sources = new Map<Expr, Source>(
    layout.exprs.map((expr, colId) => [expr, { kind: 'column', colId }]),
  );
  if (time !== undefined && isNeverNull(node.input, time)) sources.set(time, { kind: 'time' });
  const columns = new FragmentColumns(sources, exprs);
  const groupBy = keys.map((key): GroupKey =>
    isPartitioned ? { kind: 'tag', colId: layout.add(key), type: key.type } : columns.groupKey(key),
  );
  const merge = aggregateMergeOf(node, fields, columns, groupBy, isPartitioned);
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
  const partitioning = isPartitioned ? partitioningOf(node.input, keys, order, layout) : undefined;
  const input = lowerInput(node, layout.exprs, lowering);
  return {
    kind: 'aggregate',
    input,
    fragment,
    merge,
    time: timeAt,
    partitioning,
    columns: columnsOf(fields),
  };
}

/**
 * At the coordinator each group is one series, which is wrong for functions that follow each table.
 */
function checkSeries(
  { input, lookBack, followsTables }: AggregateNode,
  keys: readonly Expr[],
): void {
  if (lookBack === undefined || !followsTables) return;
  let rows = input;
  while (rows.kind === 'filter' || rows.kind === 'join')
    rows = rows.kind === 'join' ? rows.left : rows.input;
  const isTag = (key: Expr): boolean =>
    rows.kind === 'scan' && ['tag', 'tbname'].includes(rows.sources.get(key)?.kind ?? '');
  if (rows.kind !== 'scan' || !separatesTables(rows, keys) || !keys.every(isTag))
    throw invalidOperation(
      'function not support for super table query',
      'here, functions that continue from the previous row need partition by tbname, and no other keys than tags',
    );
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
