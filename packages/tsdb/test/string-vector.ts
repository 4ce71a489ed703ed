/** Converts between string vectors and JavaScript strings in which each character is one byte. */
import { vectorValue, type StrVector, type Vector } from '@tdnode/common';

/** Null is NULL. */
export function stringVector(values: readonly (string | null)[]): StrVector {
  const offsets = new Uint32Array(values.length + 1);
  const nulls = new Uint8Array((values.length + 7) >> 3);
  for (const [row, value] of values.entries()) {
    offsets[row + 1] = offsets[row]! + (value?.length ?? 0);
    if (value === null) nulls[row >> 3]! |= 1 << (row & 7);
  }
  const bytes = new Uint8Array(Buffer.from(values.join(''), 'latin1'));
  return { kind: 'str', offsets, bytes, nulls, nullCount: -1 };
}

/** The first `rows` values of any vector, with strings copied. */
export function valuesOf(vector: Vector, rows: number): (string | number | bigint | null)[] {
  return Array.from({ length: rows }, (_, row) => {
    const value = vectorValue(vector, row);
    return value instanceof Uint8Array ? Buffer.from(value).toString('latin1') : value;
  });
}
