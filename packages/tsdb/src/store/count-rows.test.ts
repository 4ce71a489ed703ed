/** Counts come from the index, and repeated ones from its cached totals. */
import { SqlType } from '@tdnode/common';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { expect, test, vi } from 'vitest';
import { DAY, StoreModel, column, testOptions } from '../../test/store-model.ts';
import { SegmentReader } from '../segment/segment-reader.ts';

const BASE = 18_000 * DAY;
const columns = [column(2, SqlType.INT)];
const tids = Array.from({ length: 300 }, (_, i) => i + 5);

test('several files in each of several partitions are counted without a scan', () => {
  const disk = new MemoryFileSystem();
  disk.makeFolder('/v');
  const all = [column(1, SqlType.TIMESTAMP), ...columns];
  const model = new StoreModel(disk, new ManualClock(BASE), testOptions, all);
  const flush = (start: number, tables: number[]): void => {
    const rowsOf = (tid: number) =>
      Array.from({ length: 1 + (tid % 19) }, (_, i) => ({ ts: BASE + start + i, values: [i] }));
    model.write({ columns, segments: tables.map((tid) => ({ tid, rows: rowsOf(tid) })) });
    model.store.flush();
  };
  for (const [i, start] of [0, 100, DAY, DAY + 100].entries())
    flush(
      start,
      tids.filter((tid) => tid % 7 !== i),
    );
  const check = (from: number, to: number): void =>
    expect(tids.map((tid) => model.store.countRows(tid, { from, to }))).toEqual(
      tids.map((tid) => model.expected(tid, columns, from, to).length),
    );
  check(-Infinity, Infinity);
  const page = vi.spyOn(SegmentReader.prototype, 'page');
  check(-Infinity, Infinity);
  check(BASE + 50, BASE + DAY + 50);
  expect(page).not.toHaveBeenCalled();
  page.mockRestore();
  check(BASE + testOptions.maxRows, Infinity);
  model.cache.limitBytes = 0;
  check(-Infinity, Infinity);

  // A bound within a block needs a scan, and so do duplicates.
  expect(model.store.countRows(18, { from: BASE + 1, to: Infinity })).toBeUndefined();
  flush(100, [18]);
  expect(model.store.countRows(18, { from: -Infinity, to: Infinity })).toBeUndefined();
});
