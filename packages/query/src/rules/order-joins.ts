/** Chooses the order of inner joins: the largest input streams through the others, smallest first. */
import { SqlType } from '@tdnode/common';
import { conjunctsOf, isVolatile, readsOnly, type Expr, type Exprs } from '../logical/expr.ts';
import { joinKeysOf } from '../logical/join-keys.ts';
import { joinPeriodsOf } from '../logical/join-periods.ts';
import { joined, type JoinNode, type LogicalNode } from '../logical/nodes.ts';
import { fieldsOf } from '../logical/properties.ts';
import { partition } from './rule.ts';

/** The search takes cubic time, so more inputs stay in their written order. */
const MAX_INPUTS = 16;

/** How closely an input is tied to those before it. A join on time merges, and so goes first. */
const Link = { none: 0, condition: 1, period: 2, key: 3, time: 4 } as const;

/** An equivalent of a tree of inner joins; any other node is returned as it is. */
export function orderJoins(
  node: LogicalNode,
  rowsOf: (node: LogicalNode) => number,
  exprs: Exprs,
): LogicalNode {
  let inputs: LogicalNode[] = [];
  let conditions: Expr[] = [];
  const flatten = (part: LogicalNode): void => {
    if (!isExchangeable(part)) return void inputs.push(part);
    flatten(part.left);
    flatten(part.right);
    conditions.push(...conjunctsOf(part.condition));
  };
  flatten(node);
  if (inputs.length === 1 || inputs.length > MAX_INPUTS) return node;
  const joinOf = (left: LogicalNode, right: LogicalNode): { join: JoinNode; rest: Expr[] } => {
    const fields = new Set([...fieldsOf(left), ...fieldsOf(right)]);
    const [own, rest] = partition(conditions, (one) => readsOnly(one, fields));
    return { join: joined('inner', left, right, exprs.and(own)), rest };
  };
  const first = inputs[0]!;
  const largest = inputs.reduce((a, b) => (rowsOf(b) > 2 * rowsOf(a) ? b : a));
  // Neither side of a merge join is held, so they stay as written.
  let tree =
    largest === first || linkOf(joinOf(first, largest).join, exprs) === Link.time ? first : largest;
  inputs = inputs.filter((input) => input !== tree);
  while (inputs.length > 0) {
    const choices = inputs.map((input) => joinOf(tree, input));
    const [next] = choices.toSorted(
      ({ join: a }, { join: b }) =>
        linkOf(b, exprs) - linkOf(a, exprs) || rowsOf(a.right) - rowsOf(b.right),
    );
    const { join, rest } = next!;
    [tree, conditions, inputs] = [join, rest, inputs.filter((input) => input !== join.right)];
  }
  return tree;
}

/** Whether the node is an inner join whose inputs play the same role. */
export function isExchangeable(node: LogicalNode): node is JoinNode & { readonly type: 'inner' } {
  return (
    node.kind === 'join' &&
    node.type === 'inner' &&
    (node.near ?? node.limit ?? node.rowNumber) === undefined &&
    !(node.condition !== undefined && isVolatile(node.condition))
  );
}

function linkOf(join: JoinNode, exprs: Exprs): number {
  const { keys, rest } = joinKeysOf(join);
  if (keys.length === 0 && joinPeriodsOf(join, exprs) !== undefined) return Link.period;
  if (keys.length === 0) return rest.length === 0 ? Link.none : Link.condition;
  const isOnTime = keys.some(
    ({ left, right }) =>
      left.type === SqlType.TIMESTAMP && left.kind === 'field' && right.kind === 'field',
  );
  return isOnTime ? Link.time : Link.key;
}
