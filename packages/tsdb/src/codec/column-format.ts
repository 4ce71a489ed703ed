/**
 * The 8-byte header of an encoded column, and the encoding numbers
 * (docs/internals/formats/segment.md).
 *
 *   0  u8   encoding
 *   1  u8   flags
 *   2  u8   decimal places (SCALED*), or the unit as a power of ten (TICKS)
 *   3  u8   0
 *   4  u32  count: exceptions (SCALED*), distinct values (DICTIONARY, SORTED), bytes (STRINGS),
 *           else 0
 *   8  null bitmap if `FLAG_NULLS` is set (1 bit per row, set for NULL; padded to 8), then the body
 *
 * With `FLAG_DEFLATED`, the bytes from offset 8 on are replaced by a u32 inflated size, a u32
 * deflated size and their raw deflate stream.
 */
export const Encoding = {
  /** No body: every row is NULL. */
  ALL_NULL: 0,
  /**
   * f64 first value, f64 step: value i is first + i·step. Constants have step 0. Readers copy value 0,
   * because releases up to 0.4.0 also stored columns where the formula gives 0·∞, or 0 for -0.
   */
  LINEAR: 1,
  /** Values at their native width. */
  PLAIN: 2,
  /** Bit-packed integers whose range is below 2³² (`packed-integers.ts`). */
  PACKED: 3,
  /** Bit-packed integers whose range is 2³² or more (`wide-integers.ts`). */
  WIDE: 4,
  /**
   * Decimals times 10^places as PACKED integers, then the exceptions: values that do not survive
   * this scaling (`decimals.ts`).
   */
  SCALED: 5,
  /** Like SCALED, with WIDE integers. */
  SCALED_WIDE: 6,
  /** Each 32-bit word XORed with that of the previous value (`xor.ts`). */
  XOR: 7,
  STRINGS: 8,
  DICTIONARY: 9,
  /**
   * For a block of several tables: each table's first value, then the deltas within the tables
   * (`run-deltas.ts`).
   */
  RUNS: 10,
  /** Like RUNS, for decimals times 10^places, then exceptions. */
  SCALED_RUNS: 11,
  /** Stored nanosecond times as whole units from the earliest (`ticks.ts`). Since segment format 3. */
  TICKS: 12,
  /** A sorted dictionary of strings (`sorted-strings.ts`). It replaces DICTIONARY in segment format 4. */
  SORTED: 13,
} as const;
/** The number of an encoding. */
export type Encoding = (typeof Encoding)[keyof typeof Encoding];

/** A null bitmap precedes the body. */
export const FLAG_NULLS = 1;
/** Everything after the header is deflated. */
export const FLAG_DEFLATED = 2;
/** The values are 64-bit integers, some of them beyond ±2⁵³ (PLAIN and XOR only). */
export const FLAG_INT64 = 4;
/** Some rows are NULL, and have the code after the dictionary's last value (SORTED only). */
export const FLAG_NULL_CODE = 8;

/** The size of a column header in bytes. */
export const COLUMN_HEADER = 8;

/** Thrown for an encoding that is unknown or invalid for the column, or whose parts contradict each other. */
export class UnknownEncoding extends Error {
  override readonly name = 'UnknownEncoding';
}
