/** From statement to plan: bind, rewrite, lower. */
import { boundedSteps, countWork } from '@tdnode/common';
import type { SelectStatement } from '@tdnode/sql';
import type { ResultField } from '../bind/context.ts';
import { bindContext, bindInSteps } from '../bind/query.ts';
import { DIALECTS } from '../dialect/dialects.ts';
import { loweringOf, lowerSetInput } from '../physical/lower.ts';
import type { PhysicalNode, QueryPlan } from '../physical/nodes.ts';
import { rewriter } from '../rules/rewriter.ts';
import type { PlanColumn, PlanEnvironment } from '../types/metadata.ts';

/** Plans a SELECT. Throws TaosError if it is invalid. */
export function planSelect(select: SelectStatement, environment: PlanEnvironment): QueryPlan {
  const steps = planInSteps(select, environment);
  for (;;) {
    const { done, value } = steps.next();
    if (done === true) return value;
  }
}

/**
 * Like `planSelect`, one select of a union per step, so that the caller can pause in between. A
 * step that takes more than `maxUnits` of work is refused.
 */
export function planInSteps(
  select: SelectStatement,
  environment: PlanEnvironment,
  maxUnits?: number,
): Generator<void, QueryPlan> {
  return boundedSteps('planning a select', stepsOf(select, environment), maxUnits);
}

function* stepsOf(
  select: SelectStatement,
  environment: PlanEnvironment,
): Generator<void, QueryPlan> {
  const { precision, memoryBudgetBytes, dialect } = environment;
  const context = bindContext(environment, DIALECTS[dialect]);
  const query = yield* bindInSteps(select, context);
  const rewrite = rewriter(context.exprs);
  const lowering = loweringOf(environment, context.exprs);
  const columns = query.columns.map(planColumnOf);
  const fields = query.columns.map(({ field }) => field);
  const { node } = query;
  if (node.kind !== 'set' || node.operator !== 'union')
    return { columns, precision, root: lowering.lower(rewrite(node), fields), memoryBudgetBytes };
  const inputs: PhysicalNode[] = [];
  for (const input of node.inputs) {
    inputs.push(
      lowerSetInput(
        { ...node, inputs: [{ ...input, node: rewrite(input.node) }] },
        0,
        fields,
        lowering,
      ),
    );
    countWork(fields.length);
    yield;
  }
  return {
    columns,
    precision,
    root: { kind: 'set', operator: 'union', all: true, inputs, columns },
    memoryBudgetBytes,
  };
}

function planColumnOf({ name, field: { type, bytes }, isComputed }: ResultField): PlanColumn {
  const column = { name, type, bytes: Math.max(1, bytes) };
  return isComputed ? { isComputed: true, ...column } : column;
}
