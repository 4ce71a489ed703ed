import type { SqlType, Vector } from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import type { ColumnStats, BlockSummary } from '../scan.ts';
import { grown, type Aggregator, type RowRange } from './aggregator.ts';
import { Cells, asBound } from './cells.ts';
import { valueAt } from './extreme.ts';

interface Entry {
  readonly value: number | bigint;
  readonly time: number;
  readonly origin: number;
}

/**
 * The state of `top` and `bottom`: the k best rows per slot, worst first, each with its time and
 * origin. A value equal to the worst does not enter a full slot, and among equal worst values the
 * first one seen is evicted. A block whose statistics show that no value can enter is skipped.
 *
 * With `listsNull`, a slot that has only NULLs has one entry, NaN, for the earliest of its rows.
 */
export class Ranking implements Aggregator {
  readonly #isTop: boolean;
  readonly #listsNull: boolean;
  readonly #size: number;
  readonly #type: SqlType;
  readonly #entries: Entry[][] = [];
  /** The value to beat once a slot is full; until then, NaN. */
  #thresholds: Float64Array = new Float64Array(0);

  constructor(call: FunctionCall, isTop: boolean, { listsNull = false } = {}) {
    this.#isTop = isTop;
    this.#listsNull = listsNull;
    this.#size = call.parameters[0]!;
    this.#type = call.type;
  }

  grow(slots: number): void {
    while (this.#entries.length < slots) this.#entries.push([]);
    this.#thresholds = grown(this.#thresholds, slots, NaN);
  }

  add(slot: number, input: Vector, range: RowRange, origin: number): void {
    const { from, to } = range;
    if (this.#lacksValue(slot) && from < to)
      this.#insertNull(slot, { value: NaN, time: range.ts[from]!, origin });
    if (input.kind === 'f64') {
      for (
        let i = this.#next(slot, input.data, from, to);
        i < to;
        i = this.#next(slot, input.data, i + 1, to)
      ) {
        this.#insert(slot, { value: input.data[i]!, time: range.ts[i]!, origin });
      }
      return;
    }
    for (let i = from; i < to; i++) {
      const value = valueAt(input, i);
      if (value === value) this.#insert(slot, { value, time: range.ts[i]!, origin });
    }
  }

  addStats(slot: number, stats: ColumnStats | undefined, block: BlockSummary): boolean {
    if (stats === undefined || this.#lacksValue(slot)) return false;
    if (stats.nullCount >= block.rows) return true;
    if (this.#entries[slot]!.length < this.#size) return false;
    return this.#isTop
      ? stats.max <= this.#thresholds[slot]!
      : stats.min >= this.#thresholds[slot]!;
  }

  partial(slots: number): Vector[] {
    return [this.result(slots), { kind: 'f64', data: this.times(slots), nullCount: 0 }];
  }

  merge(slot: number, partial: readonly Vector[], row: number, origin: number): boolean {
    const [values, times] = partial;
    if (times?.kind !== 'f64') return false;
    const entry = { value: valueAt(values!, row), time: times.data[row]!, origin };
    if (!Number.isNaN(entry.value)) return this.#insert(slot, entry);
    return this.#lacksValue(slot) && this.#insertNull(slot, entry);
  }

  hasResult(slot: number): boolean {
    return this.#entries[slot]!.length > 0;
  }

  result(slots: number): Vector {
    const all = this.#all(slots);
    const cells = new Cells(this.#type);
    cells.grow(all.length);
    for (let i = 0; i < all.length; i++) cells.setNumber(i, all[i]!.value);
    return cells.toVector(all.length);
  }

  entrySlots(slots: number): Uint32Array {
    const all: number[] = [];
    for (let slot = 0; slot < slots; slot++) {
      for (let i = 0; i < this.#entries[slot]!.length; i++) all.push(slot);
    }
    return Uint32Array.from(all);
  }

  times(slots: number): Float64Array {
    return Float64Array.from(this.#all(slots), (entry) => entry.time);
  }

  origins(slots: number): Int32Array {
    return Int32Array.from(this.#all(slots), (entry) => entry.origin);
  }

  #all(slots: number): Entry[] {
    return this.#entries.slice(0, slots).flat();
  }

  /** The next row from `from` on that could enter; `to` if none. */
  #next(slot: number, data: Float64Array, from: number, to: number): number {
    const threshold = this.#thresholds[slot]!;
    if (threshold !== threshold) return nextValue(data, from, to);
    return this.#isTop
      ? nextAbove(data, from, to, threshold)
      : nextBelow(data, from, to, threshold);
  }

  /** Whether the slot's result would be the row of NULL. */
  #lacksValue(slot: number): boolean {
    return this.#listsNull && Number.isNaN(this.#entries[slot]![0]?.value ?? NaN);
  }

  #insertNull(slot: number, entry: Entry): boolean {
    const isEarliest = entry.time < (this.#entries[slot]![0]?.time ?? Infinity);
    if (isEarliest) this.#entries[slot] = [entry];
    return isEarliest;
  }

  #insert(slot: number, entry: Entry): boolean {
    const entries = this.#entries[slot]!;
    if (this.#lacksValue(slot)) entries.length = 0;
    if (entries.length === this.#size) {
      if (!this.#beats(entry.value, entries[0]!.value)) return false;
      entries.shift();
    }
    let at = entries.length;
    while (at > 0 && this.#beats(entries[at - 1]!.value, entry.value)) at--;
    entries.splice(at, 0, entry);
    if (entries.length === this.#size) this.#thresholds[slot] = asBound(entries[0]!.value);
    return true;
  }

  #beats(a: number | bigint, b: number | bigint): boolean {
    return this.#isTop ? a > b : a < b;
  }
}

function nextValue(data: Float64Array, from: number, to: number): number {
  let i = from;
  while (i < to && data[i] !== data[i]) i++;
  return i;
}

function nextAbove(data: Float64Array, from: number, to: number, threshold: number): number {
  let i = from;
  while (i < to && !(data[i]! > threshold)) i++;
  return i;
}

function nextBelow(data: Float64Array, from: number, to: number, threshold: number): number {
  let i = from;
  while (i < to && !(data[i]! < threshold)) i++;
  return i;
}
