/** A search of a whole vector agrees with a test of each string. */
import { SqlType, matchesLike, withEscapedWildcards, type StrVector } from '@tdnode/common';
import { ownChunk, wordsOf, type RowBits } from '@tdnode/kernels';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { makeVector } from '../../test/array-scan.ts';
import { markEqual, markLike } from './text-search.ts';

const RUNS = { seed: 5, numRuns: 600 };
// Starts the kernels.
ownChunk();

const LONG = 'ab'.repeat(17);
const bytesOf = (parts: readonly (string | number)[]): Uint8Array =>
  Buffer.concat(parts.map((part) => Buffer.from(typeof part === 'number' ? [part] : part)));
/** The number is the first byte of a character that lacks the others. */
const strings = fc
  .array(fc.constantFrom('a', 'A', 'b', '%', '_', '中', 0xe4, LONG), { maxLength: 3 })
  .map(bytesOf);
const patterns = fc
  .array(fc.constantFrom('%', '%', '%', '_', 'a', 'B', '\\%', '\\_', '中', LONG), { maxLength: 4 })
  .map((parts) => Buffer.from(withEscapedWildcards(parts.join(''))));
const columns = fc
  .tuple(
    fc.array(fc.option(strings), { minLength: 1, maxLength: 30, size: 'max' }),
    fc.constantFrom(9, 90),
  )
  .map(([some, rows]) => Array.from({ length: rows }, (_, i) => some[i % some.length] ?? null));

function expectMarks(
  values: readonly (Uint8Array | null)[],
  mark: (vector: StrVector, rows: RowBits) => void,
  passes: (value: Uint8Array) => boolean,
): void {
  const rows = { bits: new Int32Array(wordsOf(values.length)), from: 2, to: values.length };
  mark(makeVector(SqlType.BINARY, values) as StrVector, rows);
  const marks = values.map((_, row) => (rows.bits[row >> 5]! & (1 << row)) !== 0);
  const expected = values.map((value) => value !== null && passes(value));
  expect(marks.slice(rows.from)).toEqual(expected.slice(rows.from));
}

test('like', async () => {
  await fc.assert(
    fc.property(
      columns,
      patterns,
      fc.boolean(),
      fc.boolean(),
      (values, pattern, characters, isExact) =>
        expectMarks(
          values,
          (vector, rows) => markLike(vector, { pattern, characters, isExact }, rows),
          (bytes) =>
            matchesLike(pattern, { bytes, from: 0, to: bytes.length }, characters, isExact),
        ),
    ),
    RUNS,
  );
});

test('= and <>', async () => {
  await fc.assert(
    fc.property(columns, strings, fc.boolean(), (values, other, negated) => {
      const wanted = values[3] ?? other;
      expectMarks(
        values,
        (vector, rows) => markEqual(vector, wanted, negated, rows),
        (bytes) => (Buffer.compare(bytes, wanted) === 0) !== negated,
      );
    }),
    RUNS,
  );
});
