/** The type of rewrite rules, and their shared helpers. */
import type { Expr, Exprs } from '../logical/expr.ts';
import { fieldsIn } from '../logical/expr.ts';
import type { LogicalNode } from '../logical/nodes.ts';

/**
 * Returns an equivalent plan for a node whose inputs are already rewritten, or undefined if it does not apply. It is tried again on
 * its result, so it must move work towards the leaves or remove it.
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

/** The items that pass a test, and the others. */
export function partition<T>(
  items: readonly T[],
  test: (item: T) => boolean,
): [passing: T[], others: T[]] {
  const parts: [T[], T[]] = [[], []];
  for (const item of items) parts[test(item) ? 0 : 1].push(item);
  return parts;
}
