/**
 * Resolves rows with the same timestamp according to the database's `update` option: the first
 * write wins (0), the last write wins (1), or each column takes its newest non-NULL value (2).
 *
 * Merging works column by column. The rows of all sources are concatenated in time order,
 * duplicates oldest first, and each group of duplicates is folded into one row in place.
 */
import { f64Vector, isNullString, type Cell, type StrVector, type Vector } from '@tdnode/common';
import { nullBits } from './vectors.ts';

/** How rows with the same timestamp are resolved. */
export type DuplicatePolicy = 'first' | 'last' | 'merged';

/** Maps the `update` option to its policy. */
export function duplicatePolicyOf(update: number): DuplicatePolicy {
  if (update === 0) return 'first';
  return update === 1 ? 'last' : 'merged';
}

/** The value of one column after two rows with the same timestamp. */
export function resolveValue(policy: DuplicatePolicy, older: Cell, newer: Cell): Cell {
  if (policy === 'first') return older;
  return policy === 'last' ? newer : (newer ?? older);
}

/**
 * For each distinct timestamp, returns the index after its last row. `ts` is sorted and has `times`
 * distinct values.
 */
export function timestampGroupEnds(ts: Float64Array, rows: number, times: number): Int32Array {
  const ends = new Int32Array(times);
  let time = 0;
  for (let row = 1; row < rows; row++) if (ts[row] !== ts[row - 1]) ends[time++] = row;
  ends[time] = rows;
  return ends;
}

/** Deduplicates `ts` in place. */
export function foldTimes(ts: Float64Array, ends: Int32Array): Float64Array {
  for (let i = 0; i < ends.length; i++) ts[i] = ts[ends[i]! - 1]!;
  return ts;
}

/** Folds each group of duplicates, in place, into its last non-NULL value. */
export function foldValues(vector: Vector, ends: Int32Array): Vector {
  switch (vector.kind) {
    case 'f64':
      foldDoubles(vector.data, ends);
      return f64Vector(vector.data, vector.nullCount === 0 ? 0 : -1);
    case 'i64':
      foldWide(vector.data, ends, nullBits(vector.unsigned));
      return { ...vector, nullCount: -1 };
    case 'str':
      return foldStrings(vector, ends);
  }
}

// Folding in place is safe because group i starts at row i or later.

function foldDoubles(data: Float64Array, ends: Int32Array): void {
  let begin = 0;
  for (let i = 0; i < ends.length; i++) {
    const end = ends[i]!;
    let value = data[end - 1]!;
    for (let row = end - 2; row >= begin && value !== value; row--) value = data[row]!;
    data[i] = value;
    begin = end;
  }
}

function foldWide(data: BigInt64Array, ends: Int32Array, missing: bigint): void {
  let begin = 0;
  for (let i = 0; i < ends.length; i++) {
    const end = ends[i]!;
    let value = data[end - 1]!;
    for (let row = end - 2; row >= begin && value === missing; row--) value = data[row]!;
    data[i] = value;
    begin = end;
  }
}

function foldStrings(vector: StrVector, ends: Int32Array): StrVector {
  const { offsets, bytes, nulls } = vector;
  let nullCount = 0;
  let begin = 0;
  let written = 0;
  for (let i = 0; i < ends.length; i++) {
    const end = ends[i]!;
    let row = end - 1;
    while (row > begin && isNullString(vector, row)) row--;
    const isNull = isNullString(vector, row);
    const from = offsets[row]!;
    const to = offsets[row + 1]!;
    bytes.copyWithin(written, from, to);
    written += to - from;
    offsets[i + 1] = written;
    if (nulls !== undefined) {
      const bit = 1 << (i & 7);
      if (isNull) nulls[i >> 3]! |= bit;
      else nulls[i >> 3]! &= ~bit;
    }
    if (isNull) nullCount++;
    begin = end;
  }
  return { kind: 'str', offsets, bytes, nulls: nullCount > 0 ? nulls : undefined, nullCount };
}
