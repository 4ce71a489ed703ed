/** Copies some rows of a batch. */
import { f64Vector, isNullString, type Batch, type StrVector, type Vector } from '@tdnode/common';

/** A copy of the first `width` columns of these rows. */
export function pickRows({ columns }: Batch, width: number, rows: readonly number[]): Batch {
  return {
    rows: rows.length,
    columns: columns.slice(0, width).map((vector) => pick(vector, rows)),
  };
}

function pick(vector: Vector, rows: readonly number[]): Vector {
  if (vector.kind === 'str') return pickStrings(vector, rows);
  if (vector.kind === 'f64') return f64Vector(Float64Array.from(rows, (row) => vector.data[row]!));
  return { ...vector, data: BigInt64Array.from(rows, (row) => vector.data[row]!), nullCount: -1 };
}

function pickStrings(vector: StrVector, rows: readonly number[]): StrVector {
  const offsets = new Uint32Array(rows.length + 1);
  const nulls = new Uint8Array(Math.ceil(rows.length / 8));
  rows.forEach((row, i) => {
    offsets[i + 1] = offsets[i]! + vector.offsets[row + 1]! - vector.offsets[row]!;
    if (isNullString(vector, row)) nulls[i >> 3]! |= 1 << (i & 7);
  });
  const bytes = new Uint8Array(offsets[rows.length]!);
  rows.forEach((row, i) =>
    bytes.set(vector.bytes.subarray(vector.offsets[row], vector.offsets[row + 1]), offsets[i]),
  );
  return { kind: 'str', offsets, bytes, nulls, nullCount: -1 };
}
