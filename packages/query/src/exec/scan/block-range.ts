/**
 * The selected rows of a block, as functions and windows see them. They are contiguous, and their
 * timestamps are materialized on first use. If the block's timestamps are regular, searches use
 * arithmetic instead.
 */
import { firstRegularRow } from '@tdnode/common';
import type { RowRange } from '../../functions/aggregator.ts';
import type { SelectedRows } from '../../operators/block-rows.ts';
import { Gatherer } from '../../operators/gather.ts';
import type { ScanBlock } from '../../scan.ts';

export class BlockRange implements RowRange {
  from = 0;
  to = 0;
  readonly #gatherer = new Gatherer();
  #block: ScanBlock | undefined;
  #selection: Uint32Array | undefined;
  #count = 0;
  #ts: Float64Array | undefined;
  #stride = 0;
  /** The time of row 0, if there is a stride. */
  #first = NaN;

  /** Switches to the selected rows of a block, and sets `from` and `to` to cover all of them. */
  open(block: ScanBlock, rows: SelectedRows): void {
    const { selection, count } = rows;
    this.#block = block;
    this.#selection = selection;
    this.#count = count;
    this.#ts = undefined;
    this.#stride = selection === undefined ? (block.stride ?? 0) : 0;
    if (this.#stride > 0) this.#first = block.tsFirst;
    this.from = selection === undefined ? rows.from : 0;
    this.to = this.from + count;
  }

  /** Switches to regular times that are only searched, so `ts` must not be read. */
  openRegular(first: number, stride: number, rows: number): void {
    this.#first = first;
    this.#stride = stride;
    this.from = 0;
    this.to = rows;
  }

  get ts(): Float64Array {
    return (this.#ts ??= this.#times());
  }

  /** Ticks between consecutive rows; 0 if irregular or unknown. */
  get stride(): number {
    return this.#stride;
  }

  timeAt(row: number): number {
    if (this.#stride > 0) return this.#first + row * this.#stride;
    return this.ts[row]!;
  }

  /** The first row in `[from, to)` at or after a time, or `to`. */
  firstAt(time: number, from: number, to: number): number {
    if (this.#stride === 0) return firstAtOrAfter(this.ts, time, from, to);
    const times = { first: this.#first, stride: this.#stride };
    return firstRegularRow(times, time, from, to);
  }

  #times(): Float64Array {
    const ts = this.#block!.ts();
    if (this.#selection === undefined) return ts;
    return this.#gatherer.numbers(ts, this.#selection, this.#count);
  }
}

/** Galloping search from `from`, since windows are usually much shorter than blocks. */
function firstAtOrAfter(ts: Float64Array, time: number, from: number, to: number): number {
  let low = from;
  let step = 1;
  while (low + step < to && ts[low + step]! < time) {
    low += step;
    step *= 2;
  }
  let high = Math.min(to, low + step);
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (ts[middle]! < time) low = middle + 1;
    else high = middle;
  }
  return low;
}
