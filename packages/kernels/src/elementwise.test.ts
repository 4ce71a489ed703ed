/** Each operator gives the same bits in a borrowed vector, by its kernel, as in other memory, by its plain loop. */
import * as fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';
import { CHUNK_VALUES } from './chunk.ts';
import { sumDense } from './doubles.ts';
import { Operation, blend, calculate, compare, connect } from './elementwise.ts';
import type { Numbers, Target } from './elementwise.ts';
import { borrowVector, returnVector } from './instance.ts';
import { sumKnown } from './known-sum.ts';

const RUNS = { seed: 11, numRuns: 150 };
const [out, lent] = [borrowVector()!, borrowVector()!];
afterAll(() => [out, lent].forEach(returnVector));

const number = fc.oneof(
  fc.constantFrom(0, -0, 1, -1, NaN, Infinity, -Infinity, Number.MAX_VALUE, 2 ** 53, -0.5),
  fc.double({ min: -9, max: 9, noNaN: true }),
);
const vector = fc
  .array(number, { minLength: 1, maxLength: 23 })
  .map((values) => new Float64Array(CHUNK_VALUES).map((_, i) => values[i % values.length]!));
const operand = fc.oneof(number, vector, vector);
const rows = fc.record({ from: fc.nat(3), to: fc.constantFrom(40, 301, CHUNK_VALUES) });

type Operator = (a: Numbers, b: Numbers, c: Numbers, target: Target) => unknown;

function bytesOf({ out: results, from, to }: Target): string {
  return Buffer.from(results.slice(from, to).buffer).toString('hex');
}

/** `expected` gives the result of one row. */
async function check(
  operator: Operator,
  expected: (a: number, b: number, c: number) => number,
): Promise<void> {
  await fc.assert(
    fc.property(operand, operand, operand, rows, fc.boolean(), (a, b, c, range, isLent) => {
      const plain = { ...range, out: new Float64Array(range.to) };
      const returned = operator(a, b, c, plain);
      const at = (values: Numbers, i: number): number =>
        typeof values === 'number' ? values : values[i]!;
      const wrong = plain.out.findIndex(
        (value, i) => i >= range.from && !Object.is(value, expected(at(a, i), at(b, i), at(c, i))),
      );
      expect(wrong).toBe(-1);
      if (typeof a !== 'number') lent.set(a);
      const first = isLent && typeof a !== 'number' ? lent : a;
      expect(operator(first, b, c, { ...range, out })).toBe(returned);
      expect(bytesOf({ ...range, out })).toBe(bytesOf(plain));
    }),
    RUNS,
  );
}

test.each([
  ['ADD', (x: number, y: number) => x + y],
  ['SUBTRACT', (x: number, y: number) => x - y],
  ['MULTIPLY', (x: number, y: number) => x * y],
  ['DIVIDE', (x: number, y: number) => x / y],
  ['FLOOR', Math.floor],
  ['CEIL', Math.ceil],
  ['ABS', Math.abs],
] as const)('%s', async (name, exact: (x: number, y: number) => number) => {
  for (const limit of [Number.MAX_SAFE_INTEGER, Infinity])
    await check(
      (a, b, _, target) => calculate(Operation[name], a, b, target, limit),
      (a, b) => (Math.abs(exact(a, b)) > limit ? NaN : exact(a, b)),
    );
});

test('only the rows of the target can exceed the limit', () => {
  lent.fill(1).fill(100, 41);
  expect(calculate(Operation.ADD, lent, 1, { out, from: 0, to: 41 }, 50)).toBe(false);
  expect(calculate(Operation.ADD, lent, 1, { out, from: 0, to: 42 }, 50)).toBe(true);
});

test('comparisons', async () => {
  await check(
    (a, b, _, target) => compare({ less: 2, equal: 0, greater: 1 }, a, b, target),
    (a, b) => [2, 0, 1][[a < b, a === b, a > b].indexOf(true)] ?? NaN,
  );
});

test.each([
  ['and', Math.min],
  ['or', Math.max],
] as const)('%s', async (junction, extreme) => {
  // With NULL as one half, `and` is the lesser truth and `or` the greater.
  const truth = (value: number): number => (Number.isNaN(value) ? 0.5 : Number(value !== 0));
  await check(
    (a, b, _, target) => connect(junction, a, b, target),
    (a, b) => [0, NaN, 1][2 * extreme(truth(a), truth(b))]!,
  );
});

test('blends', async () => {
  await check(blend, (condition, a, b) => (condition === 0 || Number.isNaN(condition) ? b : a));
});

test('few values with NaN are added in their order', () => {
  const values = Float64Array.of(2 ** 63, -(2 ** 63), NaN, 5000, 1);
  expect(sumKnown(values, 0, values.length)).toEqual({ sum: 5001, count: 4 });
});

test('a long sum with NaN has the bits of a dense one with zeros in their place', async () => {
  const ranges = fc.record({ from: fc.nat(3), to: fc.constantFrom(67, 301, CHUNK_VALUES) });
  await fc.assert(
    fc.property(vector, ranges, (data, { from, to }) => {
      const zeros = data.map((value) => (Number.isNaN(value) ? 0 : value));
      const count = data.subarray(from, to).filter((value) => !Number.isNaN(value)).length;
      lent.set(data);
      for (const values of [data, lent])
        expect(sumKnown(values, from, to)).toEqual({ sum: sumDense(zeros, from, to), count });
    }),
    RUNS,
  );
});
