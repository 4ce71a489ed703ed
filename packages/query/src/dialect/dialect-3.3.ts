/** Dialect 3.3: dialect 3, except where TDengine 3.3.6 was recorded to answer otherwise. */
import { SqlType } from '@tdnode/common';
import { someExpression, type Expression } from '@tdnode/sql';
import type { Dialect } from '../bind/context.ts';
import { rowLimitOf, type ExplicitItem, type ExplicitSelect } from '../bind/explicit-select.ts';
import type { Scope } from '../bind/scope.ts';
import { callsOf, hasAggregate, isAggregated, windowPartOf } from '../bind/syntax.ts';
import {
  bindRecordedAggregate,
  bindRecordedCall,
  withRecordedAggregates,
} from './dialect-3.3-functions.ts';
import { dialect3 } from './dialect-3.ts';
import { usesOnlyTags, withLimits, withSeriesPartitions } from './shared.ts';

const recorded: Dialect = {
  ...dialect3,
  explicit(written, scope) {
    const items = written.items.map((item) => withRecordedName(item, scope));
    const select = withGroupLimits(
      withOneSlice(withSeriesPartitions({ ...written, items })),
      scope,
    );
    if (listsTables(select, scope)) return { ...select, tagsOnly: true };
    return isAggregated(select) && !select.isValue ? withEmptyRules(select, scope) : select;
  },
  written: withRecordedAggregates,
  expression: bindRecordedCall,
  aggregate: bindRecordedAggregate,
  integerArithmetic: 'in doubles',
  interpolatesNulls: false,
  isLenient: true,
  mergesTables: true,
  widensDifferences: true,
  fillsCompanions: true,
  castsTimesAsTicks: true,
  countsLastTick: true,
  linksSlidingWindows: true,
  nullType: { type: SqlType.BINARY, bytes: 1 },
};

export const dialect33: Dialect = {
  ...recorded,
  inCorrections: {
    // An `update` or `delete` must not round a BIGINT, or treat the string `'abc'` as 0.
    rows: { ...recorded, integerArithmetic: 'exact', isLenient: false },
    values: dialect3,
  },
};

/**
 * Names a result column as TDengine 3.3 does: a pseudo column without its qualifier, and a string
 * with its quotes.
 */
function withRecordedName(item: ExplicitItem, scope: Scope): ExplicitItem {
  const { expression, alias } = item;
  if (alias !== undefined) return item;
  if (expression.kind === 'string') return { ...item, name: `'${item.name}'` };
  if (expression.kind === 'unary' && expression.op === '+')
    return { ...item, name: scope.find(expression.operand)?.name ?? item.name };
  const isPseudo = expression.kind === 'column' && /^(?:_c0|_rowts|tbname)$/u.test(expression.name);
  return isPseudo ? { ...item, name: expression.name } : item;
}

/**
 * In TDengine 3.3, `order by` merges all groups into one. So `slimit` keeps or skips the whole
 * result.
 */
function withOneSlice(select: ExplicitSelect): ExplicitSelect {
  const { slimit, orderBy, partitionBy, groupBy, limit } = select;
  if (slimit === undefined || orderBy.length === 0) return select;
  if (partitionBy.length + groupBy.length === 0) return select;
  const slices = rowLimitOf(slimit);
  const isSkipped = slices.limit === 0 || slices.offset > 0;
  return { ...select, slimit: undefined, limit: isSkipped ? { ...slimit, limit: 0 } : limit };
}

/** Without `order by`, `limit` also counts the rows of each group of a `group by`. */
function withGroupLimits(select: ExplicitSelect, scope: Scope): ExplicitSelect {
  const { partitionBy, groupBy, range, slimit } = select;
  // With `interp`, `limit` counts the points of all partitions together, unless there is an
  // `slimit`.
  if (range !== undefined && slimit === undefined) return select;
  if (partitionBy.length > 0) return withLimits(select, partitionBy, scope);
  return { ...withLimits({ ...select, partitionBy: groupBy }, groupBy, scope), partitionBy };
}

/**
 * Whether a select lists all tables, even empty ones. That is so for a `distinct` or `group by`
 * that includes `tbname`, if the select reads only tags and has no aggregate or window.
 */
function listsTables(select: ExplicitSelect, scope: Scope): boolean {
  const { distinct, items, groupBy, partitionBy, where, having, qualify, window } = select;
  if (!scope.isSupertable || window !== undefined || callsOf(select).length > 0) return false;
  const listed = items.map(({ expression }) => expression);
  const keys = groupBy.length === 0 && distinct ? listed : groupBy;
  const isName = (part: Expression): boolean => scope.find(part)?.role === 'tbname';
  return (
    keys.some((key) => someExpression(key, isName)) &&
    [...listed, ...groupBy, ...partitionBy, where, having, qualify].every((one) =>
      usesOnlyTags(one, scope),
    )
  );
}

/**
 * Applies TDengine 3.3's rules for groups without rows. If the select has a count, every table has
 * a group. Otherwise an empty input gives no row. Neither does a group in which `first` or `last`
 * finds nothing, unless the select list names that group or window.
 */
function withEmptyRules(select: ExplicitSelect, scope: Scope): ExplicitSelect {
  const { groupBy, partitionBy, window, range, items, tagsOnly } = select;
  const definitions = callsOf(select).map(({ definition }) => definition);
  if (definitions.some(({ ofNoRows }) => ofNoRows === 0)) {
    const isByKeys = groupBy.length + partitionBy.length > 0 && (window ?? range) === undefined;
    return { ...select, hasEmptyGroups: isByKeys && !tagsOnly && scope.table !== undefined };
  }
  const namesRow = ({ expression }: ExplicitItem): boolean =>
    someExpression(expression, (part) => windowPartOf(part) !== undefined) ||
    (partitionBy.length > 0 && !hasAggregate(expression));
  const takesEdge = definitions.some(({ order }) => order === 'oldest' || order === 'newest');
  const dropsEmptyRows = takesEdge && groupBy.length === 0 && !items.some(namesRow);
  return { ...select, needsInput: true, dropsEmptyRows };
}
