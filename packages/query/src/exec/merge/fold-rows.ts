/** Aggregates rows as they arrive, for functions that ignore their order. No rows are buffered. */
import {
  encodeBatch,
  type Batch,
  type Precision,
  type TagValue,
  type Vector,
} from '@tdnode/common';
import type { PartialAggregate } from '@tdnode/contracts';
import { ColumnBuilder } from '../../column-builder.ts';
import { BlockRowsFinder } from '../../operators/block-rows.ts';
import { sameRowsEnd, sliceVector } from '../../operators/vectors.ts';
import type { PlanColumn } from '../../types/metadata.ts';
import { AggregateRun } from '../aggregate/aggregate-run.ts';
import { partialBatches } from '../aggregate/partials.ts';
import type { RunningHost } from '../host/plan-host.ts';
import { Slice } from '../host/slice.ts';
import { arrange } from '../rows/partitions.ts';
import { rowTimes } from '../rows/time-order.ts';
import { withComputed } from '../scan/computing-scan.ts';
import { PartitionScan } from './partition-scan.ts';
import { copyOf } from './merge-aggregate.ts';

/** If times ascend for fewer rows on average, it is cheaper to sort a batch than to take each run. */
const MIN_RUN_ROWS = 8;
/** Bounds the memory of the first rows that wait with the states. */
const MAX_FIRSTS = 4096;

/** Yields the partial states at the end, and earlier only if they outgrow their memory. */
export async function* foldRows(
  aggregate: PartialAggregate,
  columns: readonly PlanColumn[],
  input: AsyncIterable<Batch>,
  precision: Precision,
  host: RunningHost,
): AsyncGenerator<Uint8Array> {
  const { time, firstOf } = aggregate;
  const timesOf = rowTimes(time, precision);
  const fold = new Fold(aggregate, columns, host);
  for await (let batch of input) {
    let times = timesOf(batch);
    let bounds = time === undefined ? equalRuns(batch, firstOf) : ascendingRuns(times);
    if (time !== undefined && (bounds.length - 2) * MIN_RUN_ROWS > batch.rows) {
      const order = [{ column: time, descending: false }];
      batch = (await arrange([batch], columns, { keys: [], order }, host)).rows;
      times = timesOf(batch);
      bounds = [0, batch.rows];
    }
    for (const bytes of fold.add(batch, bounds, times))
      if (bytes !== undefined) yield bytes;
      else if (host.isDue()) await host.pause();
  }
  yield* fold.takeStates();
}

/** The bounds of the runs of rows that are equal in these columns. */
function equalRuns({ rows, columns }: Batch, keys: readonly number[]): number[] {
  const vectors = keys.map((at) => columns[at]!);
  const bounds = [0];
  for (let row = 0; row < rows;) bounds.push((row = sameRowsEnd(vectors, row, rows)));
  return bounds;
}

/** The bounds of the runs in which times do not decrease. */
function ascendingRuns(times: Float64Array): number[] {
  const bounds = [0];
  for (let row = 1; row < times.length; row++) if (times[row]! < times[row - 1]!) bounds.push(row);
  bounds.push(times.length);
  return bounds;
}

class Fold {
  readonly #aggregate: PartialAggregate;
  readonly #columns: readonly PlanColumn[];
  readonly #finder: BlockRowsFinder;
  readonly #slice = new Slice();
  #run: AggregateRun;
  /** The values of the columns `firstOf`, for each run of rows that has added slots. */
  readonly #firsts: { readonly values: readonly TagValue[]; readonly slots: number }[] = [];

  constructor(aggregate: PartialAggregate, columns: readonly PlanColumn[], host: RunningHost) {
    this.#aggregate = aggregate;
    this.#columns = columns;
    this.#run = new AggregateRun(aggregate.fragment, host.memory.claim());
    this.#finder = new BlockRowsFinder(aggregate.fragment.scan);
  }

  /** Adds each run of a batch as a table. Yields states, and undefined at the end of each time slice. */
  *add(
    batch: Batch,
    bounds: readonly number[],
    times: Float64Array,
  ): Generator<Uint8Array | undefined> {
    const { fragment, firstOf } = this.#aggregate;
    const { columns, from, to } = fragment.scan;
    const runs = new PartitionScan(batch, bounds, times);
    const scan = withComputed(runs, columns, undefined);
    const spec = { colIds: this.#run.colIds, columns, from, to, descending: false };
    for (const table of runs.childTables()) {
      const cursor = scan.open(table, spec);
      for (let block = cursor.next(); block !== undefined; block = cursor.next()) {
        const run = this.#run;
        const slotsBefore = run.groups.slots;
        const units = run.addBlock(block, this.#finder.find(block), run.groupOf(table), 0);
        run.updateHeldBytes();
        const slots = run.groups.slots - slotsBefore;
        if (slots > 0 && firstOf.length > 0)
          this.#firsts.push({ values: firstOf.map((at) => copyOf(table.tag(at))), slots });
        if (run.isFull || this.#firsts.length >= MAX_FIRSTS) yield* this.takeStates();
        if (this.#slice.spend(units)) yield undefined;
      }
      cursor.close();
    }
  }

  /** Yields the states, and starts afresh. */
  *takeStates(): Generator<Uint8Array> {
    const firsts = this.#takeFirsts();
    let sent = 0;
    for (const { rows, columns } of partialBatches(this.#run, this.#aggregate.fragment, true)) {
      const from = sent;
      const own = firsts.map((vector) => sliceVector(vector, from, from + rows));
      sent += rows;
      yield encodeBatch({ rows, columns: [...columns, ...own] });
    }
    this.#run = this.#run.next();
  }

  /** The columns `firstOf`, with a row for each slot. */
  #takeFirsts(): Vector[] {
    const runs = this.#firsts.splice(0);
    return this.#aggregate.firstOf.map((at, i) => {
      const builder = new ColumnBuilder(this.#run.groups.slots, this.#columns[at]!.type);
      for (const { values, slots } of runs) builder.appendValue(values[i]!, slots);
      return builder.finish();
    });
  }
}
