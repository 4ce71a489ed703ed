/** Cells as the vectors of a typed write. Pure. */
import {
  NULL_BIGINT,
  NULL_UBIGINT,
  f64Vector,
  isStringType,
  isUnsignedType,
  isWideType,
  type SqlType,
  type StrVector,
  type Vector,
} from '@tdnode/common';
import type { Cell, Cells } from '@tdnode/parquet';

/** Rows `[from, to)` of a column of that type. */
export function vectorOf(cells: Cells, type: SqlType, from: number, to: number): Vector {
  const unsigned = isUnsignedType(type);
  if (cells instanceof BigInt64Array)
    return { kind: 'i64', data: cells.subarray(from, to), unsigned, nullCount: 0 };
  if (cells instanceof Float64Array) return f64Vector(cells.subarray(from, to), 0);
  if (isStringType(type)) return stringVector(cells as readonly (Uint8Array | null)[], from, to);
  if (!isWideType(type)) return f64Vector(doublesOf(cells, from, to));
  const missing = unsigned ? NULL_UBIGINT : NULL_BIGINT;
  const data = new BigInt64Array(to - from);
  for (let i = from; i < to; i++) data[i - from] = (cells[i] as bigint | null) ?? missing;
  return { kind: 'i64', data, unsigned, nullCount: -1 };
}

function doublesOf(cells: readonly Cell[], from: number, to: number): Float64Array {
  const data = new Float64Array(to - from);
  for (let i = from; i < to; i++) {
    const cell = cells[i];
    data[i - from] = typeof cell === 'number' ? cell : cell === null ? NaN : Number(cell);
  }
  return data;
}

/** Up to this length, a byte loop copies faster than a call. */
const SHORT_BYTES = 32;

function stringVector(cells: readonly (Uint8Array | null)[], from: number, to: number): StrVector {
  const rows = to - from;
  const offsets = new Uint32Array(rows + 1);
  for (let i = 0; i < rows; i++) offsets[i + 1] = offsets[i]! + (cells[from + i]?.length ?? 0);
  const bytes = new Uint8Array(offsets[rows]!);
  const nulls = new Uint8Array((rows + 7) >> 3);
  for (let i = 0; i < rows; i++) {
    const cell = cells[from + i] ?? null;
    const start = offsets[i]!;
    if (cell === null) nulls[i >> 3]! |= 1 << (i & 7);
    else if (cell.length > SHORT_BYTES) bytes.set(cell, start);
    else for (let k = 0; k < cell.length; k++) bytes[start + k] = cell[k]!;
  }
  return { kind: 'str', offsets, bytes, nulls, nullCount: -1 };
}

/** The bytes that each row takes in a write. */
export function rowSizes(
  columns: readonly Cells[],
  types: readonly { readonly type: SqlType }[],
  rows: number,
): Uint32Array {
  const sizes = new Uint32Array(rows).fill(8 * columns.length);
  columns.forEach((cells, c) => {
    if (!isStringType(types[c]!.type)) return;
    for (let i = 0; i < rows; i++) sizes[i]! += (cells[i] as Uint8Array | null)?.length ?? 0;
  });
  return sizes;
}
