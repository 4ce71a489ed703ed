import type { TagValue } from '@tdnode/common';
import type { TagTest } from '@tdnode/query';
import { bytesOfTagValue, tagValueOf } from './tag-codec.ts';
import { ValueDictionary } from './value-dictionary.ts';

/** Tests a table, given its position in the supertable's tid list. */
export type PositionTest = (position: number) => boolean;

/**
 * With fewer tables per distinct value than this, testing each table directly is as fast as using
 * the index.
 */
const MIN_TABLES_PER_VALUE = 4;

const Outcome = { untested: 0, passes: 1, fails: 2 } as const;

/**
 * A dictionary-encoded index of one tag of a supertable's child tables. A filter is evaluated once
 * per distinct value, and the tables of each value form a linked list, so a lookup costs time
 * proportional to its result.
 *
 * The index is not persisted. It grows as scans reach tables that it does not cover, and is
 * discarded when a value of the tag changes. It costs eight bytes per table plus the values.
 *
 * Invariant: for `i < count`, `#numbers[i]` is the dictionary's number for the value of the i-th
 * tid in the supertable's list.
 */
export class TagIndex {
  readonly #values = new ValueDictionary();
  #numbers = new Uint32Array(64);
  /** Position + 1 of the previous table with the same value, or 0. */
  #previous = new Uint32Array(64);
  /** Position + 1 of the last table with each value. */
  #last = new Uint32Array(16);
  #count = 0;

  /** Number of indexed tables, which are a prefix of the list. */
  get count(): number {
    return this.#count;
  }

  /** Adds the next table of the list, whose value is `bytes[from, to)` in the form of `bytesOfTagValue`. */
  add(bytes: Uint8Array, from = 0, to = bytes.length): void {
    if (this.#count === this.#numbers.length) {
      this.#numbers = doubled(this.#numbers);
      this.#previous = doubled(this.#previous);
    }
    const number = this.#values.numberOf(bytes, from, to);
    if (number === this.#last.length) this.#last = doubled(this.#last);
    this.#numbers[this.#count] = number;
    this.#previous[this.#count] = this.#last[number]!;
    this.#last[number] = ++this.#count;
  }

  /** Number of distinct values. */
  get valueCount(): number {
    return this.#values.size;
  }

  /**
   * Returns the ascending positions of the tables that have one of these values, without visiting
   * other tables.
   */
  positionsOf(equal: readonly TagValue[]): Uint32Array {
    const numbers = this.#numbersOf(equal);
    let found = new Uint32Array(16);
    let count = 0;
    for (const number of numbers) {
      for (let at = this.#last[number]!; at !== 0; at = this.#previous[at - 1]!) {
        if (count === found.length) found = doubled(found);
        found[count++] = at - 1;
      }
    }
    found = found.slice(0, count);
    return numbers.size > 1 ? found.sort() : found.reverse();
  }

  /** Whether the index evaluates a test faster than a test of each table. */
  isUsefulFor({ equal }: TagTest): boolean {
    return equal !== undefined || this.#values.size * MIN_TABLES_PER_VALUE <= this.#count;
  }

  /** Returns a test that is valid for the tables indexed so far. */
  test({ equal, passes }: Pick<TagTest, 'equal' | 'passes'>): PositionTest {
    const numbers = this.#numbers;
    if (equal !== undefined) {
      const wanted = this.#numbersOf(equal);
      const [only] = wanted;
      if (wanted.size === 1) return (position) => numbers[position] === only;
      return (position) => wanted.has(numbers[position]!);
    }
    // Each value is tested when it is first met, and so within the scan's time slices.
    const outcomes = new Uint8Array(this.#values.size);
    return (position) => {
      const number = numbers[position]!;
      if (outcomes[number] === Outcome.untested)
        outcomes[number] = passes(this.#valueOf(number)) ? Outcome.passes : Outcome.fails;
      return outcomes[number] === Outcome.passes;
    };
  }

  /** The dictionary's numbers for the values that equal one of these. */
  #numbersOf(values: readonly TagValue[]): Set<number> {
    const numbers = new Set<number>();
    for (const value of values)
      for (const form of formsOf(value)) numbers.add(this.#values.find(bytesOfTagValue(form)));
    numbers.delete(-1);
    return numbers;
  }

  #valueOf(number: number): TagValue {
    return tagValueOf(this.#values.value(number));
  }
}

/** The equal values that are encoded differently: an integer is a number or a bigint, and 0 has a sign. */
function formsOf(value: TagValue): TagValue[] {
  if (value === null || value instanceof Uint8Array) return [value];
  const number = Number(value);
  if (number === 0) return [0, -0, 0n];
  if (!Number.isInteger(number) || value < -(2 ** 63) || value >= 2 ** 64) return [number];
  const whole = BigInt(value);
  return BigInt(number) === whole ? [number, whole] : [whole];
}

function doubled(array: Uint32Array<ArrayBuffer>): Uint32Array<ArrayBuffer> {
  const grown = new Uint32Array(array.length * 2);
  grown.set(array);
  return grown;
}
