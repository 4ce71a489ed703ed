/** Turns the dictionary and the codes of a string column into a plain vector. */
import { assert, type CodedColumn, type StrVector } from '@tdnode/common';
import { copyStrings } from '@tdnode/kernels';
import type { ColumnScratch } from './column-scratch.ts';
import { bitmapBytes } from './nulls.ts';

/**
 * Expands all rows, so that a vector stays valid if its column is decoded again. The result is backed
 * by `scratch`, and leaves a coded column in the same scratch intact.
 */
export function expandStrings(coded: CodedColumn, rows: number, scratch: ColumnScratch): StrVector {
  const { values, codes } = coded;
  assert(values.kind === 'str', 'the dictionary has strings');
  const offsets = scratch.offsets(rows);
  const starts = scratch.i32(rows);
  placeRows(values.offsets, codes, rows, starts, offsets);
  const bytes = scratch.bytes(offsets[rows]!);
  copyStrings(starts, values.bytes, { count: rows, offsets, bytes });
  return { kind: 'str', offsets, bytes, ...expandNulls(coded, rows, scratch) };
}

/** Finds where each row's string lies in the dictionary, and where it goes. */
function placeRows(
  valueOffsets: Uint32Array,
  codes: Int32Array,
  rows: number,
  starts: Int32Array,
  offsets: Uint32Array,
): void {
  offsets[0] = 0;
  for (let row = 0, end = 0; row < rows; row++) {
    const code = codes[row]!;
    const start = valueOffsets[code]! | 0;
    starts[row] = start;
    end += (valueOffsets[code + 1]! | 0) - start;
    offsets[row + 1] = end;
  }
}

/** The NULLs of the rows. If a stored dictionary has NULL, that is its last value. */
export function expandNulls(
  { values, size, codes }: CodedColumn,
  rows: number,
  scratch: ColumnScratch,
): Pick<StrVector, 'nulls' | 'nullCount'> {
  if (values.nullCount === 0) return { nulls: undefined, nullCount: 0 };
  const nulls = scratch.nulls(bitmapBytes(rows));
  const nullCode = size - 1;
  let nullCount = 0;
  for (let row = 0, bits = 0; row < rows; row++) {
    const isNull = +(codes[row] === nullCode);
    nullCount += isNull;
    bits = ((row & 7) === 0 ? 0 : bits) | (isNull << (row & 7));
    nulls[row >> 3] = bits;
  }
  return { nulls, nullCount };
}
