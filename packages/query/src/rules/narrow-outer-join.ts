/** An outer join need not add rows with NULLs that the filter above it removes. */
import { conjunctsOf, isJunction, notNullOperand, type Expr } from '../logical/expr.ts';
import type { LogicalNode } from '../logical/nodes.ts';
import { fieldsOf } from '../logical/properties.ts';
import { findScalar } from '../scalar/table.ts';
import type { Rule } from './rule.ts';

export const narrowOuterJoin: Rule = (node) => {
  if (node.kind !== 'filter' || node.input.kind !== 'join') return undefined;
  const join = node.input;
  const { type, left, right } = join;
  if ((type !== 'left' && type !== 'full') || join.rowNumber !== undefined) return undefined;
  const needs = (input: LogicalNode): boolean => {
    const fields = new Set(fieldsOf(input));
    return conjunctsOf(node.condition).some((one) => failsIfNull(one, fields));
  };
  if (type === 'left')
    return needs(right) ? { ...node, input: { ...join, type: 'inner' } } : undefined;
  if (needs(left)) return { ...node, input: { ...join, type: 'left' } };
  return needs(right)
    ? { ...node, input: { ...join, type: 'left', left: right, right: left } }
    : undefined;
};

/** Whether a condition is never true when all these fields are NULL. */
function failsIfNull(condition: Expr, fields: ReadonlySet<Expr>): boolean {
  const fails = (part: Expr): boolean => failsIfNull(part, fields);
  if (condition.kind === 'call' && isJunction('and', condition)) return condition.args.some(fails);
  if (condition.kind === 'call' && isJunction('or', condition)) return condition.args.every(fails);
  return isNullWith(notNullOperand(condition) ?? condition, fields);
}

function isNullWith(expr: Expr, fields: ReadonlySet<Expr>): boolean {
  if (expr.kind !== 'call') return fields.has(expr);
  const { strictIn } = findScalar(expr.name)!;
  if (strictIn === 'first') return isNullWith(expr.args[0]!, fields);
  return strictIn === 'all' && expr.args.some((arg) => isNullWith(arg, fields));
}
