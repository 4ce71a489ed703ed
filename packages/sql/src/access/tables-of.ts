import { tableKey } from '@tdnode/common';
import { expressionsOf, someExpression } from '../ast/map-parts.ts';
import type { TableName } from '../ast/name.ts';
import type { Expression, SelectStatement } from '../ast/query.ts';

/** An undefined `db` means the session's database. */
type NamedTable = Pick<TableName, 'db' | 'name'>;

/**
 * The distinct tables that a SELECT names, including those of subqueries in any clause. Used to
 * fetch metadata and to check rights.
 */
export function tablesOf(select: SelectStatement): NamedTable[] {
  const only = select.shape && select.branches[0]!.from[0]!;
  if (only?.kind === 'table') return [{ db: only.db, name: only.name }];
  const found = new Map<string, NamedTable>();
  collect(select, found);
  return [...found.values()];
}

function collect(select: SelectStatement, found: Map<string, NamedTable>): void {
  const visit = (part: Expression): boolean => {
    if ('select' in part) collect(part.select, found);
    return false;
  };
  for (const branch of select.branches) {
    for (const item of branch.from) {
      if (item.kind === 'subquery') collect(item.select, found);
      else found.set(tableKey(item.db ?? '', item.name), { db: item.db, name: item.name });
    }
    for (const expression of expressionsOf(branch)) someExpression(expression, visit);
  }
  for (const { expression } of select.tail?.orderBy ?? []) someExpression(expression, visit);
}
