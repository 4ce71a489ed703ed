/**
 * Sums over row ranges of an encoded column equal those of its decoded values. fast-check generates
 * random walks and scattered integers of all widths, split at arbitrary rows.
 */
import * as fc from 'fast-check';
import { SqlType } from '@tdnode/common';
import { expect, test } from 'vitest';
import { AlignedBytes } from './aligned-bytes.ts';
import { decodeColumn } from './column-decoder.ts';
import { ColumnEncoder } from './column-encoder.ts';
import { ColumnScratch } from './column-scratch.ts';
import { sumColumn } from './column-sums.ts';

const encoder = new ColumnEncoder();
const scratch = new ColumnScratch();

/**
 * Sums the ranges between `bounds`, both from the encoded column and from the values. Undefined if
 * the encoding is not supported.
 */
function sumsOf(values: readonly number[], bounds: readonly number[], type: SqlType) {
  const rows = values.length;
  const out = new AlignedBytes(64);
  out.reserve(8);
  out.size = 8;
  const vector = { kind: 'f64', data: Float64Array.from(values), nullCount: -1 } as const;
  encoder.encode(out, vector, { type, rows, comp: 1 });
  const { nullCount } = encoder.measured;
  const count = bounds.length - 1;
  const sums = new Float64Array(count);
  const offset = bounds[0]!;
  const stretches = { bounds: Int32Array.from(bounds, (at) => at - offset), count, offset };
  const shape = { type, rows, nullCount };
  const isKnown = sumColumn(out, 8, shape, stretches, sums);
  const decoded = decodeColumn(out, 8, shape, scratch);
  const data = decoded.kind === 'f64' ? decoded.data : new Float64Array(0);
  const expected = sums.map((_, k) =>
    data.subarray(bounds[k], bounds[k + 1]).reduce((sum, value) => sum + value, 0),
  );
  return { found: isKnown ? [...sums] : undefined, expected: [...expected] };
}

/** Widths of 0 to 32 bits, as differences and as distances. */
const samples = fc
  .record({
    rows: fc.oneof(fc.integer({ min: 1, max: 300 }), fc.constantFrom(128, 4096, 4500)),
    start: fc.constantFrom(0, -500, 2 ** 31 - 10, 2 ** 40, -(2 ** 40)),
    bits: fc.integer({ min: 0, max: 31 }),
    isWalk: fc.boolean(),
    seed: fc.integer({ min: 1, max: 2 ** 30 }),
  })
  .map(({ rows, start, bits, isWalk, seed }) => {
    let state = seed;
    let value = start;
    return Array.from({ length: rows }, () => {
      state = (Math.imul(state, 1103515245) + 12345) & 0x7fffffff;
      const step = Math.floor((state / 2 ** 31) * 2 ** bits);
      value = isWalk ? value + step - 2 ** (bits - 1) : start + step;
      return Math.floor(value);
    });
  });

test('sums of row ranges equal those of the decoded values', async () => {
  let known = 0;
  await fc.assert(
    fc.property(samples, fc.array(fc.nat(), { minLength: 2, maxLength: 12 }), (values, cuts) => {
      const bounds = cuts.map((cut) => cut % (values.length + 1)).toSorted((a, b) => a - b);
      const { found, expected } = sumsOf(values, bounds, SqlType.BIGINT);
      if (found === undefined) return;
      known++;
      expect(found).toEqual(expected);
    }),
    { seed: 20211, numRuns: 400 },
  );
  expect(known).toBeGreaterThan(200);
});

test('NULLs and other types fall back to decoding', () => {
  const walk = Array.from({ length: 256 }, (_, i) => (i * 7) % 100);
  const isKnown = (values: readonly number[], type: SqlType): boolean =>
    sumsOf(values, [3, 200], type).found !== undefined;
  expect(isKnown(walk, SqlType.INT)).toBe(true);
  expect(isKnown(walk.with(3, NaN), SqlType.INT)).toBe(false);
  expect(isKnown(walk, SqlType.DOUBLE)).toBe(false);
});

test('deltas that wrap around in 32 bits are summed', () => {
  const values = Array.from({ length: 256 }, (_, i) => (i % 2 === 0 ? 0 : 2 ** 32 - 1));
  expect(sumsOf(values, [3, 200], SqlType.BIGINT).found).toEqual([99 * (2 ** 32 - 1)]);
});
