import { isNullString } from '@tdnode/common';
import type { TagValue, Vector } from '@tdnode/common';
import { isNull, wideValue } from '../functions/cells.ts';
import { Dictionary } from '../operators/dictionary.ts';
import { compareKeys } from '../sort/row-order.ts';

const MAX_EXACT = 2 ** 53;
/**
 * The first code of integers beyond ±2⁵³. Other integers are their own codes, so they cannot
 * collide.
 */
const FIRST_WIDE = 2 ** 54;
const WIDE_STEP = 4;
/** Estimated size of a wide integer: map entry and value. */
const WIDE_BYTES = 100;

/**
 * Encodes the values of one group key column as doubles that are equal exactly if the values are. A
 * number is its own code, strings and integers beyond ±2⁵³ are dictionary-encoded, and NULL is NaN.
 */
export class KeyColumn {
  #strings: Dictionary | undefined;
  #wide: { readonly codes: Map<bigint, number>; readonly values: bigint[] } | undefined;

  get byteSize(): number {
    return (this.#strings?.byteSize ?? 0) + (this.#wide?.values.length ?? 0) * WIDE_BYTES;
  }

  /** The code of row `row`. */
  codeAt(vector: Vector, row: number): number {
    switch (vector.kind) {
      case 'f64':
        return vector.data[row]! + 0; // normalize -0
      case 'i64':
        return this.#codeOfInteger(wideValue(vector.data[row]!, vector.unsigned));
      case 'str':
        if (isNullString(vector, row)) return NaN;
        this.#strings ??= new Dictionary();
        return this.#strings.intern(vector.bytes, vector.offsets[row]!, vector.offsets[row + 1]!);
    }
  }

  /**
   * Like `codeAt`, but adds nothing to the dictionary: an unseen value gets a code that matches no
   * entry.
   */
  knownCodeAt(vector: Vector, row: number): number {
    if (vector.kind === 'f64' || isNull(vector, row)) return this.codeAt(vector, row);
    if (vector.kind === 'str')
      return (
        this.#strings?.find(vector.bytes, vector.offsets[row]!, vector.offsets[row + 1]!) ?? -1
      );
    const value = BigInt(wideValue(vector.data[row]!, vector.unsigned));
    return value >= -MAX_EXACT && value <= MAX_EXACT
      ? Number(value)
      : (this.#wide?.codes.get(value) ?? -FIRST_WIDE);
  }

  /** The code of a single value. */
  codeOf(value: TagValue): number {
    if (value === null) return NaN;
    if (typeof value === 'number') return value + 0;
    if (typeof value === 'bigint') return this.#codeOfInteger(value);
    this.#strings ??= new Dictionary();
    return this.#strings.intern(value, 0, value.length);
  }

  /** Decodes a code. A string is returned as a view. */
  value(code: number): TagValue {
    if (code !== code) return null;
    if (this.#strings !== undefined) return this.#strings.bytes(code);
    if (this.#wide !== undefined && code >= FIRST_WIDE)
      return this.#wide.values[(code - FIRST_WIDE) / WIDE_STEP]!;
    return code;
  }

  /** Compares the values of two codes: NULL first, numbers numerically, strings bytewise. */
  compare(a: number, b: number): number {
    if (a === b) return 0;
    if (this.#wide === undefined && a === a && b === b)
      return this.#strings === undefined ? a - b : this.#strings.compare(a, b);
    return compareKeys(this.value(a), this.value(b));
  }

  #codeOfInteger(value: number | bigint): number {
    if (typeof value === 'number') return value;
    if (value >= -MAX_EXACT && value <= MAX_EXACT) return Number(value);
    this.#wide ??= { codes: new Map(), values: [] };
    const { codes, values } = this.#wide;
    let code = codes.get(value);
    if (code === undefined) {
      code = FIRST_WIDE + values.length * WIDE_STEP;
      codes.set(value, code);
      values.push(value);
    }
    return code;
  }
}
