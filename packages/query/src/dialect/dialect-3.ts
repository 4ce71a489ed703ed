/** Dialect 3: TDengine 3's clauses, with the semantics of standard SQL. */
import type { Dialect } from '../bind/context.ts';
import type { ExplicitSelect } from '../bind/explicit-select.ts';
import type { Scope } from '../bind/scope.ts';
import { isAggregated, mentionsColumns } from '../bind/syntax.ts';
import { usesOnlyTags, withLimits, withSeriesPartitions } from './shared.ts';

export const dialect3: Dialect = {
  explicit(written, scope) {
    const select = withSeriesPartitions(written);
    const { partitionBy, groupBy } = select;
    const keys = partitionBy.length > 0 ? partitionBy : groupBy;
    // With `interp`, `limit` counts the points of all partitions, unless `slimit` counts these.
    const isTotal = select.range !== undefined && select.slimit === undefined;
    const limited = isTotal ? select : withLimits(select, keys, scope);
    return listsTags(select, scope) ? { ...limited, tagsOnly: true } : limited;
  },
  condition: (condition) => condition,
  integerArithmetic: 'exact',
  convertsOperands: true,
  arrangesLastBranch: false,
  hasNullsHigh: false,
  minWindowTicks: 1,
  interpolatesNulls: true,
  keepsNullRows: true,
  hasTailNewestFirst: true,
  hasSeriesPerLeftRow: true,
  isLenient: false,
  mergesTables: false,
  widensDifferences: false,
  fillsCompanions: false,
  castsTimesAsTicks: false,
  countsLastTick: false,
};

/** `select distinct` of tags lists those of all tables, also of empty ones, unless it has a condition on the rows. */
function listsTags(select: ExplicitSelect, scope: Scope): boolean {
  const { distinct, items, where, partitionBy, qualify } = select;
  if (!distinct || !scope.isSupertable || isAggregated(select)) return false;
  const listed = items.map(({ expression }) => expression);
  return (
    listed.some(mentionsColumns) &&
    [...listed, where, qualify, ...partitionBy].every((one) => usesOnlyTags(one, scope))
  );
}
