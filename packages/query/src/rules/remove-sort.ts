/** Removes a sort whose input is already in that order, and merges consecutive sorts. */
import { isSortedBy } from '../logical/properties.ts';
import { sorted } from '../logical/nodes.ts';
import type { SortKey } from '../logical/nodes.ts';
import type { Rule } from './rule.ts';

export const removeSort: Rule = (node) => {
  if (node.kind !== 'sort') return undefined;
  const { input } = node;
  const keys = needed(node.keys);
  if (keys.length === 0 || isSortedBy(input, keys)) return input;
  // Sorts are stable, so the inner keys break the ties of the outer ones.
  if (input.kind === 'sort') return sorted(input.input, [...keys, ...input.keys]);
  return keys.length < node.keys.length ? { ...node, keys } : undefined;
};

function needed(keys: readonly SortKey[]): SortKey[] {
  return keys.filter(
    ({ expr }, i) => expr.kind !== 'constant' && keys.findIndex((key) => key.expr === expr) === i,
  );
}
