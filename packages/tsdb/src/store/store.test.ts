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

test('a commit is wanted when memory is a third full, or when rows waited ten minutes', () => {
  const { model, clock } = newModel({ ...testOptions, cache: 1, blocks: 3 });
  expect(model.store.wantsCommit()).toBe(false);
  model.write(rowsAt(1, [BASE]));
  expect(model.store.wantsCommit()).toBe(false);
  clock.advance(10 * 60_000 + 1);
  expect(model.store.wantsCommit()).toBe(true);
  model.store.flush();
  expect(model.store.wantsCommit()).toBe(false);
  const times = Array.from({ length: 100_000 }, (_, i) => BASE + 1 + i);
  model.write(rowsAt(1, times));
  expect(model.store.memoryBytes).toBeGreaterThan(2 ** 20);
  expect(model.store.wantsCommit()).toBe(true);
  expect(model.store.beginCommit()).toBe(true);
  expect(model.store.wantsCommit()).toBe(false);
  expect(model.store.beginCommit()).toBe(false);
});

const timesOf = (cursor: BlockCursor): number[] =>
  readAll(cursor, columns.slice(1))
    .flat()
    .map(({ ts }) => ts);

test('removed partitions are read no more, readers that began before keep theirs, files are set aside', () => {
  const { model, disk } = newModel();
  model.write(rowsAt(1, [BASE - DAY, BASE]));
  model.store.flush();
  model.write(rowsAt(1, [BASE - DAY + 5, BASE + DAY]));
  const { store } = model;
  expect(store.partitionsBefore(BASE)).toEqual([17_999]);
  expect(store.partitionsBefore(BASE - 1)).toEqual([]);
  const cursor = everything(model);
  model.expire(17_999);
  expect(timesOf(everything(model))).toEqual([BASE, BASE + DAY]);
  expect(store.partitionsBefore(BASE)).toEqual([]);
  expect(store.wantsCommit()).toBe(true);
  store.flush();
  expect(store.stats().files).toBe(2);
  expect(disk.exists('/v/tsdb/removed')).toBe(false);
  expect(timesOf(cursor)).toEqual([BASE - DAY, BASE - DAY + 5, BASE, BASE + DAY]);
  expect(disk.list('/v/tsdb/removed')).toEqual(['17999-1.seg']);
  // What is accepted later into the same partition is there.
  model.write(rowsAt(1, [BASE - DAY + 9]));
  expect(timesOf(everything(model))).toEqual([BASE - DAY + 9, BASE, BASE + DAY]);
});

test('what was removed comes back when its folder is called back', () => {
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

test('a corrupt segment is reported with its place, a missing one when the store is opened', () => {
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

test('blocks of files come undecoded with statistics, in both directions', () => {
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

test('of long blocks that reach beyond the times asked for, each says sums by itself', () => {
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

test('rows of files whose times do not overlap are counted unread, however many files there are', () => {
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

test('versions that are in files are not applied again', () => {
  const { model } = newModel({ ...testOptions, update: 1 });
  model.write(rowsAt(1, [BASE]));
  model.store.flush();
  model.store.dropTables(1, [1]);
  expect(readAll(everything(model), columns.slice(1)).flat()).toHaveLength(1);
});

test('on a full disk, what is too old makes room for a commit', () => {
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
  model.store.beginCommit();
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

/** A store whose owner may undo what is above version 1, with frozen memory up to there, `steps` of its commit done. */
function frozen(steps: number): { model: StoreModel; version: number } {
  const { model } = newModel();
  model.write(rowsAt(1, [BASE, BASE + DAY]));
  const version = model.log.length;
  model.store.commitLimit = 0;
  model.store.beginCommit();
  model.store.commitLimit = version;
  for (let i = 0; i < steps; i++) model.store.runSlice(-Infinity);
  return { model, version };
}

const removals = {
  delete: (model: StoreModel, version: number) =>
    model.store.deleteRows(version, [1], { from: BASE, to: BASE }),
  drop: (model: StoreModel, version: number) => model.store.dropTables(version, [1]),
};

test.each(['delete', 'drop'] as const)(
  'a %s that may be undone keeps rows that it takes away from being left out of files',
  (kind) => {
    let waited = 0;
    for (let steps = 0; steps < 4; steps++) {
      const { model, version } = frozen(steps);
      if (model.store.committedVersion === version) break;
      removals[kind](model, version + 1);
      while (model.store.runSlice(Infinity) === 'more');
      expect(model.store.commitNeeds).toBe(version + 1);
      expect(model.store.committedVersion, `${steps} steps`).toBe(0);
      model.store.commitLimit = version + 1;
      while (model.store.runSlice(Infinity) === 'more');
      expect(model.store.committedVersion).toBe(version);
      expect(model.store.commitNeeds).toBe(0);
      waited++;
    }
    expect(waited).toBeGreaterThan(1);
  },
);

test('a compaction is given up for a drop that may be undone, and none begins', () => {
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
    const { committedVersion } = model.store;
    model.store.commitLimit = committedVersion;
    model.store.compact();
    for (let i = 0; i < steps; i++) model.store.runSlice(-Infinity);
    if (model.store.stats().files < 4) break;
    model.store.dropTables(committedVersion + 1, [2]);
    while (model.store.runSlice(Infinity) === 'more');
    model.store.close();
    model.reopen();
    const cursor = model.store.cursor(2, model.spec(columns.slice(1), -Infinity, Infinity, false));
    expect(readAll(cursor, columns.slice(1)).flat()).toHaveLength(4);
    abandoned++;
  }
  expect(abandoned).toBeGreaterThan(1);
});

/** Four files of one partition, ten rows each, that a compaction joins. */
function fourFiles(): { model: StoreModel; committed: number } {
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
  return { model, committed: model.store.committedVersion };
}

const rowsNow = (model: StoreModel): number[] =>
  readAll(everything(model), columns.slice(1))
    .flat()
    .map(({ ts }) => ts - BASE);

test('files are joined while a delete may be undone; undone, all rows are there, final, none comes back', () => {
  for (const isFinal of [false, true]) {
    for (let steps = 0; steps < 8; steps++) {
      const { model, committed } = fourFiles();
      model.store.commitLimit = committed;
      for (let i = 0; i < steps; i++) model.store.runSlice(-Infinity);
      model.deleteRows(1, BASE + 5, BASE + 34);
      const left = [0, 1, 2, 3, 4, 35, 36, 37, 38, 39];
      while (model.store.runSlice(Infinity) === 'more');
      expect(model.store.stats().files, `${steps} steps`).toBeLessThan(4);
      expect(rowsNow(model)).toEqual(left);
      if (isFinal) {
        model.write(rowsAt(1, [BASE + 10])); // a deleted time anew
        model.store.commitLimit = model.log.length;
        model.store.flush();
        while (model.store.runSlice(Infinity) === 'more');
        expect(rowsNow(model)).toEqual([...left.slice(0, 5), 10, ...left.slice(5)]);
        expect(model.store.rowCount(1)).toBe(11);
      } else {
        model.undoTo(committed);
        expect(rowsNow(model)).toEqual(Array.from({ length: 40 }, (_, i) => i));
      }
      model.store.close();
    }
  }
});

test('a delete of what a table does not have has no file rewritten, and leaves its newest row known', () => {
  const { model, disk } = newModel();
  for (const [tid, ts] of [0, BASE, BASE + 1000, BASE].entries())
    if (tid > 0) model.write(rowsAt(tid, [ts]));
  model.store.flush();
  const files = disk.list('/v/tsdb').filter((name) => name.endsWith('.seg'));
  model.deleteRows(2, BASE, BASE + 999);
  expect(model.store.lastRow(2, [1])).toMatchObject({ ts: BASE + 1000 });
  model.store.flush();
  while (model.store.runSlice(Infinity) === 'more');
  expect(disk.list('/v/tsdb').filter((name) => name.endsWith('.seg'))).toEqual(files);
  model.store.close();
});

test('a commit between the beginning and the end of a joining: its delete hides rows of the joined file', () => {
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

test('files do not pile up where a delete always waits for its commit', () => {
  const { model } = newModel();
  for (let round = 0; round < 40; round++) {
    model.write(
      rowsAt(
        1,
        Array.from({ length: 100 }, (_, i) => BASE + round * 100 + i),
      ),
    );
    model.store.beginCommit();
    model.deleteRows(1, BASE + round * 50, BASE + round * 50 + 3);
    while (model.store.runSlice(Infinity) === 'more');
  }
  expect(model.store.stats().files).toBeLessThan(20);
  expect(rowsNow(model)).toHaveLength(model.tables.get(1)!.size);
  model.store.close();
});

test('a manifest whose writer was killed before it was on the disk is there before what it replaced is removed', () => {
  for (let seed = 0; seed < 20; seed++) {
    const { model, disk } = newModel();
    disk.syncAll();
    for (let i = 0; i < 4; i++) {
      model.write(rowsAt(1, [BASE + i]));
      model.store.flush();
    }
    // Dies between the new name of the manifest that a compaction made and the sync of the folder.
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
