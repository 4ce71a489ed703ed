import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { readDecimal } from './decimal.ts';

test('decimals parse to the nearest double', async () => {
  const digits = (from: number, to: number): fc.Arbitrary<string> =>
    fc.stringMatching(new RegExp(String.raw`^\d{${from},${to}}$`, 'u'));
  // Ties between two doubles, and their neighbours in the last digit.
  const middle = fc
    .tuple(fc.bigInt({ min: 2n ** 52n, max: 2n ** 53n - 1n }), fc.constantFrom(-1n, 0n, 1n))
    .map(([whole, off]) => String((whole * 2n + 1n) * 125n + off).replace(/\d{3}$/u, '.$&'));
  const spelling = fc.oneof(
    fc.double({ min: 0, max: 1e6, noNaN: true }).map((value) => value.toFixed(18)),
    fc.double({ min: 1e-6, max: 1e6, noNaN: true }).map(String),
    fc.tuple(digits(1, 12), digits(0, 24)).map((parts) => parts.join('.')),
    digits(1, 22),
    middle,
  );
  await fc.assert(
    fc.property(spelling, (text) => {
      expect(readDecimal(Buffer.from(`x${text},`), 1, text.length + 1)).toBe(Number(text));
    }),
    { numRuns: 20_000, seed: 1 },
  );
});

test('decimals with an exponent parse to the nearest double', async () => {
  const power = fc.integer({ min: -40, max: 40 });
  const value = fc.double({ min: 1, max: 10, noNaN: true });
  const places = fc.integer({ min: 0, max: 17 });
  await fc.assert(
    fc.property(value, places, power, (mantissa, digits, exponent) => {
      const written = mantissa.toFixed(digits);
      const text = `${written}e${exponent}`;
      const read = readDecimal(Buffer.from(text), 0, written.length, exponent, text.length);
      expect(read, text).toBe(Number(text));
    }),
    { numRuns: 20_000, seed: 2 },
  );
});
