/**
 * Rows of one table repeat its tags. This finds adjacent string columns whose values equal the
 * previous row's, so that the encoder can copy their encoded bytes.
 */
import { isNullString, type StrVector, type Vector } from '@tdnode/common';

/** The string columns `[from, to)`, and the rows in which all of them repeat the previous row. */
export interface RepeatedStrings {
  readonly from: number;
  readonly to: number;
  /** Per row: 1 if repeated. */
  readonly isRepeated: Uint8Array;
}

/** Rows sampled to decide whether a full comparison is worthwhile. */
const SAMPLE_ROWS = 16;

/**
 * Analyses the longest run of two or more adjacent string columns. Returns undefined if there is
 * none or its values seldom repeat.
 */
export function findRepeatedStrings(
  columns: readonly Vector[],
  rows: number,
): RepeatedStrings | undefined {
  let from = 0;
  let to = 0;
  for (let start = 0, c = 0; c <= columns.length; c++) {
    if (columns[c]?.kind === 'str') continue;
    if (c - start > to - from) [from, to] = [start, c];
    start = c + 1;
  }
  if (to - from < 2) return undefined;
  const texts = columns.slice(from, to) as StrVector[];
  if (!seemsRepeated(texts, rows)) return undefined;
  const isRepeated = new Uint8Array(rows).fill(1, 1);
  for (const column of texts) markChanges(column, rows, isRepeated);
  return { from, to, isRepeated };
}

function seemsRepeated(texts: readonly StrVector[], rows: number): boolean {
  const step = Math.max(1, Math.floor(rows / SAMPLE_ROWS));
  let sampled = 0;
  let repeated = 0;
  for (let row = 1; row < rows; row += step, sampled++)
    if (texts.every((column) => equalsPrevious(column, row))) repeated++;
  return repeated * 2 > sampled;
}

/** Ranges up to this size are compared row by row. */
const FEW_ROWS = 8;

/** Clears `isRepeated` for rows whose value differs from the previous row's. */
function markChanges(column: StrVector, rows: number, isRepeated: Uint8Array): void {
  const bytes = Buffer.from(column.bytes.buffer, column.bytes.byteOffset, column.bytes.byteLength);
  for (let row = 1; row < rows; row++) {
    if (isRepeated[row] === 0) continue;
    // A column usually changes at the same rows as the columns before it.
    const end = isRepeated.indexOf(0, row);
    const to = end < 0 ? rows : end;
    markChangesInRange(column, bytes, { from: row, to }, isRepeated);
    row = to;
  }
}

/** `markChanges` for a range of rows: tests the whole range at once, and bisects if that fails. */
function markChangesInRange(
  column: StrVector,
  bytes: Buffer,
  { from, to }: { readonly from: number; readonly to: number },
  isRepeated: Uint8Array,
): void {
  if (isRun(column, bytes, from, to)) return;
  if (to - from <= FEW_ROWS) {
    for (let row = from; row < to; row++) if (!equalsPrevious(column, row)) isRepeated[row] = 0;
    return;
  }
  const middle = (from + to) >>> 1;
  markChangesInRange(column, bytes, { from, to: middle }, isRepeated);
  markChangesInRange(column, bytes, { from: middle, to }, isRepeated);
}

/**
 * Whether all rows `[from, to)` equal row `from - 1`. If the lengths agree, it is enough to compare
 * the bytes with themselves shifted by one value.
 */
function isRun({ offsets, nulls }: StrVector, bytes: Buffer, from: number, to: number): boolean {
  if (nulls !== undefined) return false;
  const before = offsets[from - 1]!;
  const start = offsets[from]!;
  const length = start - before;
  for (let row = from, end = start; row < to; row++)
    if (offsets[row + 1] !== (end += length)) return false;
  return bytes.compare(bytes, before, offsets[to - 1], start, offsets[to]) === 0;
}

function equalsPrevious(column: StrVector, row: number): boolean {
  const { offsets, bytes, nulls } = column;
  const before = offsets[row - 1]!;
  const start = offsets[row]!;
  const length = start - before;
  if (offsets[row + 1]! - start !== length) return false;
  for (let i = 0; i < length; i++) if (bytes[before + i] !== bytes[start + i]) return false;
  return nulls === undefined || isNullString(column, row) === isNullString(column, row - 1);
}
