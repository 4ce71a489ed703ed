/** Which files a store rewrites, on disks with much and with little room. */
import { CorruptionError, NoRoomError, SqlType, diskAccountOf, seededRandom } from '@tdnode/common';
import { FaultyFileSystem, ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { expect, test, vi } from 'vitest';
import { DAY, StoreModel, column, readAll, testOptions } from '../../test/store-model.ts';

const BASE = 18_000 * DAY;
const KIB = 1024;
const COLUMNS = [
  column(1, SqlType.TIMESTAMP),
  column(2, SqlType.DOUBLE),
  column(3, SqlType.DOUBLE),
];

class Rig {
  readonly disk = new MemoryFileSystem();
  readonly fs = new FaultyFileSystem(this.disk);
  readonly clock = new ManualClock(BASE);
  readonly model: StoreModel;
  readonly #random = seededRandom(1);
  readonly #opens = vi.spyOn(this.disk, 'open');

  constructor() {
    this.disk.makeFolder('/v');
    this.model = new StoreModel(this.fs, this.clock, { ...testOptions, maxRows: 4096 }, COLUMNS);
  }

  get store(): StoreModel['store'] {
    return this.model.store;
  }

  get files(): string[] {
    return this.disk
      .list('/v/tsdb')
      .filter((name) => name.endsWith('.seg'))
      .sort();
  }

  /** How often a segment file was opened in this mode. */
  opened(mode: 'create' | 'read'): number {
    return this.#opens.mock.calls.filter((call) => call[0].endsWith('.seg') && call[1] === mode)
      .length;
  }

  /** Flushes one file with this many rows of the tables 1, 2, … */
  file(from: number, counts: number[], { columns = COLUMNS.slice(1), isRandom = true } = {}): this {
    const value = (): number => (isRandom ? this.#random.next() : 1);
    const segments = counts.map((length, i) => ({
      tid: i + 1,
      rows: Array.from({ length }, (_, at) => ({
        ts: BASE + from + at,
        values: columns.map(value),
      })),
    }));
    this.model.write({ columns, segments });
    this.store.flush();
    return this;
  }

  leaveFree(bytes: number): void {
    this.disk.capacity = this.disk.usedBytes + bytes;
  }

  makeShort(): void {
    this.leaveFree(100 * KIB);
    diskAccountOf(this.fs, '/v').setMinimum({ bytes: 1000 * KIB });
  }

  run(seconds = 1): void {
    for (let second = 0; second < seconds; second++) {
      this.clock.advance(1000);
      for (let slice = 0; this.store.runSlice(Infinity) === 'more'; slice++)
        expect(slice).toBeLessThan(20);
    }
    expect(diskAccountOf(this.fs, '/v').reservedBytes).toBe(0);
  }
}

test('a compaction does what fits, waits with one log line, and resumes by itself', () => {
  const rig = new Rig().file(0, [4000]);
  const { fileBytes } = rig.store.stats();
  rig.file(DAY, [100]).leaveFree(10 * KIB);
  rig.store.compact();
  rig.run(10);
  expect(rig.files).toEqual(['18000-1.seg', '18001-3.seg']);
  expect(rig.opened('create')).toBe(3);
  expect(rig.store.stats()).toMatchObject({
    compactionWaitsForBytes: fileBytes,
    lastError: undefined,
  });
  expect(rig.store.compactionLack).toContain('it needs 1 MiB');
  rig.file(2 * DAY, [10]).run();
  expect(rig.model.warnings).toEqual([expect.stringContaining('waits for disk space')]);
  rig.leaveFree(fileBytes + 4 * KIB);
  rig.run();
  expect(rig.store.stats()).toMatchObject({ compactionWaitsForBytes: 0, compactionBacklog: 0 });
});

test('space that other background work holds is not reported as lacking', () => {
  const rig = new Rig().file(0, [1000]);
  rig.leaveFree(100 * KIB);
  diskAccountOf(rig.fs, '/v').reserve('rewrite', 99 * KIB);
  rig.store.compact();
  rig.store.runSlice(Infinity);
  expect(rig.store.stats().compactionWaitsForBytes).toBeGreaterThan(0);
  expect(rig.store.compactionLack).toBeUndefined();
});

test.each<[string, (model: StoreModel) => void]>([
  ['a dropped table', (model) => model.drop(1)],
  ['deleted rows', (model) => model.deleteRows(1, BASE, BASE + 7800)],
  ['purged columns', (model) => (model.columns = COLUMNS.slice(0, 1))],
])('a file that is mostly %s needs little room', (_, remove) => {
  const rig = new Rig().file(0, [8000, 200]);
  remove(rig.model);
  rig.store.flush();
  rig.store.compact('garbage');
  rig.store.runSlice(Infinity, false);
  const { liveBytes } = rig.store.space;
  rig.leaveFree(12 * KIB);
  rig.run();
  expect(Math.abs(rig.store.stats().fileBytes - liveBytes)).toBeLessThan(KIB);
  const left = rig.model.columns.slice(1);
  const rows = readAll(rig.store.cursor(2, rig.model.spec(left, 0, Infinity, false)), left);
  expect(rows.flat()).toEqual(rig.model.expected(2, left, 0, Infinity));
});

test('a file with nothing left needs no room, and counts as replaced while it is read', () => {
  const rig = new Rig().file(0, [1000]);
  const { fileBytes } = rig.store.stats();
  const view = rig.store.view();
  rig.model.drop(1);
  rig.disk.free = 0;
  rig.run();
  expect(rig.store.space).toMatchObject({ garbageBytes: 0, replacedBytes: fileBytes });
  view.close();
  expect(rig.store.space.replacedBytes).toBe(0);
  expect(rig.files).toEqual([]);
});

test('an underestimate is not repeated', () => {
  const rig = new Rig().file(0, [40_000], { isRandom: false });
  rig.store.setOptions({ ...rig.model.options, comp: 0 });
  for (let at = 1; at < 40_000; at += 2000) rig.model.deleteRows(1, BASE + at, BASE + at);
  rig.store.flush();
  rig.leaveFree(100 * KIB);
  rig.run(30);
  expect(rig.opened('create')).toBe(2);
  expect(rig.model.warnings).toHaveLength(1);
  rig.leaveFree(rig.store.stats().compactionWaitsForBytes);
  rig.run();
  expect(rig.store.stats().fileRows).toBe(39_980);
});

test('a rewrite that keeps losing its space is tried less and less often', () => {
  const rig = new Rig().file(0, [1000]);
  rig.fs.fail({ operation: 'write', code: 'ENOSPC', times: 1000, pathPart: '.seg' });
  rig.store.compact();
  rig.run(60);
  expect(rig.opened('create')).toBe(1 + 6);
});

test('a failed compaction neither delays a flush nor counts as its error', () => {
  const rig = new Rig().file(0, [100]);
  rig.fs.fail({ operation: 'write', code: 'EIO', pathPart: '.seg' });
  rig.store.compact();
  rig.run();
  rig.model.deleteRows(1, BASE, BASE);
  rig.store.beginFlush();
  expect(rig.store.stats().lastError).toContain('EIO');
  expect(rig.store.flushError).toBeUndefined();
  rig.store.runSlice(Infinity);
  expect(rig.store.flushedVersion).toBe(2);
});

test('a salvage and a patch wait for room', () => {
  const rig = new Rig().file(0, [2000]);
  const { healer } = rig.store;
  rig.leaveFree(4 * KIB);
  const region = { tidFirst: 1, tidLast: 1, from: BASE, to: BASE + DAY };
  const hole = { ...region, partition: 18_000, seq: 1, version: 1, isAccepted: false };
  expect(() => [...healer.writePatch([hole], '/v')]).toThrow(NoRoomError);
  healer.isSalvageEnabled = true;
  healer.reportCorruption(new CorruptionError('/v/tsdb/18000-1.seg', 0, 'a wrong checksum'));
  rig.run(3);
  expect(rig.opened('create')).toBe(1);
  rig.leaveFree(rig.store.stats().compactionWaitsForBytes + KIB);
  rig.run();
  expect(healer.hasCorruptSegment).toBe(false);
});

test('a purged column is removed from the files that have it, and no other is rewritten', () => {
  const rig = new Rig().file(0, [100], { columns: [COLUMNS[1]!] });
  rig.file(1000, [100], { isRandom: false });
  rig.model.columns = COLUMNS.slice(0, 2);
  rig.store.compact('garbage');
  expect(rig.store.hasRequestedCompaction('garbage')).toBe(true);
  rig.run();
  expect(rig.store.hasRequestedCompaction('garbage')).toBe(false);
  expect(rig.files).toEqual(['18000-1.seg', '18000-3.seg']);
});

test.each<[string, (rig: Rig) => void]>([
  ['in a shortage', (rig) => rig.makeShort()],
  ['on request', (rig) => rig.store.compact('garbage')],
])('a purged table leaves a file unasked if it is a large part, and otherwise %s', (_, cause) => {
  const rig = new Rig()
    .file(0, [1000, 1000])
    .file(DAY, [1000, 1])
    .file(2 * DAY, [1000]);
  rig.model.drop(2);
  rig.store.flush();
  rig.store.close();
  rig.model.reopen();
  rig.run();
  expect(rig.files).toEqual(['18000-4.seg', '18001-2.seg', '18002-3.seg']);
  cause(rig);
  rig.run();
  expect(rig.files).toEqual(['18000-4.seg', '18001-5.seg', '18002-3.seg']);
});

test('a table that is dropped during a compaction is removed from its output after a restart', () => {
  const rig = new Rig().file(0, [3000, 3000]);
  rig.store.compact();
  while (rig.opened('create') < 2) rig.store.runSlice(0);
  rig.model.drop(1);
  rig.store.flush();
  while (rig.store.isRewriting) rig.store.runSlice(0);
  rig.store.close();
  rig.model.reopen();
  rig.run();
  expect(rig.store.stats().fileRows).toBe(3000);
});

test('a drop that may be rolled back makes a flush due, and frees nothing before it', () => {
  const rig = new Rig().file(0, [100, 100]);
  rig.store.flushPermittedVersion = 1;
  rig.model.drop(1);
  rig.run();
  expect(rig.files).toEqual(['18000-1.seg']);
  expect(rig.store.wantsFlush()).toBe(true);
});

test('in a shortage, a delete soon makes a flush due', () => {
  const rig = new Rig().file(0, [100]);
  rig.model.deleteRows(1, BASE, BASE);
  rig.run(10);
  expect(rig.store.wantsFlush()).toBe(false);
  rig.makeShort();
  rig.run();
  expect(rig.store.wantsFlush()).toBe(true);
});

test('no file is read to measure a store in which nothing was dropped', () => {
  const rig = new Rig().file(0, [1000, 1000]);
  rig.run(30);
  expect(rig.store.space).toMatchObject({
    liveBytes: rig.store.stats().fileBytes,
    isMeasured: true,
  });
  expect(rig.opened('read')).toBe(0);
});

test.each([
  { files: 3, rows: 2000, left: 3 },
  { files: 3, rows: 2, left: 1 },
  { files: 16, rows: 2000, left: 1 },
])('cleaning $files files with runs of $rows rows writes $left', ({ files, rows, left }) => {
  const rig = new Rig();
  for (let i = 0; i < files; i++) rig.file(i * rows, [rows, rows]);
  rig.model.drop(1);
  rig.store.compact('garbage');
  rig.run(3);
  expect([rig.files.length, rig.opened('create') - files]).toEqual([left, left]);
});
