import { tableKey } from '@tdnode/common';
import { expressionsOf, someExpression } from '../ast/map-parts.ts';
import type { Expression, FromTable, SelectStatement } from '../ast/query.ts';

/** Their tables are the coordinator's, and are not in the catalog. */
export const SYSTEM_DATABASES: readonly string[] = [
  'information_schema',
  'performance_schema',
  'pg_catalog',
];

/** An undefined `db` means the session's database. */
type NamedTable = Pick<FromTable, 'db' | 'name' | 'readers'>;

/** Tells apart the uses of a table that may see different child tables. */
export function tableUseKey(db: string, name: string, readers?: readonly string[]): string {
  return readers === undefined ? tableKey(db, name) : JSON.stringify([db, name, readers]);
}

/**
 * The distinct tables that a SELECT names, including those of subqueries in any clause. Used to
 * fetch metadata and to check rights.
 */
export function tablesOf(select: SelectStatement): NamedTable[] {
  const only = select.shape && select.branches[0]!.from[0]!;
  if (only?.kind === 'table') return [{ db: only.db, name: only.name }];
  const found = new Map<string, NamedTable>();
  walk(select, ({ db, name, readers }) =>
    found.set(tableUseKey(db ?? '', name, readers), { db, name, ...(readers && { readers }) }),
  );
  return [...found.values()];
}

/** Whether the select, or one within it, has the hint `skip_tsma()`. */
export function skipsRollups(select: SelectStatement): boolean {
  return [...selectsIn(select)].some(({ branches }) => branches.some((one) => one.skipsRollups));
}

/** The select and all those within it. */
export function selectsIn(root: SelectStatement): ReadonlySet<SelectStatement> {
  return walk(root, () => {});
}

/** Returns the selects that it has visited. */
function walk(
  root: SelectStatement,
  onTable: (table: NamedTable) => void,
): ReadonlySet<SelectStatement> {
  // A view or common table expression is in the tree at each use.
  const seen = new Set<SelectStatement>();
  const visitPart = (part: Expression): boolean => {
    if ('select' in part) visit(part.select);
    return false;
  };
  const visit = (select: SelectStatement): void => {
    if (seen.has(select)) return;
    seen.add(select);
    for (const branch of select.branches) {
      for (const item of branch.from) {
        if (item.kind === 'subquery') visit(item.select);
        else onTable(item);
      }
      for (const expression of expressionsOf(branch)) someExpression(expression, visitPart);
    }
    for (const { expression } of select.tail?.orderBy ?? []) someExpression(expression, visitPart);
  };
  visit(root);
  return seen;
}
