/**
 * Dialect 2: the semantics of TDengine 2.1. Each quirk is a rewrite here, so that the rest of the
 * planner needs no special cases.
 */
import { invalidOperation, type TaosError } from '@tdnode/common';
import { someExpression } from '@tdnode/sql';
import type { Dialect } from '../bind/context.ts';
import type { ExplicitSelect } from '../bind/explicit-select.ts';
import { isTagOrName } from '../bind/scope.ts';
import type { Scope } from '../bind/scope.ts';
import { callsOf, isAggregated, windowPartOf } from '../bind/syntax.ts';
import { withAddedColumns, withFoldedItems } from './dialect-2-columns.ts';
import { havingOf, rewriteCondition } from './dialect-2-conditions.ts';
import { withGroupOrder } from './dialect-2-order.ts';
import { asTagQuery, withoutGroupsOfDistinctTag } from './dialect-2-tags.ts';
import { withSeriesPartitions } from './shared.ts';

export const dialect2: Dialect = {
  explicit(original, scope) {
    const written = withoutGroupsOfDistinctTag(original, scope);
    refuseMixedSeries(written, scope);
    const select = withSeriesPartitions(withFoldedItems(written, scope));
    const where = select.where && rewriteCondition(select.where, scope);
    const having = select.having && havingOf(select.having);
    const ordered = withGroupOrder(asTagQuery({ ...select, where, having }, scope), scope);
    const { items } = withAddedColumns({ ...written, items: ordered.items }, scope);
    // Plain rows have nothing to fill, and 2.1 accepts the clause there.
    const fill = isAggregated(select) ? select.fill : undefined;
    return { ...ordered, items, fill, dropsEmptyRows: dropsEmptyRows(select, scope) };
  },
  condition: rewriteCondition,
  integerArithmetic: 'shown as double',
  convertsOperands: false,
  arrangesLastBranch: true,
  hasNullsHigh: false,
  minWindowTicks: 10,
  interpolatesNulls: false,
  keepsNullRows: false,
  hasTailNewestFirst: false,
  hasSeriesPerLeftRow: false,
  isLenient: false,
  mergesTables: false,
  widensDifferences: false,
  fillsCompanions: false,
  castsTimesAsTicks: false,
  countsLastTick: false,
};

/**
 * A group or window in which no function has a result has no row, even with `count(*)`, unless it
 * is defined by the rows' own values.
 */
function dropsEmptyRows(
  { groupBy, partitionBy, window, items, isValue }: ExplicitSelect,
  scope: Scope,
): boolean {
  if (isValue) return false;
  const keys = [...partitionBy, ...groupBy].map((key) => scope.find(key));
  if (keys.length > 0 && (scope.table === undefined || !keys.every(isTagOrName))) return false;
  if (window === undefined || window.kind === 'interval') return true;
  if (window.kind !== 'session') return false;
  if (scope.isSupertable && keys.length > 0 && !keys.some((key) => key?.role === 'tbname'))
    return false;
  return !items.some(({ expression }) =>
    someExpression(expression, (part) => (windowPartOf(part) ?? 'start') !== 'start'),
  );
}

const PER_TABLE = 'use partition by tbname to compute a series per table';

/** Whether the error is that of `refuseMixedSeries`. */
export function isMixedSeriesRefusal({ detail }: TaosError): boolean {
  return detail === PER_TABLE;
}

/** As in TDengine 2.1, a function of consecutive rows needs the series of a supertable to be named. */
function refuseMixedSeries(select: ExplicitSelect, scope: Scope): void {
  if (!scope.isSupertable || select.partitionBy.length > 0) return;
  if (select.groupBy.some((key) => scope.find(key)?.role === 'tbname')) return;
  const { window } = select;
  if (window !== undefined && window.kind !== 'interval') return;
  const definition = callsOf(select).find(
    (call) => call.definition.onSupertables !== 'yes' && call.definition.bySeries === undefined,
  )?.definition;
  if (definition === undefined || (definition.family === 'series' && window !== undefined)) return;
  if (definition.family === 'series' || definition.onSupertables === 'no')
    throw invalidOperation('function not support for super table query', PER_TABLE);
  const name = definition.name.toUpperCase();
  throw invalidOperation(
    select.groupBy.length === 0
      ? `${name} not allowed to apply to super table directly`
      : `${name} only support group by tbname for super table query`,
    PER_TABLE,
  );
}
