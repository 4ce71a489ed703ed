/** Many small tables in many files: scans read each page about once, and keep only as much memory as that takes. */
import { SqlType, readSubmit } from '@tdnode/common';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { expect, test, vi } from 'vitest';
import { DAY, StoreModel, column, encodeWrite, testOptions } from '../../test/store-model.ts';
import { BlockFetcher } from '../segment/block-fetcher.ts';

const BASE = 18_000 * DAY;
const [DAYS, TABLES] = [400, 512];
const columns = [2, 3, 4, 5].map((colId) => column(colId, SqlType.INT));
const tids = Array.from({ length: TABLES }, (_, i) => i + 1);

test('a table-by-table scan grows the cache as needed, and a batch scan does not', () => {
  const disk = new MemoryFileSystem();
  disk.makeFolder('/v');
  const options = { ...testOptions, maxRows: 4096 };
  const model = new StoreModel(disk, new ManualClock(BASE), options, [
    column(1, SqlType.TIMESTAMP),
    ...columns,
  ]);
  const rows = Array.from({ length: 2 * DAYS }, (_, i) => ({
    ts: BASE + (i * DAY) / 2,
    values: [i, 1, 2, 3],
  }));
  model.store.append(
    1,
    readSubmit(encodeWrite({ columns, segments: tids.map((tid) => ({ tid, rows })) }))[0]!,
    Uint32Array.from(tids),
  );
  model.store.flush();
  const spec = model.spec(columns, -Infinity, Infinity, false);
  let count = 0;
  for (const batch of model.store.batches(tids, spec)!) count += batch?.runs().count ?? 0;
  expect(count).toBe(DAYS * TABLES);
  expect(model.cache.usedBytes).toBeLessThan(13 << 20);

  const fetch = vi.spyOn(BlockFetcher.prototype, 'fetch');
  for (const tid of tids.slice(0, 30)) {
    if (tid === 10) fetch.mockClear();
    const cursor = model.store.cursor(tid, spec);
    for (let block = cursor.next(); block !== undefined; block = cursor.next())
      for (const i of columns.keys()) block.column(i);
  }
  expect(fetch.mock.calls.length).toBe(0);
  expect(model.cache.usedBytes).toBeGreaterThan(20 << 20);
  expect(model.cache.usedBytes).toBeLessThan(26 << 20);
  fetch.mockRestore();
});
