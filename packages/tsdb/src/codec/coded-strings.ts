/** Turns the dictionary and the codes of a string column into a plain vector. */
import { assert, type CodedColumn, type StrVector } from '@tdnode/common';
import { copyStrings } from '@tdnode/kernels';
import type { ColumnScratch } from './column-scratch.ts';
import { bitmapBytes } from './nulls.ts';

/**
 * The strings of rows `[from, to)` of a column with `rows` rows; the other rows are empty. The result
 * is backed by `scratch`, and leaves a coded column in the same scratch intact.
 */
export function expandStrings(
  { values, size, codes }: CodedColumn,
  { rows, from, to }: { readonly rows: number; readonly from: number; readonly to: number },
  scratch: ColumnScratch,
): StrVector {
  assert(values.kind === 'str', 'the dictionary has strings');
  const valueOffsets = values.offsets;
  const offsets = scratch.offsets(rows).fill(0, 0, from + 1);
  const starts = scratch.i32(to - from);
  let end = 0;
  for (let row = from; row < to; row++) {
    const code = codes[row]!;
    const start = valueOffsets[code]! | 0;
    starts[row - from] = start;
    end += (valueOffsets[code + 1]! | 0) - start;
    offsets[row + 1] = end;
  }
  offsets.fill(end, to + 1, rows + 1);
  const bytes = scratch.bytes(end);
  copyStrings(starts, values.bytes, { count: to - from, offsets: offsets.subarray(from), bytes });
  if (values.nullCount === 0)
    return { kind: 'str', offsets, bytes, nulls: undefined, nullCount: 0 };
  const nulls = scratch.nulls(bitmapBytes(rows)).fill(0, 0, bitmapBytes(rows));
  const nullCode = size - 1;
  let nullCount = 0;
  for (let row = 0; row < rows; row++) {
    const isNull = +(codes[row] === nullCode);
    nulls[row >> 3]! |= isNull << (row & 7);
    nullCount += isNull;
  }
  return { kind: 'str', offsets, bytes, nulls, nullCount };
}
