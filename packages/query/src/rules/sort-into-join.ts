/** A join keeps the order of its left rows, and a merge join can run in either direction of time. */
import { sorted } from '../logical/nodes.ts';
import type { JoinNode, LogicalNode, SortKey } from '../logical/nodes.ts';
import { isUniqueBy } from '../logical/properties.ts';
import { keepsRightRows } from '../types/metadata.ts';
import { belowFilters } from './rule.ts';
import type { Rule } from './rule.ts';

export const sortIntoJoin: Rule = (node) => {
  if (node.kind !== 'sort') return undefined;
  return belowFilters(node.input, (join) =>
    join.kind === 'join' ? inOrder(join, node.keys) : undefined,
  );
};

function inOrder(join: JoinNode, [key, second]: readonly SortKey[]): LogicalNode | undefined {
  const { merge, left, right, type } = join;
  if (key === undefined || keepsRightRows(type)) return undefined;
  if (merge === undefined) {
    const isOfScan = left.kind === 'scan' && left.sources.get(key.expr)?.kind === 'time';
    return isOfScan && second === undefined ? { ...join, left: sorted(left, [key]) } : undefined;
  }
  if (key.expr !== merge.left && key.expr !== merge.right) return undefined;
  if (second !== undefined && !isUniqueBy(join, merge.left)) return undefined;
  const { descending } = key;
  return {
    ...join,
    left: sorted(left, [{ expr: merge.left, descending }]),
    right: sorted(right, [{ expr: merge.right, descending }]),
    merge: { ...merge, descending },
  };
}
