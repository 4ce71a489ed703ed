/** Operations on sets of rows that have one bit per row, as `RowBits` describes them. */
import { listBits, wordsOf, type RowBits } from '@tdnode/kernels';

/** Unmarks all rows. */
export function clearRows({ bits, from, to }: RowBits): void {
  bits.fill(0, from >> 5, wordsOf(to));
}

/** Marks all rows. */
export function fillRows({ bits, from, to }: RowBits): void {
  bits.fill(-1, from >> 5, wordsOf(to));
}

export function invertRows({ bits, from, to }: RowBits): void {
  for (let i = from >> 5; i < wordsOf(to); i++) bits[i] = ~bits[i]!;
}

/** Marks the rows that pass, for tests that have no loop of their own. */
export function markEach(rows: RowBits, passes: (row: number) => boolean): void {
  const { bits, from, to } = rows;
  clearRows(rows);
  for (let row = from; row < to; row++) bits[row >> 5]! |= +passes(row) << row;
}

/** Keeps the marks that `other` has too. */
export function intersectRows({ bits, from, to }: RowBits, other: Int32Array): void {
  for (let i = from >> 5; i < wordsOf(to); i++) bits[i]! &= other[i]!;
}

/** Adds the marks of `other`. */
export function uniteRows({ bits, from, to }: RowBits, other: Int32Array): void {
  for (let i = from >> 5; i < wordsOf(to); i++) bits[i]! |= other[i]!;
}

/**
 * Whether any row is marked. Like `countRows`, it clears the bits outside `[from, to)` in the first
 * and the last word.
 */
export function hasRows(rows: RowBits): boolean {
  const { bits, from, to } = rows;
  clearEdges(rows);
  for (let i = from >> 5; i < wordsOf(to); i++) if (bits[i] !== 0) return true;
  return false;
}

/** The number of marked rows. */
export function countRows(rows: RowBits): number {
  const { bits, from, to } = rows;
  clearEdges(rows);
  let count = 0;
  for (let i = from >> 5; i < wordsOf(to); i++) {
    let x = bits[i]!;
    x -= (x >>> 1) & 0x55555555;
    x = (x & 0x33333333) + ((x >>> 2) & 0x33333333);
    x = (x + (x >>> 4)) & 0x0f0f0f0f;
    count += Math.imul(x, 0x01010101) >>> 24;
  }
  return count;
}

/** Writes the numbers of the marked rows to `selection`; returns how many. */
export function listRows(rows: RowBits, selection: Uint32Array): number {
  const { bits, from, to } = rows;
  clearEdges(rows);
  for (let i = 0; i < from >> 5; i++) bits[i] = 0;
  return listBits(bits, wordsOf(to), selection);
}

/** Clears the bits of other rows in the first and the last word. */
function clearEdges({ bits, from, to }: RowBits): void {
  if ((from & 31) !== 0) bits[from >> 5]! &= -1 << from;
  if ((to & 31) !== 0) bits[to >> 5]! &= ~(-1 << to);
}
