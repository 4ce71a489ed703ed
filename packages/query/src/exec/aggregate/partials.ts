import { SqlType, batchBytes, batchRows, encodeBatch } from '@tdnode/common';
import type { Batch, TagValue, Vector } from '@tdnode/common';
import type { AggregateFragment, GroupKey } from '@tdnode/contracts';
import { ColumnBuilder } from '../../column-builder.ts';
import type { Aggregator } from '../../functions/aggregator.ts';
import { NO_INTS, newDoubles, newInts } from '../../functions/short-arrays.ts';
import { sliceVector, takeRows } from '../../operators/vectors.ts';
import { isIntervalWindow } from '../../operators/window.ts';
import type { AggregateShape } from '../../physical/nodes.ts';
import type { Groups } from '../rows/groups.ts';

/** The state of an aggregate, in a fragment or at the coordinator. */
export interface SlotStates {
  readonly groups: Groups;
  readonly aggregators: readonly Aggregator[];
  /** The start and end of a slot's data-dependent window. */
  boundsOf(slot: number): readonly [start: number, end: number];
  /** Companion `index` of the row that has this origin and time. */
  companion(index: number, origin: number, time: number): TagValue;
}

/** Yields a run's partial states as encoded batches. */
export function* emitPartials(
  run: SlotStates & { readonly fragment: AggregateFragment },
  isPiece = false,
): Generator<Uint8Array> {
  for (const batch of partialBatches(run, run.fragment, isPiece)) yield encodeBatch(batch);
}

/**
 * Yields an empty batch, and then all states of a run without windows, in this order of their keys.
 * Yields undefined between pieces of work.
 */
export function* emitInOrder(
  run: SlotStates & { readonly fragment: AggregateFragment },
  order: 'ascending' | 'descending',
): Generator<Uint8Array | undefined> {
  const slots = slotsOfGroups(run.groups, yield* run.groups.ordered());
  if (order === 'descending') slots.reverse();
  yield encodeBatch({ rows: 0, columns: [] });
  for (const batch of partialBatches(run, run.fragment, false, slots)) yield encodeBatch(batch);
}

/** Replaces groups with their only slots, and leaves out those that have none. */
function slotsOfGroups(groups: Groups, list: Uint32Array): Uint32Array {
  let count = 0;
  for (let i = 0; i < list.length; i++) {
    const slot = groups.onlySlot(list[i]!);
    if (slot >= 0) list[count++] = slot;
  }
  return list.subarray(0, count);
}

/**
 * Yields partial states; `AggregateFragment` describes the columns. `isPiece` is true if there may
 * be further states of the same slots. `order` lists all slots, if the functions have one row for each.
 */
export function* partialBatches(
  run: SlotStates,
  shape: AggregateShape,
  isPiece: boolean,
  order?: Uint32Array,
): Generator<Batch> {
  const { groups, aggregators } = run;
  const slots = groups.slots;
  if (slots === 0) return;
  const rowSlots = order ?? aggregators[0]!.entrySlots?.(slots);
  const rows = rowSlots?.length ?? slots;
  const states: Vector[] = [];
  for (const aggregator of aggregators) states.push(...aggregator.partial(slots, isPiece));
  const { companionOf, groupBy, companions, window } = shape;
  const selector = companions.length === 0 ? undefined : aggregators[companionOf];
  const origins = selector?.origins?.(slots);
  const times = selector?.times?.(slots);
  const slotOf = (row: number): number => (rowSlots === undefined ? row : rowSlots[row]!);
  const stateOf = (row: number): number => (order === undefined ? row : order[row]!);
  const stateBytes = batchBytes({ rows, columns: states }) / Math.max(1, rows);
  const hasColumnKey = groupBy.some(({ kind }) => kind === 'column');
  const keyBytes = hasColumnKey ? groups.textBytes / groups.count : 0;
  const size = batchRows(groupBy.length + companions.length + 3, stateBytes + keyBytes);
  for (let from = 0; from < rows; from += size) {
    const to = Math.min(rows, from + size);
    const column = (type: SqlType, valueAt: (row: number) => TagValue): Vector => {
      const builder = new ColumnBuilder(to - from, type);
      for (let row = from; row < to; row++) builder.appendValue(valueAt(row), 1);
      return builder.finish();
    };
    const rowGroups =
      groupBy.length === 0 ? NO_INTS : groupsOfRows(groups.slotGroup, rowSlots, from, to);
    const columns = groupBy.map((key, k) => groups.keyVector(rowGroups, k, typeOf(key)));
    if (window !== undefined) {
      const starts =
        rowSlots === undefined ? groups.slotWindow.subarray(from, to) : newDoubles(to - from);
      if (rowSlots !== undefined)
        for (let row = from; row < to; row++)
          starts[row - from] = groups.slotWindow[rowSlots[row]!]!;
      columns.push({ kind: 'f64', data: starts, nullCount: 0 });
      if (!isIntervalWindow(window))
        for (const side of [0, 1])
          columns.push(column(SqlType.DOUBLE, (row) => run.boundsOf(slotOf(row))[side]!));
    }
    for (const state of states)
      columns.push(
        order === undefined
          ? sliceVector(state, from, to)
          : takeRows(state, order.subarray(from, to)),
      );
    companions.forEach((source, c) =>
      columns.push(
        column(typeOf(source), (row) =>
          run.companion(c, origins![stateOf(row)]!, times![stateOf(row)]!),
        ),
      ),
    );
    yield { rows: to - from, columns };
  }
}

/**
 * A separate function, because a long loop in the generator would make V8 optimize the whole
 * generator, which costs many times as much as the loop.
 */
function groupsOfRows(
  slotGroup: Int32Array,
  rowSlots: Uint32Array | undefined,
  from: number,
  to: number,
): Int32Array {
  const groups = newInts(to - from);
  for (let row = from; row < to; row++) groups[row - from] = slotGroup[rowSlots?.[row] ?? row]!;
  return groups;
}

export function typeOf(key: GroupKey): SqlType {
  return key.kind === 'tbname' ? SqlType.BINARY : key.type;
}
