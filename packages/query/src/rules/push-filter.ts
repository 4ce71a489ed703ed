/**
 * Pushes conditions below sorts, set operations, and operators that process each value of their
 * keys independently.
 */
import { isTextType } from '@tdnode/common';
import { isIntegral } from '../functions/types.ts';
import { conjunctsOf, isVolatile } from '../logical/expr.ts';
import type { Call, Expr, Exprs, Field } from '../logical/expr.ts';
import { filtered, isUnlimited } from '../logical/nodes.ts';
import type { FilterNode, LimitNode, LogicalNode } from '../logical/nodes.ts';
import { fieldsOf } from '../logical/properties.ts';
import { MIRRORED } from '../logical/ranges.ts';
import { isTag } from '../logical/time-axes.ts';
import { canCopy } from './lift-projection.ts';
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
    case 'project': {
      // `liftProjection` has left it in place, because some of its outputs must not be copied.
      const outputs = input.outputs.filter(({ expr }) => canCopy(expr));
      const fields = outputs.map(({ field }) => field);
      return belowKeys(node, fields, exprs, (pushed) => ({
        ...input,
        input: filtered(input.input, pushed.map(exprs.inliner(outputs)), exprs),
      }));
    }
    case 'set': {
      if (isVolatile(condition)) return undefined;
      // A union returns every row of its inputs, so the whole condition can move. Below `except` or
      // `intersect` it would also see rows that the result lacks, and might fail on those.
      const [pushed, kept] =
        input.operator === 'union'
          ? [[condition], []]
          : splitMovable(conjunctsOf(condition), () => true, exprs);
      if (pushed.length === 0) return undefined;
      const inputs = input.inputs.map(({ node: one, columns }) => ({
        node: filtered(one, pushed.map(inlinerOf(input.fields, columns, exprs)), exprs),
        columns,
      }));
      return filtered({ ...input, inputs }, kept, exprs);
    }
    case 'aggregate': {
      // The series that `lookBack` follows may then span tables and groups, so removing one group
      // could change the results of another.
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
      // A fill with an open range ends at the last row of any group, which a filter could remove. A
      // fill without keys has no groups for a filter to remove.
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
    case 'limit':
      // Whole groups are left out, which changes nothing for the others unless groups are counted.
      if (!isUnlimited(input.groups)) return undefined;
      return belowKeys(node, [...input.keys, ...determinedByKeys(input)], exprs, (pushed) => ({
        ...input,
        input: filtered(input.input, pushed, exprs),
      }));
    default:
      return undefined;
  }
};

/** A limit for each left row of a join keeps or drops all fields of that row together. */
function determinedByKeys({ input, keys }: LimitNode): readonly Expr[] {
  let join = input;
  while (join.kind === 'sort' || join.kind === 'filter') join = join.input;
  if (join.kind !== 'join' || join.rowNumber === undefined) return [];
  return keys.includes(join.rowNumber) ? fieldsOf(join.left) : [];
}

/**
 * Returns a function that restates a condition on the fields of a set operation for one input. A
 * column of another type is converted first, since `length`, for example, depends on the type.
 */
function inlinerOf(
  fields: readonly Field[],
  columns: readonly Expr[],
  exprs: Exprs,
): (condition: Expr) => Expr {
  const columnOf = new Map<Expr, Expr>(fields.map((field, i) => [field, columns[i]!]));
  const inlineUnconverted = exprs.mapper((part) => columnOf.get(part));
  // Integers and strings compare alike in all their types, and a scan tests them faster unconverted.
  const comparesAlike = (arg: Expr): boolean => {
    const column = columnOf.get(arg);
    if (column === undefined) return arg.kind === 'constant';
    return isTextType(column.type) || (isIntegral(column.type) && isIntegral(arg.type));
  };
  return exprs.mapper((part) => {
    if (part.kind === 'call' && isComparison(part) && part.args.every(comparesAlike))
      return inlineUnconverted(part);
    const column = columnOf.get(part);
    if (column === undefined) return undefined;
    return column.type === part.type ? column : exprs.call('cast', [column], part);
  });
}

function isComparison({ name }: Call): boolean {
  return MIRRORED.has(name) || name === 'in' || name === 'is null';
}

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
