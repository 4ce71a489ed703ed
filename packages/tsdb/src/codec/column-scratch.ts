import { CHUNK_VALUES, borrowVector, returnVector } from '@tdnode/kernels';

/**
 * The usual minimum length of an array, so that blocks of common sizes need only one allocation.
 */
const USUAL_CAPACITY = 4096;
/** V8 keeps an array of up to this many doubles on its heap, which is far cheaper than a buffer. */
const SMALL_CAPACITY = 8;

/**
 * Reusable memory for one decoded column. A vector is valid until the next decode into the same
 * scratch, so a cursor keeps one scratch per column.
 */
export class ColumnScratch {
  #f64: Float64Array = new Float64Array(0);
  #i64 = new BigInt64Array(0);
  #offsets = new Uint32Array(0);
  #bytes = new Uint8Array(0);
  #nulls = new Uint8Array(0);
  #i32 = new Int32Array(0);
  #i32High = new Int32Array(0);
  #codes = new Int32Array(0);
  #valueOffsets = new Uint32Array(0);
  #valueBytes = new Uint8Array(0);
  /** Doubles in the kernels' memory, which they read and write without a copy. */
  #borrowed: Float64Array | undefined;
  #usedBytes = 0;
  #usedValueBytes = 0;
  #leastCapacity = USUAL_CAPACITY;
  readonly #onGrowth: ((bytes: number) => void) | undefined;
  readonly #mayBorrow: boolean;

  /** With `mayBorrow`, the owner must `close` the scratch. */
  constructor(onGrowth?: (bytes: number) => void, mayBorrow = false) {
    this.#onGrowth = onGrowth;
    this.#mayBorrow = mayBorrow;
  }

  /** A scratch for the blocks of a reader that has only `rows` rows in all. */
  static forRows(rows: number): ColumnScratch {
    const scratch = new ColumnScratch();
    if (rows < USUAL_CAPACITY) scratch.#leastCapacity = SMALL_CAPACITY;
    return scratch;
  }

  /** At least `rows` doubles. */
  f64(rows: number): Float64Array {
    this.#use(rows * 8);
    if (this.#f64.length >= rows) return this.#f64;
    const borrowed = this.#mayBorrow && rows <= CHUNK_VALUES ? borrowVector() : undefined;
    this.#borrowed ??= borrowed;
    return (this.#f64 = borrowed ?? new Float64Array(this.#rounded(rows)));
  }

  /** At least `rows` 64-bit integers. */
  i64(rows: number): BigInt64Array {
    this.#use(rows * 8);
    if (this.#i64.length < rows) this.#i64 = new BigInt64Array(this.#rounded(rows));
    return this.#i64;
  }

  /** Working memory of the decoders. */
  i32(rows: number): Int32Array<ArrayBuffer> {
    if (this.#i32.length < rows) this.#i32 = new Int32Array(this.#rounded(rows));
    return this.#i32;
  }

  /** A second working array, for the high 32 bits of values. */
  i32High(rows: number): Int32Array<ArrayBuffer> {
    if (this.#i32High.length < rows) this.#i32High = new Int32Array(this.#rounded(rows));
    return this.#i32High;
  }

  /**
   * At least `rows` dictionary codes. Decoding the same column to plain values leaves them intact.
   */
  codes(rows: number): Int32Array {
    if (this.#codes.length < rows) this.#codes = new Int32Array(this.#rounded(rows));
    return this.#codes;
  }

  /**
   * At least `count` + 1 offsets of a dictionary's values. Like `codes`, they survive a plain
   * decode.
   */
  valueOffsets(count: number): Uint32Array {
    if (this.#valueOffsets.length <= count)
      this.#valueOffsets = new Uint32Array(this.#rounded(count + 1));
    return this.#valueOffsets;
  }

  /** At least `size` bytes for those values. */
  valueBytes(size: number): Uint8Array {
    if (size > this.#usedValueBytes) {
      this.#onGrowth?.(size - this.#usedValueBytes);
      this.#usedValueBytes = size;
    }
    if (this.#valueBytes.length < size) this.#valueBytes = new Uint8Array(this.#rounded(size));
    return this.#valueBytes;
  }

  /** At least `rows` + 1 offsets. */
  offsets(rows: number): Uint32Array {
    if (this.#offsets.length <= rows) this.#offsets = new Uint32Array(this.#rounded(rows + 1));
    return this.#offsets;
  }

  /** At least `size` bytes. */
  bytes(size: number): Uint8Array {
    this.#use(size);
    if (this.#bytes.length < size) this.#bytes = new Uint8Array(this.#rounded(size));
    return this.#bytes;
  }

  /** At least `size` bytes for a null bitmap. */
  nulls(size: number): Uint8Array {
    if (this.#nulls.length < size) this.#nulls = new Uint8Array(this.#rounded(size));
    return this.#nulls;
  }

  /** Gives back the borrowed memory. The scratch must not be used afterwards. */
  close(): void {
    if (this.#borrowed !== undefined) returnVector(this.#borrowed);
    this.#borrowed = undefined;
  }

  /** Reports the largest use, not the capacity, because untouched pages are not resident. */
  #use(bytes: number): void {
    if (bytes <= this.#usedBytes) return;
    this.#onGrowth?.(bytes - this.#usedBytes);
    this.#usedBytes = bytes;
  }

  /** Rounds up by doubling. */
  #rounded(size: number): number {
    let capacity = this.#leastCapacity;
    while (capacity < size) capacity *= 2;
    return capacity;
  }
}
