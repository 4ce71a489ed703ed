/** A table of keys numbers, finds, returns and orders keys as a map and a sort would. */
import { SqlType, vectorValue, type TagValue } from '@tdnode/common';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { makeVector } from '../../test/array-scan.ts';
import { compareKeys } from '../sort/row-order.ts';
import { KeyTable } from './key-table.ts';

const texts = fc
  .tuple(fc.constantFrom(0, 5, 6, 12), fc.array(fc.constantFrom(0, 1, 255), { maxLength: 3 }))
  .map(([prefix, rest]) => Uint8Array.from([...Array.from({ length: prefix }, () => 7), ...rest]));
const wide = fc
  .tuple(fc.constantFrom(0n, 2n ** 53n, -(2n ** 53n), 2n ** 62n), fc.bigInt({ min: -2n, max: 2n }))
  .map(([base, offset]) => base + offset);
const VALUES = new Map<SqlType, fc.Arbitrary<TagValue>>([
  [SqlType.BINARY, texts],
  [SqlType.BIGINT, wide],
  [SqlType.INT, fc.integer({ min: -300, max: 300 })],
  [SqlType.DOUBLE, fc.constantFrom(-Infinity, -0.5, -0, 0, 1e300, Infinity)],
]);

/** Keys of up to three columns, some in runs. */
const inputs = fc.array(fc.constantFrom(...VALUES.keys()), { maxLength: 3 }).chain((types) => {
  const key = fc.tuple(...types.map((type) => fc.option(VALUES.get(type)!, { nil: null })));
  const rows = fc
    .array(fc.tuple(key, fc.constantFrom(1, 1, 1, 2, 40)), { maxLength: 150, size: 'max' })
    .map((runs) => runs.flatMap(([row, length]) => Array.from({ length }, () => row)));
  return fc.record({ types: fc.constant(types), added: rows, sought: rows });
});

const textOf = (row: readonly TagValue[]): string =>
  row.map((value) => (value === null ? 'null' : `[${String(value)}]`)).join();

test('groups are the distinct keys in order of appearance', async () => {
  await fc.assert(
    fc.property(inputs, ({ types, added, sought }) => {
      const vectorsOf = (rows: readonly TagValue[][]) =>
        types.map((type, k) =>
          makeVector(
            type,
            rows.map((row) => row[k]!),
          ),
        );
      const distinct = [...new Map(added.map((row) => [textOf(row), row])).values()];
      const numbers = new Map(distinct.map((row, i) => [textOf(row), i]));
      const table = new KeyTable(types.length);
      const groups = new Int32Array(added.length);
      const [vectors, others] = [vectorsOf(added), vectorsOf(sought)];
      const half = added.length >> 1;
      for (let row = 0; row < half; row++) groups[row] = table.groupAt(vectors, row);
      table.groupAll(vectors, half, added.length, groups);
      expect([...groups]).toEqual(added.map((row) => numbers.get(textOf(row))));

      const found = new Int32Array(sought.length);
      table.findAll(others, 0, sought.length, found);
      expect([...found]).toEqual(sought.map((row) => numbers.get(textOf(row)) ?? -1));
      expect(sought.map((_, row) => table.find(others, row))).toEqual([...found]);
      expect(table.count).toBe(distinct.length);

      const keys = types.map((type, k) => table.keyVector(groups, k, type));
      expect(added.map((_, row) => textOf(keys.map((vector) => vectorValue(vector, row))))).toEqual(
        added.map(textOf),
      );

      const sort = table.ordered();
      let step = sort.next();
      while (step.done !== true) step = sort.next();
      const sorted = distinct.toSorted((a, b) =>
        a.reduce<number>((order, value, k) => order || compareKeys(value, b[k]!), 0),
      );
      expect([...step.value]).toEqual(sorted.map((row) => numbers.get(textOf(row))));
    }),
  );
});

test.each([1, 2, 3])('a table of %i key columns finds its groups after it has grown', (width) => {
  const rows = 40_000;
  // The keys differ only in their last column.
  const vectors = Array.from({ length: width }, (_, k) =>
    makeVector(
      SqlType.INT,
      Array.from({ length: rows }, (_value, row) => (k < width - 1 || row === 5 ? null : row)),
    ),
  );
  const table = new KeyTable(width);
  const groups = new Int32Array(rows);
  table.groupAll(vectors, 0, rows, groups);
  table.findAll(vectors, 0, rows, groups);
  expect(table.count).toBe(rows);
  expect(groups.every((group, row) => group === row)).toBe(true);
});

test.each([
  ['ascending ids', (row: number) => 5000 + row],
  ['descending ids', (row: number) => -row],
  ['ids with a late outlier', (row: number) => (row === 30_000 ? 2 ** 40 : (row * 7919) % 20_000)],
  ['ids with a late fraction', (row: number) => (row === 30_000 ? 0.5 : (row * 7919) % 20_000)],
  ['ids that become dense late', (row: number) => (row * 7919) % 150_000],
  ['the greatest exact integers', (row: number) => 2 ** 53 - (row % 9000)],
])('one column of %s', (_name, valueOf) => {
  const values = Array.from({ length: 60_000 }, (_, row) =>
    row % 977 === 900 ? null : valueOf(row),
  );
  const numbers = new Map([...new Set(values)].map((value, group) => [value, group]));
  const table = new KeyTable(1);
  const groups = new Int32Array(values.length);
  table.groupAll([makeVector(SqlType.DOUBLE, values)], 0, values.length, groups);
  expect(groups.findIndex((group, row) => group !== numbers.get(values[row] ?? null))).toBe(-1);

  const sought = [...values.slice(0, 2000), 1e12, 7.25, 170_000, ...values.slice(-2000)];
  table.findAll([makeVector(SqlType.DOUBLE, sought)], 0, sought.length, groups);
  expect([...groups.subarray(0, sought.length)]).toEqual(
    sought.map((one) => numbers.get(one) ?? -1),
  );
  expect(table.count).toBe(numbers.size);
});
