/** Brings partial states into the order of an aggregate's result. States of one slot keep their order. */
import { SqlType, isUnsignedType, type Batch, type F64Vector } from '@tdnode/common';
import { partialColumnsOf } from '../../functions/table.ts';
import { isIntervalWindow } from '../../operators/window.ts';
import { followsAppearance } from '../../physical/aggregate-shape.ts';
import type { AggregateMerge, AggregateShape, SortColumn } from '../../physical/nodes.ts';
import { RowOrder } from '../../sort/row-order.ts';
import { typeOf } from '../aggregate/partials.ts';
import { sortRows } from '../rows/sort-rows.ts';

type Host = Parameters<typeof sortRows>[2];

/** The columns that identify a slot: the group keys, and then the window. */
export function slotKeys({ shape: { groupBy, window }, order }: AggregateMerge): SortColumn[] {
  const keys = groupBy.map((_, column) => ({ column, descending: order.groups === 'descending' }));
  if (window === undefined) return keys;
  return [...keys, { column: keys.length, descending: order.windowsDescending }];
}

/** Types that can carry the columns of partial states like those in `sample`. */
export function partialTypes(
  { groupBy, window, functions, companions }: AggregateShape,
  sample: Batch,
): SqlType[] {
  const types = groupBy.map(typeOf);
  if (window !== undefined) types.push(SqlType.DOUBLE);
  if (window !== undefined && !isIntervalWindow(window)) types.push(SqlType.DOUBLE, SqlType.DOUBLE);
  for (const call of functions)
    for (let i = 0; i < partialColumnsOf(call); i++) {
      if (sample.columns[types.length]!.kind === 'str') types.push(SqlType.BINARY);
      else types.push(isUnsignedType(call.type) ? SqlType.UBIGINT : SqlType.BIGINT);
    }
  return [...types, ...companions.map(typeOf)];
}

/** Sorts the states, on disk if they do not fit in memory. */
export function sortPartials(
  partials: AsyncIterable<Batch>,
  merge: AggregateMerge,
  types: readonly SqlType[],
  host: Host,
): AsyncGenerator<Batch> {
  const keys = slotKeys(merge);
  const shown = types.map((_, column) => column);
  const groupKeys = keys.slice(0, merge.shape.groupBy.length);
  if (!followsAppearance(merge))
    return sortRows(partials, { keys, types, shown, limit: undefined }, host);
  // Number the rows, find the first number of each group, and sort by that.
  const number = { column: types.length, descending: false };
  const withNumber = { types: [...types, SqlType.DOUBLE], limit: undefined };
  const byGroup = sortRows(
    numbered(partials),
    { ...withNumber, keys: groupKeys, shown: [...shown, number.column] },
    host,
  );
  return sortRows(
    withFirstNumbers(byGroup, new RowOrder(groupKeys)),
    { ...withNumber, keys: [number, ...keys.slice(groupKeys.length)], shown },
    host,
  );
}

async function* numbered(batches: AsyncIterable<Batch>): AsyncGenerator<Batch> {
  let next = 0;
  for await (const { rows, columns } of batches) {
    const data = new Float64Array(rows);
    for (let row = 0; row < rows; row++) data[row] = next++;
    yield { rows, columns: [...columns, { kind: 'f64', data, nullCount: 0 }] };
  }
}

/** Gives the rows of each group the last column of its first row. */
async function* withFirstNumbers(
  batches: AsyncIterable<Batch>,
  groups: RowOrder,
): AsyncGenerator<Batch> {
  let last: Batch | undefined;
  let number = 0;
  for await (const batch of batches) {
    const { rows, columns } = batch;
    const data = (columns.at(-1) as F64Vector).data.slice(0, rows);
    for (let row = 0; row < rows; row++) {
      if (groups.startsRun(last, batch, row)) number = data[row]!;
      data[row] = number;
    }
    last = batch;
    yield { rows, columns: [...columns.slice(0, -1), { kind: 'f64', data, nullCount: 0 }] };
  }
}
