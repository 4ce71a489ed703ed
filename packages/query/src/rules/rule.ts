/** The type of rewrite rules, and their shared helpers. */
import type { Expr, Exprs } from '../logical/expr.ts';
import { canFail, fieldsIn } from '../logical/expr.ts';
import type { LogicalNode } from '../logical/nodes.ts';

/**
 * Returns an equivalent plan for a node whose inputs are already rewritten, or undefined if it does
 * not apply. It is tried again on its result, so it must move work towards the leaves or remove it.
 */
export type Rule = (node: LogicalNode, exprs: Exprs) => LogicalNode | undefined;

/** The node with `change` applied below its filters, which keep the order of their rows. */
export function belowFilters(
  node: LogicalNode,
  change: (node: LogicalNode) => LogicalNode | undefined,
): LogicalNode | undefined {
  if (node.kind !== 'filter') return change(node);
  const input = belowFilters(node.input, change);
  return input && { ...node, input };
}

/** Whether the expression reads at least one field, and only these. */
export function dependsOnlyOn(expr: Expr, fields: { has(field: Expr): boolean }): boolean {
  const read = fieldsIn([expr]);
  return read.length > 0 && read.every((field) => fields.has(field));
}

/**
 * The conditions to move to where they see more rows, and those that stay. One that can fail stays, and a
 * weaker one moves in its place.
 */
export function splitMovable(
  conditions: readonly Expr[],
  isMovable: (condition: Expr) => boolean,
  exprs: Exprs,
): [moved: Expr[], kept: Expr[]] {
  const [moved, kept]: [Expr[], Expr[]] = [[], []];
  for (const condition of conditions) {
    const moves = isMovable(condition);
    const copy = canFail(condition) && moves ? exprs.weakenedOnce(condition) : undefined;
    if (copy !== undefined) moved.push(copy);
    (moves && !canFail(condition) ? moved : kept).push(condition);
  }
  return [moved, kept];
}

/** The items that pass a test, and the others. */
export function partition<T>(
  items: readonly T[],
  test: (item: T) => boolean,
): [passing: T[], others: T[]] {
  const parts: [T[], T[]] = [[], []];
  for (const item of items) parts[test(item) ? 0 : 1].push(item);
  return parts;
}
