import { MAX_BATCH_ROWS, type StrVector } from '@tdnode/common';

/** The offsets of a whole batch, by width. Nothing writes to the offsets of a vector. */
const sharedOffsets = new Map<number, Uint32Array>();

/** A view of an array as `rows` strings of `width` bytes each. */
export function fixedWidthStrings(array: ArrayBufferView, width: number, rows: number): StrVector {
  const bytes = new Uint8Array(array.buffer, array.byteOffset, width * rows);
  return { kind: 'str', offsets: offsetsOf(width, rows), bytes, nulls: undefined, nullCount: 0 };
}

function offsetsOf(width: number, rows: number): Uint32Array {
  if (rows > MAX_BATCH_ROWS) return newOffsets(width, rows);
  if (!sharedOffsets.has(width)) sharedOffsets.set(width, newOffsets(width, MAX_BATCH_ROWS));
  return sharedOffsets.get(width)!.subarray(0, rows + 1);
}

function newOffsets(width: number, rows: number): Uint32Array {
  const offsets = new Uint32Array(rows + 1);
  for (let row = 0; row <= rows; row++) offsets[row] = row * width;
  return offsets;
}
