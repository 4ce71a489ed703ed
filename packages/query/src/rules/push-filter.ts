/**
 * Pushes conditions below sorts, set operations, and operators that process each value of their
 * keys independently.
 */
import { conjunctsOf, isVolatile } from '../logical/expr.ts';
import type { Expr, Exprs } from '../logical/expr.ts';
import { filtered } from '../logical/nodes.ts';
import type { FilterNode, LogicalNode } from '../logical/nodes.ts';
import { isTag } from '../logical/time-axes.ts';
import { dependsOnlyOn, splitMovable } from './rule.ts';
import type { Rule } from './rule.ts';

export const pushFilter: Rule = (node, exprs) => {
  if (node.kind !== 'filter') return undefined;
  const { input, condition } = node;
  switch (input.kind) {
    case 'filter':
      return filtered(
        input.input,
        [...conjunctsOf(input.condition), ...conjunctsOf(condition)],
        exprs,
      );
    case 'sort':
      return { ...input, input: { kind: 'filter', input: input.input, condition } };
    case 'set': {
      if (isVolatile(condition)) return undefined;
      // Only the result of a union has all rows of its inputs.
      const [pushed, kept] =
        input.operator === 'union'
          ? [[condition], []]
          : splitMovable(conjunctsOf(condition), () => true, exprs);
      if (pushed.length === 0) return undefined;
      const inputs = input.inputs.map(({ node: one, columns }) => {
        const inline = exprs.inliner(
          input.fields.map((field, i) => ({ field, expr: columns[i]! })),
        );
        return { node: filtered(one, pushed.map(inline), exprs), columns };
      });
      return filtered({ ...input, inputs }, kept, exprs);
    }
    case 'aggregate': {
      // Such a series may span tables and groups.
      if (input.lookBack !== undefined && !input.followsTables) return undefined;
      // Functions of consecutive rows would see other neighbours, unless whole tables are left out.
      const usesNeighbours = (input.lookBack ?? input.interp) !== undefined;
      const keys = input.keys.filter(({ expr }) =>
        usesNeighbours ? isTag(input.input, expr) : !isVolatile(expr),
      );
      if (usesNeighbours && keys.length === 0) return undefined;
      const inline = exprs.inliner(keys);
      const fields = keys.map(({ field }) => field);
      return belowKeys(node, fields, exprs, (pushed) => ({
        ...input,
        input: filtered(input.input, pushed.map(inline), exprs),
      }));
    }
    case 'fill':
      // An open range ends with the last row of any group, and without keys no group can go missing.
      if (input.range.isOpen || input.keys.length === 0) return undefined;
      return belowKeys(node, input.keys, exprs, (pushed) => ({
        ...input,
        input: filtered(input.input, pushed, exprs),
      }));
    case 'window':
      return belowKeys(node, input.partitionBy, exprs, (pushed) => ({
        ...input,
        input: filtered(input.input, pushed, exprs),
      }));
    default:
      return undefined;
  }
};

function belowKeys(
  { condition }: FilterNode,
  keys: readonly Expr[],
  exprs: Exprs,
  push: (conditions: readonly Expr[]) => LogicalNode,
): LogicalNode | undefined {
  const fields = new Set(keys);
  const [pushed, kept] = splitMovable(
    conjunctsOf(condition),
    (one) => !isVolatile(one) && dependsOnlyOn(one, fields),
    exprs,
  );
  return pushed.length === 0 ? undefined : filtered(push(pushed), kept, exprs);
}
