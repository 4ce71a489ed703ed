/**
 * Moves a projection above the node that reads it, or merges it into that node, so that other rules
 * see through subqueries.
 */
import { isVolatile, type Expr } from '../logical/expr.ts';
import type { ProjectNode } from '../logical/nodes.ts';
import { mapExpressions } from '../logical/map-expressions.ts';
import type { Rule } from './rule.ts';
import { MAX_INLINED_HEIGHT } from '../tuning/thresholds.ts';

export const liftProjection: Rule = (node, exprs) => {
  if (!('input' in node) || node.input.kind !== 'project') return undefined;
  const copiesNothing = node.kind === 'limit' && node.keys.length === 0;
  if (!copiesNothing && !canInline(node.input)) return undefined;
  const { input, outputs } = node.input;
  const inlined = mapExpressions({ ...node, input }, exprs.inliner(outputs));
  if (inlined === undefined) return undefined;
  // These pass on no field of their input.
  if (node.kind === 'project' || node.kind === 'aggregate') return inlined;
  if (node.kind !== 'window') return { kind: 'project', input: inlined, outputs };
  const results = node.calls.map(({ field }) => ({ field, expr: field }));
  return { kind: 'project', input: inlined, outputs: [...outputs, ...results] };
};

/** Whether the projection's expressions may be copied to where its fields are used. */
export function canInline({ outputs }: ProjectNode): boolean {
  return outputs.every(({ expr }) => canCopy(expr));
}

/** The same for one expression. */
export function canCopy(expr: Expr): boolean {
  return expr.kind !== 'call' || (!isVolatile(expr) && expr.height <= MAX_INLINED_HEIGHT.value);
}
