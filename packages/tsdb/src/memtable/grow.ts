/** Grows typed arrays. The copy is at least twice as long, and zero-filled at the end. */

const nextLength = (length: number, needed: number): number => Math.max(needed, length * 2);

/** Returns a longer copy with at least `needed` entries. */
export function grownInt32(
  array: Int32Array<ArrayBuffer>,
  needed: number,
): Int32Array<ArrayBuffer> {
  const grown = new Int32Array(nextLength(array.length, needed));
  grown.set(array);
  return grown;
}

/** Returns a longer copy with at least `needed` entries. */
export function grownUint32(
  array: Uint32Array<ArrayBuffer>,
  needed: number,
): Uint32Array<ArrayBuffer> {
  const grown = new Uint32Array(nextLength(array.length, needed));
  grown.set(array);
  return grown;
}

/** Returns a longer copy with at least `needed` entries. */
export function grownUint8(
  array: Uint8Array<ArrayBuffer>,
  needed: number,
): Uint8Array<ArrayBuffer> {
  const grown = new Uint8Array(nextLength(array.length, needed));
  grown.set(array);
  return grown;
}

/** Returns a longer copy with at least `needed` entries. */
export function grownFloat64(
  array: Float64Array<ArrayBuffer>,
  needed: number,
): Float64Array<ArrayBuffer> {
  const grown = new Float64Array(nextLength(array.length, needed));
  grown.set(array);
  return grown;
}
