/** A store's open files and memory stay bounded, however many segments it has. */
import { SqlType, silentLogger } from '@tdnode/common';
import { ManualClock, MemoryFileSystem, assertNothingOpen } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { DAY, StoreModel, column, readAll, testOptions } from '../../test/store-model.ts';
import { Store } from '../store/store.ts';
import { prepareManifest, readManifest, replaceManifest } from './manifest-file.ts';
import { OpenFiles } from './open-files.ts';

const BASE = 18_000 * DAY;
const DAYS = 100;
const LIMIT = 5;
const columns = [column(1, SqlType.TIMESTAMP), column(2, SqlType.INT)];

/** Records the peak number of open files. */
class CountingFileSystem extends MemoryFileSystem {
  peak = 0;

  override open(...[path, mode]: Parameters<MemoryFileSystem['open']>) {
    const handle = super.open(path, mode);
    this.peak = Math.max(this.peak, this.openPaths.length);
    return handle;
  }
}

function storeOfManyDays(): {
  fs: CountingFileSystem;
  store: Store;
  model: StoreModel;
  clock: ManualClock;
} {
  const fs = new CountingFileSystem();
  fs.makeFolder('/v');
  const clock = new ManualClock(BASE);
  const model = new StoreModel(fs, clock, testOptions, columns);
  // Irregular timestamps force the blocks to be read.
  for (let day = DAYS; day > 0; day--) {
    const rows = [0, 1, 3].map((ms) => ({ ts: BASE - day * DAY + ms, values: [day] }));
    model.write({ columns: columns.slice(1), segments: [{ tid: 1, rows }] });
  }
  model.store.flush();
  model.store.close();
  const store = Store.open({
    fs,
    dir: '/v/tsdb',
    options: testOptions,
    clock,
    logger: silentLogger,
    openFiles: new OpenFiles(LIMIT),
    columnsOf: () => columns,
  });
  fs.peak = 0;
  return { fs, store, model, clock };
}

test('one scan, or two interleaved scans, of many partitions keep few files open', () => {
  const { fs, store, model } = storeOfManyDays();
  const spec = model.spec(columns.slice(1), -Infinity, Infinity, false);
  const times = readAll(store.cursor(1, spec), columns.slice(1)).flat();
  expect(times).toHaveLength(3 * DAYS);
  const [up, down] = [store.cursor(1, spec), store.cursor(1, { ...spec, descending: true })];
  for (let day = DAYS; day > 0; day--) {
    expect(up.next()!.ts()[0]).toBe(BASE - day * DAY);
    expect(down.next()!.ts()[2]).toBe(BASE - (DAYS - day + 1) * DAY + 3);
  }
  up.close();
  down.close();
  // One more: the new file is open before the old one is closed.
  expect(fs.peak).toBeLessThanOrEqual(LIMIT + 1);
  store.close();
  assertNothingOpen(fs);
});

test('pinned segments stay readable after their removal, and have checksums', () => {
  const { fs, store } = storeOfManyDays();
  const pinned = store.pinSegments();
  expect(pinned.files).toHaveLength(DAYS);
  expect(fs.peak).toBe(0);
  const before = fs.list('/v/tsdb').length;
  store.close();
  expect(fs.list('/v/tsdb')).toHaveLength(before);
  for (const { size, read } of pinned.files) expect(read(new Uint8Array(size + 1), 0)).toBe(size);
  expect(fs.peak).toBeLessThanOrEqual(LIMIT + 1);
  pinned.release();
  assertNothingOpen(fs);
});

test('checksums that an older release did not record are computed in the background', () => {
  const { fs, store } = storeOfManyDays();
  store.close();
  const manifest = readManifest(fs, '/v/tsdb');
  const segments = manifest.segments.map((entry) => ({
    ...entry,
    info: { ...entry.info, crc: 0 },
  }));
  prepareManifest(fs, '/v/tsdb', { ...manifest, segments });
  replaceManifest(fs, '/v/tsdb');
  const clock = new ManualClock(BASE);
  const options = { fs, dir: '/v/tsdb', options: testOptions, clock, logger: silentLogger };
  const again = Store.open({ ...options, columnsOf: () => columns });
  while (again.runSlice(0) === 'more');
  again.close();
  expect(readManifest(fs, '/v/tsdb').segments).toEqual(manifest.segments);
  assertNothingOpen(fs);
});
