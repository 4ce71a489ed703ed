/** Copies of rows of vectors: a run, a selection, or several vectors in one. Nothing is allocated per value. */
import { isNullString, isStringType, isUnsignedType, NULL_BIGINT } from '@tdnode/common';
import type { Batch, SqlType, StrVector, Vector } from '@tdnode/common';
import { isNull } from '../functions/cells.ts';
import { copyBytes, viewOf } from '../functions/hashing/byte-words.ts';
import { MIN_REPEATED_STRINGS } from '../tuning/thresholds.ts';

/** V8 keeps a typed array of up to this size in its heap. */
const BYTES_IN_HEAP = 64;

/** In a selection, stands for a row of NULLs. */
export const NO_ROW = -1;

/** Row numbers, which may include `NO_ROW`. */
export type Selection = Int32Array | Uint32Array;

/** `length` consecutive row numbers. */
export function ascending(length: number, first = 0): Uint32Array {
  const rows = new Uint32Array(length);
  for (let i = 0; i < length; i++) rows[i] = first + i;
  return rows;
}

/** Rows `[from, to)`. Numbers share the memory of the vector. */
export function sliceVector(vector: Vector, from: number, to: number): Vector {
  const nullCount = vector.nullCount === 0 ? 0 : -1;
  if (vector.kind === 'f64') {
    const { data } = vector;
    const isWhole = from === 0 && to === data.length;
    return { kind: 'f64', data: isWhole ? data : data.subarray(from, to), nullCount };
  }
  if (vector.kind === 'i64')
    return {
      kind: 'i64',
      data: vector.data.subarray(from, to),
      unsigned: vector.unsigned,
      nullCount,
    };
  return concatStrings([{ vector, from, to }]);
}

/** Rows `[from, to)` of a batch. */
export function sliceBatch(batch: Batch, from: number, to: number): Batch {
  if (from === 0 && to === batch.rows) return batch;
  return { rows: to - from, columns: batch.columns.map((vector) => sliceVector(vector, from, to)) };
}

/** The selected rows. */
export function takeRows(vector: Vector, rows: Selection): Vector {
  const count = rows.length;
  if (vector.kind === 'str') return takeStrings(vector, rows);
  if (vector.kind === 'f64') {
    const data = new Float64Array(count);
    const source = vector.data;
    for (let i = 0; i < count; i++) data[i] = rows[i]! < 0 ? NaN : source[rows[i]!]!;
    return { kind: 'f64', data, nullCount: -1 };
  }
  const { unsigned, data: source } = vector;
  const data = new BigInt64Array(count).fill(unsigned ? -1n : NULL_BIGINT);
  for (let i = 0; i < count; i++) if (rows[i]! >= 0) data[i] = source[rows[i]!]!;
  return { kind: 'i64', data, unsigned, nullCount: -1 };
}

/** The selected rows of a batch. */
export function takeBatch({ columns }: Pick<Batch, 'columns'>, rows: Selection): Batch {
  return { rows: rows.length, columns: columns.map((vector) => takeRows(vector, rows)) };
}

function takeStrings(vector: StrVector, rows: Selection): StrVector {
  const starts = vector.offsets;
  const count = rows.length;
  const offsets = new Uint32Array(count + 1);
  const nulls = new Uint8Array((count + 7) >> 3);
  let nullCount = 0;
  for (let i = 0, end = 0; i < count;) {
    const row = rows[i]!;
    if (row < 0 || isNullString(vector, row)) {
      nulls[i >> 3]! |= 1 << (i & 7);
      nullCount++;
      offsets[++i] = end;
      continue;
    }
    const length = starts[row + 1]! - starts[row]!;
    do offsets[++i] = end += length;
    while (i < count && rows[i] === row);
  }
  const bytes = new Uint8Array(offsets[count]!);
  copyStrings(vector, rows, offsets, bytes);
  return { kind: 'str', offsets, bytes, nulls: nullCount > 0 ? nulls : undefined, nullCount };
}

/** Copies the selected strings to the places that `offsets` gives them. */
function copyStrings(
  vector: StrVector,
  rows: Selection,
  offsets: Uint32Array,
  bytes: Uint8Array,
): void {
  const starts = vector.offsets;
  const count = rows.length;
  // Creating a `DataView` would move a short array out of V8's heap, which costs more than copying
  // byte by byte.
  const source = bytes.length > BYTES_IN_HEAP ? viewOf(vector.bytes) : undefined;
  const target = source && viewOf(bytes);
  for (let i = 0; i < count;) {
    const row = rows[i]!;
    const start = offsets[i]!;
    const end = offsets[++i]!;
    if (start === end) continue;
    const from = starts[row]!;
    if (source !== undefined) copyBytes(source, from, target!, start, end - start);
    else for (let at = start; at < end; at++) bytes[at] = vector.bytes[from + at - start]!;
    while (i < count && rows[i] === row) i++;
    if (end < offsets[i]!) repeatBytes(bytes, start, end, offsets[i]!);
  }
}

/** Continues the bytes `[start, end)` with copies of them, up to `to`. */
function repeatBytes(bytes: Uint8Array, start: number, end: number, to: number): void {
  const length = end - start;
  if (to - start < length * MIN_REPEATED_STRINGS.value)
    for (let at = end; at < to; at++) bytes[at] = bytes[at - length]!;
  else
    for (let at = end; at < to; at += at - start)
      bytes.copyWithin(at, start, start + Math.min(at - start, to - at));
}

/** Column `at` of all batches as one vector. */
export function concatColumn(batches: readonly Batch[], at: number, type: SqlType): Vector {
  const runs = batches.map(({ rows, columns }) => ({ vector: columns[at]!, from: 0, to: rows }));
  return concatRuns(runs, type);
}

/** Runs of rows of one type as one vector. */
export function concatRuns(runs: readonly Run<Vector>[], type: SqlType): Vector {
  if (isStringType(type)) return concatStrings(runs as readonly Run<StrVector>[]);
  const rows = runs.reduce((sum, { from, to }) => sum + to - from, 0);
  let end = 0;
  if (runs.every(({ vector }) => vector.kind === 'f64')) {
    const data = new Float64Array(rows);
    for (const { vector, from, to } of runs) {
      if (vector.kind === 'f64') data.set(vector.data.subarray(from, to), end);
      end += to - from;
    }
    return { kind: 'f64', data, nullCount: -1 };
  }
  const unsigned = isUnsignedType(type);
  const data = new BigInt64Array(rows).fill(unsigned ? -1n : NULL_BIGINT);
  for (const { vector, from, to } of runs) {
    if (vector.kind !== 'str')
      for (let row = from; row < to; row++)
        if (!isNull(vector, row)) data[end + row - from] = BigInt(vector.data[row]!);
    end += to - from;
  }
  return { kind: 'i64', data, unsigned, nullCount: -1 };
}

/** All batches as one, of any length. */
export function concatBatches(
  batches: readonly Batch[],
  columns: readonly { readonly type: SqlType }[],
): Batch {
  if (batches.length === 1) return batches[0]!;
  const rows = batches.reduce((sum, batch) => sum + batch.rows, 0);
  return { rows, columns: columns.map(({ type }, at) => concatColumn(batches, at, type)) };
}

interface Run<V extends Vector> {
  readonly vector: V;
  readonly from: number;
  readonly to: number;
}

function concatStrings(runs: readonly Run<StrVector>[]): StrVector {
  const rows = runs.reduce((sum, { from, to }) => sum + to - from, 0);
  const offsets = new Uint32Array(rows + 1);
  const bytes = new Uint8Array(
    runs.reduce(
      (sum, { vector, from, to }) => sum + vector.offsets[to]! - vector.offsets[from]!,
      0,
    ),
  );
  const nulls = new Uint8Array((rows + 7) >> 3);
  let nullCount = 0;
  let at = 0;
  for (const { vector, from, to } of runs) {
    const shift = offsets[at]! - vector.offsets[from]!;
    bytes.set(vector.bytes.subarray(vector.offsets[from], vector.offsets[to]), offsets[at]);
    const own = vector.offsets;
    for (let row = from + 1, next = at + 1; row <= to; row++) offsets[next++] = own[row]! + shift;
    for (let row = from; vector.nulls !== undefined && row < to; row++) {
      if (!isNullString(vector, row)) continue;
      const target = at + row - from;
      nulls[target >> 3]! |= 1 << (target & 7);
      nullCount++;
    }
    at += to - from;
  }
  return { kind: 'str', offsets, bytes, nulls: nullCount > 0 ? nulls : undefined, nullCount };
}

/** Whether two rows have the same values in all vectors; NULL equals NULL. */
export function isSameRow(vectors: readonly Vector[], a: number, b: number): boolean {
  for (let i = 0; i < vectors.length; i++) if (!isSameValue(vectors[i]!, a, b)) return false;
  return true;
}

/** The end of the run of rows that have the values of row `from`, at most `to`. */
export function sameRowsEnd(vectors: readonly Vector[], from: number, to: number): number {
  // In growing steps, so that a column with long runs is not read far beyond the change in another.
  for (let end = from + 1, step = 1; end < to; end += step, step *= 4) {
    const limit = Math.min(to, end + step);
    let stop = limit;
    for (let i = 0; i < vectors.length; i++) stop = firstOther(vectors[i]!, from, end, stop);
    if (stop < limit) return stop;
  }
  return to;
}

/**
 * The first row in `[from, to)` whose value differs from that of `row`, or `to`. The rows between
 * `row` and `from` must have that value.
 */
function firstOther(vector: Vector, row: number, from: number, to: number): number {
  let at = from;
  if (vector.kind === 'f64' && !isNull(vector, row)) {
    const { data } = vector;
    const value = data[row]!;
    while (at < to && data[at] === value) at++;
  } else if (vector.kind === 'str' && vector.nullCount === 0) {
    const { offsets, bytes } = vector;
    const start = offsets[row]!;
    const length = offsets[row + 1]! - start;
    // Halving steps find the end of a long run.
    for (let step = to - at; step >= MIN_REPEATED_STRINGS.value; step >>= 1)
      if (at + step <= to && repeatsPrevious(vector, at, at + step)) at += step;
    for (; at < to && length === offsets[at + 1]! - offsets[at]!; at++)
      for (let i = 0, own = offsets[at]!; i < length; i++)
        if (bytes[own + i] !== bytes[start + i]) return at;
  } else while (at < to && isSameValue(vector, row, at)) at++;
  return at;
}

/** Whether each of the strings `[from, to)` equals the one before it. */
function repeatsPrevious({ offsets, bytes }: StrVector, from: number, to: number): boolean {
  const start = offsets[from]!;
  const end = offsets[to]!;
  const length = start - offsets[from - 1]!;
  if (
    Buffer.compare(bytes.subarray(start, end), bytes.subarray(start - length, end - length)) !== 0
  )
    return false;
  for (let row = from + 1, next = start + length; row <= to; row++, next += length)
    if (offsets[row] !== next) return false;
  return true;
}

function isSameValue(vector: Vector, a: number, b: number): boolean {
  if (isNull(vector, a) || isNull(vector, b)) return isNull(vector, a) && isNull(vector, b);
  if (vector.kind !== 'str') return vector.data[a] === vector.data[b];
  const { offsets, bytes } = vector;
  const first = offsets[a]!;
  const second = offsets[b]!;
  const length = offsets[a + 1]! - first;
  if (offsets[b + 1]! - second !== length) return false;
  for (let i = 0; i < length; i++) if (bytes[first + i] !== bytes[second + i]) return false;
  return true;
}
