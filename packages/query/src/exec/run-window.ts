/** The window function operator: reads partitions, and appends one column per call. */
import {
  SqlType,
  batchBytes,
  batchRows,
  ticksPerSecond,
  type Batch,
  type Precision,
  type Vector,
} from '@tdnode/common';
import { NO_INPUT, type FunctionCall } from '@tdnode/contracts';
import { overlappingPieces, reachOf } from './overlapping-pieces.ts';
import { PIECE_ROWS, partitionsOf } from './partitions.ts';
import type { RunningHost } from './plan-host.ts';
import { timesOf } from './time-order.ts';
import { valueOf } from '../functions/cells.ts';
import { findFunction } from '../functions/table.ts';
import { ColumnBuilder } from '../column-builder.ts';
import { sliceBatch } from '../operators/vectors.ts';
import type { WindowFunctions } from '../physical/nodes.ts';
import { framedAggregate } from '../window/framed-aggregate.ts';
import { WindowRows } from '../window/frames.ts';
import { findWindowFunction } from '../window/functions.ts';

export async function* runWindowFunctions(
  node: WindowFunctions,
  input: AsyncIterable<Batch>,
  precision: Precision,
  host: RunningHost,
): AsyncGenerator<Batch> {
  const claim = host.memory.claim();
  const reach = reachOf(node);
  for await (const { rows, bounds, complete } of partitionsOf(
    input,
    node.input.columns,
    node.partitioning,
    host,
    reach && ((sorted) => overlappingPieces(sorted, node, reach, host)),
  )) {
    const windowRows = new WindowRows(rows, bounds, node.partitioning.order);
    const columns = [...rows.columns];
    let bytes = 0;
    for (let index = 0; index < node.calls.length; index++) {
      claim.set(bytes + rows.rows * 8);
      const steps = evaluateCall(node, index, rows, windowRows, precision);
      let step = steps.next();
      for (; step.done !== true; step = steps.next()) {
        claim.set(bytes + step.value);
        await host.pause();
      }
      columns.push(step.value);
      claim.set((bytes += batchBytes({ rows: rows.rows, columns: [step.value] })));
      if (rows.rows > PIECE_ROWS) await host.pause();
    }
    const all = { rows: rows.rows, columns };
    const size = batchRows(0, batchBytes(all) / all.rows);
    const [first, end] = complete ?? [0, all.rows];
    for (let from = first; from < end; from += size)
      yield sliceBatch(all, from, Math.min(end, from + size));
  }
  claim.set(0);
}

/** The column of one call. Yields its current memory use at each yield point. */
function* evaluateCall(
  node: WindowFunctions,
  index: number,
  batch: Batch,
  rows: WindowRows,
  precision: Precision,
): Generator<number, Vector> {
  const { name, args: places, parameters, frame } = node.calls[index]!;
  const inputs = node.input.columns;
  const { type } = node.columns[inputs.length + index]!;
  const args = places.map((at) => batch.columns[at]!);
  const own = findWindowFunction(name);
  if (own !== undefined) return own.evaluate({ rows, args, parameters, frame, type });
  const call: FunctionCall = {
    name,
    input: places[0] ?? NO_INPUT,
    type: inputs[places[0] ?? -1]?.type ?? SqlType.BIGINT,
    parameters,
    ticksPerSecond: ticksPerSecond(precision),
    isWhole: true,
    tracksRow: false,
    carries: false,
  };
  if (findFunction(name)!.family !== 'series')
    return yield* framedAggregate(call, args[0], rows.frames(frame), type);
  const times = timesOf(
    batch.columns[node.partitioning.order.at(-1)!.column]!,
    batch.rows,
    precision,
  );
  return yield* series(call, args[0]!, times, rows, type);
}

/** Series functions such as `diff`, which skip NULL. */
function* series(
  call: FunctionCall,
  input: Vector,
  times: Float64Array,
  { bounds, count }: WindowRows,
  type: SqlType,
): Generator<number, Vector> {
  const builder = new ColumnBuilder(count, type);
  for (let p = 1; p < bounds.length; p++) {
    const state = findFunction(call.name)!.start!(call);
    for (let row = bounds[p - 1]!; row < bounds[p]!; row++) {
      const value = valueOf(input, row);
      builder.appendValue(
        value === null ? null : state.next(value instanceof Uint8Array ? NaN : value, times[row]!),
        1,
      );
      if ((row + 1) % PIECE_ROWS === 0) yield count * 8;
    }
  }
  return builder.finish();
}
