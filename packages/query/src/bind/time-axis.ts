/**
 * Finds the columns whose conditions bound a select's time range: its time column, and those that a
 * join equates with it.
 */
import { conjunctsOf, fieldsIn } from '../logical/expr.ts';
import type { Expr } from '../logical/expr.ts';
import type { LogicalNode } from '../logical/nodes.ts';
import type { Relation } from './from.ts';

/** The time column of the rows that meet `where`, and all that equal it there. */
export function timeAxisOf({ node, scope }: Relation, where: readonly Expr[]): Expr[] {
  const time = scope.time?.expr;
  if (time === undefined) return [];
  if (scope.members.length === 1) return [time];
  // The time of `full join … using` is that of either side.
  const times = new Set([time, ...fieldsIn([time])]);
  const pairs = [...where, ...joinConditionsOf(node)].flatMap((one) =>
    one.kind === 'call' && one.name === '=' && one.args.every(({ kind }) => kind === 'field')
      ? [one.args]
      : [],
  );
  // The loop also visits the members that it adds.
  for (const known of times)
    for (const pair of pairs) if (pair.includes(known)) for (const one of pair) times.add(one);
  return [...times];
}

function joinConditionsOf(node: LogicalNode): Expr[] {
  if (node.kind !== 'join') return [];
  const { left, right, condition } = node;
  return [...conjunctsOf(condition), ...joinConditionsOf(left), ...joinConditionsOf(right)];
}
