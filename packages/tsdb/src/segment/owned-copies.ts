/** Copies decoded columns out of scratch memory, for the page cache. */
import { f64Vector, type CodedColumn, type Vector } from '@tdnode/common';

/** A column with memory of its own, and the size of that. */
export interface OwnedCopy<Column> {
  readonly copy: Column;
  readonly bytes: number;
}

/** Copies the first `rows` rows. */
export function copyOf(vector: Vector, rows: number): OwnedCopy<Vector> {
  if (vector.kind === 'f64')
    return { copy: f64Vector(vector.data.slice(0, rows), vector.nullCount), bytes: 8 * rows };
  if (vector.kind === 'i64')
    return { copy: { ...vector, data: vector.data.slice(0, rows) }, bytes: 8 * rows };
  const offsets = vector.offsets.slice(0, rows + 1);
  const bytes = vector.bytes.slice(0, offsets[rows]);
  const nulls = vector.nulls?.slice(0, (rows + 7) >> 3);
  return { copy: { ...vector, offsets, bytes, nulls }, bytes: 5 * rows + bytes.length };
}

/** Copies the dictionary, and the codes of the first `rows` rows. */
export function copyOfCoded(
  { values, size, codes }: CodedColumn,
  rows: number,
): OwnedCopy<CodedColumn> {
  const dictionary = copyOf(values, size);
  return {
    copy: { kind: 'coded', values: dictionary.copy, size, codes: codes.slice(0, rows) },
    bytes: dictionary.bytes + 4 * rows,
  };
}
