import {
  ColumnForm,
  NULL_BIGINT,
  NULL_UBIGINT,
  SqlType,
  isExtreme,
  isStringType,
  isUnsignedType,
  isWideType,
  sqlTypes,
  storedNanoseconds,
  storedTicks,
  typeWidth,
  grown,
  type Column,
  type Precision,
  type TagValue,
} from '@tdnode/common';

const none = {
  u8: new Uint8Array(0),
  i8: new Int8Array(0),
  u16: new Uint16Array(0),
  i16: new Int16Array(0),
  u32: new Uint32Array(0),
  i32: new Int32Array(0),
  f32: new Float32Array(0),
  f64: new Float64Array(0),
  i64: new BigInt64Array(0),
};

/**
 * The values of one column of a row group during parsing, reused from statement to statement. It is
 * a growable array in the type's own width, as in the submit payload
 * (docs/internals/formats/submit.md).
 *
 * Each array type has its own field, so that every store in the row loop is monomorphic. 64-bit
 * integers are doubles (form 1) until one exceeds ±2⁵³; then the column switches to 64 bits (form
 * 0) and `isBig` is set. In the array of a narrower type, NULL and the type's extreme are the same
 * value, so the rows that have the extreme are flagged.
 */
export class ColumnBuffer {
  readonly column: Column;
  readonly type: SqlType;
  /** The maximum length: bytes for BINARY, characters for NCHAR. */
  readonly limit: number;
  /** The primary time column, whose NULL is 0. */
  readonly isTime: boolean;
  /** The primary time column of an 'ns' database, which holds stored times instead of ticks. */
  readonly isNanoseconds: boolean;
  u8 = none.u8;
  i8 = none.i8;
  u16 = none.u16;
  i16 = none.i16;
  /** The values of a UINT column, or the offsets of a string column. */
  u32 = none.u32;
  i32 = none.i32;
  f32 = none.f32;
  f64 = none.f64;
  i64 = none.i64;
  /**
   * Byte and word views of the active array (the offsets, for strings), for copies that ignore the
   * type.
   */
  bytes = none.u8;
  words = none.i32;
  /** The values are in `i64`. */
  isBig = false;
  /** Whether the statement names a NULL. */
  hasNull = false;
  /** The NULL bitmap of a string column. */
  nulls = none.u8;
  /** The concatenated bytes of a string column. */
  text = none.u8;
  /** Set by `finish` if a row has the extreme: all values, with NaN for NULL. */
  doubles: Float64Array | undefined;
  /** 1 for each row that has the extreme. It is empty if there is none, and may end early. */
  #extremes = none.u8;
  #capacity = 0;

  constructor(column: Column, isTime: boolean, precision: Precision = 'ms') {
    this.column = column;
    this.type = column.type;
    this.limit = column.bytes;
    this.isTime = isTime;
    this.isNanoseconds = isTime && precision === 'ns';
  }

  get form(): ColumnForm {
    return isWideType(this.type) && !this.isBig ? ColumnForm.WIDE_AS_DOUBLE : ColumnForm.NATIVE;
  }

  /** Discards all rows but keeps the memory. */
  reset(): void {
    if (this.isBig) this.#setActiveArray(this.f64);
    this.isBig = false;
    this.hasNull = false;
    this.#extremes = none.u8;
    this.doubles = undefined;
    if (isStringType(this.type)) this.nulls.fill(0);
  }

  /** Prepares the first `rows` values for a payload. */
  finish(rows: number): void {
    if (this.#extremes.length === 0) return;
    const numbers = numbersOf(this);
    const { nullNumber } = sqlTypes[this.type];
    const doubles = new Float64Array(rows);
    for (let row = 0; row < rows; row++) {
      const value = numbers[row]!;
      doubles[row] = value === nullNumber && this.#extremes[row] !== 1 ? NaN : value;
    }
    this.doubles = doubles;
  }

  get byteSize(): number {
    return this.#capacity * (typeWidth(this.type) + 8) + this.text.length;
  }

  /** Grows to at least `rows` rows, keeping the content. */
  reserve(rows: number): void {
    if (rows <= this.#capacity) return;
    this.#capacity = rows;
    const length = (rows + 8) & ~7; // whole words for any type, plus the end offset
    switch (this.type) {
      case SqlType.BOOL:
      case SqlType.UTINYINT:
        return this.#setActiveArray((this.u8 = grown(this.u8, new Uint8Array(length))));
      case SqlType.TINYINT:
        return this.#setActiveArray((this.i8 = grown(this.i8, new Int8Array(length))));
      case SqlType.SMALLINT:
        return this.#setActiveArray((this.i16 = grown(this.i16, new Int16Array(length))));
      case SqlType.USMALLINT:
        return this.#setActiveArray((this.u16 = grown(this.u16, new Uint16Array(length))));
      case SqlType.INT:
        return this.#setActiveArray((this.i32 = grown(this.i32, new Int32Array(length))));
      case SqlType.UINT:
        return this.#setActiveArray((this.u32 = grown(this.u32, new Uint32Array(length))));
      case SqlType.FLOAT:
        return this.#setActiveArray((this.f32 = grown(this.f32, new Float32Array(length))));
      case SqlType.BINARY:
      case SqlType.NCHAR:
      case SqlType.VARBINARY:
      case SqlType.JSON:
        this.nulls = grown(this.nulls, new Uint8Array(length >> 3));
        return this.#setActiveArray((this.u32 = grown(this.u32, new Uint32Array(length))));
      case SqlType.BIGINT:
      case SqlType.UBIGINT:
      case SqlType.TIMESTAMP:
      case SqlType.DOUBLE:
        this.#setActiveArray((this.f64 = grown(this.f64, new Float64Array(length))));
        if (this.isBig)
          this.#setActiveArray((this.i64 = grown(this.i64, new BigInt64Array(length))));
    }
  }

  #setActiveArray({ buffer }: { readonly buffer: ArrayBuffer }): void {
    this.bytes = new Uint8Array(buffer);
    this.words = new Int32Array(buffer);
  }

  /** Stores a value that was checked against the type. */
  set(row: number, value: TagValue): void {
    if (value === null) this.setNull(row);
    else if (typeof value === 'object') this.setText(row, value, 0, value.length);
    else if (typeof value === 'bigint' || this.isBig || this.isNanoseconds)
      this.#setWide(row, value);
    else if (isExtreme(this.type, value)) this.setExtreme(row);
    else this.#setNumber(row, value);
  }

  /** Stores the extreme of an integer type; see `isExtreme`. */
  setExtreme(row: number): void {
    if (row >= this.#extremes.length)
      this.#extremes = grown(this.#extremes, new Uint8Array(2 * row + 2));
    this.#extremes[row] = 1;
    this.#setNumber(row, sqlTypes[this.type].nullNumber);
  }

  #setNumber(row: number, value: number): void {
    switch (this.type) {
      case SqlType.BOOL:
      case SqlType.UTINYINT:
        this.u8[row] = value;
        return;
      case SqlType.TINYINT:
        this.i8[row] = value;
        return;
      case SqlType.SMALLINT:
        this.i16[row] = value;
        return;
      case SqlType.USMALLINT:
        this.u16[row] = value;
        return;
      case SqlType.INT:
        this.i32[row] = value;
        return;
      case SqlType.UINT:
        this.u32[row] = value;
        return;
      case SqlType.FLOAT:
        this.f32[row] = value;
        return;
      case SqlType.BIGINT:
      case SqlType.DOUBLE:
      case SqlType.BINARY:
      case SqlType.TIMESTAMP:
      case SqlType.NCHAR:
      case SqlType.UBIGINT:
      case SqlType.JSON:
      case SqlType.VARBINARY:
        this.f64[row] = value;
    }
  }

  /** Whether a value that was written is NULL. */
  isNull(row: number): boolean {
    if (isStringType(this.type)) return ((this.nulls[row >> 3]! >> (row & 7)) & 1) === 1;
    if (this.isBig) return this.i64[row] === this.#bigNull();
    if (this.#extremes[row] === 1) return false;
    const value = numbersOf(this)[row]!;
    return value === sqlTypes[this.type].nullNumber || value !== value;
  }

  setNull(row: number): void {
    this.hasNull = true;
    this.omit(row);
  }

  /** Stores the NULL of a row whose column list lacks this column. */
  omit(row: number): void {
    if (isStringType(this.type)) {
      this.u32[row + 1] = this.u32[row]!;
      this.nulls[row >> 3]! |= 1 << (row & 7);
    } else if (this.isBig) {
      this.i64[row] = this.#bigNull();
    } else {
      this.#setNumber(row, sqlTypes[this.type].nullNumber);
    }
  }

  /** Appends a string as the value of `row`. Rows must be set in order. */
  setText(row: number, bytes: Uint8Array, from: number, to: number): void {
    const start = this.u32[row]!;
    const end = start + to - from;
    if (end > this.text.length)
      this.text = grown(this.text, new Uint8Array(Math.max(256, end * 2)));
    const text = this.text;
    if (to - from > 64) text.set(bytes.subarray(from, to), start);
    else for (let i = from, at = start; i < to; i++, at++) text[at] = bytes[i]!;
    this.u32[row + 1] = end;
  }

  /** Stores a value of a 64-bit column, which may be beyond ±2⁵³. */
  #setWide(row: number, value: number | bigint): void {
    if (this.isTime && typeof value === 'number') {
      this.f64[row] = this.isNanoseconds ? storedTicks(value) : value;
      return;
    }
    const exact = BigInt(value);
    if (this.isTime) {
      this.f64[row] = this.isNanoseconds ? storedNanoseconds(exact) : Number(exact);
      return;
    }
    const isPlain = exact >= -MAX_PLAIN && exact <= MAX_PLAIN;
    if (!this.isBig && isPlain) {
      this.f64[row] = Number(exact);
      return;
    }
    if (!this.isBig) this.#widen(row);
    this.i64[row] = BigInt.asIntN(64, exact);
  }

  #widen(rows: number): void {
    if (this.i64.length < this.#capacity) this.i64 = new BigInt64Array(this.#capacity);
    this.#setActiveArray(this.i64);
    const missing = this.#bigNull();
    for (let i = 0; i < rows; i++) {
      const value = this.f64[i]!;
      this.i64[i] = value !== value ? missing : BigInt(value);
    }
    this.isBig = true;
  }

  #bigNull(): bigint {
    return isUnsignedType(this.type) ? BigInt.asIntN(64, NULL_UBIGINT) : NULL_BIGINT;
  }
}

/** The largest integer that is exact in a double and that no larger integer rounds to. */
const MAX_PLAIN = BigInt(Number.MAX_SAFE_INTEGER);

/** Arrays of plain numbers. */
type Numbers =
  | Uint8Array
  | Int8Array
  | Uint16Array
  | Int16Array
  | Uint32Array
  | Int32Array
  | Float32Array
  | Float64Array;

/** The array that holds the column's plain numbers. */
function numbersOf(column: ColumnBuffer): Numbers {
  const { f64, i32, f32, u8, i16, i8, u16, u32 } = column;
  if (f64.length > 0) return f64;
  if (i32.length > 0) return i32;
  if (f32.length > 0) return f32;
  if (u8.length > 0) return u8;
  if (i16.length > 0) return i16;
  if (i8.length > 0) return i8;
  return u16.length > 0 ? u16 : u32;
}
