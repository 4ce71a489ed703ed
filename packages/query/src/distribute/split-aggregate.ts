/** Splits an aggregate operator, so that vnodes send its partial states. */
import type { PartialAggregate } from '@tdnode/contracts';
import { takesBlocksInAnyOrder } from '../functions/aggregator.ts';
import { findFunction, partialColumnsOf } from '../functions/table.ts';
import {
  followsAppearance,
  keyPositionsOf,
  takesRowsAsGiven,
} from '../physical/aggregate-shape.ts';
import type { Aggregate, AggregateShape } from '../physical/nodes.ts';
import { distributionOf, ignoresDivision, partitioned } from './derive.ts';
import type { Distribution } from './distribution.ts';
import type { SpanLookup } from './tag-spans.ts';

/** The `sortedBy` of `input` refers to the columns of the states. */
export interface SplitAggregate {
  readonly input: Distribution;
  readonly partial: PartialAggregate;
}

/**
 * Returns undefined if splitting could change the result, even if only in which of two tied rows a
 * selector such as `max` takes.
 */
export function splitAggregate(node: Aggregate, lookUp: SpanLookup): SplitAggregate | undefined {
  const input = inputOf(node, lookUp);
  if (input === undefined) return undefined;
  const { time } = node;
  const bytes = node.fragment.pieces!.bytes / input.source.targets.length;
  const fragment = { ...node.fragment, pieces: { bytes, order: undefined } };
  if (!followsAppearance(node.merge) || (time === undefined && input.sortedBy.length === 0))
    return { input, partial: { fragment, time, firstOf: undefined } };
  // Groups are returned in the order of their first rows. So each state carries the sort key of its
  // first row, and the gather merges the states on that key.
  const firstOf = input.sortedBy.map(({ column }) => column);
  const width = stateColumnsOf(fragment);
  const sortedBy = [{ descending: false }, ...input.sortedBy].map((key, i) => ({
    ...key,
    column: width + i,
  }));
  return { input: { ...input, sortedBy }, partial: { fragment, time, firstOf } };
}

function inputOf(node: Aggregate, lookUp: SpanLookup): Distribution | undefined {
  const { fragment, time, partitioning } = node;
  const isByAppearance = followsAppearance(node.merge);
  if (ignoresDivision(node))
    return distributionOf(node.input, { keepsOrder: isByAppearance, lookUp });
  if (partitioning !== undefined || time === undefined) return undefined;
  const input = distributionOf(node.input, { keepsOrder: true, lookUp });
  // The merge resolves a tie in favour of the state that arrives first. That state has the earlier
  // row only if the vgroups are concatenated, that is, if `sortedBy` is empty.
  if (!isByAppearance)
    return takesRowsAsGiven(fragment) && input?.sortedBy.length === 0 ? input : undefined;
  const decidesByTime = fragment.functions.every(({ name }) => {
    const definition = findFunction(name)!;
    return definition.family !== 'entries' && takesBlocksInAnyOrder(definition);
  });
  // There are no ties between vgroups if each group lies in one.
  return decidesByTime ? partitioned(input, keyPositionsOf(node), lookUp) : undefined;
}

/**
 * Returns the number of columns of an aggregate's partial states. A window takes one: it is always
 * an interval here, since other windows need a partitioning and are not split.
 */
function stateColumnsOf({ groupBy, window, functions, companions }: AggregateShape): number {
  const states = functions.reduce((sum, call) => sum + partialColumnsOf(call), 0);
  return groupBy.length + (window === undefined ? 0 : 1) + states + companions.length;
}
