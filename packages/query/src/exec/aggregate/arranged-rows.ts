import type { Vector } from '@tdnode/common';
import type { RowRange, RowSlots } from '../../functions/aggregator.ts';
import { NO_INTS, scratchInts } from '../../functions/short-arrays.ts';
import { Gatherer } from '../../operators/gather.ts';
import { takeRows } from '../../operators/vectors.ts';
import { Stretches } from './stretches.ts';

/** A hash table from a slot to the number of its stretch, or -1. */
let table = NO_INTS;
/** The stretch of each row. */
let rowStretches = NO_INTS;
/** By stretch: its slot, and where its rows begin. */
let stretchSlots = NO_INTS;
let stretchStarts = NO_INTS;

/**
 * The rows of a block, reordered so that those of each slot form one stretch, in which they keep
 * their order. A function without `addRows` can then take them with one call per slot.
 */
export class ArrangedRows implements RowRange {
  from = 0;
  to = 0;
  readonly stretches = new Stretches();
  /** The original row at each position. */
  #order = new Uint32Array(0);
  #count = 0;
  #original: RowRange | undefined;
  #ts: Float64Array | undefined;
  readonly #times = new Gatherer();
  readonly #values = new Gatherer();

  /** `original` has the times of the rows. */
  arrange(rows: RowSlots, original: RowRange): void {
    const { from, to } = rows;
    this.#original = original;
    this.#ts = undefined;
    this.#count = to - from;
    if (this.#order.length < this.#count) this.#order = new Uint32Array(2 * this.#count);
    const count = countRowsBySlot(rows);
    sumLengths(count);
    this.stretches.takeRuns(stretchStarts, stretchSlots, count, this.#count);
    placeRows(from, to, this.#order);
  }

  get ts(): Float64Array {
    return (this.#ts ??= this.#times.arranged(this.#original!.ts, this.#order, this.#count));
  }

  /** The arranged values; valid until the next call. */
  vector(input: Vector): Vector {
    if (input.kind !== 'f64') return takeRows(input, this.#order.subarray(0, this.#count));
    const data = this.#values.arranged(input.data, this.#order, this.#count);
    return { kind: 'f64', data, nullCount: input.nullCount === 0 ? 0 : -1 };
  }
}

/** Gives each slot a stretch, whose length it leaves in `stretchStarts`. Returns their number. */
function countRowsBySlot({ slots, from, to }: RowSlots): number {
  const size = 2 ** Math.ceil(Math.log2(2 * (to - from)));
  const buckets = (table = scratchInts(table, size)).fill(-1, 0, size);
  const stretches = (rowStretches = scratchInts(rowStretches, to));
  const owners = (stretchSlots = scratchInts(stretchSlots, to - from));
  const lengths = (stretchStarts = scratchInts(stretchStarts, to - from));
  const shift = Math.clz32(size) + 1;
  let count = 0;
  for (let row = from; row < to; row++) {
    const slot = slots[row]!;
    let bucket = Math.imul(slot, 0x9e3779b1) >>> shift;
    let stretch = buckets[bucket]!;
    while (stretch >= 0 && owners[stretch] !== slot) {
      bucket = (bucket + 1) & (size - 1);
      stretch = buckets[bucket]!;
    }
    if (stretch < 0) {
      stretch = count++;
      buckets[bucket] = stretch;
      owners[stretch] = slot;
      lengths[stretch] = 0;
    }
    lengths[stretch]!++;
    stretches[row] = stretch;
  }
  return count;
}

/** Turns the lengths of the stretches into their starts. */
function sumLengths(count: number): void {
  const starts = stretchStarts;
  for (let stretch = 0, start = 0; stretch < count; stretch++) {
    const length = starts[stretch]!;
    starts[stretch] = start;
    start += length;
  }
}

/** Moves each of `stretchStarts` to the end of its stretch. */
function placeRows(from: number, to: number, order: Uint32Array): void {
  const stretches = rowStretches;
  const next = stretchStarts;
  for (let row = from; row < to; row++) order[next[stretches[row]!]!++] = row;
}
