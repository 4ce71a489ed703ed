/** The values of one column of a batch, collected in arrival order and read in any other. */
import {
  NULL_BIGINT,
  NULL_UBIGINT,
  f64Vector,
  isStringType,
  isUnsignedType,
  type SqlType,
  type Vector,
} from '@tdnode/common';
import type { Value } from '../values/converters.ts';

/** Holds copies, so that the rows and the text of the file can be collected early. */
export interface ColumnValues {
  /** Rows must be set in order, from 0. Returns about the bytes that the value takes. */
  set(row: number, value: Value): number;
  /** The values of these rows, for a column of `type`. */
  vectorOf(rows: Int32Array, type: SqlType): Vector;
}

const VALUE_BYTES = 8;
const FIRST_NON_ASCII = 0x80;
/** A UTF-16 unit takes at most this many bytes in UTF-8. */
const MAX_UNIT_BYTES = 3;

const encoder = new TextEncoder();

/** An empty column with room for `capacity` rows. */
export function newColumnValues(type: SqlType, capacity: number): ColumnValues {
  return isStringType(type) ? new StringValues(capacity) : new NumberValues(capacity);
}

class NumberValues implements ColumnValues {
  /** NaN for NULL, and Infinity for an integer that is in `#wide`. */
  readonly #numbers: Float64Array;
  #wide: BigInt64Array | undefined;

  constructor(capacity: number) {
    this.#numbers = new Float64Array(capacity);
  }

  set(row: number, value: Value): number {
    if (typeof value === 'number') this.#numbers[row] = value;
    else if (typeof value !== 'bigint') this.#numbers[row] = NaN;
    else {
      this.#wide ??= new BigInt64Array(this.#numbers.length);
      this.#wide[row] = value;
      this.#numbers[row] = Infinity;
    }
    return VALUE_BYTES;
  }

  vectorOf(rows: Int32Array, type: SqlType): Vector {
    if (this.#wide !== undefined) return this.#wideVectorOf(rows, isUnsignedType(type));
    const data = new Float64Array(rows.length);
    for (let i = 0; i < rows.length; i++) data[i] = this.#numbers[rows[i]!]!;
    return f64Vector(data);
  }

  #wideVectorOf(rows: Int32Array, unsigned: boolean): Vector {
    const data = new BigInt64Array(rows.length);
    for (let i = 0; i < rows.length; i++) {
      const value = this.#numbers[rows[i]!]!;
      if (value === Infinity) data[i] = this.#wide![rows[i]!]!;
      else if (Number.isNaN(value)) data[i] = unsigned ? NULL_UBIGINT : NULL_BIGINT;
      else data[i] = BigInt(value);
    }
    return { kind: 'i64', data, unsigned, nullCount: -1 };
  }
}

class StringValues implements ColumnValues {
  readonly #offsets: Uint32Array;
  readonly #isNull: Uint8Array;
  #bytes = new Uint8Array(1024);

  constructor(capacity: number) {
    this.#offsets = new Uint32Array(capacity + 1);
    this.#isNull = new Uint8Array(capacity);
  }

  set(row: number, value: Value): number {
    const start = this.#offsets[row]!;
    const length = value === null ? 0 : this.#append(start, value as string | Uint8Array);
    this.#isNull[row] = value === null ? 1 : 0;
    this.#offsets[row + 1] = start + length;
    return VALUE_BYTES + length;
  }

  vectorOf(rows: Int32Array): Vector {
    const own = this.#offsets;
    const offsets = new Uint32Array(rows.length + 1);
    const nulls = new Uint8Array((rows.length + 7) >> 3);
    for (let i = 0; i < rows.length; i++) {
      const row = rows[i]!;
      offsets[i + 1] = offsets[i]! + own[row + 1]! - own[row]!;
      nulls[i >> 3]! |= this.#isNull[row]! << (i & 7);
    }
    const source = this.#bytes;
    const bytes = new Uint8Array(offsets[rows.length]!);
    for (let i = 0, to = 0; i < rows.length; i++)
      for (let from = own[rows[i]!]!; to < offsets[i + 1]!;) bytes[to++] = source[from++]!;
    return { kind: 'str', offsets, bytes, nulls, nullCount: -1 };
  }

  /** Returns the value's length in bytes. */
  #append(at: number, value: string | Uint8Array): number {
    const needed = at + value.length * MAX_UNIT_BYTES;
    if (needed > this.#bytes.length) {
      const before = this.#bytes;
      this.#bytes = new Uint8Array(Math.max(needed, before.length * 2));
      this.#bytes.set(before);
    }
    const bytes = this.#bytes;
    if (typeof value !== 'string') {
      bytes.set(value, at);
      return value.length;
    }
    // For short ASCII, a loop is much faster than the encoder.
    for (let i = 0; i < value.length; i++) {
      const code = value.charCodeAt(i);
      if (code >= FIRST_NON_ASCII) return encoder.encodeInto(value, bytes.subarray(at)).written;
      bytes[at + i] = code;
    }
    return value.length;
  }
}
