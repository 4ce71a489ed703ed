import { isNullString, isStringType } from '@tdnode/common';
import type { CodedColumn, SqlType, TagValue, Vector } from '@tdnode/common';
import { ColumnBuilder } from '../column-builder.ts';
import { fitsDouble, wideValue } from '../functions/cells.ts';
import { grown } from '../functions/aggregator.ts';
import { NO_DOUBLES } from '../functions/short-arrays.ts';
import { DIGIT_BASE, Dictionary, LOOK_UP_ROWS } from '../functions/hashing/dictionary.ts';
import { NO_ROW, takeRows } from './vectors.ts';

/**
 * The first code of integers beyond ±2⁵³. Other integers are their own codes, so they cannot
 * collide.
 */
const FIRST_WIDE = 2 ** 54;
const WIDE_STEP = 4;
/** Estimated size of a wide integer: map entry and value. */
const WIDE_BYTES = 100;
/** Marks a value that has not been looked up yet. No string or integer has this code. */
const NOT_TRANSLATED = 0.5;

/** The values of a coded column that are being looked up, and their codes. */
const newValues = new Int32Array(LOOK_UP_ROWS);
const newCodes = new Float64Array(LOOK_UP_ROWS);

/**
 * Encodes the values of one group key column as doubles that are equal exactly if the values are. A
 * number is its own code, strings and integers beyond ±2⁵³ are dictionary-encoded, and NULL is NaN.
 */
export class KeyColumn {
  #strings: Dictionary | undefined;
  #wide: { readonly codes: Map<bigint, number>; readonly values: bigint[] } | undefined;
  /**
   * The dictionary of the last coded column, and our code for each of its values. A value is looked
   * up only when a row has it.
   */
  #translatedValues: Vector | undefined;
  #translation = NO_DOUBLES;

  get byteSize(): number {
    const wideBytes = (this.#wide?.values.length ?? 0) * WIDE_BYTES;
    return (this.#strings?.byteSize ?? 0) + wideBytes + this.#translation.byteLength;
  }

  get textBytes(): number {
    return this.#strings?.textBytes ?? 0;
  }

  /** Whether the values are strings, whose codes count from 0 in order of appearance. */
  get isText(): boolean {
    return this.#strings !== undefined;
  }

  /** The code of row `row`. Without `adds`, an unseen value gets a code that no other has. */
  codeAt(vector: Vector, row: number, adds: boolean): number {
    switch (vector.kind) {
      case 'f64':
        return vector.data[row]! + 0; // normalize -0
      case 'i64':
        return this.#codeOfInteger(wideValue(vector.data[row]!, vector.unsigned), adds);
      case 'str': {
        if (isNullString(vector, row)) return NaN;
        const { bytes, offsets } = vector;
        this.#strings ??= new Dictionary();
        return this.#strings.number(bytes, offsets[row]!, offsets[row + 1]!, adds);
      }
    }
  }

  /** Writes the codes of the first `count` of `rows`, at most `LOOK_UP_ROWS`, to the start of `into`. */
  codesAt(
    vector: Vector,
    rows: Int32Array,
    count: number,
    into: Float64Array,
    adds: boolean,
  ): void {
    if (vector.kind === 'str')
      (this.#strings ??= new Dictionary()).numbersOfRows(vector, rows, count, into, adds);
    else if (vector.kind === 'f64') {
      const { data } = vector;
      for (let i = 0; i < count; i++) into[i] = data[rows[i]!]! + 0;
    } else for (let i = 0; i < count; i++) into[i] = this.codeAt(vector, rows[i]!, adds);
  }

  /** Like `codesAt`, but looks each of the column's values up only once. */
  translate(column: CodedColumn, rows: Int32Array, count: number, into: Float64Array): void {
    const { values, size, codes } = column;
    if (values.kind === 'f64') {
      const { data } = values;
      for (let i = 0; i < count; i++) into[i] = data[codes[rows[i]!]!]! + 0;
      return;
    }
    if (this.#translatedValues !== values) {
      this.#translatedValues = values;
      this.#translation = grown(this.#translation, size, 0).fill(NOT_TRANSLATED, 0, size);
    }
    const translation = this.#translation;
    const added = listNewValues(codes, rows, count, translation);
    this.codesAt(values, newValues, added, newCodes, true);
    for (let i = 0; i < added; i++) translation[newValues[i]!] = newCodes[i]!;
    for (let i = 0; i < count; i++) into[i] = translation[codes[rows[i]!]!]!;
  }

  /** The code of a single value. */
  codeOf(value: TagValue): number {
    if (value === null) return NaN;
    if (typeof value === 'number') return value + 0;
    if (typeof value === 'bigint') return this.#codeOfInteger(value, true);
    this.#strings ??= new Dictionary();
    return this.#strings.number(value, 0, value.length, true);
  }

  /** Decodes a code. A string is returned as a view. */
  value(code: number): TagValue {
    if (code !== code) return null;
    if (this.#strings !== undefined) return this.#strings.bytes(code);
    if (this.#wide !== undefined && code >= FIRST_WIDE)
      return this.#wide.values[(code - FIRST_WIDE) / WIDE_STEP]!;
    return code;
  }

  /** Decodes codes into a vector, which may take over `codes`. */
  vector(codes: Float64Array, type: SqlType): Vector {
    if (isStringType(type)) {
      const rows = new Int32Array(codes.length);
      for (let i = 0; i < rows.length; i++) rows[i] = codes[i]! >= 0 ? codes[i]! : NO_ROW;
      return takeRows((this.#strings ?? new Dictionary()).asVector(), rows);
    }
    if (this.#wide === undefined) return { kind: 'f64', data: codes, nullCount: -1 };
    const builder = new ColumnBuilder(codes.length, type);
    for (const code of codes) builder.appendValue(this.value(code), 1);
    return builder.finish();
  }

  /**
   * Values sort like their sequences of sort keys, from depth 0: NULL first, numbers numerically,
   * strings bytewise.
   */
  sortKey(code: number, depth: number): number {
    if (code !== code) return -Infinity;
    if (this.#strings !== undefined) return this.#strings.digits(code, depth);
    if (this.#wide === undefined || code < FIRST_WIDE) return depth === 0 ? code : 0;
    const value = this.value(code) as bigint;
    return Number(depth === 0 ? value : value - BigInt(Number(value)));
  }

  /** Whether values that have this sort key may differ at the next depth. */
  continues(key: number, depth: number): boolean {
    if (this.#strings !== undefined) return key % DIGIT_BASE > 0;
    return depth === 0 && (this.#wide !== undefined || key === -Infinity);
  }

  #codeOfInteger(value: number | bigint, adds: boolean): number {
    if (typeof value === 'number') return value;
    if (fitsDouble(value)) return Number(value);
    if (!adds) return this.#wide?.codes.get(value) ?? -FIRST_WIDE;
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

/** Lists in `newValues` those values of the rows that have no translation yet, and returns their number. */
function listNewValues(
  codes: Int32Array,
  rows: Int32Array,
  count: number,
  translation: Float64Array,
): number {
  let added = 0;
  for (let i = 0; i < count; i++) {
    const value = codes[rows[i]!]!;
    if (translation[value] !== NOT_TRANSLATED) continue;
    // A placeholder, which keeps the value from being listed twice.
    translation[value] = 0;
    newValues[added++] = value;
  }
  return added;
}
