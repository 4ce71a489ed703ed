import { batchBytes, timeArithmetic, type Batch, type Claim, type Precision } from '@tdnode/common';
import type { HashJoin } from '../../physical/nodes.ts';
import { offsetsOf } from '../../types/time-match.ts';
import { NULL_TIME, timesOf } from '../rows/time-order.ts';

interface Timed {
  readonly batch: Batch;
  readonly times: Float64Array;
}

/**
 * The right rows of an asof or window join whose inputs both ascend in time. It reads them only as
 * far as the left rows have come, and keeps only those that later left rows can match.
 */
export class NearbyRows {
  readonly #near: NonNullable<HashJoin['near']>;
  readonly #source: AsyncIterator<Batch>;
  readonly #precision: Precision;
  readonly #claim: Claim;
  /** The rows that can match beyond the offsets, where one of those is infinite. */
  readonly #spareRows: number;
  readonly #held: Timed[] = [];

  constructor(
    { near, limit }: HashJoin,
    rows: AsyncIterator<Batch>,
    precision: Precision,
    claim: Claim,
  ) {
    const { from, to } = offsetsOf(near!.match);
    this.#near = near!;
    this.#source = rows;
    this.#precision = precision;
    this.#claim = claim;
    this.#spareRows = Number.isFinite(to - from) ? 0 : limit!;
  }

  /** The rows that can match left rows from those of the last call up to the end of this batch. */
  async *upTo(left: Batch): AsyncGenerator<Batch> {
    const last = timesOf(left.columns[this.#near.left]!, left.rows, this.#precision).at(-1)!;
    if (last === NULL_TIME) return;
    const { from, to } = offsetsOf(this.#near.match);
    const moved = (ticks: number): number =>
      Number.isFinite(ticks) ? timeArithmetic(this.#precision).add(last, ticks) : last;
    const [keptFrom, readTo] = [moved(from), moved(to)];
    const held = this.#held;
    for (const { batch } of held) yield batch;
    this.#dropBefore(keptFrom);
    while (countFrom(held, readTo, true) <= this.#spareRows) {
      const step = await this.#source.next();
      if (step.done === true) return;
      const batch = step.value;
      held.push({
        batch,
        times: timesOf(batch.columns[this.#near.right]!, batch.rows, this.#precision),
      });
      this.#claim.set(this.#claim.bytes + batchBytes(batch));
      yield batch;
      this.#dropBefore(keptFrom);
    }
  }

  #dropBefore(time: number): void {
    const held = this.#held;
    let earlier =
      held.reduce((sum, { batch }) => sum + batch.rows, 0) - countFrom(held, time, false);
    while (held.length > 0 && earlier - held[0]!.batch.rows >= this.#spareRows) {
      const { batch } = held.shift()!;
      earlier -= batch.rows;
      this.#claim.set(this.#claim.bytes - batchBytes(batch));
    }
  }
}

/** The number of rows at or after a time, or strictly after it. */
function countFrom(batches: readonly Timed[], time: number, isStrict: boolean): number {
  const isBefore = (own: number): boolean => own < time || (isStrict && own === time);
  let count = 0;
  for (const { times } of batches)
    if (!isBefore(times.at(-1)!)) count += times.length - times.findIndex((own) => !isBefore(own));
  return count;
}
