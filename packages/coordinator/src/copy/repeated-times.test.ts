import type { Vector } from '@tdnode/common';
import { expect, test } from 'vitest';
import { RepeatedTimes } from './repeated-times.ts';
import type { Repeat } from './row-digests.ts';

type Values = readonly (number | bigint)[];

function vectorOf(values: Values): Vector {
  return values.some((value) => typeof value === 'bigint')
    ? { kind: 'i64', data: BigInt64Array.from(values, BigInt), unsigned: false, nullCount: -1 }
    : { kind: 'f64', data: Float64Array.from(values, Number), nullCount: -1 };
}

function add(
  times: RepeatedTimes,
  table: string,
  rows: Record<string, Values>,
): Repeat | undefined {
  const [db, name] = table.split('.');
  const count = rows['ts']!.length;
  const columns = Object.keys(rows).map((column) => ({ name: column }));
  const batch = { rows: count, columns: Object.values(rows).map(vectorOf) };
  return times.add({ db, tables: [{ name, rows: count }], columns, batch } as never, 'ts');
}

test.each<[string, Record<string, Values>, boolean | undefined]>([
  ['d.a', { ts: [4, 4], v: [1, 2] }, true],
  ['d.a', { ts: [2, 1], v: [20, 11], w: [NaN, 5] }, true],
  ['d.a', { ts: [1], v: [5], w: [10] }, true],
  ['d.a', { ts: [1], w: [5], v: [10] }, false],
  ['d.a', { ts: [-2n, 2n ** 60n], v: [20n, 2n ** 60n] }, false],
  ['d.a', { ts: [2n ** 60n, 2n ** 60n], v: [2n ** 60n, 2n ** 60n + 1n] }, true],
  ['d.a', { ts: [2n ** 60n, 2n ** 60n + 1n], v: [1, 2] }, undefined],
  ['d.b', { ts: [1], v: [0] }, undefined],
  ['e.a', { ts: [1], v: [0] }, undefined],
])('rows of %s after two of d.a: %o differ: %s', (table, rows, differs) => {
  const times = new RepeatedTimes();
  expect(add(times, 'd.a', { ts: [1, -2], v: [10, 20], w: [5, NaN] })).toBeUndefined();
  expect(add(times, table, rows)?.differs).toBe(differs);
});

test.each([1, 7])(
  'a second device is found after a million rows of the first, in steps of %i',
  (step) => {
    const times = new RepeatedTimes();
    const batchOf = (from: number, device: number): Record<string, Values> => ({
      ts: Array.from({ length: 4000 }, (_, i) => 1.7e12 + (from + ((i * step) % 4000)) * 1000),
      v: Array.from({ length: 4000 }, () => device),
    });
    for (let from = 0; from < 1e6; from += 4000)
      expect(add(times, 'd.a', batchOf(from, 1))).toBeUndefined();
    expect(add(times, 'd.a', batchOf(0, 2))).toEqual({ table: 'a', differs: true });
  },
);
