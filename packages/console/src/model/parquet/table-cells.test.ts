import { SqlType, timeZone } from '@tdnode/common';
import { expect, test } from 'vitest';
import { ResultReader } from '../result-reader.ts';
import type { Table } from '../table.ts';
import { typedTable } from './table-cells.ts';

/** A result of one column, from the JSON of its values. */
function tableOf(type: SqlType, values: readonly string[]): Table {
  const reader = new ResultReader(timeZone('UTC'));
  const rows = values.map((value) => `[${value}]`);
  reader.push(`{"head":["c"],"column_meta":[["c",${type},8]],"data":[${rows.join()}],"rows":0}`);
  return reader.table;
}

async function cellsOf(table: Table): Promise<unknown[]> {
  const cells: unknown[] = [];
  for await (const batch of typedTable(table).batches) cells.push(...batch.cells[0]!);
  return cells;
}

test.each([
  [SqlType.BOOL, '0', false],
  [SqlType.BIGINT, '7', 7n],
  [SqlType.BIGINT, '-9007199254740993', -9_007_199_254_740_993n],
  [SqlType.UBIGINT, '18446744073709551614', 2n ** 64n - 2n],
  [SqlType.DOUBLE, '1e300', 1e300],
  [SqlType.BINARY, '"é"', Uint8Array.of(0xc3, 0xa9)],
  [SqlType.VARBINARY, '"00ff"', Uint8Array.of(0, 255)],
  [SqlType.VARBINARY, '""', Uint8Array.of()],
])('type %i: %s is exact, beside NULL', async (type, json, cell) => {
  expect(await cellsOf(tableOf(type, ['null', json]))).toEqual([null, cell]);
});

test.each([
  ['ms', '1970-01-01T08:00:01.234+0800', 1234n],
  ['us', '1969-12-31T23:59:59.999999Z', -1n],
  ['ns', '2023-11-14T22:13:20.123456789Z', 1_700_000_000_123_456_789n],
  ['ns', '1970-01-01T00:00:01.000000000Z', 1_000_000_000n],
])('a time in %s: %s', async (precision, text, ticks) => {
  const table = tableOf(SqlType.TIMESTAMP, ['null', `"${text}"`]);
  expect(typedTable(table).columns).toMatchObject([{ precision }]);
  expect(await cellsOf(table)).toEqual([null, ticks]);
});

test('a long result keeps its order across batches', async () => {
  const values = Array.from({ length: 5000 }, (_, i) => i);
  expect(await cellsOf(tableOf(SqlType.INT, values.map(String)))).toEqual(values);
});
