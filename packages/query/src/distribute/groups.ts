/**
 * The distribution of an aggregate whose groups each lie in one vgroup. In an order of groups, a
 * `column` is the position of a group key.
 */
import type { AggregateMerge, SortColumn } from '../physical/nodes.ts';
import { typeOf } from '../exec/aggregate/partials.ts';
import type { PlanColumn } from '../types/metadata.ts';
import { isSameKey, type Distribution, type TableKey } from './distribution.ts';

/** The size that is assumed for a group key that is added to the output only to order the rows. */
const HIDDEN_KEY_BYTES = 256;

type GroupKeys = readonly (TableKey | undefined)[];

interface AggregateResult {
  readonly merge: AggregateMerge;
  readonly columns: readonly PlanColumn[];
}

/**
 * Returns the sort order of groups that are sorted by their keys. It ends at `tbname`, since no two
 * vgroups have the same table name, and later keys would break no tie between them.
 */
export function groupOrderOf({ order }: AggregateMerge, keys: GroupKeys): SortColumn[] {
  if (order.groups === 'appearance' || order.isFree === true) return [];
  const name = keys.findIndex((key) => key?.kind === 'tbname');
  const deciding = name < 0 ? keys : keys.slice(0, name + 1);
  return deciding.map((_, column) => ({ column, descending: order.groups === 'descending' }));
}

/**
 * Returns the sort order of groups that are returned in the order of their first input rows.
 * Undefined if the input is sorted by a column that is not a group key.
 */
export function orderOfTables(input: Distribution, keys: GroupKeys): SortColumn[] | undefined {
  const order = input.sortedBy.map((sortKey) => ({
    ...sortKey,
    column: keys.findIndex((key) => isSameKey(key, input.tableKeys[sortKey.column])),
  }));
  return order.every(({ column }) => column >= 0) ? order : undefined;
}

/**
 * Adds the keys of `order` to the aggregate's outputs where they are missing. Returns that
 * aggregate as `result`, with the fields of a `Distribution` that describe its rows.
 */
export function groupsInOrder(
  aggregate: AggregateResult,
  keys: GroupKeys,
  order: readonly SortColumn[],
): { readonly result: AggregateResult } & Omit<Distribution, 'source' | 'operators' | 'questions'> {
  const { merge } = aggregate;
  const outputs = [...merge.outputs];
  const columns = [...aggregate.columns];
  const outputOf = (index: number): number => {
    const at = outputs.findIndex((output) => output.kind === 'group' && output.index === index);
    if (at >= 0) return at;
    const key = merge.shape.groupBy[index]!;
    columns.push({
      name: key.kind === 'tbname' ? 'tbname' : '',
      type: typeOf(key),
      bytes: HIDDEN_KEY_BYTES,
    });
    return outputs.push({ kind: 'group', index }) - 1;
  };
  const sortedBy = order.map((key) => ({ ...key, column: outputOf(key.column) }));
  return {
    result: { merge: { ...merge, outputs }, columns },
    columns,
    sortedBy,
    tableKeys: outputs.map((output) => (output.kind === 'group' ? keys[output.index] : undefined)),
    isByTable: !keys.includes(undefined),
  };
}
