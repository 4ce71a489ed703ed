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

/** Undefined if the result could differ, if only in which of two equal rows a selector takes. */
export function splitAggregate(node: Aggregate, lookUp: SpanLookup): SplitAggregate | undefined {
  const input = inputOf(node, lookUp);
  if (input === undefined) return undefined;
  const { time } = node;
  const bytes = node.fragment.pieces!.bytes / input.source.targets.length;
  const fragment = { ...node.fragment, pieces: { bytes, order: undefined } };
  if (!followsAppearance(node.merge) || (time === undefined && input.sortedBy.length === 0))
    return { input, partial: { fragment, time, firstOf: undefined } };
  // States that are interleaved by their first rows make the groups appear as those rows would.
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
  // Ties go to the first state, which has the first row if one vgroup follows the other.
  if (!isByAppearance)
    return takesRowsAsGiven(fragment) && input?.sortedBy.length === 0 ? input : undefined;
  const decidesByTime = fragment.functions.every(({ name }) => {
    const definition = findFunction(name)!;
    return definition.family !== 'entries' && takesBlocksInAnyOrder(definition);
  });
  // There are no ties between vgroups if each group lies in one.
  return decidesByTime ? partitioned(input, keyPositionsOf(node), lookUp) : undefined;
}

/** Its window, if any, is an interval, since others need a partitioning. */
function stateColumnsOf({ groupBy, window, functions, companions }: AggregateShape): number {
  const states = functions.reduce((sum, call) => sum + partialColumnsOf(call), 0);
  return groupBy.length + (window === undefined ? 0 : 1) + states + companions.length;
}
