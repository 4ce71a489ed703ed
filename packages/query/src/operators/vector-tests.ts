/** Applies one test of a filter to the values of a vector. NULL passes only the test for NULL. */
import type { Vector } from '@tdnode/common';
import type { Test } from '@tdnode/contracts';
import { markRange, wordsOf, type RowBits } from '@tdnode/kernels';
import { asBound, isNull, wideValue } from '../functions/cells.ts';
import { markEqual, markLike, unmarkNulls } from '../scalar/text-search.ts';
import { clearRows, fillRows, invertRows, markEach } from './row-bits.ts';

/** Marks the rows that pass. */
export function markTest(test: Test, vector: Vector, rows: RowBits): void {
  if (test.kind === 'null') markNulls(vector, test.negated, rows);
  else if (test.kind === 'range' && vector.kind === 'f64') markNumbers(test, vector.data, rows);
  else if (test.kind === 'range' && vector.kind === 'i64') {
    const { low, high, negated } = test;
    markEach(rows, (row) => {
      const value = wideValue(vector.data[row]!, vector.unsigned);
      return value === value && (value >= low && value <= high) !== negated;
    });
  } else if (test.kind === 'text' && vector.kind === 'str')
    markEqual(vector, test.bytes, test.negated, rows);
  else if (test.kind === 'like' && vector.kind === 'str') markLike(vector, test, rows);
  else clearRows(rows);
}

/** Marks the numbers that are in the set or, without `isWanted`, not in it. */
export function markListed(
  data: Float64Array,
  numbers: ReadonlySet<number>,
  isWanted: boolean,
  rows: RowBits,
): void {
  markEach(rows, (row) => {
    const value = data[row]!;
    return value === value && numbers.has(value) === isWanted;
  });
}

function markNulls(vector: Vector, negated: boolean, rows: RowBits): void {
  if (vector.kind === 'f64') markRange(vector.data, -Infinity, Infinity, rows);
  else if (vector.kind === 'i64') markEach(rows, (row) => !isNull(vector, row));
  else {
    fillRows(rows);
    unmarkNulls(vector, rows);
  }
  if (!negated) invertRows(rows);
}

/** The rows that are not NULL, for a negated range. */
let known = new Int32Array(0);

function markNumbers(
  test: Extract<Test, { kind: 'range' }>,
  data: Float64Array,
  rows: RowBits,
): void {
  markRange(data, asBound(test.low), asBound(test.high), rows);
  if (!test.negated) return;
  const { bits, from, to } = rows;
  if (known.length < wordsOf(to)) known = new Int32Array(wordsOf(to));
  markRange(data, -Infinity, Infinity, { bits: known, from, to });
  for (let i = from >> 5; i < wordsOf(to); i++) bits[i] = known[i]! & ~bits[i]!;
}
