/** Says what an aggregate reads of its tables, to open their cursors and to load them beforehand. */
import type { Condition, TimeRange } from '@tdnode/contracts';
import type { ScanSpec } from '../../scan.ts';
import type { TableRead } from '../scan/prefetched-tables.ts';
import type { FilteredTable } from '../scan/table-list.ts';
import type { AggregateRun } from './aggregate-run.ts';
import { isSameCondition } from './batch-aggregate.ts';
import { needsRowsOf } from './row-needs.ts';

/** The spec of the cursor on a table with this condition. */
export function cursorSpecOf(
  { colIds, nullsOnly, fragment, edge }: AggregateRun,
  condition: Condition | undefined,
  { from, to }: TimeRange,
): ScanSpec {
  const readsNewest = condition === undefined && edge === 'newest';
  const descending = readsNewest || fragment.windowLimit?.descending === true;
  const { columns } = fragment.scan;
  const needsRows = needsRowsOf(fragment, condition);
  return { colIds, columns, from, to, descending, nullsOnly, needsRows };
}

/** The cursors that are opened on each table of a group. */
export function readsOf(run: AggregateRun, group: readonly FilteredTable[]): TableRead[] {
  const { scan, lookBack } = run.fragment;
  const { condition } = group[0]!;
  const isAlike = group.every((other) => isSameCondition(other.condition, condition));
  const endsEarly = run.bound !== undefined || (condition === undefined && run.edge !== undefined);
  const spec = cursorSpecOf(run, condition, scan);
  const withAllRows = { ...spec, needsRows: undefined };
  const rows: TableRead = {
    spec: isAlike ? spec : withAllRows,
    reach: endsEarly ? 'start' : 'all',
  };
  if (lookBack === undefined) return [rows];
  const before = { ...withAllRows, from: lookBack.from, to: scan.from, descending: true };
  return [rows, { spec: before, reach: 'start' }];
}
