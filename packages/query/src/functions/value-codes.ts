import { isStringType, isUnsignedType } from '@tdnode/common';
import type { CodedColumn, I64Vector, SqlType, StrVector, Vector } from '@tdnode/common';
import { copyBytes, viewOf } from './hashing/byte-words.ts';
import { Dictionary, LOOK_UP_ROWS } from './hashing/dictionary.ts';
import { fixedWidthStrings } from './fixed-width-strings.ts';
import { NO_DOUBLES, newDoubles, scratchDoubles } from './short-arrays.ts';

/**
 * An integer beyond ±2⁵³ has as its code its number in the dictionary plus this fraction. That
 * keeps it apart from the smaller integers, which are their own codes.
 */
const WIDE_FRACTION = 0.5;
const WIDE_BYTES = 8;
/** The high word of 2⁵³, and that of the NULL of signed integers. */
const LIMIT_HIGH_WORD = 2 ** 21;
const NULL_HIGH_WORD = -(2 ** 31);
/** A string up to this length takes little more memory than its code. */
const SHORT_BYTES = 32;

/** The results of `ofRows` and `ofCoded`. */
let rowCodes = NO_DOUBLES;
/** The rows that are being looked up in a dictionary, and their numbers. */
const listedRows = new Int32Array(LOOK_UP_ROWS);
const listedNumbers = new Float64Array(LOOK_UP_ROWS);

/**
 * Maps a block's dictionary (`values`) to our codes. Strings are looked up only when a row has
 * them, which `isKnown` records.
 */
interface Translation {
  readonly values: Vector;
  readonly codes: Float64Array;
  readonly isKnown: Uint8Array;
}

/**
 * Encodes values of one type as doubles that are equal exactly if the values are. A number is its
 * own code, and NULL is NaN. Strings, and the bytes of integers beyond ±2⁵³, are *entries* of a
 * dictionary.
 */
export class ValueCodes {
  readonly #isText: boolean;
  readonly #isUnsigned: boolean;
  #dictionary: Dictionary | undefined;
  #translation: Translation | undefined;
  /** Whether `longBytes` can be more than 0. */
  hasLongStrings = false;

  constructor(type: SqlType) {
    this.#isText = isStringType(type);
    this.#isUnsigned = isUnsignedType(type);
  }

  get byteSize(): number {
    return this.#dictionary?.byteSize ?? 0;
  }

  /** The entries by number, until one is added. Undefined if all values are their own codes. */
  get entries(): StrVector | undefined {
    return this.#dictionary?.asVector();
  }

  /** The number of a code's entry, or -1 if it is the value itself. Requires `entries`. */
  entryOf(code: number): number {
    if (this.#isText) return code;
    return Number.isInteger(code) ? -1 : code - WIDE_FRACTION;
  }

  /**
   * The codes of the rows `[from, to)`, indexed by row. The array is shared, and valid until any
   * instance is asked for codes again.
   */
  ofRows(input: Vector, from: number, to: number): Float64Array {
    if (input.kind === 'f64') return input.data;
    if (input.kind === 'str') return this.ofEntries(input, from, to);
    rowCodes = scratchDoubles(rowCodes, to);
    this.#encodeIntegers(input, from, to, rowCodes);
    return rowCodes;
  }

  /** Like `ofRows`, for entries of another dictionary. */
  ofEntries(entries: StrVector, from: number, to: number): Float64Array {
    rowCodes = scratchDoubles(rowCodes, to);
    for (let first = from; first < to; first += LOOK_UP_ROWS) {
      const count = Math.min(LOOK_UP_ROWS, to - first);
      for (let i = 0; i < count; i++) listedRows[i] = first + i;
      this.#lookUpListed(entries, count, rowCodes);
    }
    return rowCodes;
  }

  /** Like `ofRows`, but looks each of the column's values up only once. */
  ofCoded(input: CodedColumn, from: number, to: number): Float64Array {
    const translated = this.#translate(input, from, to);
    const { codes } = input;
    const into = (rowCodes = scratchDoubles(rowCodes, to));
    for (let row = from; row < to; row++) into[row] = translated[codes[row]!]!;
    return into;
  }

  /** The values of these codes, none of which is NULL. */
  toVector(codes: Float64Array): Vector {
    const { entries } = this;
    if (entries === undefined) return { kind: 'f64', data: codes, nullCount: 0 };
    return this.#isText ? stringsOf(entries, codes) : this.#integersOf(entries, codes);
  }

  /** The total number of bytes by which the strings of `codes[from, to)` exceed `SHORT_BYTES`. */
  longBytes(codes: Float64Array, from: number, to: number): number {
    const { offsets } = this.entries!;
    let bytes = 0;
    for (let at = from; at < to; at++) {
      const code = codes[at]!;
      if (code === code) bytes += Math.max(0, offsets[code + 1]! - offsets[code]! - SHORT_BYTES);
    }
    return bytes;
  }

  /** The codes of a column's values, at least of those that its rows `[from, to)` have. */
  #translate({ values, size, codes: rows }: CodedColumn, from: number, to: number): Float64Array {
    if (values.kind === 'f64') return values.data;
    if (this.#translation?.values !== values) {
      this.#translation = { values, codes: newDoubles(size), isKnown: new Uint8Array(size) };
      if (values.kind === 'i64') this.#encodeIntegers(values, 0, size, this.#translation.codes);
    }
    const { codes, isKnown } = this.#translation;
    if (values.kind === 'i64') return codes;
    let count = 0;
    for (let row = from; row < to; row++) {
      const value = rows[row]!;
      listedRows[count] = value;
      count += 1 - isKnown[value]!;
      isKnown[value] = 1;
      if (count < LOOK_UP_ROWS) continue;
      this.#lookUpListed(values, count, codes);
      count = 0;
    }
    this.#lookUpListed(values, count, codes);
    return codes;
  }

  /** Sets `into[row]` to the code of each of the first `count` of `listedRows`. */
  #lookUpListed(entries: StrVector, count: number, into: Float64Array): void {
    if (count === 0) return;
    this.#dictionary ??= new Dictionary();
    this.#dictionary.numbersOfRows(entries, listedRows, count, listedNumbers, true);
    const { offsets } = entries;
    const fraction = this.#isText ? 0 : WIDE_FRACTION;
    for (let i = 0; i < count; i++) {
      const row = listedRows[i]!;
      into[row] = listedNumbers[i]! + fraction;
      if (offsets[row + 1]! - offsets[row]! > SHORT_BYTES) this.hasLongStrings = true;
    }
  }

  #encodeIntegers(input: I64Vector, from: number, to: number, into: Float64Array): void {
    const { data, unsigned } = input;
    const words = new Int32Array(data.buffer, data.byteOffset, 2 * to);
    const entries = fixedWidthStrings(data, WIDE_BYTES, to);
    let count = 0;
    for (let row = from; row < to; row++) {
      const low = words[2 * row]!;
      const high = words[2 * row + 1]!;
      const upper = unsigned ? high >>> 0 : high;
      const isNull = unsigned ? (low & high) === -1 : low === 0 && high === NULL_HIGH_WORD;
      const isBelowLimit = upper < LIMIT_HIGH_WORD || (upper === LIMIT_HIGH_WORD && low === 0);
      if (isNull) into[row] = NaN;
      else if (isBelowLimit && upper >= -LIMIT_HIGH_WORD) into[row] = upper * 2 ** 32 + (low >>> 0);
      else listedRows[count++] = row;
      if (count < LOOK_UP_ROWS) continue;
      this.#lookUpListed(entries, count, into);
      count = 0;
    }
    this.#lookUpListed(entries, count, into);
  }

  #integersOf(entries: StrVector, codes: Float64Array): I64Vector {
    const view = viewOf(entries.bytes);
    const data = new BigInt64Array(codes.length);
    for (let i = 0; i < codes.length; i++) {
      const entry = this.entryOf(codes[i]!);
      data[i] = entry < 0 ? BigInt(codes[i]!) : view.getBigInt64(entries.offsets[entry]!, true);
    }
    return { kind: 'i64', data, unsigned: this.#isUnsigned, nullCount: 0 };
  }
}

function stringsOf(entries: StrVector, codes: Float64Array): StrVector {
  const starts = entries.offsets;
  const offsets = new Uint32Array(codes.length + 1);
  for (let i = 0; i < codes.length; i++)
    offsets[i + 1] = offsets[i]! + starts[codes[i]! + 1]! - starts[codes[i]!]!;
  const bytes = new Uint8Array(offsets[codes.length]!);
  const source = viewOf(entries.bytes);
  const target = viewOf(bytes);
  for (let i = 0; i < codes.length; i++)
    copyBytes(source, starts[codes[i]!]!, target, offsets[i]!, offsets[i + 1]! - offsets[i]!);
  return { kind: 'str', offsets, bytes, nulls: undefined, nullCount: 0 };
}
