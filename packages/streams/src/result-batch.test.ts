import { f64Vector } from '@tdnode/common';
import { expect, test } from 'vitest';
import { fingerprint, partitionsOf } from './result-batch.ts';

test('only the windows that start within the range are written', () => {
  const batch = { rows: 4, columns: [f64Vector(Float64Array.of(9, 10, 19, 20))] };
  const [partition] = partitionsOf(batch, 1, { from: 10, end: 20 });
  expect(partition.rows).toEqual([1, 2]);
});

test('different results have different fingerprints, so that no correction is skipped', () => {
  const texts = (...values: string[]) => values.map((value) => Buffer.from(value));
  const rows = [
    [null],
    [0],
    texts(''),
    texts('null'),
    texts('a,b', 'c'),
    texts('a', 'b,c'),
    [Uint8Array.of(0xfe)],
    [Uint8Array.of(0xff)],
    [1, 23],
    [12, 3],
    [2n ** 60n],
    [2n ** 60n + 1n],
  ];
  expect(new Set(rows.map(fingerprint)).size).toBe(rows.length);
});
