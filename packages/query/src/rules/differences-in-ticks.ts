/**
 * Compares, sorts, groups and aggregates differences of times as ticks. Only the results become intervals:
 *
 *     aggregate max(interval from b to a)   →   project interval from 0 to m
 *                                                 aggregate m = max(a - b)
 */
import { ticksPerSecond } from '@tdnode/common';
import {
  comparisonInTicks,
  differenceIn,
  differenceTicks,
  lengthInTicks,
} from '../logical/differences.ts';
import { newField, type Expr, type Exprs, type Field, type Named } from '../logical/expr.ts';
import type { AggregateCall, AggregateNode, LogicalNode } from '../logical/nodes.ts';
import { fieldsOf } from '../logical/properties.ts';
import { BIGINT, INTERVAL } from '../scalar/value-types.ts';
import { mapExpressions } from '../logical/map-expressions.ts';
import type { Rule } from './rule.ts';

export const differencesInTicks: Rule = (node, exprs) => {
  // An interval drops nanoseconds, so unequal ticks can be equal intervals.
  if (!exprs.hasIntervals || exprs.precision === 'ns') return undefined;
  if (node.kind === 'sort' && node.keys.some(({ expr }) => differenceIn(expr))) {
    const keys = node.keys.map(({ expr, descending }) => ({
      expr: differenceTicks(expr, exprs) ?? expr,
      descending,
    }));
    return { ...node, keys };
  }
  const aggregate = node.kind === 'aggregate' ? aggregateInTicks(node, exprs) : undefined;
  return aggregate ?? expressionsInTicks(node, exprs);
};

function expressionsInTicks(node: LogicalNode, exprs: Exprs): LogicalNode | undefined {
  let replaced = 0;
  const inTicks = exprs.mapper((part) => {
    if (part.kind !== 'call') return undefined;
    const restated = comparisonInTicks(part, exprs) ?? lengthInTicks(part, exprs);
    if (restated !== undefined) replaced++;
    return restated;
  });
  const mapped = mapExpressions(node, inTicks);
  return replaced > 0 ? mapped : undefined;
}

function aggregateInTicks(node: AggregateNode, exprs: Exprs): LogicalNode | undefined {
  const intervals = new Map<Field, Expr>();
  /** Returns a field for the ticks of a result, from which the projection computes the old field. */
  const ticksField = ({ field, expr }: Named): Field => {
    const ticks = newField(field.name, BIGINT);
    const interval = exprs.call('pg difference', [ticks, exprs.constant(0, BIGINT)], INTERVAL);
    const restore = exprs.mapper((part) => (part === differenceIn(expr) ? interval : undefined));
    intervals.set(field, restore(expr));
    return ticks;
  };
  const keys = node.keys.map((key) => {
    const ticks = differenceTicks(key.expr, exprs);
    return ticks === undefined ? key : { field: ticksField(key), expr: ticks };
  });
  const calls = node.calls.map((call) => callInTicks(call, ticksField, exprs));
  if (intervals.size === 0 && calls.every((call, i) => call === node.calls[i])) return undefined;
  const outputs = fieldsOf(node).map((field) => ({ field, expr: intervals.get(field) ?? field }));
  return { kind: 'project', input: { ...node, keys, calls }, outputs };
}

function callInTicks(
  call: AggregateCall,
  ticksField: (result: Named) => Field,
  exprs: Exprs,
): AggregateCall {
  const { field, input: interval } = call;
  const input = interval && differenceTicks(interval, exprs);
  if (interval === undefined || input === undefined) return call;
  switch (call.name) {
    case 'min':
    case 'max':
      return { ...call, input, field: ticksField({ field, expr: interval }) };
    case 'count':
    case 'count distinct':
      return { ...call, input };
    case 'pg interval sum':
    case 'pg interval avg':
      // A justified interval has months, which are summed apart from the days.
      if (differenceIn(interval) !== interval) return call;
      return { ...call, input, parameters: [ticksPerSecond(exprs.precision)] };
    default:
      return call;
  }
}
