import { decode, encode } from '@tdnode/codec';
import { TaosError } from '@tdnode/common';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { plainObject } from './plain-data.ts';

const plain = fc.dictionary(
  fc.string().filter((key) => key !== '__proto__'),
  fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 4 },
      fc.constantFrom(null, undefined, true, false, NaN, -0, Infinity, -Infinity),
      fc.double(),
      fc.string({ unit: 'binary' }),
      fc.bigInt({ min: -(2n ** 63n), max: 2n ** 64n - 1n }),
      fc.uint8Array(),
      fc.array(tie('value')),
      fc.dictionary(
        fc.string().filter((key) => key !== '__proto__'),
        tie('value'),
      ),
    ),
  })).value,
  { noNullPrototype: true },
);

test('plain data round-trips bit for bit', async () => {
  await fc.assert(
    fc.property(plain, (value) => {
      expect(decode(plainObject, encode(plainObject, value))).toEqual({ ...value });
    }),
  );
});

test('plain data limits depth, count, types and field names', () => {
  let deep: object = {};
  for (let i = 0; i < 40; i++) deep = { deep };
  const refused = [
    deep,
    { f: () => 1 },
    { m: new Map() },
    { n: 2n ** 64n },
    JSON.parse('{"__proto__": 1}') as object,
  ];
  for (const value of refused.slice(0, 4))
    expect(() => encode(plainObject, value)).toThrow(TaosError);
  expect(() => decode(plainObject, encode(plainObject, refused[4]!))).toThrow(TaosError);
  const many = encode(plainObject, { many: Array.from({ length: 100_001 }, () => null) });
  expect(() => decode(plainObject, many)).toThrow(TaosError);
});
