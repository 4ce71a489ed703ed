/**
 * Column vectors, the representation of values inside a query. There are only three kinds, so that
 * loops over them stay monomorphic:
 * - `f64`: numeric values that a double represents exactly (BOOL as 0 or 1, integers within ±2⁵³,
 *   FLOAT, DOUBLE, TIMESTAMP). NULL is NaN.
 * - `i64`: 64-bit integer columns with some value outside ±2⁵³. NULL is the type's reserved value
 *   (`NULL_BIGINT`, or `NULL_UBIGINT` if the bits are unsigned).
 * - `str`: NCHAR and JSON as UTF-8, BINARY and VARBINARY as arbitrary bytes. A NULL has its bit set
 *   in `nulls`.
 *
 * Invariants: arrays have at least as many elements as the batch has rows, and any further elements
 * have arbitrary contents. `nullCount` is exact, or -1 if not counted. A vector returned by a scan
 * belongs to the scan and is valid until the scan produces its next batch.
 *
 * Storage instead keeps each type in its own width, with a reserved value for NULL, and decoders
 * convert that to vectors (docs/internals/decisions/0002-three-vectors.md).
 */
export interface F64Vector {
  readonly kind: 'f64';
  readonly data: Float64Array;
  readonly nullCount: number;
}

/** 64-bit integers, of which at least one is outside ±2⁵³. */
export interface I64Vector {
  readonly kind: 'i64';
  readonly data: BigInt64Array;
  /** Whether the bits are to be read as unsigned (UBIGINT). */
  readonly unsigned: boolean;
  readonly nullCount: number;
}

/** Strings, concatenated in one byte array. */
export interface StrVector {
  readonly kind: 'str';
  /** rows + 1 offsets into `bytes`; row i is `[offsets[i], offsets[i+1])`. */
  readonly offsets: Uint32Array;
  readonly bytes: Uint8Array;
  /** Row i is NULL if `nulls[i >> 3] & (1 << (i & 7))` is set. Undefined if no row is NULL. */
  readonly nulls: Uint8Array | undefined;
  readonly nullCount: number;
}

/** A column in one of its three forms. */
export type Vector = F64Vector | I64Vector | StrVector;

/** A column with few distinct values, as a dictionary: row i is row `codes[i]` of `values`. */
export interface CodedColumn {
  readonly kind: 'coded';
  /**
   * NULL is a value like the others. Some values may be equal, or belong to no row. Two columns
   * share this object only if their values are the same, so a result for it may be reused.
   */
  readonly values: Vector;
  /** The rows of `values`. */
  readonly size: number;
  readonly codes: Int32Array;
}

/** A batch of rows as columns, at most 4096 rows. */
export interface Batch {
  readonly rows: number;
  readonly columns: readonly Vector[];
  /**
   * The buffer that the columns are views of, if the batch owns it. The last code to use the batch
   * may free the buffer.
   */
  readonly memory?: Uint8Array;
}

/** The row limit of a batch. A column of doubles then takes 32 KiB and fits the L1 cache. */
export const MAX_BATCH_ROWS = 4096;

/** The target size of a batch. */
export const BATCH_BYTES = 1024 * 1024;

/**
 * Returns the row limit for a batch with `columns` columns and `textBytes` of strings per row. Wide
 * batches have fewer rows, which bounds the work and memory per batch.
 */
export function batchRows(columns: number, textBytes = 0): number {
  const rowBytes = columns * 8 + textBytes;
  return Math.min(MAX_BATCH_ROWS, Math.max(1, Math.floor(BATCH_BYTES / rowBytes)));
}

/** The approximate size of a batch. */
export function batchBytes({ rows, columns }: Batch): number {
  let bytes = 0;
  for (const vector of columns)
    bytes += rows * 8 + (vector.kind === 'str' ? vector.offsets[rows]! - vector.offsets[0]! : 0);
  return bytes;
}

/** Wraps `data` without copying it. A `nullCount` of -1 means not counted. */
export function f64Vector(data: Float64Array, nullCount = -1): F64Vector {
  return { kind: 'f64', data, nullCount };
}

/** Whether row `i` of a string vector is NULL. */
export function isNullString(vector: StrVector, i: number): boolean {
  return vector.nulls !== undefined && (vector.nulls[i >> 3]! & (1 << (i & 7))) !== 0;
}

/** One value of a vector as a JavaScript value, for tests and cold paths only: null, number, bigint or bytes. */
export function vectorValue(vector: Vector, i: number): null | number | bigint | Uint8Array {
  switch (vector.kind) {
    case 'f64': {
      const value = vector.data[i]!;
      return value !== value ? null : value;
    }
    case 'i64': {
      const value = vector.data[i]!;
      if (vector.unsigned) return value === -1n ? null : BigInt.asUintN(64, value);
      return value === -(2n ** 63n) ? null : value;
    }
    case 'str':
      return isNullString(vector, i)
        ? null
        : vector.bytes.subarray(vector.offsets[i], vector.offsets[i + 1]);
  }
}
