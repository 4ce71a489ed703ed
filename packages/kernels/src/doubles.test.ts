/** A kernel for doubles gives the same bits as the plain loop, which takes the same values in other memory. */
import * as fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';
import { CHUNK_VALUES } from './chunk.ts';
import {
  Reduction,
  maxNumber,
  minNumber,
  reduceRanges,
  sumDense,
  sumDeviations,
} from './doubles.ts';
import { borrowVector, returnVector } from './instance.ts';

const RUNS = { seed: 7, numRuns: 150 };
const borrowed = borrowVector()!;
afterAll(() => returnVector(borrowed));

/** The same values for the kernel and for the loop, and ascending cuts from the first to the last. */
const samples = (nullEvery: number) =>
  fc
    .tuple(
      fc.constantFrom(5, 70, 301, CHUNK_VALUES),
      fc.nat(),
      fc.array(fc.nat(), { maxLength: 20 }),
    )
    .map(([rows, seed, cuts]) => {
      const plain = new Float64Array(rows).map((_, i) =>
        (i + seed) % nullEvery === 0 ? NaN : Math.sin(seed + i * i) * 1e3,
      );
      const bounds = [
        ...new Set([seed % 3, rows, ...cuts.map((cut) => 3 + (cut % (rows - 3)))]),
      ].toSorted((a, b) => a - b);
      const ranges = {
        from: Int32Array.from(bounds),
        to: Int32Array.from(bounds.slice(1)),
        count: bounds.length - 1,
      };
      return { plain, ranges, parts: bounds.slice(1).map((to, k) => [bounds[k]!, to] as const) };
    });

const total = (values: Float64Array): number => values.reduce((sum, value) => sum + value, 0);

test('sums', async () => {
  await fc.assert(
    fc.property(samples(NaN), ({ plain, ranges, parts }) => {
      borrowed.set(plain);
      const sums = parts.map(([from, to]) => sumDense(plain, from, to));
      for (const [k, [from, to]] of parts.entries())
        expect(sums[k]).toBeCloseTo(total(plain.subarray(from, to)), 6);
      expect(parts.map(([from, to]) => sumDense(borrowed, from, to))).toEqual(sums);
      for (const data of [plain, borrowed])
        expect([...reduceRanges(data, ranges, Reduction.SUM).subarray(0, ranges.count)]).toEqual(
          sums,
        );
    }),
    RUNS,
  );
});

test.each([
  ['max', maxNumber, Reduction.MAX, Math.max],
  ['min', minNumber, Reduction.MIN, Math.min],
] as const)('%s skips NaN', async (_, ofRange, reduction, oracle) => {
  await fc.assert(
    fc.property(fc.constantFrom(1, 2, 50).chain(samples), ({ plain, ranges, parts }) => {
      borrowed.set(plain);
      const expected = parts.map(([from, to]) =>
        oracle(...plain.subarray(from, to).filter((x) => !Number.isNaN(x))),
      );
      for (const data of [plain, borrowed]) {
        expect(parts.map(([from, to]) => ofRange(data, from, to))).toEqual(expected);
        expect([...reduceRanges(data, ranges, reduction).subarray(0, ranges.count)]).toEqual(
          expected,
        );
      }
    }),
    RUNS,
  );
});

test('deviations', async () => {
  await fc.assert(
    fc.property(samples(NaN), ({ plain, parts }) => {
      borrowed.set(plain);
      for (const [from, to] of parts) {
        const [byLoop, byKernel] = [new Float64Array(2), new Float64Array(2)];
        sumDeviations(plain, from, to, byLoop);
        sumDeviations(borrowed, from, to, byKernel);
        const distances = plain.subarray(from, to).map((value) => value - plain[from]!);
        expect(byKernel).toEqual(byLoop);
        expect(byLoop[0]).toBeCloseTo(total(distances), 5);
        expect(byLoop[1]).toBeCloseTo(total(distances.map((x) => x * x)), 2);
      }
    }),
    RUNS,
  );
});

test('vectors are lent once each until none is left, and can be lent again', () => {
  const lent: Float64Array[] = [];
  for (let vector = borrowVector(); vector !== undefined; vector = borrowVector())
    lent.push(vector.fill(lent.length));
  expect(lent.length).toBeGreaterThan(0);
  expect(lent.every((vector, i) => vector[0] === i && vector.at(-1) === i)).toBe(true);
  for (const vector of lent) returnVector(vector);
  const again = borrowVector()!;
  expect(lent.includes(again)).toBe(true);
  returnVector(again);
});
