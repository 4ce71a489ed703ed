/** From statement to plan: run subqueries, bind, arrange joins, rewrite, lower. */
import { boundedSteps, countWork } from '@tdnode/common';
import type { ParameterTypes, SelectStatement } from '@tdnode/sql';
import type { BindContext, ResultField } from '../bind/context.ts';
import { withExactColumns } from '../bind/exact-integers.ts';
import { cutNamesWarning } from '../bind/pivot-names.ts';
import { PlanReuse } from '../bind/plan-reuse.ts';
import { bindContext, bindInSteps } from '../bind/query.ts';
import { withNullTypes, withStorageTypes } from '../bind/storage-types.ts';
import { SubqueryValues } from '../bind/subquery-values.ts';
import { DIALECTS } from '../dialect/dialects.ts';
import { conjunctsOf, type Expr } from '../logical/expr.ts';
import type { LogicalNode } from '../logical/nodes.ts';
import { loweringOf, lowerSetInput } from '../physical/lower.ts';
import { columnsOf } from '../physical/lowering.ts';
import type { PhysicalNode, QueryPlan } from '../physical/nodes.ts';
import { fullRewriter } from '../rules/rewriter.ts';
import type { PlanColumn, PlanEnvironment } from '../types/metadata.ts';
import { planJoins } from './plan-joins.ts';
import type { PlanOf, PlanSteps } from './plan-steps.ts';
import { runSubqueries } from './run-subqueries.ts';
import { seriesChecksOf } from './series-checks.ts';

/**
 * Plans a SELECT without reading any data, so its subqueries and joins stay as they are written.
 * Throws TaosError if it is invalid.
 */
export function planSelect(select: SelectStatement, environment: PlanEnvironment): QueryPlan {
  const steps = boundedSteps('planning a select', stepsOf(select, environment, undefined));
  for (;;) {
    const { done, value } = steps.next();
    if (done === true) return value;
  }
}

/**
 * Plans a SELECT in steps, between which the caller can pause, and runs the plans that a step asks
 * for. A step that takes more than `maxUnits` of work is refused.
 */
export function planInSteps(
  select: SelectStatement,
  environment: PlanEnvironment,
  maxUnits?: number,
): PlanSteps<QueryPlan> {
  const steps = stepsOf(select, environment, new SubqueryValues());
  return boundedSteps('planning a select', steps, maxUnits);
}

/** Binds a SELECT whose parameters have no values, infers their open `types`, and returns its columns. */
export function* describeInSteps(
  select: SelectStatement,
  types: ParameterTypes,
  environment: PlanEnvironment,
): PlanSteps<Pick<QueryPlan, 'columns' | 'precision'>> {
  const context = bindContext({ ...environment, parameterTypes: types }, DIALECTS);
  const { columns } = yield* boundedSteps('describing a select', bindInSteps(select, context));
  return { columns: columns.map(planColumnOf), precision: environment.precision };
}

function* stepsOf(
  select: SelectStatement,
  environment: PlanEnvironment,
  values: SubqueryValues | undefined,
): PlanSteps<QueryPlan> {
  const { precision, memoryBudgetBytes } = environment;
  const reuse = new PlanReuse();
  // A select with a shape reads one table, and has no subqueries.
  const isPlain = select.shape !== undefined;
  const watched = isPlain ? reuse.watch(environment) : environment;
  const context = bindContext(watched, DIALECTS, reuse, values);
  const { exprs } = context;
  const rewrite = fullRewriter(exprs, environment);
  const lowering = loweringOf(environment, exprs);
  const lowered = (node: LogicalNode, wanted: readonly Expr[]): QueryPlan => {
    const root = lowering.lower(node, wanted);
    return { columns: columnsOf(wanted), precision, root, memoryBudgetBytes };
  };
  const checked = (plan: QueryPlan, rewritten: readonly LogicalNode[]): QueryPlan => {
    const seriesChecks = rewritten.flatMap((node) => seriesChecksOf(node, exprs, lowered));
    return seriesChecks.length === 0 ? plan : { seriesChecks, ...plan };
  };
  const planned = (node: LogicalNode, wanted: readonly Expr[]): QueryPlan => {
    const rewritten = rewrite(node);
    return checked(lowered(rewritten, wanted), [rewritten]);
  };
  function* arranged(node: LogicalNode, wanted: readonly Expr[]): PlanSteps<LogicalNode> {
    return values === undefined || isPlain
      ? node
      : yield* planJoins(node, wanted, exprs, planned, memoryBudgetBytes);
  }
  const planOf: PlanOf = function* (node, wanted) {
    return planned(yield* arranged(node, wanted), wanted);
  };
  if (values !== undefined && !isPlain) yield* runSubqueries(select, context, values, planOf);
  const bound = withNullTypes(yield* bindInSteps(select, context), context);
  const typed = select.keepsLogicalTypes ? bound : withStorageTypes(bound, context);
  const isWritten = select.isInserted === true || environment.isCorrection === true;
  const query = isWritten ? withExactColumns(typed) : typed;
  const columns = query.columns.map(planColumnOf);
  const fields = query.columns.map(({ field }) => field);
  const warning = cutNamesWarning(query.columns, context.cutNames);
  const common = { columns, precision, memoryBudgetBytes, ...(warning && { warning }) };
  const { node } = query;
  if (node.kind !== 'set' || node.operator !== 'union') {
    const rewritten = rewrite(yield* arranged(node, fields));
    const root = lowering.lower(rewritten, fields);
    const plan = checked({ root, ...common }, [rewritten]);
    return isPlain && isReusable(rewritten, context) ? { isReusable: true, ...plan } : plan;
  }
  const inputs: PhysicalNode[] = [];
  const branches: LogicalNode[] = [];
  for (const input of node.inputs) {
    const own = { ...input, node: rewrite(yield* arranged(input.node, input.columns)) };
    inputs.push(lowerSetInput({ ...node, inputs: [own] }, 0, fields, lowering));
    branches.push(own.node);
    countWork(fields.length);
    yield [];
  }
  const root: PhysicalNode = { kind: 'set', operator: 'union', all: true, inputs, columns };
  return checked({ root, ...common }, branches);
}

/** Whether the where clause is all of the scan's filter, and nothing else differs between runs. */
function isReusable(root: LogicalNode, { reuse, exprs }: BindContext): boolean {
  let node = root;
  while ('input' in node) node = node.input;
  if (!reuse.isAllowed || exprs.hasVolatile || node.kind !== 'scan') return false;
  const filter = new Set(conjunctsOf(node.filter));
  return filter.size === reuse.where.length && reuse.where.every((one) => filter.has(one));
}

function planColumnOf({
  name,
  field: { type, bytes, logical },
  isComputed,
}: ResultField): PlanColumn {
  const column = { name, type, bytes: Math.max(1, bytes), ...(logical && { logical }) };
  return isComputed ? { isComputed: true, ...column } : column;
}
