/**
 * Converts vectors to the buffers of Arrow's columnar format: validity bitmap, offsets and values.
 */
import {
  SqlType,
  isNullString,
  nativeValues,
  type F64Vector,
  type I64Vector,
  type StrVector,
  type Vector,
} from '@tdnode/common';

/** One column of one batch. */
export interface ColumnBytes {
  readonly nullCount: number;
  /**
   * The validity bitmap comes first: one bit per row, least significant first, set if the value is
   * not NULL.
   */
  readonly buffers: readonly Uint8Array[];
}

/** Returns the Arrow buffers for a column of `type`. */
export function columnBytes(vector: Vector, rows: number, type: SqlType): ColumnBytes {
  if (vector.kind === 'str') return stringColumnBytes(vector, rows);
  const isMissing = vector.kind === 'f64' ? missingNumber(vector) : missingInteger(vector);
  const bits = new Uint8Array((rows + 7) >> 3);
  let nullCount = 0;
  for (let row = 0; row < rows; row++)
    if (isMissing(row)) nullCount++;
    else bits[row >> 3]! |= 1 << (row & 7);
  const values =
    vector.kind === 'f64' ? numbers(vector, rows, type) : vector.data.subarray(0, rows);
  return { nullCount, buffers: [bits, bytesOf(values)] };
}

function missingNumber({ data }: F64Vector): (row: number) => boolean {
  return (row) => Number.isNaN(data[row]);
}

function missingInteger({ data, unsigned }: I64Vector): (row: number) => boolean {
  const missing = unsigned ? -1n : -(2n ** 63n);
  return (row) => data[row] === missing;
}

/** Converts doubles to the type's native representation. Values in NULL slots are arbitrary. */
function numbers({ data }: F64Vector, rows: number, type: SqlType): ArrayBufferView {
  const given = data.subarray(0, rows);
  switch (type) {
    case SqlType.DOUBLE:
      return given;
    case SqlType.BOOL:
      return bitsOf(given);
    case SqlType.TIMESTAMP:
    case SqlType.BIGINT:
    case SqlType.UBIGINT:
      return toInt64Words(given);
    case SqlType.TINYINT:
    case SqlType.SMALLINT:
    case SqlType.INT:
    case SqlType.UTINYINT:
    case SqlType.USMALLINT:
    case SqlType.UINT:
    case SqlType.FLOAT:
    case SqlType.BINARY:
    case SqlType.NCHAR:
    case SqlType.VARBINARY:
    case SqlType.JSON:
      return nativeValues(type, given);
  }
}

function bitsOf(values: Float64Array): Uint8Array {
  const bits = new Uint8Array((values.length + 7) >> 3);
  for (let row = 0; row < values.length; row++)
    if (values[row] === 1) bits[row >> 3]! |= 1 << (row & 7);
  return bits;
}

/** Converts integers within ±2⁵³ to pairs of 32-bit words, avoiding a BigInt per value. */
function toInt64Words(values: Float64Array): Uint32Array {
  const words = new Uint32Array(values.length * 2);
  for (let row = 0; row < values.length; row++) {
    const value = values[row]!;
    if (Number.isNaN(value)) continue;
    const high = Math.floor(value / 2 ** 32);
    words[row * 2] = value - high * 2 ** 32;
    words[row * 2 + 1] = high;
  }
  return words;
}

function stringColumnBytes(vector: StrVector, rows: number): ColumnBytes {
  const first = vector.offsets[0]!;
  const last = vector.offsets[rows]!;
  const bytes = vector.bytes.subarray(first, last);
  const offsets = Int32Array.from(vector.offsets.subarray(0, rows + 1), (offset) => offset - first);
  const bits = new Uint8Array((rows + 7) >> 3);
  let nullCount = 0;
  for (let row = 0; row < rows; row++)
    if (isNullString(vector, row)) nullCount++;
    else bits[row >> 3]! |= 1 << (row & 7);
  return { nullCount, buffers: [bits, bytesOf(offsets), bytes] };
}

function bytesOf({ buffer, byteOffset, byteLength }: ArrayBufferView): Uint8Array {
  return new Uint8Array(buffer, byteOffset, byteLength);
}
