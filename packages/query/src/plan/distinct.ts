/** `select distinct`: one tag or the name of a stable is answered by the tables alone; all else is a partition by the list. */
import { invalidOperation } from '@tdnode/common';
import type { SelectBranch } from '@tdnode/sql';
import { isAggregate } from './expression-parts.ts';
import type { Scope } from './scope.ts';

/** Whether the branch asks for the values of one tag, or for names. */
export function isOneTag({ distinct, items }: SelectBranch, scope: Scope): boolean {
  const [item, ...more] = items;
  if (!distinct || more.length > 0 || !scope.isStable) return false;
  if (item?.expression.kind !== 'column') return false;
  const resolved = scope.find(item.expression);
  return resolved?.kind === 'tag' || resolved?.kind === 'tbname';
}

/** The rows of the list as keys of partitions, of which each has one row. */
export function distinctPartitions(branch: SelectBranch): SelectBranch {
  const { items, limit, slimit, groupBy, partitionBy, window } = branch;
  const isOfRows = groupBy.length === 0 && partitionBy.length === 0 && window === undefined;
  if (!isOfRows || slimit !== undefined || items.some(({ expression }) => isAggregate(expression)))
    throw invalidOperation(
      'only support distinct one tag',
      'distinct cannot be combined with grouping: use select distinct ... from (select ...)',
    );
  const expressions = items.map(({ expression }) => expression);
  return { ...branch, partitionBy: expressions, slimit: limit, limit: undefined };
}
