/**
 * The child tables that a SELECT names itself: `tbname = 'd1'`, `tbname in ('d1', 'd2')`. Only their vgroups are asked then,
 * so that such a statement is answered while others are away. Pure.
 */
import { spellingsOf } from '@tdnode/query';
import { expressionsOf, someExpression, type Expression, type SelectStatement } from '@tdnode/sql';

/** Names of tables; undefined: the statement names none, or is no plain select of one table. */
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

/** Of conditions that all have to hold one that names tables is enough. */
function namesIn(condition: Expression): readonly string[] | undefined {
  if (condition.kind === 'binary' && condition.op === 'and')
    return namesIn(condition.left) ?? namesIn(condition.right);
  if (condition.kind === 'binary' && condition.op === '=')
    return isTbname(condition.left) ? texts([condition.right]) : undefined;
  if (condition.kind === 'in' && isTbname(condition.operand)) return texts(condition.items);
  return undefined;
}

function isTbname(expression: Expression): boolean {
  return expression.kind === 'column' && expression.name === 'tbname';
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
