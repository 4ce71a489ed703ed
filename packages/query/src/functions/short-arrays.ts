/**
 * Allocates typed arrays. Short ones are cut from a shared buffer, as `Buffer.allocUnsafe` does,
 * because a buffer of its own costs a short query more than the work on it. They are zeroed and
 * never overlap, but their `buffer` must not be transferred or read as a whole. Long ones may come
 * from an `ArrayArena`.
 */
import { MIN_REUSED_BYTES, largeBuffer } from './array-arena.ts';

const SLAB_BYTES = 32 * 1024;
const SHORT_BYTES = 2048;

let slab = new ArrayBuffer(0);
let used = SLAB_BYTES;

/** Returns the offset of the bytes in `slab`, which it may replace. */
function reserve(bytes: number): number {
  if (used + bytes > SLAB_BYTES) {
    slab = new ArrayBuffer(SLAB_BYTES);
    used = 0;
  }
  const at = used;
  used += (bytes + 7) & ~7;
  return at;
}

/** The initial state of an array that grows by replacement. */
export const NO_DOUBLES: Float64Array = new Float64Array(0);
/** Like `NO_DOUBLES`, for integers. */
export const NO_INTS: Int32Array = new Int32Array(0);

/** An array of zeros. */
export function newDoubles(length: number): Float64Array {
  if (length * 8 >= MIN_REUSED_BYTES) return new Float64Array(largeBuffer(length * 8));
  if (length === 0 || length * 8 > SHORT_BYTES) return new Float64Array(length);
  const at = reserve(length * 8);
  return new Float64Array(slab, at, length);
}

/** Like `newDoubles`, for integers. */
export function newInts(length: number): Int32Array {
  if (length * 4 >= MIN_REUSED_BYTES) return new Int32Array(largeBuffer(length * 4));
  if (length === 0 || length * 4 > SHORT_BYTES) return new Int32Array(length);
  const at = reserve(length * 4);
  return new Int32Array(slab, at, length);
}

/** An array of zeros with a buffer of its own. */
export function newBytes(length: number): Uint8Array {
  return length < MIN_REUSED_BYTES ? new Uint8Array(length) : new Uint8Array(largeBuffer(length));
}

/**
 * For arrays that a module keeps from call to call: the array if it is long enough, and otherwise a
 * new one of zeros, which no `ArrayArena` takes over.
 */
export function scratchInts(array: Int32Array, length: number): Int32Array {
  return length <= array.length ? array : new Int32Array(Math.max(length, 2 * array.length));
}

/** Like `scratchInts`, for doubles. */
export function scratchDoubles(array: Float64Array, length: number): Float64Array {
  return length <= array.length ? array : new Float64Array(Math.max(length, 2 * array.length));
}
