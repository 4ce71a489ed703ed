/**
 * Moves a left join above the inner join that follows it, if its left input is a cross product. In
 * `from a, b left join c on …,
 * fact`, only the conditions on `fact` connect `a` and `b`. `orderJoins` can reorder only adjacent
 * inner joins, so the left join must get out of their way.
 */
import { fieldsIn } from '../logical/expr.ts';
import type { LogicalNode } from '../logical/nodes.ts';
import { fieldsOf } from '../logical/properties.ts';
import { isExchangeable } from './order-joins.ts';
import type { Rule } from './rule.ts';

export const postponeOuterJoin: Rule = (node) => {
  if (!isExchangeable(node)) return undefined;
  const { left: outer, condition } = node;
  if (outer.kind !== 'join' || outer.type !== 'left' || outer.rowNumber !== undefined)
    return undefined;
  if (!hasCrossProduct(outer.left)) return undefined;
  const optional = new Set(fieldsOf(outer.right));
  if (condition !== undefined && fieldsIn([condition]).some((field) => optional.has(field)))
    return undefined;
  return { ...outer, left: { ...node, left: outer.left } };
};

function hasCrossProduct(node: LogicalNode): boolean {
  return isExchangeable(node) && (node.condition === undefined || hasCrossProduct(node.left));
}
