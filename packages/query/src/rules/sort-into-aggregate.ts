/**
 * Folds a sort into an aggregate, whose merge can order by all keys in one direction, then by
 * window, then by the entries of functions such as `top`.
 */
import { findFunction } from '../functions/table.ts';
import type { AggregateNode, SortKey } from '../logical/nodes.ts';
import type { AggregateOrder } from '../types/metadata.ts';
import { belowFilters } from './rule.ts';
import type { Rule } from './rule.ts';

export const sortIntoAggregate: Rule = (node) => {
  if (node.kind !== 'sort') return undefined;
  return belowFilters(node.input, (input) => {
    const order = input.kind === 'aggregate' ? orderFor(input, node.keys) : undefined;
    return order && input.kind === 'aggregate' ? { ...input, order } : undefined;
  });
};

function orderFor(node: AggregateNode, wanted: readonly SortKey[]): AggregateOrder | undefined {
  const { keys, window, calls, companions, time } = node;
  const descending = keys.length > 0 && wanted[0]!.descending;
  const rest = [...wanted];
  for (const { field } of keys) {
    const key = rest.shift();
    if (key?.expr !== field || key.descending !== descending) return undefined;
  }
  let { windowsDescending } = node.order;
  if (window !== undefined && rest.length > 0) {
    if (rest[0]!.expr !== window.start) return undefined;
    ({ descending: windowsDescending } = rest.shift()!);
  }
  const ranking = calls.find(
    ({ name }) => findFunction(name)!.family === 'entries' && findFunction(name)!.isSelector,
  );
  const entries = rest.flatMap(({ expr, descending: isDescending }): AggregateOrder['entries'] => {
    if (ranking !== undefined && expr === ranking.field)
      return [{ by: 'value', descending: isDescending }];
    const isTime = companions.some(
      (companion) => companion.field === expr && companion.expr === time,
    );
    return ranking !== undefined && isTime ? [{ by: 'time', descending: isDescending }] : [];
  });
  if (entries.length < rest.length) return undefined;
  return {
    groups: descending ? 'descending' : 'ascending',
    windowsDescending,
    entries: entries.length > 0 ? entries : node.order.entries,
  };
}
