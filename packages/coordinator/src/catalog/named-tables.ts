/**
 * Finds the child tables that a SELECT names with `tbname = 'd1'` or `tbname in ('d1', 'd2')`. Only
 * their vgroups are queried, so the statement succeeds while others are unavailable. Pure.
 */
import { spellingsOf } from '@tdnode/query';
import {
  expressionsOf,
  isTbname,
  someExpression,
  type Expression,
  type SelectStatement,
} from '@tdnode/sql';

/**
 * Returns the table names, or undefined if the statement names none or is not a plain select from
 * one table.
 */
export function namedTables({ branches, tail }: SelectStatement): readonly string[] | undefined {
  const [branch, ...more] = branches;
  const [from, ...others] = branch?.from ?? [];
  if (more.length > 0 || others.length > 0 || from?.kind !== 'table') return undefined;
  const names =
    branch?.where === undefined || tail !== undefined ? undefined : namesIn(branch.where);
  // A subquery may read any vgroup.
  const isSubquery = (part: Expression): boolean => 'select' in part;
  return names && !expressionsOf(branch!).some((one) => someExpression(one, isSubquery))
    ? names
    : undefined;
}

/** In a conjunction, one operand that names tables is enough. */
function namesIn(condition: Expression): readonly string[] | undefined {
  if (condition.kind === 'binary' && condition.op === 'and')
    return namesIn(condition.left) ?? namesIn(condition.right);
  if (condition.kind === 'binary' && condition.op === '=')
    return isTbname(condition.left) ? texts([condition.right]) : undefined;
  if (condition.kind === 'in' && isTbname(condition.operand)) return texts(condition.items);
  return undefined;
}

function texts(items: readonly Expression[]): readonly string[] | undefined {
  const names: string[] = [];
  for (const item of items) {
    const spellings = spellingsOf(item);
    if (spellings === undefined) return undefined;
    names.push(...spellings);
  }
  return names;
}
