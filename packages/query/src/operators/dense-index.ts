import { newInts } from '../functions/short-arrays.ts';

/** The index extends beyond each end of its codes' range by this share of the range. */
const MARGIN = 1 / 8;
/** The place that always stays empty, and that of NULL. The integers follow them. */
const NOWHERE = 0;
const NULL_AT = 1;

/**
 * An array with a place for NULL and for each integer of a range, such as the ids of users. If most
 * of them occur, it is smaller than a hash table, and has no collisions.
 */
export class DenseIndex {
  /** The entry + 1 for each code, or 0. */
  readonly places: Int32Array;
  /** The integer that place 0 would have. */
  readonly #base: number;

  private constructor(base: number, length: number) {
    this.#base = base;
    this.places = newInts(length);
  }

  /** An empty index for all these codes. Undefined if some are no integers, or if it would exceed `maxBytes`. */
  static covering(lists: readonly Float64Array[], maxBytes: number): DenseIndex | undefined {
    let least = Infinity;
    let greatest = -Infinity;
    for (const codes of lists)
      for (let i = 0; i < codes.length; i++) {
        const code = codes[i]!;
        if (code !== code) continue;
        least = Math.min(least, code);
        greatest = Math.max(greatest, code);
        if (!Number.isInteger(code) || (greatest - least) * 4 > maxBytes) return undefined;
      }
    const margin = Math.ceil((greatest - least) * MARGIN) + NULL_AT + 1;
    const length = 2 ** Math.ceil(Math.log2(greatest - least + 2 * margin));
    const base = least - margin;
    const isExact = Number.isSafeInteger(base) && Number.isSafeInteger(base + length);
    return isExact && length * 4 <= maxBytes ? new DenseIndex(base, length) : undefined;
  }

  /**
   * Writes the place of each code to `into`. A code outside the index gets `NOWHERE` or, with
   * `adds`, makes this return false.
   */
  locate(codes: Float64Array, count: number, into: Int32Array, adds: boolean): boolean {
    const base = this.#base;
    const { length } = this.places;
    for (let i = 0; i < count; i++) {
      const code = codes[i]!;
      const at = (code - base) | 0;
      if (at > NULL_AT && at < length && at + base === code) into[i] = at;
      else if (code !== code) into[i] = NULL_AT;
      else if (adds) return false;
      else into[i] = NOWHERE;
    }
    return true;
  }
}
