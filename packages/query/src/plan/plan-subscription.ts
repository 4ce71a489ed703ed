/** Plans for the change feed: selects in which each result row comes from one written row. */
import { invalidOperation, type Schema } from '@tdnode/common';
import type { RowsFragment } from '@tdnode/contracts';
import {
  expressionsOf,
  someExpression,
  tablesOf,
  type FromTable,
  type SelectStatement,
} from '@tdnode/sql';
import type { PhysicalNode, QueryPlan } from '../physical/nodes.ts';
import { MAX_TIME, MIN_TIME } from '../types/all-time.ts';
import type { PlanEnvironment } from '../types/metadata.ts';
import { planSelect } from './plan-select.ts';

/** `plan` has one target, whose fragment each vnode runs over its feed. */
export interface SubscriptionPlan {
  readonly plan: QueryPlan;
  readonly fragment: RowsFragment;
}

/**
 * The table that a subscription's select reads; throws TaosError if it has a clause that looks at
 * more than one row.
 */
export function subscribedTable(select: SelectStatement): FromTable {
  const [branch, ...more] = select.branches;
  const [table, second] = branch?.from ?? [];
  if (branch === undefined || more.length > 0 || table?.kind !== 'table' || second !== undefined)
    throw refusal('it reads one table or supertable, without union, join or subquery');
  const isNested = expressionsOf(branch).some((one) =>
    someExpression(one, (part) => 'select' in part),
  );
  if (isNested || tablesOf(select).length > 1) throw refusal('it cannot have a subquery');
  const clauses = {
    'a window': branch.window,
    'group by': branch.groupBy[0],
    'partition by': branch.partitionBy[0],
    'order by': branch.orderBy[0] ?? select.tail,
    limit: branch.limit ?? branch.slimit,
    distinct: branch.distinct ? true : branch.distinctOn,
  };
  for (const [name, clause] of Object.entries(clauses))
    if (clause !== undefined) throw refusal(`it cannot have ${name}`);
  return table;
}

/** Throws TaosError for a select that cannot be subscribed to. */
export function planSubscription(
  select: SelectStatement,
  environment: PlanEnvironment,
): SubscriptionPlan {
  subscribedTable(select);
  const plan = planSelect(select, { ...environment, vgroups: () => [0] });
  let node: PhysicalNode = plan.root;
  while (node.kind === 'project' || node.kind === 'filter') node = node.input;
  const fragment = node.kind === 'gather' ? node.targets[0]?.fragment : undefined;
  if (fragment?.kind === 'tags') throw refusal('it must select a column, not only tags');
  if (fragment?.kind !== 'rows' || fragment.order !== 'none')
    throw refusal('it cannot have aggregates or functions of several rows; use create stream');
  return { plan, fragment };
}

/** The fragment that reads all columns of a supertable or normal table, and then the name of each row's table. */
export function wholeRowsFragment(uid: number, { columns }: Schema): RowsFragment {
  const values = columns.slice(1).map(({ colId, type }) => ({ colId, type }));
  return {
    kind: 'rows',
    tables: { kind: 'children', stableUid: uid },
    filter: undefined,
    scan: { columns: values, from: MIN_TIME, to: MAX_TIME },
    outputs: [
      { kind: 'time' },
      ...values.map((_, index) => ({ kind: 'column', index }) as const),
      { kind: 'tbname' },
    ],
    order: 'none',
    descending: false,
    limit: undefined,
    tableLimit: undefined,
    memoryBudgetBytes: Infinity,
  };
}

function refusal(detail: string): Error {
  return invalidOperation('invalid query of a subscription', detail);
}
