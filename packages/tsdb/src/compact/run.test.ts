/** Compaction copies long blocks that need no change. */
import { SqlType } from '@tdnode/common';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { afterEach, expect, test, vi } from 'vitest';
import { DAY, StoreModel, column, readAll, testOptions } from '../../test/store-model.ts';
import { ColumnEncoder } from '../codec/column-encoder.ts';
import { SegmentWriter } from '../segment/segment-writer.ts';

const BASE = 18_000 * DAY;
const columns = [SqlType.INT, SqlType.DOUBLE].map((type, i) => column(i + 2, type));

/** Four files with two tables each, three rows a table. */
function fourFiles(): StoreModel {
  const disk = new MemoryFileSystem();
  disk.makeFolder('/v');
  const all = [column(1, SqlType.TIMESTAMP), ...columns];
  const model = new StoreModel(disk, new ManualClock(BASE), { ...testOptions, minRows: 3 }, all);
  for (let tid = 1; tid <= 8; tid += 2) {
    const rows = [0, 1, 2].map((i) => ({ ts: BASE + tid * 10 + i, values: [i, tid / 2] }));
    model.write({
      columns,
      segments: [
        { tid, rows },
        { tid: tid + 1, rows },
      ],
    });
    model.store.flush();
  }
  return model;
}

function join(model: StoreModel): void {
  expect(model.store.stats().files).toBe(4);
  model.store.compact();
  while (model.store.runSlice(Infinity) === 'more');
  expect(model.store.stats().files).toBe(1);
}

const rowsOf = (model: StoreModel, tid: number) =>
  readAll(model.store.cursor(tid, model.spec(columns, -Infinity, Infinity, false)), columns).flat();

afterEach(() => void vi.restoreAllMocks());

test('tables with one block are copied without re-encoding', () => {
  const model = fourFiles();
  const before = Array.from({ length: 8 }, (_, i) => rowsOf(model, i + 1));
  const encode = vi.spyOn(ColumnEncoder.prototype, 'encode');
  join(model);
  expect(encode).not.toHaveBeenCalled();
  expect(before.map((_, i) => rowsOf(model, i + 1))).toEqual(before);
  expect(before[7]).toHaveLength(3);
});

test('dropped and deleted data is not copied', () => {
  const model = fourFiles();
  model.drop(1);
  model.deleteRows(2, BASE + 11, BASE + 11);
  model.columns = model.columns.filter(({ colId }) => colId !== 3);
  model.store.flush();
  join(model);
  expect(rowsOf(model, 1)).toEqual([]);
  expect(rowsOf(model, 2).map(({ ts }) => ts - BASE)).toEqual([10, 12]);
  expect(rowsOf(model, 3).map(({ row }) => row.get(3))).toEqual([null, null, null]);
});

test('full blocks are copied unless another file overlaps them', () => {
  const disk = new MemoryFileSystem();
  disk.makeFolder('/v');
  const all = [column(1, SqlType.TIMESTAMP), ...columns];
  const model = new StoreModel(disk, new ManualClock(BASE), { ...testOptions, maxRows: 200 }, all);
  for (const [from, length] of [
    [0, 600],
    [600, 200],
    [800, 207],
    [250.5, 1],
  ] as const) {
    const rows = Array.from({ length }, (_, i) => ({
      ts: BASE + 2 * (from + i),
      values: [i, from],
    }));
    model.write({ columns, segments: [{ tid: 1, rows }] });
    model.store.flush();
  }
  const copy = vi.spyOn(SegmentWriter.prototype, 'addCopy');
  join(model);
  expect(copy).toHaveBeenCalledTimes(4);
  expect(rowsOf(model, 1)).toEqual(model.expected(1, columns, -Infinity, Infinity));
});

/** A day of 300 tables with three rows each, in one file. */
function sparseFile(format: 1 | 2): StoreModel {
  const disk = new MemoryFileSystem();
  disk.makeFolder('/v');
  const all = [column(1, SqlType.TIMESTAMP), ...columns];
  const model = new StoreModel(disk, new ManualClock(BASE), { ...testOptions, maxRows: 4096 }, all);
  const rowsOfTable = (tid: number) =>
    [0, 1, 2].map((i) => ({ ts: BASE + i, values: [tid + i, tid / 2] }));
  model.format = format;
  model.write({
    columns,
    segments: Array.from({ length: 300 }, (_, i) => ({ tid: i + 1, rows: rowsOfTable(i + 1) })),
  });
  model.store.flush();
  return model;
}

const settle = (model: StoreModel): void => {
  while (model.store.runSlice(Infinity) === 'more');
};

test('short blocks of format 1 are converted once format 2 may be written, and only once', () => {
  const model = sparseFile(1);
  const before = model.store.stats().fileBytes;
  settle(model);
  expect(model.compactions).toBe(0);
  model.format = 2;
  settle(model);
  expect(model.store.stats().fileBytes).toBeLessThan(before / 10);
  model.store.close();
  model.reopen();
  settle(model);
  expect(model.compactions).toBe(1);
  expect(rowsOf(model, 200)).toEqual(model.expected(200, columns, -Infinity, Infinity));
});

test('a requested compaction frees the space of dropped tables and reports its backlog', () => {
  const model = sparseFile(2);
  for (let tid = 1; tid < 300; tid++) model.drop(tid);
  model.store.flush();
  const { fileBytes } = model.store.stats();
  model.store.compact();
  expect(model.store.hasRequestedCompaction()).toBe(true);
  expect(model.store.stats()).toMatchObject({ fileRows: 900, compactionBacklog: fileBytes });
  settle(model);
  expect(model.store.hasRequestedCompaction()).toBe(false);
  expect(model.store.stats()).toMatchObject({ fileRows: 3, compactionBacklog: 0 });
  expect(rowsOf(model, 300)).toHaveLength(3);
});

test('blocks of wide rows stay short when they are flushed, merged and compacted', () => {
  const disk = new MemoryFileSystem();
  disk.makeFolder('/v');
  const wide = [{ ...column(2, SqlType.BINARY), bytes: 60_000 }];
  const all = [column(1, SqlType.TIMESTAMP), ...wide];
  const model = new StoreModel(disk, new ManualClock(BASE), { ...testOptions, maxRows: 4096 }, all);
  const longestBlock = (): number => {
    const cursor = model.store.cursor(1, model.spec(wide, -Infinity, Infinity, false));
    return Math.max(...readAll(cursor, wide).map((block) => block.length));
  };
  for (let file = 0; file < 4; file++) {
    const rows = Array.from({ length: 600 }, (_, i) => ({
      ts: BASE + 4 * i + file,
      values: [null],
    }));
    model.write({ columns: wide, segments: [{ tid: 1, rows }] });
    model.store.flush();
    expect(longestBlock()).toBe(512);
  }
  join(model);
  expect(longestBlock()).toBe(512);
});
