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
  const { from, where } = select.branches[0]!;
  const isAlone = select.branches.length === 1 && selectsIn(select).size === 1;
  return isAlone && from.length === 1 ? where : undefined;
}
