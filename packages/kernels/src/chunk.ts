/** The most values that a kernel takes at a time. As doubles they fit the L1 cache. */
export const CHUNK_VALUES = 4096;

/** The values that share one bit width. Part of the segment format. */
export const MINI_BLOCK = 128;

/** How an unsigned integer x becomes a double: `(origin + x) / by`, or as a FLOAT `(origin + x) * by`. */
export interface Scaling {
  readonly origin: number;
  readonly by: number;
  readonly isFloat: boolean;
}

/**
 * Up to `CHUNK_VALUES` unsigned 32-bit integers, and the steps that decode them. A thread has one
 * chunk, so its user must not pause between the steps. A `count` is at least 1.
 */
export interface Chunk {
  readonly integers: Int32Array;
  /** The bit width of each mini-block, from 0 to 32. The caller of `unpack` fills it. */
  readonly widths: Uint8Array;
  /** Fills `integers` from mini-blocks in which value i has bits `[i·width, (i+1)·width)`. */
  unpack(words: Int32Array, count: number): void;
  /**
   * Replaces deltas with their running sum from `start`, modulo 2³², and returns the last sum. A
   * zigzag delta has its sign in the lowest bit.
   */
  addUp(count: number, start: number, isZigzag: boolean): number;
  /** Writes integer i to `out[at + i]`, for `[from, to)`. It may also overwrite `out[at + to]`. */
  toDoubles(from: number, to: number, scaling: Scaling, out: Float64Array, at: number): void;
  /**
   * Sets bit `i & 31` of `bits[at + (i >> 5)]` if integer i lies in `[least, least + span]`. The
   * other bits of those words are cleared.
   */
  testRange(count: number, least: number, span: number, bits: Int32Array, at: number): void;
  /** The sum of integers `[from, to)`. */
  sum(from: number, to: number): number;
}
