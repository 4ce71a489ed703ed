/** A filter over a scan becomes the scan's filter, which the vnodes apply, as far as they all can. */
import { conjunctsOf, isVolatile } from '../logical/expr.ts';
import type { Expr } from '../logical/expr.ts';
import { filtered } from '../logical/nodes.ts';
import { splitMovable } from './rule.ts';
import type { Rule } from './rule.ts';

export const filterIntoScan: Rule = (node, exprs) => {
  if (node.kind !== 'filter' || node.input.kind !== 'scan') return undefined;
  const { input } = node;
  const conditions = conjunctsOf(node.condition);
  const isMovable = (one: Expr): boolean => !isVolatile(one) && exprs.runsInVnodes(one);
  const [pushed, kept] = conditions.every(isMovable)
    ? [conditions, []]
    : splitMovable(conditions, (one) => isMovable(exprs.weakened(one)), exprs);
  if (pushed.length === 0) return undefined;
  return filtered(
    { ...input, filter: exprs.and([...conjunctsOf(input.filter), ...pushed]) },
    kept,
    exprs,
  );
};
