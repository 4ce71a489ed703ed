import { decodeBatch, encodeBatch, type Batch, type ScratchFile } from '@tdnode/common';
import type { Distinct } from '../../functions/distinct.ts';
import type { SetPart } from '../../functions/set-states.ts';
import { takeBatch } from '../../operators/vectors.ts';
import { RowOrder } from '../../sort/row-order.ts';
import { sortRows } from './sort-rows.ts';

type Host = Parameters<typeof sortRows>[2];

const BY_VALUE = [{ column: 0, descending: false }];
/**
 * Only one in this many pauses is taken. Each sort pauses at least once, which would be too often
 * for many small sets.
 */
const SKIPPED_PAUSES = 32;

/**
 * The values of distinct aggregates that do not fit in memory. A set is written in parts, and its
 * state keeps their places, so the state can itself be spilled and merged. Parts may repeat each
 * other's values, which a sort removes at the end.
 */
export class SpilledSets {
  readonly #host: Host;
  #file: ScratchFile | undefined;

  constructor(host: Host) {
    let pauses = 0;
    const pause = async (): Promise<void> => {
      if (++pauses % SKIPPED_PAUSES === 0) await host.pause();
    };
    this.#host = { ...host, pause };
  }

  get isEmpty(): boolean {
    return this.#file === undefined;
  }

  /**
   * Writes the large sets of these aggregators. Yields between pieces of work, and returns the
   * memory that this frees.
   */
  *spill(aggregators: readonly Distinct[]): Generator<undefined, number> {
    let freed = 0;
    for (const aggregator of aggregators)
      freed += yield* aggregator.spill((values) => this.#write(values));
    return freed;
  }

  /** Gives the aggregators each of their spilled values once. Nothing may be merged afterwards. */
  async finish(aggregators: readonly Distinct[]): Promise<void> {
    for (const aggregator of aggregators) {
      const sorting = { keys: BY_VALUE, types: [aggregator.type], shown: [0], limit: undefined };
      for (const [slot, parts] of aggregator.parts) {
        const values = this.#read(parts, aggregator.takeValues(slot));
        for await (const batch of withoutRepeats(sortRows(values, sorting, this.#host)))
          aggregator.addUnique(slot, batch);
      }
    }
  }

  close(): void {
    this.#file?.close();
  }

  #write(values: Batch): SetPart {
    const bytes = encodeBatch(values);
    this.#file ??= this.#host.newFile!();
    return [this.#file.append(bytes), bytes.length];
  }

  async *#read(parts: readonly SetPart[], inMemory: Iterable<Batch>): AsyncGenerator<Batch> {
    yield* inMemory;
    for (const [position, length] of parts) {
      const bytes = new Uint8Array(length);
      this.#file!.read(bytes, position);
      yield decodeBatch(bytes);
    }
  }
}

async function* withoutRepeats(sorted: AsyncIterable<Batch>): AsyncGenerator<Batch> {
  const order = new RowOrder(BY_VALUE);
  let last: Batch | undefined;
  for await (const batch of sorted) {
    const firsts = new Uint32Array(batch.rows);
    let count = 0;
    for (let row = 0; row < batch.rows; row++)
      if (order.startsRun(last, batch, row)) firsts[count++] = row;
    last = batch;
    if (count > 0) yield takeBatch(batch, firsts.subarray(0, count));
  }
}
