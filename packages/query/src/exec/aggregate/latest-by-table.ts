/**
 * A fast path for the latest values of every table. If each group is one table, that table's values
 * and their times already are its partial states, and only have to be put in order.
 */
import { batchBytes, batchRows, f64Vector, type Batch, type Vector } from '@tdnode/common';
import { TIME_INPUT } from '@tdnode/contracts';
import { ColumnBuilder } from '../../column-builder.ts';
import { findFunction } from '../../functions/table.ts';
import { sliceBatch, takeBatch, takeRows } from '../../operators/vectors.ts';
import type { KeyOrder, LatestSpec } from '../../scan.ts';
import { BLOCK_UNITS } from '../host/slice.ts';
import { keyVectors } from '../scan/table-sets.ts';
import { readLatest } from './latest-rows.ts';
import { keyOrderOf, type SetWork } from './sorted-set.ts';
import { STEP_TABLES } from '../../tuning/thresholds.ts';

/** The states of all tables, by their position in the set. */
interface States {
  /** -Infinity for a table without rows. */
  readonly rowTimes: Float64Array;
  readonly columns: readonly Vector[];
}

/**
 * The partial states of these tables, in the order of the fragment's pieces. Undefined if they need
 * the aggregators. Yields at the end of each time slice.
 */
export function* latestByTable(
  tids: Uint32Array,
  spec: LatestSpec,
  work: SetWork,
): Generator<undefined, Iterable<Batch> | undefined> {
  const { functions, companions, companionOf } = work.fragment;
  // This path cannot serve companions if the selector skips NULLs: where it finds no value, its
  // companions must be NULL too.
  if (companions.length > 0 && !findFunction(functions[companionOf]!.name)!.seesNull)
    return undefined;
  const order = yield* keyOrderOf(tids, work);
  const states = order && (yield* readStates(order, spec, work));
  return order && states && inOrder(order, states, work);
}

/**
 * Reads in the order of tids, since that is the order in the files of any values that must be
 * loaded.
 */
function* readStates(
  { tids, bytes }: KeyOrder,
  spec: LatestSpec,
  work: SetWork,
): Generator<undefined, States | undefined> {
  const { fragment, sets, slice, reserve } = work;
  const fixedBytes =
    bytes + 8 * tids.length * (1 + spec.columns.length + spec.skipsNulls.filter(Boolean).length);
  if (!reserve(fixedBytes)) return undefined;
  const rowTimes = new Float64Array(tids.length);
  const columns = spec.columns.map(({ type }, i) => ({
    values: new ColumnBuilder(tids.length, type),
    times: spec.skipsNulls[i]! ? new Float64Array(tids.length) : rowTimes,
  }));
  for (let from = 0; from < tids.length; from += STEP_TABLES.value) {
    const step = tids.subarray(from, from + STEP_TABLES.value);
    const rows = yield* readLatest(step, spec, sets, slice);
    if (rows === undefined || rows.times.includes(NaN)) return undefined;
    rowTimes.set(rows.times, from);
    let textBytes = 0;
    for (const [i, { values, times }] of columns.entries()) {
      values.appendRange(rows.columns[i]!.values, 0, step.length);
      if (times !== rowTimes) times.set(rows.columns[i]!.times, from);
      textBytes += values.byteSize;
    }
    // A builder's buffer grows by doubling.
    if (textBytes > 0 && !reserve(fixedBytes + 2 * textBytes)) return undefined;
    if (slice.spend(step.length * BLOCK_UNITS)) yield undefined;
  }
  let at = 0;
  const stateOf = ({ input }: { readonly input: number }): Vector[] => {
    if (input === TIME_INPUT) return [f64Vector(rowTimes), f64Vector(rowTimes)];
    const { values, times } = columns[at++]!;
    return [values.finish(), f64Vector(times)];
  };
  return { rowTimes, columns: fragment.functions.flatMap(stateOf) };
}

function* inOrder(
  { tids, positions, keys }: KeyOrder,
  states: States,
  { fragment, sets }: SetWork,
): Generator<Batch> {
  const { companions } = fragment;
  const valueBytes = batchBytes({ rows: tids.length, columns: states.columns }) / tids.length;
  let start = 0;
  for (const part of keys) {
    // The length of a companion is not known beforehand.
    const most = companions.length > 0 ? STEP_TABLES.value : Infinity;
    const size = Math.min(most, batchRows(0, valueBytes + batchBytes(part) / part.rows));
    for (let from = 0; from < part.rows; from += size) {
      const to = Math.min(part.rows, from + size);
      const all = positions.subarray(start + from, start + to);
      const kept = withRows(all, states.rowTimes);
      const rows = kept === undefined ? all : kept.map((at) => all[at]!);
      if (rows.length === 0) continue;
      const own = sliceBatch(part, from, to);
      const columns = [
        ...(kept === undefined ? own : takeBatch(own, kept)).columns,
        ...states.columns.map((vector) => takeRows(vector, rows)),
        ...(companions.length === 0
          ? []
          : keyVectors(
              companions,
              rows.map((at) => tids[at]!),
              sets,
            )),
      ];
      yield { rows: rows.length, columns };
    }
    start += part.rows;
  }
}

/** The indexes of the positions whose tables have rows; undefined if all have. */
function withRows(positions: Uint32Array, rowTimes: Float64Array): Uint32Array | undefined {
  let first = 0;
  while (first < positions.length && rowTimes[positions[first]!] !== -Infinity) first++;
  if (first === positions.length) return undefined;
  return positions.map((_, at) => at).filter((at) => rowTimes[positions[at]!] !== -Infinity);
}
