/** Grows typed arrays. The copy is at least twice as long, and zero-filled at the end. */
import { grown } from '@tdnode/common';

const nextLength = (length: number, needed: number): number => Math.max(needed, length * 2);

/** Returns a longer copy with at least `needed` entries. */
export function grownInt32(
  array: Int32Array<ArrayBuffer>,
  needed: number,
): Int32Array<ArrayBuffer> {
  return grown(array, new Int32Array(nextLength(array.length, needed)));
}

/** Returns a longer copy with at least `needed` entries. */
export function grownUint32(
  array: Uint32Array<ArrayBuffer>,
  needed: number,
): Uint32Array<ArrayBuffer> {
  return grown(array, new Uint32Array(nextLength(array.length, needed)));
}

/** Returns a longer copy with at least `needed` entries. */
export function grownFloat64(
  array: Float64Array<ArrayBuffer>,
  needed: number,
): Float64Array<ArrayBuffer> {
  return grown(array, new Float64Array(nextLength(array.length, needed)));
}
