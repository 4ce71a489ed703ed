/** Functions of neighbouring rows, with what else of the same rows is asked for: each table's own series. */
import { invalidOperation, SqlType } from '@tdnode/common';
import { isHidden } from './arrange.ts';
import type { BoundCall, BoundItem } from './bound-item.ts';
import { queryPlan, selectorOf } from './branch.ts';
import { filterOf } from './where.ts';
import type { Branch } from './branch.ts';
import { callOf } from './function-call.ts';
import type { RowOutput, SeriesFragment } from './fragment.ts';
import { bindGroupBy } from './group-by.ts';
import type { PlanColumn, QueryPlan } from './metadata.ts';
import { NOT_FOR_STABLES } from './mixing.ts';
import { bindLimit } from './order.ts';
import { outputOfRow } from './plan-rows.ts';
import { TBNAME_BYTES } from './scope.ts';

/** Plans a select list of series functions. Limits count rows in each table, as partitions have it. */
export function planSeries(branch: Branch, calls: readonly BoundCall[]): QueryPlan {
  const { clauses, items, scope, columns, where, environment } = branch;
  refuseClauses(branch);
  const functions = calls.map((call) => callOf(call, branch, false));
  let next = 0;
  const outputs = items.map((item): RowOutput | SeriesFragment['outputs'][number] =>
    item.kind === 'call' ? { kind: 'series', index: next++ } : outputOfRow(item, branch),
  );
  const heads: PlanColumn[] = items.map((item) => item.head);
  const listed = items.filter(({ head }) => !isHidden(head));
  const isAsListed = clauses.partitionBy.length > 0 || listed.some(({ kind }) => kind === 'time');
  if (!isAsListed) {
    outputs.unshift({ kind: 'time' });
    heads.unshift({ name: timeName(listed), type: SqlType.TIMESTAMP, bytes: 8 });
  }
  if (clauses.groupBy.length > 0) {
    outputs.push({ kind: 'tbname' });
    heads.push({ name: 'tbname', type: SqlType.BINARY, bytes: TBNAME_BYTES });
  }
  const { limit, offset } = bindLimit(clauses.limit);
  const fragment: SeriesFragment = {
    kind: 'series',
    tables: selectorOf(scope),
    filter: filterOf(where),
    functions,
    types: calls.map(({ definition, input }) =>
      input.kind === 'none'
        ? SqlType.BIGINT
        : definition.result(input.column.type, input.column.bytes).type,
    ),
    outputs,
    scan: { columns: columns.list, from: where.from, to: where.to },
    limit,
    offset,
    memoryBudgetBytes: environment.memoryBudgetBytes,
  };
  return queryPlan(branch, heads, fragment, { kind: 'concat', limit: undefined, offset: 0 });
}

/** `diff` alone is headed as 2.1.2 heads it. */
function timeName([first, ...more]: readonly BoundItem[]): string {
  const isDiff = first?.kind === 'call' && first.call.definition.name === 'diff';
  return isDiff && more.length === 0 ? 'ts_dummy' : 'ts';
}

function refuseClauses(branch: Branch): void {
  const { clauses, scope } = branch;
  if (clauses.window?.kind === 'interval')
    throw invalidOperation('column projection is not compatible with interval');
  if (clauses.window !== undefined)
    throw invalidOperation('group by/session/state_window not allowed on projection query');
  const keys = bindGroupBy(branch).map(({ key }) => key.kind);
  if (!scope.isStable && keys.length > 0 && clauses.partitionBy.length === 0)
    throw invalidOperation('functions/columns not allowed in group by query');
  const isByName = keys.length === 1 && keys[0] === 'tbname';
  if (scope.isStable ? !isByName : keys.some((kind) => kind !== 'tbname'))
    throw invalidOperation(
      NOT_FOR_STABLES,
      'use partition by tbname to compute a series per table',
    );
  if (clauses.slimit !== undefined)
    throw invalidOperation('slimit/soffset can not apply to projection query');
}
