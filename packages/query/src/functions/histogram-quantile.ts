/**
 * `histogram_quantile(fraction, le, count)`. The input is a `number pair` of a bucket's upper bound
 * and its count. The state of a slot is a list of buckets, in which equal bounds are added up.
 */
import { SqlType, isTextType, type StrVector, type Vector } from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import {
  grown,
  type Aggregator,
  type FunctionDefinition,
  type RowRange,
  type RowSlots,
} from './aggregator.ts';
import { BUCKET_LENGTH, bucketQuantile } from './bucket-quantile.ts';
import { NO_DOUBLES } from './short-arrays.ts';
import { isNumeric } from './types.ts';
import { ValueLists, numbersOf } from './value-lists.ts';

const COUNT_AT = Float64Array.BYTES_PER_ELEMENT;
/**
 * A bound is searched for only in this many numbers at the start of a list, which are 64 buckets.
 * Few histograms have more.
 */
const SEARCHED_LENGTH = 64 * BUCKET_LENGTH;

const bucket = new Float64Array(BUCKET_LENGTH);

class HistogramQuantile implements Aggregator {
  readonly #fraction: number;
  readonly #lists = new ValueLists();
  /**
   * For each list, the length at which it is next sorted and its equal bounds are combined. That
   * keeps it within twice the length that its distinct bounds need.
   */
  #maxLengths = NO_DOUBLES;

  constructor({ parameters }: FunctionCall) {
    this.#fraction = parameters[0]!;
  }

  grow(slots: number): void {
    this.#lists.grow(slots);
    this.#maxLengths = grown(this.#maxLengths, slots, 2 * SEARCHED_LENGTH);
  }

  add(slot: number, input: Vector, { from, to }: RowRange): void {
    if (input.kind !== 'str') return;
    const view = viewOf(input);
    for (let row = from; row < to; row++) this.#addRow(slot, input, view, row);
  }

  addRows(input: Vector, { slots, from, to }: RowSlots): boolean {
    if (input.kind !== 'str') return false;
    const view = viewOf(input);
    for (let row = from; row < to; row++) this.#addRow(slots[row]!, input, view, row);
    return true;
  }

  addStats(): boolean {
    return false;
  }

  partial(slots: number): Vector[] {
    return [this.#lists.toVector(slots, new Map())];
  }

  merge(slot: number, partial: readonly Vector[], row: number): boolean {
    const { bytes, offsets } = partial[0] as StrVector;
    const buckets = numbersOf(bytes, offsets[row], offsets[row + 1]);
    for (let at = 0; at < buckets.length; at += BUCKET_LENGTH)
      this.#addBucket(slot, buckets[at]!, buckets[at + 1]!);
    return false;
  }

  hasResult(slot: number): boolean {
    return this.#lists.length(slot) > 0;
  }

  result(slots: number): Vector {
    const data = new Float64Array(slots).fill(NaN);
    for (let slot = 0; slot < slots; slot++) {
      if (!this.hasResult(slot)) continue;
      this.#sort(slot);
      data[slot] = bucketQuantile(this.#fraction, this.#lists.values(slot));
    }
    return { kind: 'f64', data, nullCount: -1 };
  }

  heldBytes(): number {
    return this.#lists.heldBytes;
  }

  free(): void {
    this.#lists.free();
  }

  #addRow(slot: number, { offsets }: StrVector, view: DataView, row: number): void {
    const at = offsets[row]!;
    // A `filter` has made the pair NULL.
    if (at === offsets[row + 1]) return;
    const bound = view.getFloat64(at, true);
    const count = view.getFloat64(at + COUNT_AT, true);
    if (bound === bound && count === count) this.#addBucket(slot, bound, count);
  }

  #addBucket(slot: number, bound: number, count: number): void {
    const lists = this.#lists;
    const list = lists.arrayOf(slot);
    const base = lists.baseOf(slot);
    const searchedEnd = base + Math.min(lists.length(slot), SEARCHED_LENGTH);
    for (let at = base; at < searchedEnd; at += BUCKET_LENGTH) {
      if (list[at] !== bound) continue;
      list[at + 1]! += count;
      return;
    }
    bucket[0] = bound;
    bucket[1] = count;
    lists.appendAll(slot, bucket, 0, BUCKET_LENGTH);
    if (lists.length(slot) < this.#maxLengths[slot]!) return;
    this.#sort(slot);
    this.#maxLengths[slot] = 2 * lists.length(slot);
  }

  /** Orders the buckets by their bounds, and adds up those with equal ones. */
  #sort(slot: number): void {
    const list = this.#lists.values(slot);
    const unsorted = list.slice();
    const starts = Uint32Array.from(
      { length: list.length / BUCKET_LENGTH },
      (_, i) => i * BUCKET_LENGTH,
    );
    // Equal infinities give NaN, which a sort takes for 0.
    starts.sort((a, b) => unsorted[a]! - unsorted[b]!);
    let length = 0;
    for (const at of starts) {
      if (length > 0 && list[length - BUCKET_LENGTH] === unsorted[at]) {
        list[length - 1]! += unsorted[at + 1]!;
        continue;
      }
      list[length++] = unsorted[at]!;
      list[length++] = unsorted[at + 1]!;
    }
    this.#lists.truncate(slot, length);
  }
}

function viewOf({ bytes }: StrVector): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

export const histogramQuantile: FunctionDefinition = {
  name: 'histogram_quantile',
  isSelector: false,
  family: 'aggregate',
  isExpandable: false,
  packs: 'number pair',
  parameters: ['number'],
  onSupertables: 'yes',
  order: 'any',
  seesNull: false,
  ofNoRows: null,
  carries: false,
  splits: 'no',
  doc: {
    usage: 'histogram_quantile(fraction, le, count)',
    description:
      "Prometheus' estimate of a quantile, such as 0.99, from the buckets of a histogram. Each row is a bucket: `le` is its upper bound, as a number or as text, and `count` the number of values up to that bound. Counts with equal bounds are added up. NULL if nothing is counted, or without the bound `+Inf` and another one.",
    statistics: 'none',
    example:
      "select histogram_quantile(0.5, le, n) from (select '1' as le, 2 as n union all select '3', 10 union all select '+Inf', 12)",
  },
  partialColumns: 1,
  accepts: (type) => isNumeric(type) || isTextType(type),
  result: () => ({ type: SqlType.DOUBLE, bytes: 8 }),
  create: (call) => new HistogramQuantile(call),
};
