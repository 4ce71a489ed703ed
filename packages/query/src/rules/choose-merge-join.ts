/**
 * An inner join on equal times merges its inputs in time order. It holds no input in memory, and
 * its rows come in time order.
 */
import { SqlType } from '@tdnode/common';
import type { Expr } from '../logical/expr.ts';
import { joinKeysOf } from '../logical/join-keys.ts';
import { filtered, sorted } from '../logical/nodes.ts';
import type { LogicalNode } from '../logical/nodes.ts';
import { isNeverNull } from '../logical/properties.ts';
import type { Rule } from './rule.ts';

export const chooseMergeJoin: Rule = (node, exprs) => {
  if (
    node.kind !== 'join' ||
    node.type !== 'inner' ||
    (node.merge ?? node.near ?? node.limit) !== undefined
  )
    return undefined;
  const times = joinKeysOf(node).keys.filter(
    ({ left, right }) =>
      left.type === SqlType.TIMESTAMP && left.kind === 'field' && right.kind === 'field',
  );
  // The time columns of tables are never NULL, and need no sort.
  const key = times.find(({ left }) => isNeverNull(node.left, left)) ?? times[0];
  if (key === undefined) return undefined;
  const inOrder = (input: LogicalNode, time: Expr): LogicalNode =>
    sorted(filtered(input, isNeverNull(input, time) ? [] : [exprs.isNotNull(time)], exprs), [
      { expr: time, descending: false },
    ]);
  const merge = { left: key.left, right: key.right, descending: false };
  return {
    ...node,
    left: inOrder(node.left, key.left),
    right: inOrder(node.right, key.right),
    merge,
  };
};
