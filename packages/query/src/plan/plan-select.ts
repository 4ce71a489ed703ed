/** From statement and metadata to plan: decides what kind of query it is and who plans it. */
import { assert, invalidOperation } from '@tdnode/common';
import type { SelectBranch, SelectStatement } from '@tdnode/sql';
import { bindItems } from './bind-items.ts';
import type { BoundItem } from './bound-item.ts';
import { planConstant } from './constant-select.ts';
import type { Branch } from './branch.ts';
import type { PlanEnvironment, QueryPlan } from './metadata.ts';
import { isPlainOrder, planArranged, withOrdinals, withWindowStarts } from './arrange.ts';
import { distinctPartitions, isOneTag } from './distinct.ts';
import { groupOrderOf } from './group-order.ts';
import { uncountedPartitions } from './order.ts';
import { planAggregate } from './plan-aggregate.ts';
import { planJoin } from './plan-join.ts';
import { planListing, planNested } from './plan-nested.ts';
import type { Planning } from './plan-nested.ts';
import { planRows } from './plan-rows.ts';
import { planTags } from './plan-tags.ts';
import { planUnion } from './plan-union.ts';
import { needsRowsInOrder, overRowsInOrder } from './rows-in-order.ts';
import { ScanColumns } from './scan-columns.ts';
import { tableScope } from './scope.ts';
import type { Scope } from './scope.ts';
import { bindWhere } from './where.ts';

/** Plans a SELECT; throws TaosError for what cannot be asked. */
export function planSelect(select: SelectStatement, environment: PlanEnvironment): QueryPlan {
  const steps = planInSteps(select, environment);
  for (;;) {
    const { done, value } = steps.next();
    if (done === true) return value;
  }
}

/** The same, one select of a union a step; yields how many columns the step planned, so that long work can let others go between. */
export function* planInSteps(
  select: SelectStatement,
  environment: PlanEnvironment,
): Generator<number, QueryPlan> {
  if (select.branches.every((branch) => branch.from.length === 0))
    return planConstants(select, environment);
  const plans: QueryPlan[] = [];
  for (const branch of select.branches) {
    const plan = planOne(branch, environment);
    if (select.branches.length === 1) return plan;
    plans.push(plan);
    yield plan.columns.length;
  }
  return planUnion(plans, environment);
}

function planOne(branch: SelectBranch, environment: PlanEnvironment): QueryPlan {
  const [first, second] = branch.from;
  if (first === undefined) return planConstants({ branches: [branch] }, environment);
  const planning: Planning = {
    environment,
    select: (select) => planSelect(select, environment),
    over: (outer, scope) => planOver(outer, scope, environment),
  };
  if (second !== undefined) return planJoin(branch, planning);
  if (first.kind === 'subquery') return planNested(branch, first, planning);
  const listing = environment.listing?.(first.db, first.name);
  if (listing !== undefined) return planListing(branch, listing, first.alias, planning);
  const scope = tableScope(first, environment);
  if (needsRowsInOrder(branch, scope))
    return planOne(overRowsInOrder(branch, first, scope), environment);
  return planOver(branch, scope, environment);
}

/** Plans a branch whose names are known. */
function planOver(written: SelectBranch, scope: Scope, environment: PlanEnvironment): QueryPlan {
  const wanted = withWindowStarts(withOrdinals(written, scope), scope);
  const order = groupOrderOf(wanted, scope);
  if (order !== undefined) {
    const planMerged = (inner: SelectBranch): QueryPlan =>
      planUnsorted({ ...inner, orderBy: order.merged, limit: wanted.limit }, scope, environment);
    if (order.sorted.length === 0) return planMerged(wanted);
    return planArranged({ ...wanted, orderBy: order.sorted, limit: undefined }, planMerged);
  }
  if (isPlainOrder(wanted, scope)) return planUnsorted(wanted, scope, environment);
  return planArranged(wanted, (inner) => planOver(inner, scope, environment));
}

/** Plans a branch whose order needs no final sort. */
function planUnsorted(wanted: SelectBranch, scope: Scope, environment: PlanEnvironment): QueryPlan {
  const needsPartitions = wanted.distinct && !isOneTag(wanted, scope);
  const branch = needsPartitions ? distinctPartitions(wanted) : wanted;
  refuseHaving(branch);
  const items = bindItems(branch, { scope, environment });
  const columns = new ScanColumns();
  const where = bindWhere(branch.where, {
    scope,
    environment,
    scanIndex: (resolved) => columns.index(resolved.column),
  });
  return planBranch({ clauses: branch, items, scope, environment, columns, where });
}

function planConstants(
  select: Pick<SelectStatement, 'branches'>,
  environment: PlanEnvironment,
): QueryPlan {
  const rows = select.branches.map((branch) => planConstant(branch, environment));
  const [first] = rows;
  assert(first !== undefined, 'a select has a branch');
  if (rows.some(({ length }) => length !== first.length))
    throw invalidOperation('columns in select clause not identical');
  return {
    columns: first.map(({ column }) => column),
    precision: environment.precision,
    targets: [],
    merge: { kind: 'constant', rows: rows.map((row) => row.map(({ value }) => value)) },
    memoryBudgetBytes: environment.memoryBudgetBytes,
  };
}

function refuseHaving(branch: SelectBranch): void {
  const isCut =
    branch.groupBy.length > 0 || branch.partitionBy.length > 0 || branch.window !== undefined;
  if (branch.having !== undefined && !isCut) {
    throw invalidOperation('having only works with group by');
  }
}

function planBranch(branch: Branch): QueryPlan {
  const { clauses, items, scope } = branch;
  const isGrouped = clauses.groupBy.length > 0;
  if (clauses.sliding !== undefined && clauses.window === undefined) {
    throw invalidOperation('sliding cannot be used without interval');
  }
  if (clauses.slimit !== undefined && !scope.isStable && clauses.partitionBy.length === 0) {
    throw invalidOperation('slimit/soffset only available for STable query');
  }
  if (clauses.distinct) return isOneTag(clauses, scope) ? planTags(branch) : planAggregate(branch);
  if (items.some(isOfGroups)) return planAggregate(branch);
  const isTagsOnly =
    items.some(isOfTable) && items.every((item) => isOfTable(item) || item.kind === 'constant');
  if (isTagsOnly) {
    if (isGrouped || clauses.window !== undefined) {
      throw invalidOperation('retrieve tags not compatible with group by or interval query');
    }
    return planTags(branch);
  }
  if (clauses.window?.kind === 'interval')
    throw invalidOperation('column projection is not compatible with interval');
  if (clauses.window?.kind === 'session')
    throw invalidOperation('group by/session/state_window not allowed on projection query');
  if (isGrouped || clauses.window !== undefined)
    throw invalidOperation(
      'projection query on columns not allowed',
      'a group or window returns one row and needs aggregates, such as last(*) or avg(x)',
    );
  if (clauses.slimit !== undefined)
    throw invalidOperation('slimit/soffset can not apply to projection query');
  if (clauses.partitionBy.length > 0) return planPartitions(branch);
  return planRows(branch);
}

/** Rows of partitions in any order are rows; how many there are of each is counted by functions only. */
function planPartitions(branch: Branch): QueryPlan {
  if (branch.clauses.limit !== undefined) throw uncountedPartitions();
  return planRows(branch);
}

function isOfGroups(item: BoundItem): boolean {
  switch (item.kind) {
    case 'call':
    case 'count-tables':
    case 'computed':
    case 'window':
      return true;
    default:
      return item.kind === 'arithmetic' && item.calls.length > 0;
  }
}

function isOfTable(item: BoundItem): boolean {
  return item.kind === 'tag' || item.kind === 'tbname' || item.kind === 'of-table';
}
