import { SqlType } from '@tdnode/common';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { NumberConverter, type FractionRule } from './number-converter.ts';
import { exactInteger } from './numbers.ts';

const STYLE = { decimal: '.', isStrict: true, unit: undefined, statedUnit: undefined } as const;
const converterOf = (type: keyof typeof SqlType, fractions: FractionRule = 'refuse') =>
  new NumberConverter(SqlType[type], STYLE, fractions);

test.each<[keyof typeof SqlType, string, number | bigint]>([
  ['TINYINT', '-128', -128],
  ['TINYINT', '-0', 0],
  ['UTINYINT', '0xFF', 255],
  ['INT', '1.50e1', 15],
  ['INT', '7.000', 7],
  ['BIGINT', '9007199254740993.0', 9_007_199_254_740_993n],
  ['UBIGINT', '1.8e19', 18_000_000_000_000_000_000n],
  ['FLOAT', '10.30000019', 10.300_000_19],
  ['FLOAT', '0.000000', 0],
  ['DOUBLE', '0.10000000000000001', 0.1],
  ['DOUBLE', '1,000,000,000,000,000,000,000', 1e21],
  ['DOUBLE', `${BigInt(1e300)}.000`, 1e300],
  ['BOOL', 'off', 0],
  ['BOOL', '1.0', 1],
])('%s takes %s as it is', (type, field, value) => {
  const converter = converterOf(type);
  expect([converter.convert(field), converter.reduced]).toEqual([value, 0]);
});

test.each<[keyof typeof SqlType, string, number, string]>([
  ['FLOAT', '16777217', 16_777_217, 'rounded to FLOAT'],
  ['FLOAT', '1e-50', 1e-50, 'rounded to FLOAT'],
  ['DOUBLE', '9007199254740993', 2 ** 53, 'rounded to DOUBLE'],
  ['DOUBLE', '0.12345678901234567891', 0.123_456_789_012_345_68, 'rounded to DOUBLE'],
  ['INT', '-2.5', -3, 'rounded to integers'],
  ['BOOL', '5', 1, 'stored as true'],
])('%s counts %s as changed', (type, field, value, reduction) => {
  const converter = converterOf(type, 'round');
  expect([converter.convert(field), converter.reduced]).toEqual([value, 1]);
  expect(converter.reduction).toContain(reduction);
});

test.each<[keyof typeof SqlType, string, string]>([
  ['TINYINT', '128', 'overflows TINYINT, which takes -128 to 127'],
  ['UINT', '-1', 'overflows INT UNSIGNED'],
  ['BIGINT', '1e999999999', 'overflows BIGINT'],
  ['BIGINT', '1e-999999999', 'has a fraction'],
  ['INT', '0.4', "has a fraction, and the column is INT; fractions='round'"],
  ['FLOAT', '1e39', 'too large for FLOAT'],
  ['DOUBLE', '1e999', 'too large for DOUBLE'],
  ['DOUBLE', '1.2.3', 'is not a number'],
])('%s refuses %s', (type, field, reason) => {
  expect(converterOf(type).convert(field)).toEqual({ reason: expect.stringContaining(reason) });
});

test('a column is not widened beside an integer that DOUBLE would round, in either order', () => {
  const LARGE = '9007199254740993';
  const before = converterOf('BIGINT', 'widen');
  before.convert(LARGE);
  expect(before.convert('0.5')).toEqual({
    reason: expect.stringContaining('cannot become DOUBLE'),
  });
  const after = converterOf('BIGINT', 'widen');
  expect(after.convert('0.5')).toBe(0.5);
  after.widen();
  expect(after.convert(LARGE)).toEqual({ reason: expect.stringContaining('would be rounded') });
});

test('decimals equal what the runtime reads', async () => {
  const converter = converterOf('DOUBLE');
  await fc.assert(
    fc.property(fc.bigInt(-(10n ** 16n), 10n ** 16n), fc.nat(8), (digits, places) => {
      const field = (Number(digits) / 10 ** places).toFixed(places);
      expect(converter.convert(field)).toBe(Number(field));
      expect(exactInteger(`${digits}${'0'.repeat(places)}e-${places}`)).toBe(digits);
    }),
  );
});
