/** A result that was not stored must count as a failure, or its raw rows are released. */
import { SqlType, f64Vector } from '@tdnode/common';
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { ResultTable } from './result-table.ts';

const layout = {
  meta: { kind: 'normal', db: 'd', name: 'r' },
  columns: [{ name: 'ts', type: SqlType.TIMESTAMP, bytes: 8 }],
  links: [],
};
const results = {
  batch: { rows: 1, columns: [f64Vector(Float64Array.of(10))] },
  partitions: [{ name: '', tags: [], rows: [0] }],
};

test.each([
  ['its row is older than keep', 0, [], []],
  ['its row is refused', 1, ['r'], ['table d.r: it is wrong']],
  ["only another table's row is refused", 1, ['x'], []],
  ['the list of refusals is incomplete', 2, ['x'], ['table d.x: it is wrong']],
])('the failures of a table if %s', async (_, refused, tables, reasons) => {
  const refusals = tables.map((table) => ({ table, reason: 'it is wrong' }));
  const writer = { writeRows: async () => ({ refused, refusals }) };
  const host = { writer, environment: { clock: new ManualClock() } };
  const table = await ResultTable.open(layout, host, new AbortController().signal);
  expect([...(await table.write(results, [])).values()]).toEqual(reasons);
});
