import { isWideType } from '@tdnode/common';
import { Level } from '@tdnode/contracts';
import { findFunction } from '../functions/table.ts';
import type { Expr, Exprs } from '../logical/expr.ts';
import type { AggregateCall, AggregateNode } from '../logical/nodes.ts';
import { withSeriesInGroups } from '../logical/series.ts';
import { DOUBLE } from '../scalar/value-types.ts';
import type { BindContext } from './context.ts';

/**
 * If a group may have several series, replaces each call such as `rate` with its form that keeps
 * series apart (`bySeries`).
 */
export function withCallsBySeries(
  node: AggregateNode,
  { dialect, exprs }: BindContext,
): AggregateNode {
  const keys = node.keys.map(({ expr }) => expr);
  const calls: AggregateCall[] = [];
  let { input } = node;
  for (const call of node.calls) {
    const { bySeries, mixesSeries } = findFunction(call.name)!;
    const name = mixesSeries && dialect.mergesTables ? undefined : bySeries;
    // Over a join, each call has the series of the sides that it reads.
    const found =
      name === undefined ? undefined : withSeriesInGroups(input, keys, [call.input!], exprs);
    if (name === undefined || found === undefined) {
      calls.push(call);
      continue;
    }
    input = found.node;
    calls.push({ ...call, name, input: packed(call.input!, found.series, exprs) });
  }
  return { ...node, input, calls };
}

/** The input of `functions/rate-by-series.ts`. */
function packed(value: Expr, series: readonly Expr[], exprs: Exprs): Expr {
  // A dnode of 0.7.0 reads every packed value as a double.
  const needsCast = isWideType(value.type) && exprs.featureLevel < Level.wideStates;
  const number = needsCast ? exprs.call('cast', [value], DOUBLE) : value;
  const ascendingKeys = series.flatMap((key) => [key, exprs.boolean(false)]);
  return exprs.call('row value', [number, number, ...ascendingKeys]);
}
