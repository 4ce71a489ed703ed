import { grown } from './aggregator.ts';
import { NO_DOUBLES } from './short-arrays.ts';

/** A number for each slot, which takes no memory while all are 0. */
export class MostlyZeros {
  #numbers: Float64Array = NO_DOUBLES;

  at(slot: number): number {
    return slot < this.#numbers.length ? this.#numbers[slot]! : 0;
  }

  set(slot: number, value: number): void {
    if (value === 0 && slot >= this.#numbers.length) return;
    this.#numbers = grown(this.#numbers, slot + 1, 0);
    this.#numbers[slot] = value;
  }

  /** The numbers of slots `[0, slots)`. */
  toArray(slots: number): Float64Array {
    this.#numbers = grown(this.#numbers, slots, 0);
    return this.#numbers.subarray(0, slots);
  }
}
