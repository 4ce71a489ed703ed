/**
 * One column of the keys that rows are grouped by. Each value has a code, a double that is equal where the values are: a number
 * is its own, strings and integers beyond ±2⁵³ are numbered, NULL is NaN.
 */
import { isNullString } from '@tdnode/common';
import type { TagValue, Vector } from '@tdnode/common';
import { isNull, wideValue } from '../functions/cells.ts';
import { Dictionary } from '../operators/dictionary.ts';

const MAX_EXACT = 2 ** 53;
/** Codes of wide integers: in a column that has such, no plain one is so large. */
const FIRST_WIDE = 2 ** 54;
const WIDE_STEP = 4;
/** Bytes of a wide integer: map entry and value. */
const WIDE_BYTES = 100;

/** See the head of this file. */
export class KeyColumn {
  #strings: Dictionary | undefined;
  #wide: { readonly codes: Map<bigint, number>; readonly values: bigint[] } | undefined;

  /** Bytes held. */
  get byteSize(): number {
    return (this.#strings?.byteSize ?? 0) + (this.#wide?.values.length ?? 0) * WIDE_BYTES;
  }

  /** The code of row `row`. */
  codeAt(vector: Vector, row: number): number {
    switch (vector.kind) {
      case 'f64':
        return vector.data[row]! + 0; // no -0
      case 'i64':
        return this.#codeOfInteger(wideValue(vector.data[row]!, vector.unsigned));
      case 'str':
        if (isNullString(vector, row)) return NaN;
        this.#strings ??= new Dictionary();
        return this.#strings.number(vector.bytes, vector.offsets[row]!, vector.offsets[row + 1]!);
    }
  }

  /** The code of row `row` without numbering a new value: that gets a code which no numbered value has. */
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
    return this.#strings.number(value, 0, value.length);
  }

  /** The value that has a code; of strings a view. */
  value(code: number): TagValue {
    if (code !== code) return null;
    if (this.#strings !== undefined) return this.#strings.bytes(code);
    if (this.#wide !== undefined && code >= FIRST_WIDE)
      return this.#wide.values[(code - FIRST_WIDE) / WIDE_STEP]!;
    return code;
  }

  /** Orders the values of two codes: NULL first, numbers by size, strings by bytes. */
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

/** Orders two key values: NULL first, numbers by size, strings by bytes. */
export function compareKeys(a: TagValue, b: TagValue): number {
  if (a === null || b === null) return a === b ? 0 : a === null ? -1 : 1;
  if (a instanceof Uint8Array && b instanceof Uint8Array) return Buffer.compare(a, b);
  return a < b ? -1 : a > b ? 1 : 0;
}
