/** Aggregates rows as they arrive, for functions that ignore their order. No rows are buffered. */
import type { Batch, Claim, Precision } from '@tdnode/common';
import type { AggregateFragment } from '@tdnode/contracts';
import { BlockRowsFinder } from '../../operators/block-rows.ts';
import { AggregateRun } from '../aggregate/aggregate-run.ts';
import { emitPartials } from '../aggregate/partials.ts';
import type { RunningHost } from '../host/plan-host.ts';
import { Slice } from '../host/slice.ts';
import { arrange } from '../rows/partitions.ts';
import { rowTimes } from '../rows/time-order.ts';
import { withComputed } from '../scan/computing-scan.ts';
import { PartitionScan } from './partition-scan.ts';
import type { Aggregate } from '../../physical/nodes.ts';
import { MIN_ASCENDING_ROWS } from '../../tuning/thresholds.ts';

/** Yields the partial states at the end, and earlier only if they outgrow their memory. */
export async function* foldRows(
  { fragment, time, input: { columns } }: Pick<Aggregate, 'fragment' | 'time' | 'input'>,
  input: AsyncIterable<Batch>,
  precision: Precision,
  host: RunningHost,
): AsyncGenerator<Uint8Array> {
  // Only windows and the ties of a selector look at times.
  const timesOf =
    time === undefined && fragment.companionOf < 0 ? zeroTimes : rowTimes(time, precision);
  const fold = new Fold(fragment, host.memory.claim());
  for await (let batch of input) {
    let times = timesOf(batch);
    let bounds = time === undefined ? [0, batch.rows] : ascendingRuns(times);
    if (time !== undefined && (bounds.length - 2) * MIN_ASCENDING_ROWS.value > batch.rows) {
      const order = [{ column: time, descending: false }];
      batch = (await arrange([batch], columns, { keys: [], order }, host)).rows;
      times = timesOf(batch);
      bounds = [0, batch.rows];
    }
    for (const bytes of fold.add(new PartitionScan(batch, bounds, times)))
      if (bytes !== undefined) yield bytes;
      else if (host.isDue()) await host.pause();
  }
  yield* fold.takeStates();
}

let zeros = new Float64Array(0);

function zeroTimes({ rows }: Batch): Float64Array {
  if (zeros.length < rows) zeros = new Float64Array(rows);
  return zeros;
}

/** The bounds of the runs in which times do not decrease. */
function ascendingRuns(times: Float64Array): number[] {
  const bounds = [0];
  for (let row = 1; row < times.length; row++) if (times[row]! < times[row - 1]!) bounds.push(row);
  bounds.push(times.length);
  return bounds;
}

class Fold {
  readonly #finder: BlockRowsFinder;
  readonly #slice = new Slice();
  #run: AggregateRun;

  constructor(fragment: AggregateFragment, claim: Claim) {
    this.#run = new AggregateRun(fragment, claim);
    this.#finder = new BlockRowsFinder(fragment.scan);
  }

  /** Adds each table of a scan. Yields states, and undefined at the end of each time slice. */
  *add(runs: PartitionScan): Generator<Uint8Array | undefined> {
    const { columns, from, to } = this.#run.fragment.scan;
    const scan = withComputed(runs, columns, undefined);
    const spec = { colIds: this.#run.colIds, columns, from, to, descending: false };
    for (const table of runs.childTables()) {
      const cursor = scan.open(table, spec);
      for (let block = cursor.next(); block !== undefined; block = cursor.next()) {
        const run = this.#run;
        const rows = this.#finder.find(block);
        const units = run.addBlock(block, rows, run.groupOf(table), run.originOf(table));
        run.updateHeldBytes();
        if (run.isFull) yield* this.takeStates();
        if (this.#slice.spend(units)) yield undefined;
      }
      cursor.close();
    }
  }

  /** Yields the states, and starts afresh. */
  *takeStates(): Generator<Uint8Array> {
    yield* emitPartials(this.#run, true);
    this.#run = this.#run.next();
  }
}
