/** What reads of a few tables, or of a short time range, fetch, decode and keep. */
import { SqlType, vectorValue } from '@tdnode/common';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { afterEach, expect, test, vi } from 'vitest';
import { DAY, StoreModel, column, readAll, testOptions } from '../../test/store-model.ts';
import { SegmentFile } from '../manifest/segment-file.ts';
import { StoredBlock } from '../segment/stored-block.ts';

const BASE = 18_000 * DAY;
const columns = [column(2, SqlType.INT)];
const upTo = (length: number): number[] => Array.from({ length }, (_, i) => i);

afterEach(() => void vi.restoreAllMocks());

/** One file, in which each table has rows at these offsets from `BASE`. */
function fleet(tables: number, timesOf: (tid: number) => number[]): StoreModel {
  const disk = new MemoryFileSystem();
  disk.makeFolder('/v');
  const options = { ...testOptions, maxRows: 4096, comp: 1 };
  const all = [column(1, SqlType.TIMESTAMP), ...columns];
  const model = new StoreModel(disk, new ManualClock(BASE), options, all);
  const segments = upTo(tables).map((i) => ({
    tid: i + 1,
    rows: timesOf(i + 1).map((t) => ({
      ts: BASE + t,
      values: [((i * 7919) % 1000) + t + ((t * t) % 7)],
    })),
  }));
  model.write({ columns, segments });
  model.store.flush();
  return model;
}

/** Compares a batch scan with the model. Returns the rows of its blocks. */
function checkBatches(model: StoreModel, tids: number[], from: number, to: number): number {
  const lines: string[] = [];
  let blockRows = 0;
  for (const batch of model.store.batches(tids, model.spec(columns, from, to, false))!) {
    if (batch === undefined) continue;
    const { block } = batch;
    const runs = batch.runs();
    blockRows += block.rows;
    for (let run = 0; run < runs.count; run++)
      for (let row = runs.from[run]!; row < runs.to[run]!; row++)
        lines.push(
          [tids[runs.table[run]!], block.ts()[row], vectorValue(block.column(0), row)].join(),
        );
  }
  const expected = tids.flatMap((tid) =>
    model.expected(tid, columns, from, to).map(({ ts, row }) => [tid, ts, row.get(2)].join()),
  );
  expect(lines.toSorted()).toEqual(expected.toSorted());
  return blockRows;
}

test('scattered tables are read without decoding a block, and again without the file', () => {
  const model = fleet(500, () => upTo(20).map((i) => 10 * i));
  const tids = upTo(10).map((i) => 7 + 50 * i);
  const decoded = [
    vi.spyOn(StoredBlock.prototype, 'readColumn'),
    vi.spyOn(StoredBlock.prototype, 'readRows'),
  ];
  expect(checkBatches(model, tids, BASE + 95, BASE + 120)).toBe(3 * tids.length);
  const read = vi.spyOn(SegmentFile.prototype, 'read');
  expect(checkBatches(model, tids, BASE + 91, BASE + 99)).toBe(0);
  expect(checkBatches(model, tids, -Infinity, BASE)).toBe(tids.length);
  const spec = model.spec(columns, -Infinity, Infinity, false);
  for (const tid of tids) {
    const expected = model.expected(tid, columns, -Infinity, Infinity);
    expect(readAll(model.store.cursor(tid, spec), columns).flat()).toEqual(expected);
    expect(model.latest([tid], columns)).toEqual([model.expectedLatest(tid, columns)]);
  }
  for (const spy of [read, ...decoded]) expect(spy).not.toHaveBeenCalled();
});

test('index pages share their arrays only where those are equal', () => {
  const tables = 10_000;
  const odd: Record<number, number[]> = { 2501: [0, 1, 2], 5501: [0, 3], 7501: [1, 2] };
  const tids = upTo(tables / 20).map((i) => 1 + 20 * i);
  const cachedBytes = (timesOf: (tid: number) => number[]): number => {
    const model = fleet(tables, timesOf);
    checkBatches(model, tids, -Infinity, Infinity);
    const { usedBytes } = model.cache;
    model.cache.limitBytes = 0;
    checkBatches(model, tids, BASE + 1, Infinity);
    return usedBytes;
  };
  expect(cachedBytes((tid) => odd[tid] ?? [0, 2])).toBeGreaterThan(
    cachedBytes(() => [0, 2]) + 4 * tables,
  );
});

test.each([
  [0, 5],
  [127, 129],
  [128, 600],
  [3990, 3999],
])('rows %i to %i of a large block are decoded by themselves', (first, last) => {
  const model = fleet(1, () => upTo(4000));
  const readColumn = vi.spyOn(StoredBlock.prototype, 'readColumn');
  const readTs = vi.spyOn(StoredBlock.prototype, 'readTs');
  const cursor = model.store.cursor(1, model.spec(columns, BASE + first, BASE + last, false));
  expect(readAll(cursor, columns).flat()).toEqual(
    model.expected(1, columns, BASE + first, BASE + last),
  );
  expect(readColumn.mock.calls.map((call) => call.slice(2))).toEqual([[first, last + 1]]);
  expect(readTs).not.toHaveBeenCalled();
});
