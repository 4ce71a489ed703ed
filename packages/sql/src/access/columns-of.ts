/** What a select may need of its tables, known before it is bound. */
import { expressionsOf, partsOf } from '../ast/map-parts.ts';
import type { Expression, SelectStatement } from '../ast/query.ts';
import { selectsIn } from './tables-of.ts';

/**
 * Every name that may stand for a column or tag, in any clause or subquery. It has `*` if that stands
 * for columns, as it does everywhere but in `count(*)`.
 */
export function columnNamesOf(root: SelectStatement): ReadonlySet<string> {
  const names = new Set<string>();
  const visit = (part: Expression): void => {
    if (part.kind === 'column') names.add(part.name);
    if (part.kind === 'star') names.add('*');
    const isCount = part.kind === 'call' && part.name === 'count';
    for (const inner of partsOf(part)) if (!isCount || inner.kind !== 'star') visit(inner);
  };
  for (const { branches, tail } of selectsIn(root)) {
    for (const branch of branches) {
      expressionsOf(branch).forEach(visit);
      for (const name of branch.from.flatMap(({ join }) => join?.using ?? [])) names.add(name);
    }
    for (const { expression } of tail?.orderBy ?? []) visit(expression);
  }
  return names;
}

/**
 * The condition of a select that reads one table once, so that no row failing it can affect the
 * result. Undefined for joins, subqueries and set operations.
 */
export function soleCondition(select: SelectStatement): Expression | undefined {
  return readsOneTable(select) ? select.branches[0]!.where : undefined;
}

/**
 * If the result of a select consists of the first rows of its one table that satisfy its condition,
 * returns how many of those it needs. Undefined if it may need them all.
 */
export function leadingRowsOf(select: SelectStatement): number | undefined {
  if (!readsOneTable(select) || select.tail !== undefined) return undefined;
  const branch = select.branches[0]!;
  const { limit, items, groupBy, partitionBy, orderBy } = branch;
  const { window, having, slimit, distinctOn, tagsOnly, range, qualify, pivot } = branch;
  const isPlain =
    !branch.distinct &&
    items.every(({ expression }) => expression.kind === 'column' || expression.kind === 'star') &&
    [groupBy, partitionBy, orderBy].every(({ length }) => length === 0) &&
    [window, having, slimit, distinctOn, tagsOnly, range, qualify, pivot].every(
      (clause) => clause === undefined,
    );
  return isPlain && limit !== undefined && limit.limit >= 0
    ? limit.offset + limit.limit
    : undefined;
}

/** Whether a select reads one table once: it has no join, subquery or set operation. */
export function readsOneTable(select: SelectStatement): boolean {
  const isAlone = select.branches.length === 1 && selectsIn(select).size === 1;
  return isAlone && select.branches[0]!.from.length === 1;
}
