/**
 * Loops from native arrays to doubles with NaN for NULL, one per width so that each stays monomorphic.
 * All read `count` values from index `at` of `source`, write from index `to` of `target`, and return the
 * index after the last one written.
 */
import { nullBits } from '../cursor/vectors.ts';

/** Above this many values, a native copy pays for the view that it needs. */
const BULK_ROWS = 64;

/** Widens TINYINT values. */
export function widenInt8(
  source: Int8Array,
  at: number,
  count: number,
  target: Float64Array,
  to: number,
): number {
  for (let i = 0; i < count; i++) {
    const value = source[at + i]!;
    target[to + i] = value === -128 ? NaN : value;
  }
  return to + count;
}

/** Widens BOOL (NULL is 2) and TINYINT UNSIGNED (NULL is 255) values. */
export function widenUint8(
  source: Uint8Array,
  at: number,
  count: number,
  target: Float64Array,
  to: number,
  nullValue: number,
): number {
  for (let i = 0; i < count; i++) {
    const value = source[at + i]!;
    target[to + i] = value === nullValue ? NaN : value;
  }
  return to + count;
}

/** Widens SMALLINT values. */
export function widenInt16(
  source: Int16Array,
  at: number,
  count: number,
  target: Float64Array,
  to: number,
): number {
  for (let i = 0; i < count; i++) {
    const value = source[at + i]!;
    target[to + i] = value === -32768 ? NaN : value;
  }
  return to + count;
}

/** Widens SMALLINT UNSIGNED values. */
export function widenUint16(
  source: Uint16Array,
  at: number,
  count: number,
  target: Float64Array,
  to: number,
): number {
  for (let i = 0; i < count; i++) {
    const value = source[at + i]!;
    target[to + i] = value === 65535 ? NaN : value;
  }
  return to + count;
}

/** Widens INT values. */
export function widenInt32(
  source: Int32Array,
  at: number,
  count: number,
  target: Float64Array,
  to: number,
): number {
  for (let i = 0; i < count; i++) {
    const value = source[at + i]!;
    target[to + i] = value === -2147483648 ? NaN : value;
  }
  return to + count;
}

/** Widens INT UNSIGNED values. */
export function widenUint32(
  source: Uint32Array,
  at: number,
  count: number,
  target: Float64Array,
  to: number,
): number {
  for (let i = 0; i < count; i++) {
    const value = source[at + i]!;
    target[to + i] = value === 4294967295 ? NaN : value;
  }
  return to + count;
}

/** Converts the 64-bit integers of a column that has become DOUBLE. */
export function widenInt64(
  source: BigInt64Array,
  at: number,
  count: number,
  target: Float64Array,
  to: number,
  unsigned: boolean,
): number {
  const missing = nullBits(unsigned);
  for (let i = 0; i < count; i++) {
    const bits = source[at + i]!;
    target[to + i] = bits === missing ? NaN : Number(unsigned ? BigInt.asUintN(64, bits) : bits);
  }
  return to + count;
}

/** Widens FLOAT values, whose NULL is already NaN. */
export function widenFloat32(
  source: Float32Array,
  at: number,
  count: number,
  target: Float64Array,
  to: number,
): number {
  if (count > BULK_ROWS) target.set(source.subarray(at, at + count), to);
  else for (let i = 0; i < count; i++) target[to + i] = source[at + i]!;
  return to + count;
}

/** Copies values that are stored as doubles, whose NULL is already NaN. */
export function copyFloat64(
  source: Float64Array,
  at: number,
  count: number,
  target: Float64Array,
  to: number,
): number {
  if (count > BULK_ROWS) target.set(source.subarray(at, at + count), to);
  else for (let i = 0; i < count; i++) target[to + i] = source[at + i]!;
  return to + count;
}
