/**
 * An aggregate sorts its groups only if the result shows their order. In
 *
 *     select path, count(*) as n from requests group by path order by n desc limit 10
 *
 * the order of the paths only breaks the ties of `n`. So the sort takes `path` as its last key, and
 * the groups may come in any order. That is also true below an aggregate such as `count` or `sum`.
 *
 * These rules run last, since others rely on the order of an aggregate's rows.
 */
import { isStringType } from '@tdnode/common';
import { ignoresOrder, takesBlocksInAnyOrder } from '../functions/aggregator.ts';
import { findFunction } from '../functions/table.ts';
import type { AggregateNode, LogicalNode } from '../logical/nodes.ts';
import { isPerTable, orderOf } from '../logical/properties.ts';
import { isIntervalWindow } from '../operators/window.ts';
import type { Rule } from './rule.ts';

export const freeOrderBelowAggregate: Rule = (node) => {
  if (node.kind !== 'aggregate' || !ignoresOrderOfInput(node)) return undefined;
  const input = inAnyOrder(node.input);
  return input && { ...node, input };
};

export const freeOrderBelowSort: Rule = (node) => {
  if (node.kind !== 'sort') return undefined;
  const input = inAnyOrder(node.input);
  if (input === undefined) return undefined;
  const sortedBy = new Set(node.keys.map(({ expr }) => expr));
  const { groups, keys, isUnique } = orderOf(node.input);
  // No keys can express the order in which groups appear.
  if (!isUnique || !groups.every((expr) => sortedBy.has(expr))) return undefined;
  const ties = keys.filter(({ expr }) => !sortedBy.has(expr));
  // To sort all rows by a string costs more than the aggregate's own sort of its keys.
  if (node.limit === undefined && ties.some(({ expr }) => isStringType(expr.type)))
    return undefined;
  return { ...node, keys: [...node.keys, ...ties], input };
};

/** The same rows in any order. Undefined if that saves nothing. */
function inAnyOrder(node: LogicalNode): LogicalNode | undefined {
  switch (node.kind) {
    case 'aggregate':
      return gainsFromAnyOrder(node)
        ? { ...node, order: { ...node.order, isFree: true } }
        : undefined;
    case 'sort':
      return node.limit === undefined ? withoutSort(node.input) : undefined;
    case 'filter':
    case 'project': {
      const input = inAnyOrder(node.input);
      return input && { ...node, input };
    }
    default:
      return undefined;
  }
}

/**
 * Removes a sort. Its input may already be in free order, because `freeOrderBelowSort` has run on
 * that sort.
 */
function withoutSort(input: LogicalNode): LogicalNode | undefined {
  return input.kind === 'aggregate' && input.order.isFree === true ? input : inAnyOrder(input);
}

function gainsFromAnyOrder(node: AggregateNode): boolean {
  const { input, keys, order } = node;
  if (order.isFree === true || !hasIndependentSlots(node)) return false;
  // Groups by tags alone keep their order: the vnodes sort them, which lets their states skip the
  // merge.
  return keys.some(({ expr }) => input.kind !== 'scan' || !isPerTable(input, expr));
}

function ignoresOrderOfInput(node: AggregateNode): boolean {
  const { keys, calls, companions, order } = node;
  if (order.groups === 'appearance' && order.isFree !== true && keys.length > 0) return false;
  // Among equal values, the order decides which row a selector takes.
  if (companions.length > 0 || !hasIndependentSlots(node)) return false;
  return calls.every(({ name }) => ignoresOrder(findFunction(name)!));
}

/** Whether each pair of group and window gives one row, which depends on no other. */
function hasIndependentSlots({
  calls,
  window,
  interp,
  lookBack,
  windowLimit,
}: AggregateNode): boolean {
  if ((interp ?? lookBack ?? windowLimit) !== undefined) return false;
  if (window !== undefined && !isIntervalWindow(window.shape)) return false;
  return calls.every(({ name }) => {
    const definition = findFunction(name)!;
    return definition.family === 'aggregate' && takesBlocksInAnyOrder(definition);
  });
}
