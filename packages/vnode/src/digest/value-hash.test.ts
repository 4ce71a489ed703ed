/** The hash must ignore how values are represented, and nothing else. */
import { ValueHash, f64Vector, type Vector } from '@tdnode/common';
import { stringVector } from '@tdnode/query';
import { expect, test } from 'vitest';

type Block = readonly [Vector, number];

const doubles = (...values: number[]): Block => [
  f64Vector(Float64Array.from(values)),
  values.length,
];
const integers = (unsigned: boolean, ...values: bigint[]): Block => [
  { kind: 'i64', data: BigInt64Array.from(values), unsigned, nullCount: -1 },
  values.length,
];
const strings = (...values: (string | undefined)[]): Block => [
  stringVector(
    values.map((value) => (value === undefined ? undefined : Buffer.from(value))),
    values.length,
  ),
  values.length,
];

function hashOf(...blocks: Block[]): bigint {
  const hash = new ValueHash();
  for (const [vector, rows] of blocks) hash.addVector(vector, rows);
  return hash.value;
}

test('block boundaries and the vector type do not matter', () => {
  expect(hashOf(doubles(1), doubles(2, NaN))).toBe(hashOf(doubles(1, 2, NaN)));
  expect(hashOf(strings('abcde'), strings('', undefined))).toBe(
    hashOf(strings('abcde', '', undefined)),
  );
  expect(hashOf(integers(false, 0n, -5n, 2n ** 53n, -(2n ** 63n)))).toBe(
    hashOf(doubles(-0, -5, 2 ** 53, NaN)),
  );
  expect(hashOf(integers(true, 2n ** 40n, -1n))).toBe(hashOf(doubles(2 ** 40, NaN)));
});

test('different values give different hashes', () => {
  const blocks = [
    doubles(),
    doubles(0),
    doubles(0, 0),
    doubles(NaN),
    doubles(1, 2),
    doubles(2, 1),
    doubles(-1, -2),
    integers(false, 2n ** 60n),
    integers(false, 2n ** 60n + 1n),
    integers(false, -2n),
    integers(true, -2n),
    integers(true, -3n),
    strings('ab', 'c'),
    strings('a', 'bc'),
    strings('x', ''),
    strings('x', undefined),
  ];
  expect(new Set(blocks.map((block) => hashOf(block))).size).toBe(blocks.length);
});
