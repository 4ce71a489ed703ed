import { isNullString, isStringType, isUnsignedType } from '@tdnode/common';
import type { SqlType, StrVector, TagValue, Vector } from '@tdnode/common';

/** A string up to this length is copied in a loop, which costs less than a view of it. */
const SHORT_BYTES = 32;
/** The first buffer of a string column has the smaller of these two sizes, and then grows. */
const FIRST_BYTES = 1024;
const FIRST_BYTES_PER_ROW = 16;

const MIN_I64 = -(2n ** 63n);

/**
 * Builds one output column from row ranges, selected rows and repeated constants. A numeric column
 * holds doubles until the first 64-bit integer is appended.
 */
export class ColumnBuilder {
  readonly #capacity: number;
  #rows = 0;
  #numbers: Float64Array;
  #wide: BigInt64Array | undefined;
  readonly #unsigned: boolean;
  readonly #isString: boolean;
  #strings: StringPart | undefined;

  constructor(capacity: number, type: SqlType) {
    this.#capacity = capacity;
    this.#unsigned = isUnsignedType(type);
    this.#isString = isStringType(type);
    this.#numbers = new Float64Array(this.#isString ? 0 : capacity);
  }

  get rows(): number {
    return this.#rows;
  }

  get byteSize(): number {
    return this.#strings?.length ?? 0;
  }

  /** Appends rows `[from, to)`. */
  appendRange(vector: Vector, from: number, to: number): void {
    if (vector.kind === 'f64' && this.#wide === undefined) {
      const numbers = this.#numbers;
      const { data } = vector;
      // A view costs more than copying a few values.
      if (to - from > 16) numbers.set(data.subarray(from, to), this.#rows);
      else for (let i = from, at = this.#rows; i < to; i++) numbers[at++] = data[i]!;
      this.#rows += to - from;
      return;
    }
    if (vector.kind === 'str' && vector.nullCount === 0) {
      this.#part().appendRange(this.#rows, vector, from, to);
      this.#rows += to - from;
      return;
    }
    for (let i = from; i < to; i++) this.appendRow(vector, i);
  }

  /** Appends the rows listed in `selection[from, to)`. */
  appendSelected(vector: Vector, selection: Uint32Array, from: number, to: number): void {
    if (vector.kind === 'f64' && this.#wide === undefined) {
      const numbers = this.#numbers;
      const data = vector.data;
      let at = this.#rows;
      for (let i = from; i < to; i++) numbers[at++] = data[selection[i]!]!;
      this.#rows = at;
      return;
    }
    for (let i = from; i < to; i++) this.appendRow(vector, selection[i]!);
  }

  appendRow(vector: Vector, row: number): void {
    switch (vector.kind) {
      case 'f64':
        this.appendNumber(vector.data[row]!);
        return;
      case 'i64':
        this.#widen()[this.#rows++] = vector.data[row]!;
        return;
      case 'str':
        this.#appendString(vector, row);
    }
  }

  /** Appends the string `bytes[from, to)`. */
  appendBytes(bytes: Uint8Array, from: number, to: number): void {
    this.#part().appendBytes(this.#rows++, bytes, from, to);
  }

  appendNumber(value: number): void {
    if (this.#wide === undefined) this.#numbers[this.#rows++] = value;
    else this.#wide[this.#rows++] = value === value ? BigInt(value) : this.#nullBits();
  }

  /** Appends a tag's value, or another single value, `count` times. */
  appendValue(value: TagValue, count: number): void {
    if (this.#isString) {
      const bytes = value instanceof Uint8Array ? value : undefined;
      this.#part().repeat(this.#rows, bytes, count);
      this.#rows += count;
    } else if (typeof value === 'bigint') {
      const wide = this.#widen();
      for (let i = 0; i < count; i++) wide[this.#rows++] = value;
    } else {
      const number = typeof value === 'number' ? value : NaN;
      if (count > 1 && this.#wide === undefined)
        this.#numbers.fill(number, this.#rows, (this.#rows += count));
      else for (let i = 0; i < count; i++) this.appendNumber(number);
    }
  }

  /** Returns the column, which shares the builder's memory until the next `reset`. */
  finish(): Vector {
    if (this.#isString) return this.#part().finish(this.#rows);
    if (this.#wide !== undefined) {
      return {
        kind: 'i64',
        data: this.#wide.subarray(0, this.#rows),
        unsigned: this.#unsigned,
        nullCount: -1,
      };
    }
    return { kind: 'f64', data: this.#numbers.subarray(0, this.#rows), nullCount: -1 };
  }

  /**
   * Empties the builder. With `fresh` it allocates new memory, so the last finished vector stays
   * valid.
   */
  reset(fresh = false): void {
    this.#rows = 0;
    this.#wide = undefined;
    if (fresh) {
      this.#numbers = new Float64Array(this.#numbers.length);
      this.#strings = undefined;
    } else this.#strings?.reset();
  }

  #part(): StringPart {
    return (this.#strings ??= new StringPart(this.#capacity));
  }

  #appendString(vector: StrVector, row: number): void {
    if (isNullString(vector, row)) this.#part().appendNull(this.#rows++);
    else this.appendBytes(vector.bytes, vector.offsets[row]!, vector.offsets[row + 1]!);
  }

  #nullBits(): bigint {
    return this.#unsigned ? -1n : MIN_I64;
  }

  /** Switches to 64-bit integers, converting the existing rows. */
  #widen(): BigInt64Array {
    if (this.#wide !== undefined) return this.#wide;
    const wide = new BigInt64Array(this.#capacity);
    for (let i = 0; i < this.#rows; i++) {
      const value = this.#numbers[i]!;
      wide[i] = value === value ? BigInt(value) : this.#nullBits();
    }
    this.#wide = wide;
    return wide;
  }
}

/** Offsets, bytes and null bits of a growing string column. */
class StringPart {
  readonly #offsets: Uint32Array;
  readonly #nulls: Uint8Array;
  #bytes: Uint8Array;
  #nullCount = 0;
  length = 0;

  constructor(capacity: number) {
    this.#bytes = new Uint8Array(Math.min(FIRST_BYTES, capacity * FIRST_BYTES_PER_ROW));
    this.#offsets = new Uint32Array(capacity + 1);
    this.#nulls = new Uint8Array((capacity + 7) >> 3);
  }

  appendNull(row: number): void {
    this.#nulls[row >> 3]! |= 1 << (row & 7);
    this.#nullCount++;
    this.#offsets[row + 1] = this.length;
  }

  appendBytes(row: number, source: Uint8Array, from: number, to: number): void {
    this.#makeRoom(to - from);
    const bytes = this.#bytes;
    if (to - from > SHORT_BYTES) bytes.set(source.subarray(from, to), this.length);
    else for (let i = from, at = this.length; i < to; i++) bytes[at++] = source[i]!;
    this.length += to - from;
    this.#offsets[row + 1] = this.length;
  }

  /** Appends the rows `[from, to)` of a vector without NULLs, in one copy. */
  appendRange(row: number, { bytes, offsets }: StrVector, from: number, to: number): void {
    if (from >= to) return;
    const shift = this.length - offsets[from]!;
    this.appendBytes(row, bytes, offsets[from]!, offsets[to]!);
    for (let i = 1; i <= to - from; i++) this.#offsets[row + i] = offsets[from + i]! + shift;
  }

  /** Appends one value `count` times, doubling the copied region at each step. */
  repeat(row: number, value: Uint8Array | undefined, count: number): void {
    if (value === undefined) {
      for (let i = 0; i < count; i++) this.appendNull(row + i);
      return;
    }
    const total = value.length * count;
    this.#makeRoom(total);
    const bytes = this.#bytes;
    const start = this.length;
    if (total > 0) bytes.set(value, start);
    for (let done = value.length; done < total; done *= 2)
      bytes.copyWithin(start + done, start, start + Math.min(done, total - done));
    const offsets = this.#offsets;
    for (let i = 1, end = start; i <= count; i++) offsets[row + i] = end += value.length;
    this.length = start + total;
  }

  #makeRoom(bytes: number): void {
    const end = this.length + bytes;
    if (end <= this.#bytes.length) return;
    const grown = new Uint8Array(Math.max(end, this.#bytes.length * 2));
    grown.set(this.#bytes.subarray(0, this.length));
    this.#bytes = grown;
  }

  finish(rows: number): StrVector {
    return {
      kind: 'str',
      offsets: this.#offsets.subarray(0, rows + 1),
      bytes: this.#bytes.subarray(0, this.length),
      nulls: this.#nullCount > 0 ? this.#nulls : undefined,
      nullCount: this.#nullCount,
    };
  }

  reset(): void {
    this.length = 0;
    this.#nullCount = 0;
    this.#nulls.fill(0);
  }
}
