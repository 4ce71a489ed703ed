/** Passes a limit's row count to its input as an upper bound. The limit itself stays. */
import type { WindowLimit } from '@tdnode/contracts';
import { takesBlocksInAnyOrder } from '../functions/aggregator.ts';
import { findFunction } from '../functions/table.ts';
import type { AggregateNode, LimitNode, LogicalNode } from '../logical/nodes.ts';
import { isPerTable } from '../logical/properties.ts';
import { isIntervalWindow } from '../operators/window.ts';
import type { Rule } from './rule.ts';

export const limitIntoInput: Rule = (node) => {
  if (node.kind !== 'limit' || node.rows.limit === undefined) return undefined;
  const input = bounded(node, node.rows.limit + node.rows.offset);
  return input && { ...node, input };
};

function bounded({ input, keys }: LimitNode, limit: number): LogicalNode | undefined {
  switch (input.kind) {
    case 'sort':
      return keys.length === 0 && input.limit === undefined ? { ...input, limit } : undefined;
    case 'scan':
      if ((input.limit ?? input.tableLimit) !== undefined) return undefined;
      if (keys.length === 0) return { ...input, limit };
      return keys.every((key) => isPerTable(input, key))
        ? { ...input, tableLimit: limit }
        : undefined;
    case 'window':
      return input.limit === undefined && keys.every((key) => input.partitionBy.includes(key))
        ? { ...input, limit }
        : undefined;
    case 'aggregate': {
      const isOfGroups = keys.every((key) => input.keys.some(({ field }) => field === key));
      const windowLimit =
        isOfGroups && input.windowLimit === undefined ? windowLimitOf(input, limit) : undefined;
      return windowLimit && { ...input, windowLimit };
    }
    default:
      return undefined;
  }
}

/** The windows of each group that must be computed; undefined: all. */
function windowLimitOf(node: AggregateNode, limit: number): WindowLimit | undefined {
  const { input, window, keys, calls, companions, order, lookBack, interp } = node;
  if (
    input.kind !== 'scan' ||
    !isIntervalWindow(window?.shape) ||
    (lookBack ?? interp) !== undefined
  )
    return undefined;
  if (!keys.every(({ expr }) => isPerTable(input, expr))) return undefined;
  const descending = order.windowsDescending;
  const canStop = calls.every(({ name }) =>
    descending
      ? takesBlocksInAnyOrder(findFunction(name)!)
      : findFunction(name)?.onSupertables === 'yes',
  );
  return canStop && !(descending && companions.length > 0)
    ? { count: Math.max(1, limit), descending }
    : undefined;
}
