/** Copies some values of a decoded column. */
import { f64Vector, isNullString, type StrVector, type Vector } from '@tdnode/common';
import type { ColumnScratch } from '../codec/column-scratch.ts';
import { nullBits } from '../cursor/vectors.ts';

/** The numbers of the rows in `[begin, end)` that are marked with 1, in `into`. */
export function markedRows(
  marks: Uint8Array,
  { begin, end }: { readonly begin: number; readonly end: number },
  into: Uint16Array,
): Uint16Array {
  let count = 0;
  for (let row = begin; row < end; row++) if (marks[row] === 1) into[count++] = row;
  return into.subarray(0, count);
}

/** The values of these rows, in `scratch`. A row that `nulled` marks with 1 gets NULL. */
export function pickValues(
  vector: Vector,
  rows: Uint16Array,
  nulled: Uint8Array | undefined,
  scratch: ColumnScratch,
): Vector {
  if (vector.kind === 'str') return pickStrings(vector, rows, nulled, scratch);
  if (vector.kind === 'f64') return f64Vector(pickDoubles(vector.data, rows, nulled, scratch));
  const data = scratch.i64(rows.length);
  const missing = nullBits(vector.unsigned);
  for (let at = 0; at < rows.length; at++)
    data[at] = nulled?.[rows[at]!] === 1 ? missing : vector.data[rows[at]!]!;
  return { ...vector, data, nullCount: -1 };
}

/** As `pickValues`, for times and other doubles. */
export function pickDoubles(
  values: Float64Array,
  rows: Uint16Array,
  nulled: Uint8Array | undefined,
  scratch: ColumnScratch,
): Float64Array {
  const data = scratch.f64(rows.length);
  for (let at = 0; at < rows.length; at++)
    data[at] = nulled?.[rows[at]!] === 1 ? NaN : values[rows[at]!]!;
  return data;
}

function pickStrings(
  vector: StrVector,
  rows: Uint16Array,
  nulled: Uint8Array | undefined,
  scratch: ColumnScratch,
): StrVector {
  const from = vector.offsets;
  const offsets = scratch.offsets(rows.length);
  const bytes = scratch.bytes(from[rows.at(-1)! + 1]! - from[rows[0]!]!);
  const nulls = scratch.nulls((rows.length + 7) >> 3).fill(0);
  let nullCount = 0;
  let end = 0;
  offsets[0] = 0;
  for (let at = 0; at < rows.length; at++) {
    const row = rows[at]!;
    if (nulled?.[row] === 1 || isNullString(vector, row)) {
      nulls[at >> 3]! |= 1 << (at & 7);
      nullCount++;
    } else {
      for (let byte = from[row]!; byte < from[row + 1]!; byte++) bytes[end++] = vector.bytes[byte]!;
    }
    offsets[at + 1] = end;
  }
  return { kind: 'str', offsets, bytes, nulls: nullCount > 0 ? nulls : undefined, nullCount };
}
