import {
  BATCH_BYTES,
  MAX_BATCH_ROWS,
  SqlType,
  cellAt,
  f64Vector,
  type Vector,
} from '@tdnode/common';
import { ColumnBuilder } from '@tdnode/query';
import type { ScanBlock } from '@tdnode/tsdb';
import { expect, test } from 'vitest';
import { RowCollector } from './row-collector.ts';

const { DOUBLE, BINARY } = SqlType;

/** Its times count from 0, and so do its values unless they are given. */
function blockOf(rows: number, values?: Vector): ScanBlock {
  const times = Float64Array.from({ length: rows }, (_, row) => row);
  return { rows, ts: () => times, column: () => values ?? f64Vector(times, 0) } as ScanBlock;
}

test.each([
  { columns: 2, maxRows: 3, taken: 3 },
  { columns: 2, maxRows: 1e6, taken: MAX_BATCH_ROWS },
  { columns: 512, maxRows: 1e6, taken: 128 },
])('$columns columns for $maxRows rows are full after $taken', ({ columns, maxRows, taken }) => {
  const rows = new RowCollector(
    Array.from({ length: columns }, () => DOUBLE),
    maxRows,
  );
  expect(rows.addBlock(1, blockOf(MAX_BATCH_ROWS + 1), 0)).toBe(taken);
  expect(rows.isFull).toBe(true);
});

test('long strings fill a batch by their bytes', () => {
  const strings = new ColumnBuilder(200, BINARY);
  strings.appendValue(new Uint8Array(BATCH_BYTES / 64), 200);
  expect(new RowCollector([DOUBLE, BINARY]).addBlock(1, blockOf(200, strings.finish()), 0)).toBe(
    64,
  );
});

test('adjacent rows of a table are one run, and the next batch starts empty', () => {
  const rows = new RowCollector([DOUBLE, DOUBLE]);
  const block = blockOf(3);
  rows.addBlock(7, block, 1);
  rows.addRow(7, 50, [{ block, row: 0 }], 1);
  rows.addBlock(8, block, 2);
  const { batch, tables } = rows.take();
  const values = batch.columns.map((vector) => [0, 1, 2, 3].map((row) => cellAt(vector, row)));
  expect(values).toEqual([
    [1, 2, 50, 2],
    [1, 2, 0, 2],
  ]);
  expect(tables).toEqual([
    { uid: 7, rows: 3 },
    { uid: 8, rows: 1 },
  ]);
  expect(rows.take()).toMatchObject({ batch: { rows: 0 }, tables: [] });
});

test('too many rows and too few values break an invariant', () => {
  const rows = new RowCollector([DOUBLE, DOUBLE], 1);
  rows.addRow(7, 0, [], 1);
  expect(() => rows.addRow(7, 1, [], 1)).toThrow('a full batch must be taken');
  expect(() => rows.take()).toThrow('each column must have a value');
});
