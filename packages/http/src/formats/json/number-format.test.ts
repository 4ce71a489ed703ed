/**
 * Formatted numbers parse back to the same value, and use 2.1.2's format wherever that round-trips.
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { putBigInteger, putDouble, putFloat, putInteger, putComputed } from './number-format.ts';

type Put = (out: Uint8Array, p: number, value: number) => number;
const text = (put: Put, value: number): string => {
  const out = new Uint8Array(40);
  return Buffer.from(out.subarray(0, put(out, 0, value))).toString('latin1');
};

test.each([
  [0.1, '0.10000'],
  [1e38, '1.00000e+38'],
  [-1.5e-7, '-1.5e-7'],
  [1e10, '10000000000.00000'],
  [1.1e10, '1.10000e+10'],
  [-0, '-0.00000'],
  [3.4e38, '3.40000e+38'],
  [0.99999999, '1.00000'],
  [1.23456789, '1.2345679'],
  [Number.NaN, 'null'],
  [-Infinity, 'null'],
  [0.5, '0.50000'],
  [2 ** -6, '0.015625'],
  [3 * 2 ** -6, '0.046875'],
])('FLOAT %d is %s', (value, expected) => expect(text(putFloat, value)).toBe(expected));

test.each([
  [0.1, '0.100000000'],
  [12.34567890123, '12.34567890123'],
  [1e10, '10000000000.000000000'],
  [1.1e10, '1.100000000e+10'],
  [1.7e308, '1.700000000e+308'],
  [-0, '-0.000000000'],
  [2 ** -10, '0.0009765625'],
  [3 * 2 ** -10, '0.0029296875'],
  [0.9999999999, '0.9999999999'],
  [1e10 - 2 ** -19, '9999999999.999998093'],
  [Number.NaN, 'null'],
  [5e-324, '5e-324'],
  [12345678905, '12345678905'],
  [12345678900, '1.234567890e+10'],
  [12345678901.25, '12345678901.25'],
])('DOUBLE %d is %s', (value, expected) => expect(text(putDouble, value)).toBe(expected));

test.each([
  [0.1 + 0.2, '0.300000000'],
  [40 / 3, '13.333333333'],
  [-0.9999999999, '-1.000000000'],
  [1.23456e-7, '1.23456e-7'],
  [12345678901.25, '12345678901.25'],
  [Number.NaN, 'null'],
])('computed DOUBLE %d is %s', (value, expected) =>
  expect(text(putComputed, value)).toBe(expected),
);

test('a FLOAT round-trips', async () => {
  const value = fc.oneof(
    fc.float({ noNaN: true, noDefaultInfinity: true }),
    fc.integer({ min: -99_999_999, max: 99_999_999 }).map((n) => Math.fround(n / 1000)),
  );
  await fc.assert(
    fc.property(value, (x) => {
      expect(Math.fround(Number(text(putFloat, x)))).toBe(x);
    }),
    { seed: 3, numRuns: 5000 },
  );
});

test('a DOUBLE round-trips', async () => {
  const value = fc.oneof(
    fc.double({ noNaN: true, noDefaultInfinity: true }),
    fc.double({ noNaN: true, min: -1e10, max: 1e10 }),
    fc.integer({ min: 0, max: 2 ** 31 }).map((n) => (n + 0.5) / 1e9),
    fc.integer({ min: -(2 ** 31), max: 2 ** 31 }).map((n) => n / 1000),
  );
  await fc.assert(
    fc.property(value, (x) => {
      expect(Number(text(putDouble, x))).toBe(x);
    }),
    { seed: 3, numRuns: 10_000 },
  );
});

test('integers are exact', async () => {
  await fc.assert(
    fc.property(fc.maxSafeInteger(), (n) => {
      expect(text(putInteger, n)).toBe(String(n));
    }),
    { seed: 3 },
  );
  for (let n = 1; n < 2 ** 53; n *= 10) {
    expect(text(putInteger, n)).toBe(String(n));
    expect(text(putInteger, 1 - n)).toBe(String(1 - n === 0 ? 0 : 1 - n));
  }
  // Sums and constants may exceed 2⁵³.
  for (const n of [2 ** 53 + 2, 2 ** 63, -(2 ** 70), 1e300])
    expect(Number(text(putInteger, n))).toBe(n);
  const out = new Uint8Array(32);
  const end = putBigInteger(out, 0, -9_223_372_036_854_775_807n);
  expect(Buffer.from(out.subarray(0, end)).toString()).toBe('-9223372036854775807');
});
