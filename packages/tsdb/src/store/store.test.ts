import { CorruptionError, SqlType, seededRandom } from '@tdnode/common';
import { CrashError, FaultyFileSystem, ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import type { BlockCursor } from '../index.ts';
import {
  DAY,
  StoreModel,
  column,
  readAll,
  testOptions,
  type Write,
} from '../../test/store-model.ts';

const BASE = 18_000 * DAY;
const columns = [column(1, SqlType.TIMESTAMP), column(2, SqlType.INT)];

function rowsAt(tid: number, times: readonly number[]): Write {
  const rows = times.map((ts, i) => ({ ts, values: [i] }));
  return { columns: columns.slice(1), segments: [{ tid, rows }] };
}

function newModel(options = testOptions): {
  model: StoreModel;
  disk: MemoryFileSystem;
  clock: ManualClock;
} {
  const disk = new MemoryFileSystem();
  disk.makeFolder('/v');
  const clock = new ManualClock(BASE);
  return { model: new StoreModel(disk, clock, options, columns), disk, clock };
}

const everything = (model: StoreModel, descending = false) =>
  model.store.cursor(1, model.spec(columns.slice(1), -Infinity, Infinity, descending));

test('a flush is due when the memtable reaches a third of the memory, or after ten minutes', () => {
  const { model, clock } = newModel({ ...testOptions, cache: 1, blocks: 3 });
  expect(model.store.wantsFlush()).toBe(false);
  model.write(rowsAt(1, [BASE]));
  expect(model.store.wantsFlush()).toBe(false);
  clock.advance(10 * 60_000 + 1);
  expect(model.store.wantsFlush()).toBe(true);
  model.store.flush();
  expect(model.store.wantsFlush()).toBe(false);
  const times = Array.from({ length: 100_000 }, (_, i) => BASE + 1 + i);
  model.write(rowsAt(1, times));
  expect(model.store.memoryBytes).toBeGreaterThan(2 ** 20);
  expect(model.store.wantsFlush()).toBe(true);
  expect(model.store.beginFlush()).toBe(true);
  expect(model.store.wantsFlush()).toBe(false);
  expect(model.store.beginFlush()).toBe(false);
});

test('a memtable does not pay for the tables that a vnode has had before', () => {
  const { model } = newModel();
  model.write(rowsAt(1_000_000, [BASE]));
  expect(model.store.activeBytes).toBeLessThan(500_000);
});

const timesOf = (cursor: BlockCursor): number[] =>
  readAll(cursor, columns.slice(1))
    .flat()
    .map(({ ts }) => ts);

test('expired partitions are hidden from new readers only, and their files move to the trash', () => {
  const { model, disk } = newModel();
  model.write(rowsAt(1, [BASE - DAY, BASE]));
  model.store.flush();
  model.write(rowsAt(1, [BASE - DAY + 5, BASE + DAY]));
  const { store } = model;
  expect(store.partsBefore(BASE).map((part) => part.oldestOf(1))).toEqual([
    BASE - DAY,
    BASE - DAY + 5,
  ]);
  expect(store.partsBefore(BASE - DAY)).toEqual([]);
  const cursor = everything(model);
  model.expire(17_999);
  expect(timesOf(everything(model))).toEqual([BASE, BASE + DAY]);
  expect(store.partsBefore(BASE)).toEqual([]);
  expect(store.wantsFlush()).toBe(true);
  store.flush();
  expect(store.stats().files).toBe(2);
  expect(disk.exists('/v/tsdb/removed')).toBe(false);
  expect(timesOf(cursor)).toEqual([BASE - DAY, BASE - DAY + 5, BASE, BASE + DAY]);
  expect(disk.list('/v/tsdb/removed')).toEqual(['17999-1.seg']);
  // Later writes to the same partition are visible.
  model.write(rowsAt(1, [BASE - DAY + 9]));
  expect(timesOf(everything(model))).toEqual([BASE - DAY + 9, BASE, BASE + DAY]);
});

test('expired files are restored when removed/ is renamed to back/', () => {
  const { model, disk } = newModel();
  model.write(rowsAt(1, [BASE - DAY, BASE]));
  model.store.flush();
  model.expire(17_999);
  model.store.flush();
  model.write(rowsAt(1, [BASE - DAY + 9]));
  model.store.flush();
  model.store.close();
  disk.rename('/v/tsdb/removed', '/v/tsdb/back');
  for (const stop of [0, 1, 2, 3, 4, 5, 6, 7, 8]) {
    const copy = disk.crash({ data: 'keep', names: 'keep' });
    const fs = new FaultyFileSystem(copy);
    fs.stopAfter(stop);
    try {
      model.reopen(fs);
    } catch (error) {
      expect(error).toBeInstanceOf(CrashError);
    }
    model.reopen(copy.crash({ data: 'drop', names: 'keep' }));
    expect(timesOf(everything(model)), `stop ${stop}`).toEqual([BASE - DAY, BASE - DAY + 9, BASE]);
  }
});

test('a corrupt segment is reported with its offset, and a missing one at open', () => {
  const { model, disk } = newModel();
  model.write(rowsAt(1, [BASE, BASE + 7, BASE + 9]));
  model.store.flush();
  model.store.close();
  const name = disk.list('/v/tsdb').find((file) => file.endsWith('.seg'))!;
  const path = `/v/tsdb/${name}`;
  const bytes = disk.readFile(path);
  const handle = disk.open(path, 'write');
  handle.write(Uint8Array.of(bytes[bytes.length - 9]! ^ 1), bytes.length - 9);
  handle.close();
  model.reopen();
  const read = (): unknown => readAll(everything(model), columns.slice(1));
  expect(read).toThrow(CorruptionError);
  expect(read).toThrow(path);
  model.store.close();
  disk.unlink(path);
  expect(() => model.reopen()).toThrow(/segment file is missing/);
});

test('blocks from files are returned undecoded with statistics, in both directions', () => {
  const { model } = newModel();
  model.write(
    rowsAt(
      1,
      Array.from({ length: 20 }, (_, i) => BASE + i),
    ),
  );
  model.store.flush();
  for (const descending of [false, true]) {
    const cursor = everything(model, descending);
    const sums: (number | undefined)[] = [];
    for (let block = cursor.next(); block !== undefined; block = cursor.next())
      sums.push(block.stats(0)?.sum);
    cursor.close();
    const expected = [28, 92, 70];
    expect(sums).toEqual(descending ? expected.toReversed() : expected);
  }
});

test('long blocks that are clipped by the time range each compute their own sums', () => {
  const { model } = newModel({ ...testOptions, maxRows: 4096 });
  const times = Array.from({ length: 8192 }, (_, i) => BASE + i * 10 + (i % 3));
  model.write(rowsAt(1, times));
  model.store.flush();
  for (const descending of [false, true]) {
    const spec = model.spec(columns.slice(1), times[1000]!, times[5000]! + 1, descending);
    const cursor = model.store.cursor(1, spec);
    const found: number[] = [];
    for (let block = cursor.next(); block !== undefined; block = cursor.next()) {
      const sums = new Float64Array(2);
      expect(block.sums(0, Int32Array.of(0, 100, block.rows), 2, sums)).toBe(true);
      found.push(block.rows, ...sums);
    }
    cursor.close();
    const sum = (from: number, to: number): number => ((from + to - 1) * (to - from)) / 2;
    const first = [3096, sum(1000, 1100), sum(1100, 4096)];
    const last = [905, sum(4096, 4196), sum(4196, 5001)];
    expect(found).toEqual(descending ? [...last, ...first] : [...first, ...last]);
  }
});

test('rows in non-overlapping files are counted without a scan, however many files there are', () => {
  const { model } = newModel();
  const counted = (tid: number): number | undefined =>
    model.store.countRows(tid, { from: BASE, to: BASE + DAY });
  for (let tid = 1; tid <= 3; tid++) {
    model.write(rowsAt(tid, [BASE + tid, BASE + 10]));
    model.store.flush();
  }
  expect([1, 2, 3].map(counted)).toEqual([2, 2, 2]);
  model.write(rowsAt(2, [BASE + 11]));
  model.store.flush();
  model.write(rowsAt(2, [BASE + 12, BASE + 13]));
  expect(counted(2)).toBe(5);
  model.write(rowsAt(3, [BASE + 10, BASE + 11]));
  model.store.flush();
  expect(counted(3)).toBeUndefined();
});

test('flushed versions are not applied again', () => {
  const { model } = newModel({ ...testOptions, update: 1 });
  model.write(rowsAt(1, [BASE]));
  model.store.flush();
  model.store.dropTables(1, [1]);
  expect(readAll(everything(model), columns.slice(1)).flat()).toHaveLength(1);
});

test('on a full disk, retention frees space for a flush', () => {
  const disk = new MemoryFileSystem();
  disk.makeFolder('/v');
  const clock = new ManualClock(BASE);
  const fs = new FaultyFileSystem(disk);
  const model = new StoreModel(fs, clock, testOptions, columns);
  model.write(rowsAt(1, [BASE - DAY]));
  model.store.flush();
  while (model.store.runSlice(0) === 'more');
  model.write(rowsAt(1, [BASE + DAY]));
  model.expire(17_999);
  fs.fail({ operation: 'write', code: 'ENOSPC', times: 1000, pathPart: '.seg' });
  model.store.beginFlush();
  while (model.store.runSlice(0) === 'more');
  clock.advance(1000);
  while (model.store.runSlice(0) === 'more');
  expect(disk.list('/v/tsdb').filter((name) => name.endsWith('.seg'))).toEqual([]);
  expect(model.store.stats().lastError).toContain('ENOSPC');
  fs.heal();
  clock.advance(1000);
  while (model.store.runSlice(0) === 'more');
  expect(model.store.stats()).toMatchObject({ files: 1, memoryBytes: 0, lastError: undefined });
});

/**
 * A store that has frozen version 1 and run `steps` steps of its flush. Its owner may roll back
 * later versions.
 */
function frozen(steps: number): { model: StoreModel; version: number } {
  const { model } = newModel();
  model.write(rowsAt(1, [BASE, BASE + DAY]));
  const version = model.log.length;
  model.store.flushPermittedVersion = 0;
  model.store.beginFlush();
  model.store.flushPermittedVersion = version;
  for (let i = 0; i < steps; i++) model.store.runSlice(-Infinity);
  return { model, version };
}

test('a delete that may be rolled back leaves a running flush its rows', () => {
  for (let steps = 0; steps < 4; steps++) {
    const { model, version } = frozen(steps);
    const rows = () => readAll(model.store.cursor(1, model.spec([], BASE, BASE, false)), []).length;
    model.deleteRows(1, BASE, BASE);
    expect(rows()).toBe(0);
    while (model.store.runSlice(Infinity) === 'more');
    expect([model.store.flushedVersion, rows()]).toEqual([version, 0]);
    model.undoTo(version);
    expect(rows()).toBe(1);
  }
});

test('a drop that may be rolled back blocks a flush that would omit its rows', () => {
  let waited = 0;
  for (let steps = 0; steps < 4; steps++) {
    const { model, version } = frozen(steps);
    if (model.store.flushedVersion === version) break;
    model.store.dropTables(version + 1, [1]);
    while (model.store.runSlice(Infinity) === 'more');
    expect(model.store.flushRequiredVersion).toBe(version + 1);
    expect(model.store.flushedVersion, `${steps} steps`).toBe(0);
    model.store.flushPermittedVersion = version + 1;
    while (model.store.runSlice(Infinity) === 'more');
    expect(model.store.flushedVersion).toBe(version);
    expect(model.store.flushRequiredVersion).toBe(0);
    waited++;
  }
  expect(waited).toBeGreaterThan(1);
});

test('a drop that may be rolled back abandons the running compaction and prevents new ones', () => {
  let abandoned = 0;
  for (let steps = 0; steps < 20; steps++) {
    const { model } = newModel({ ...testOptions, maxRows: 1000 });
    for (let i = 0; i < 4; i++) {
      // Enough rows for the compaction to take several steps.
      model.write(
        rowsAt(
          1,
          Array.from({ length: 520 }, (_, row) => BASE + 520 * i + row),
        ),
      );
      model.write(rowsAt(2, [BASE + i]));
      model.store.flush();
    }
    const { flushedVersion } = model.store;
    model.store.flushPermittedVersion = flushedVersion;
    model.store.compact();
    for (let i = 0; i < steps; i++) model.store.runSlice(-Infinity);
    if (model.store.stats().files < 4) break;
    model.store.dropTables(flushedVersion + 1, [2]);
    while (model.store.runSlice(Infinity) === 'more');
    model.store.close();
    model.reopen();
    const cursor = model.store.cursor(2, model.spec(columns.slice(1), -Infinity, Infinity, false));
    expect(readAll(cursor, columns.slice(1)).flat()).toHaveLength(4);
    abandoned++;
  }
  expect(abandoned).toBeGreaterThan(1);
});

/** Four files of one partition, with ten rows each, that a compaction will merge. */
function fourFiles(): { model: StoreModel; flushed: number } {
  const { model } = newModel();
  for (let file = 0; file < 4; file++) {
    model.write(
      rowsAt(
        1,
        Array.from({ length: 10 }, (_, i) => BASE + file * 10 + i),
      ),
    );
    model.store.flush();
  }
  return { model, flushed: model.store.flushedVersion };
}

const rowsNow = (model: StoreModel): number[] =>
  readAll(everything(model), columns.slice(1))
    .flat()
    .map(({ ts }) => ts - BASE);

test('a delete that is pending during a compaction can still be rolled back or made final', () => {
  for (const isFinal of [false, true]) {
    for (let steps = 0; steps < 8; steps++) {
      const { model, flushed } = fourFiles();
      model.store.flushPermittedVersion = flushed;
      for (let i = 0; i < steps; i++) model.store.runSlice(-Infinity);
      model.deleteRows(1, BASE + 5, BASE + 34);
      const left = [0, 1, 2, 3, 4, 35, 36, 37, 38, 39];
      while (model.store.runSlice(Infinity) === 'more');
      expect(model.store.stats().files, `${steps} steps`).toBeLessThan(4);
      expect(rowsNow(model)).toEqual(left);
      if (isFinal) {
        model.write(rowsAt(1, [BASE + 10])); // rewrites a deleted timestamp
        model.store.flushPermittedVersion = model.log.length;
        model.store.flush();
        while (model.store.runSlice(Infinity) === 'more');
        expect(rowsNow(model)).toEqual([...left.slice(0, 5), 10, ...left.slice(5)]);
        expect(model.store.rowCount(1)).toBe(11);
      } else {
        model.undoTo(flushed);
        expect(rowsNow(model)).toEqual(Array.from({ length: 40 }, (_, i) => i));
      }
      model.store.close();
    }
  }
});

test('a delete that matches no rows rewrites no file, and the newest row still needs no scan', () => {
  const { model, disk } = newModel();
  for (const [tid, ts] of [0, BASE, BASE + 1000, BASE].entries())
    if (tid > 0) model.write(rowsAt(tid, [ts]));
  model.store.flush();
  const files = disk.list('/v/tsdb').filter((name) => name.endsWith('.seg'));
  model.deleteRows(2, BASE, BASE + 999);
  expect(model.latest([2], [])).toMatchObject([{ ts: BASE + 1000 }]);
  model.store.flush();
  while (model.store.runSlice(Infinity) === 'more');
  expect(disk.list('/v/tsdb').filter((name) => name.endsWith('.seg'))).toEqual(files);
  model.store.close();
});

test('a delete that is flushed during a compaction hides rows of the compacted file', () => {
  for (let steps = 1; steps < 8; steps++) {
    const { model } = fourFiles();
    model.deleteRows(1, BASE + 5, BASE + 34);
    for (let i = 0; i < steps; i++) model.store.runSlice(-Infinity);
    model.store.flush();
    expect(rowsNow(model), `${steps} steps`).toHaveLength(10);
    while (model.store.runSlice(Infinity) === 'more');
    expect(rowsNow(model), `${steps} steps`).toHaveLength(10);
    expect(model.store.rowCount(1)).toBe(10);
    model.store.close();
  }
});

test('files do not pile up when there is always an unflushed delete', () => {
  const { model } = newModel();
  for (let round = 0; round < 40; round++) {
    model.write(
      rowsAt(
        1,
        Array.from({ length: 100 }, (_, i) => BASE + round * 100 + i),
      ),
    );
    model.store.beginFlush();
    model.deleteRows(1, BASE + round * 50, BASE + round * 50 + 3);
    while (model.store.runSlice(Infinity) === 'more');
  }
  expect(model.store.stats().files).toBeLessThan(20);
  expect(rowsNow(model)).toHaveLength(model.tables.get(1)!.size);
  model.store.close();
});

test('after a kill, an unsynced manifest is made durable before the files that it replaced are removed', () => {
  for (let seed = 0; seed < 20; seed++) {
    const { model, disk } = newModel();
    disk.syncAll();
    for (let i = 0; i < 4; i++) {
      model.write(rowsAt(1, [BASE + i]));
      model.store.flush();
    }
    // Crashes between renaming a compaction's manifest and syncing the folder.
    const dying = new FaultyFileSystem(disk);
    model.reopen(dying);
    dying.fail({ operation: 'syncFolder', code: 'EIO', after: 1, times: 1000 });
    while (model.store.runSlice(Infinity) === 'more');
    expect(model.store.stats().lastError).toContain('EIO');
    model.reopen(disk);
    const after = disk.crash({ data: 'drop', names: 'random', random: seededRandom(seed) });
    model.reopen(after);
    expect(readAll(everything(model), columns.slice(1)).flat()).toHaveLength(4);
  }
});
