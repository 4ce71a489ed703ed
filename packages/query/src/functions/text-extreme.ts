/** The state of `min` and `max` of strings, which are ordered by their bytes. */
import { isNullString } from '@tdnode/common';
import type { StrVector, Vector } from '@tdnode/common';
import { grown, grownInts } from './aggregator.ts';
import type { Aggregator, RowRange } from './aggregator.ts';
import { stringVector } from './cells.ts';

/** The heap that a small Uint8Array takes besides its content. */
const ARRAY_BYTES = 100;

/** Where the part that is compared begins, in a string that begins at `start`. */
type KeyStart = (bytes: Uint8Array, start: number) => number;

const WHOLE: KeyStart = (_, start) => start;

export class TextExtreme implements Aggregator {
  readonly #direction: number;
  readonly #keyStart: KeyStart;
  readonly #values: (Uint8Array | undefined)[] = [];
  #times: Float64Array = new Float64Array(0);
  #origins: Int32Array = new Int32Array(0);
  #heldBytes = 0;

  constructor(isMax: boolean, keyStart = WHOLE) {
    this.#keyStart = keyStart;
    this.#direction = isMax ? 1 : -1;
  }

  grow(slots: number): void {
    while (this.#values.length < slots) this.#values.push(undefined);
    this.#times = grown(this.#times, slots, NaN);
    this.#origins = grownInts(this.#origins, slots);
  }

  add(slot: number, input: Vector, { ts, from, to }: RowRange, origin: number): void {
    if (input.kind !== 'str') return;
    const { bytes, offsets } = input;
    const direction = this.#direction;
    let best = -1;
    for (let i = from; i < to; i++) {
      if (isNullString(input, i)) continue;
      if (
        best < 0 ||
        direction * this.#compare(input, i, bytes, offsets[best]!, offsets[best + 1]!) > 0
      )
        best = i;
    }
    if (best < 0 || !this.#take(slot, input, best)) return;
    this.#times[slot] = ts[best]!;
    this.#origins[slot] = origin;
  }

  addStats(): boolean {
    return false;
  }

  partial(slots: number): Vector[] {
    return [
      stringVector(this.#values, slots),
      { kind: 'f64', data: this.times(slots), nullCount: -1 },
    ];
  }

  merge(slot: number, [values, times]: readonly Vector[], row: number, origin: number): boolean {
    if (values?.kind !== 'str' || isNullString(values, row) || !this.#take(slot, values, row))
      return false;
    if (times?.kind === 'f64') this.#times[slot] = times.data[row]!;
    this.#origins[slot] = origin;
    return true;
  }

  hasResult(slot: number): boolean {
    return this.#values[slot] !== undefined;
  }

  result(slots: number): Vector {
    return stringVector(this.#values, slots);
  }

  times(slots: number): Float64Array {
    return this.#times.subarray(0, slots);
  }

  origins(slots: number): Int32Array {
    return this.#origins.subarray(0, slots);
  }

  heldBytes(): number {
    return this.#heldBytes;
  }

  /** Negative, 0 or positive as the row sorts before, with or after `other[start, end)`. */
  #compare(
    { bytes, offsets }: StrVector,
    row: number,
    other: Uint8Array,
    start: number,
    end: number,
  ): number {
    const rowEnd = offsets[row + 1]!;
    let i = this.#keyStart(bytes, offsets[row]!);
    let j = this.#keyStart(other, start);
    for (; i < rowEnd && j < end; i++, j++) if (bytes[i] !== other[j]) return bytes[i]! - other[j]!;
    return rowEnd - i - (end - j);
  }

  /** Keeps a copy of the row if it is better than the slot's value. */
  #take(slot: number, vector: StrVector, row: number): boolean {
    const old = this.#values[slot];
    if (old !== undefined && this.#direction * this.#compare(vector, row, old, 0, old.length) <= 0)
      return false;
    const value = new Uint8Array(
      vector.bytes.subarray(vector.offsets[row], vector.offsets[row + 1]),
    );
    this.#values[slot] = value;
    this.#heldBytes += value.length + (old === undefined ? ARRAY_BYTES : -old.length);
    return true;
  }
}
