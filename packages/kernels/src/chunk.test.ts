/** Each kernel for integers gives what a plain loop gives. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { CHUNK_VALUES, MINI_BLOCK, type Chunk } from './chunk.ts';
import { borrowVector, returnVector } from './instance.ts';
import { ownChunk } from './own-chunk.ts';
import { PlainChunk } from './plain-chunk.ts';
import { SimdChunk } from './simd-chunk.ts';

const RUNS = { seed: 7, numRuns: 150 };
const chunks: readonly Chunk[] = [ownChunk(), new PlainChunk()];

const counts = fc.oneof(
  fc.integer({ min: 1, max: 300 }),
  fc.integer({ min: CHUNK_VALUES - 9, max: CHUNK_VALUES }),
);

/** Unsigned integers of up to `widthAt(i)` bits, a part of them as large as possible. */
function randomIntegers(count: number, seed: number, widthAt: (i: number) => number): number[] {
  let state = seed;
  return Array.from({ length: count }, (_, i) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return state % 13 === 0 ? 2 ** widthAt(i) - 1 : Math.floor((state / 2 ** 32) * 2 ** widthAt(i));
  });
}

const integers = fc
  .tuple(counts, fc.nat(), fc.integer({ min: 0, max: 32 }))
  .map(([count, seed, width]) => randomIntegers(count, seed, () => width));

function unsigned(chunk: Chunk, count: number): string {
  return new Uint32Array(chunk.integers.slice(0, count).buffer).join();
}

test('this machine runs the vector instructions', () => {
  expect(ownChunk()).toBeInstanceOf(SimdChunk);
});

test('unpack reads mini-blocks of every width', async () => {
  const blocks = CHUNK_VALUES / MINI_BLOCK;
  const anyWidths = fc.array(fc.integer({ min: 0, max: 32 }), {
    minLength: blocks,
    maxLength: blocks,
  });
  await fc.assert(
    fc.property(counts, anyWidths, fc.nat(), (count, widths, seed) => {
      const widthAt = (i: number): number => widths[Math.floor(i / MINI_BLOCK)]!;
      const values = randomIntegers(count, seed, widthAt);
      const words = new Int32Array(count);
      let bit = 0;
      for (const [i, value] of values.entries())
        for (let k = 0; k < widthAt(i); k++, bit++) words[bit >> 5]! |= ((value >>> k) & 1) << bit;
      for (const chunk of chunks) {
        chunk.widths.set(widths);
        chunk.unpack(words.subarray(0, (bit + 31) >> 5), count);
        expect(unsigned(chunk, count)).toBe(values.join());
      }
    }),
    RUNS,
  );
});

test('addUp makes running sums modulo 2³²', async () => {
  await fc.assert(
    fc.property(integers, fc.integer(), fc.boolean(), (deltas, start, isZigzag) => {
      let sum = start;
      const signed = (x: number): number => (x % 2 === 0 ? x / 2 : -(x + 1) / 2);
      const sums = deltas.map((x) => (sum = (sum + (isZigzag ? signed(x) : x)) >>> 0));
      for (const chunk of chunks) {
        chunk.integers.set(deltas);
        expect(chunk.addUp(deltas.length, start, isZigzag) >>> 0).toBe(sums.at(-1));
        expect(unsigned(chunk, deltas.length)).toBe(sums.join());
      }
    }),
    RUNS,
  );
});

test('toDoubles scales a part, in the memory of the kernels or elsewhere', async () => {
  const scalings = fc.record({
    origin: fc.constantFrom(0, -77, 2 ** 31, -(2 ** 40), 2 ** 53 - 2 ** 32),
    by: fc.constantFrom(1, 0.1, 1000),
    isFloat: fc.boolean(),
  });
  const borrowed = borrowVector()!;
  await fc.assert(
    fc.property(integers, scalings, fc.nat(), (values, scaling, cut) => {
      const { origin, by, isFloat } = scaling;
      const from = cut % values.length;
      const expected = values
        .slice(from)
        .map((x) => (isFloat ? Math.fround((origin + x) * by) : (origin + x) / by));
      for (const chunk of chunks)
        for (const [out, at] of [
          [borrowed, 0],
          [new Float64Array(2 * CHUNK_VALUES), 128],
        ] as const) {
          chunk.integers.set(values);
          chunk.toDoubles(from, values.length, scaling, out.fill(-1), at);
          expect(out.subarray(at + from, at + values.length).join()).toBe(expected.join());
          expect(out.subarray(0, at + from).every((value) => value === -1)).toBe(true);
        }
    }),
    RUNS,
  );
  returnVector(borrowed);
});

test('testRange sets the bits of the integers in a range, and no others', async () => {
  await fc.assert(
    fc.property(integers, fc.nat(), fc.nat(), (values, a, b) => {
      const ends = [values[a % values.length]!, values[b % values.length]!];
      const [low, high] = [Math.min(...ends), Math.max(...ends)];
      const expected = new Int32Array(2 + Math.ceil(values.length / 32));
      for (const [i, x] of values.entries())
        expected[1 + (i >> 5)]! |= +(x >= low && x <= high) << i;
      expected[0] = expected[expected.length - 1] = -1;
      for (const chunk of chunks) {
        const bits = expected.map(() => -1);
        chunk.integers.fill(low).set(values);
        chunk.testRange(values.length, low, high - low, bits, 1);
        expect(bits.join()).toBe(expected.join());
      }
    }),
    RUNS,
  );
});

test('sum adds a part without overflow', async () => {
  await fc.assert(
    fc.property(integers, fc.nat(), fc.nat(), (values, a, b) => {
      const from = a % values.length;
      const to = from + (b % (values.length - from + 1));
      for (const chunk of chunks) {
        chunk.integers.set(values);
        expect(chunk.sum(from, to)).toBe(values.slice(from, to).reduce((sum, x) => sum + x, 0));
      }
    }),
    RUNS,
  );
});
