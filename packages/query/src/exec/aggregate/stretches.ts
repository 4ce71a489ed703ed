import { grownInts, type RowSlots, type SlotRanges } from '../../functions/aggregator.ts';
import { NO_DOUBLES, NO_INTS, newInts, scratchInts } from '../../functions/short-arrays.ts';
import type { WindowCutter } from '../../operators/window-cutter.ts';
import type { BlockRange } from '../scan/block-range.ts';

let filled = NO_INTS;

/** Maps a group and a window start to a slot. */
interface Slots {
  slot(group: number, start: number): number;
  /** As in `AggregateRun`. */
  hasNextSlots(slot: number, step: number, count: number): boolean;
}

/**
 * The rows of a block, cut into stretches: consecutive ranges that each belong to one slot. The
 * arrays are reused for the next block.
 */
export class Stretches implements SlotRanges {
  /** The k-th stretch is `[bounds[k], bounds[k + 1])`. */
  bounds = newInts(64);
  slots = newInts(64);
  count = 0;
  /** Views of `bounds`, as functions take them. */
  from = this.bounds;
  to = this.bounds.subarray(1);

  /** Makes the whole range a single stretch. */
  take(range: BlockRange, slot: number): void {
    this.bounds[0] = range.from;
    this.count = 0;
    this.#add(range.to, slot);
  }

  /** Cuts the range into windows that do not overlap. */
  cut(range: BlockRange, windows: WindowCutter, slots: Slots, group: number): void {
    const end = range.to;
    let from = range.from;
    let start = windows.first(range.timeAt(from));
    this.bounds[0] = from;
    this.count = 0;
    const { step = NaN } = windows;
    const rows = step / range.stride;
    if (Number.isInteger(rows) && Number.isInteger(range.stride) && rows < end) {
      // Every window but the first and the last has the same number of rows.
      let to = range.firstAt(start + step, from, end);
      const slot = slots.slot(group, start);
      const later = Math.ceil((end - to) / rows);
      // The first table of a group creates its windows in order, with consecutive slots, so they
      // need no look-ups.
      if (slots.hasNextSlots(slot, step, later))
        return this.#takeRegular(to, rows | 0, end, slot, later + 1);
      for (; to < end; to += rows | 0, start += step) this.#add(to, slots.slot(group, start));
      return this.#add(end, slots.slot(group, start));
    }
    const ts = range.stride === 0 ? range.ts : NO_DOUBLES;
    for (let length = 1; ;) {
      // A window usually has as many rows as the one before it.
      const limit = windows.end(start);
      let to = from + length;
      if (to >= end || to >= ts.length || ts[to]! < limit || ts[to - 1]! >= limit)
        to = range.firstAt(limit, from, end);
      length = Math.max(1, to - from);
      this.#add(to, slots.slot(group, start));
      if (to === end) return;
      from = to;
      start = windows.next(start);
      const time = range.timeAt(from);
      if (time >= windows.end(start)) start = windows.first(time);
    }
  }

  /** Takes `count` stretches that begin at `starts`, of which the last ends at `to`. */
  takeRuns(starts: Int32Array, runSlots: Int32Array, count: number, to: number): void {
    if (count >= this.bounds.length) this.#grow(count + 1);
    const { bounds, slots } = this;
    for (let k = 0; k < count; k++) {
      bounds[k] = starts[k]!;
      slots[k] = runSlots[k]!;
    }
    bounds[count] = to;
    this.count = count;
  }

  /** Cuts rows into runs of one slot. */
  cutBySlot({ slots, from, to }: RowSlots): void {
    this.bounds[0] = from;
    this.count = 0;
    for (let row = from + 1; row <= to; row++)
      if (row === to || slots[row] !== slots[row - 1]) this.#add(row, slots[row - 1]!);
  }

  /** The slot of each row; valid until the thread's next call. */
  rowSlots(): RowSlots {
    const { bounds, slots, count } = this;
    filled = scratchInts(filled, bounds[count]!);
    for (let k = 0; k < count; k++) filled.fill(slots[k]!, bounds[k], bounds[k + 1]);
    return { slots: filled, from: bounds[0]!, to: bounds[count]! };
  }

  /** `count` stretches with consecutive slots, of which the first ends at `to`, and all but the last have `rows` rows. */
  #takeRegular(to: number, rows: number, end: number, slot: number, count: number): void {
    if (count >= this.bounds.length) this.#grow(count + 1);
    const { bounds, slots } = this;
    for (let k = 0; k < count; k++) {
      bounds[k + 1] = to + k * rows;
      slots[k] = slot + k;
    }
    bounds[count] = end;
    this.count = count;
  }

  #grow(length: number): void {
    this.bounds = grownInts(this.bounds, length);
    this.slots = grownInts(this.slots, length);
    this.from = this.bounds;
    this.to = this.bounds.subarray(1);
  }

  #add(to: number, slot: number): void {
    if (this.count + 1 === this.bounds.length) this.#grow(this.count + 2);
    this.slots[this.count++] = slot;
    this.bounds[this.count] = to;
  }
}
