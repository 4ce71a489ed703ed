import { readFileSync } from 'node:fs';
import { seededRandom, silentLogger, type FileSystem } from '@tdnode/common';
import { encodeChanges, type Change } from '@tdnode/contracts';
import {
  FaultyFileSystem,
  ManualClock,
  MemoryFileSystem,
  assertNothingOpen,
} from '@tdnode/testkit';
import { Log, type LogRecord } from '@tdnode/wal';
import { expect, test } from 'vitest';
import { METERS, createMeters, metersSchema } from '../fixtures/meters.ts';
import { MetaStore } from './meta-store.ts';
import type { Meta } from './meta.ts';

function newDisk(): MemoryFileSystem {
  const fs = new MemoryFileSystem();
  fs.makeFolder('/meta');
  fs.syncAll();
  return fs;
}

const open = (fs: FileSystem): MetaStore =>
  MetaStore.open(fs, '/meta', {
    clock: new ManualClock(),
    logger: silentLogger,
    changesBytesMin: 2000,
  });

/** Returns the whole content of a `Meta` in comparable form. */
function dump(meta: Meta): unknown {
  const tables = [];
  for (let tid = 1; tid < meta.tables.end; tid++) {
    if (!meta.tables.has(tid)) continue;
    const uid = meta.tables.uid(tid);
    tables.push([tid, uid, meta.name(tid), meta.tagsOf(uid), meta.schemaOf(tid)!.uid]);
  }
  const schemas = [...meta.schemas()].map(({ uid, name, isSupertable, schema, tids }) => [
    uid,
    name,
    isSupertable,
    schema,
    tids.size,
  ]);
  return { end: meta.tables.end, tables, schemas };
}

const drop = (...uids: number[]): Uint8Array => encodeChanges([{ kind: 'dropTables', uids }]);

test('saved changes survive a reopen, and unsaved ones do not', () => {
  const fs = newDisk();
  let store = open(fs);
  store.apply(1, createMeters([5, 6, 7]));
  store.apply(2, drop(7));
  store.save(4);
  const saved = dump(store.meta);
  store.apply(5, createMeters([8]));
  store.close();
  store = open(fs);
  expect(store.version).toBe(4);
  expect(dump(store.meta)).toEqual(saved);
  expect(store.apply(4, drop(5))).toEqual([]);
  expect(dump(store.meta)).toEqual(saved);
  store.close();
  assertNothingOpen(fs);
});

test('a checkpoint replaces the changes before it', () => {
  const fs = newDisk();
  let store = open(fs);
  let version = 0;
  const normal: Change = {
    kind: 'putSchema',
    uid: 77,
    name: 'n1',
    isStable: false,
    schema: { ...metersSchema, tags: [] },
  };
  store.apply(
    ++version,
    encodeChanges([
      normal,
      { kind: 'createTables', schemaUid: 77, tables: [{ uid: 77, name: 'n1', tags: [] }] },
    ]),
  );
  for (let i = 0; i < 50; i++) {
    const uids = Array.from({ length: 300 }, (_, j) => 1000 + i * 300 + j);
    store.apply(++version, createMeters(uids));
    store.apply(++version, drop(...uids.filter((uid) => uid % 10 !== 0)));
    store.save(version);
  }
  expect(fs.list('/meta').length).toBe(1);
  expect(fs.list('/meta')[0]).not.toBe('0000000000000001.log');
  const before = dump(store.meta);
  store.close();
  store = open(fs);
  expect(store.version).toBe(version);
  expect(dump(store.meta)).toEqual(before);
  expect(store.meta.schema(METERS)!.tids.size).toBe(1500);
  store.apply(++version, createMeters([999_999]));
  expect(store.meta.tables.find(999_999)).toBe(15_002);
  store.close();
});

test('saved changes survive a power failure at any operation of a checkpoint', () => {
  const prepare = (fs: FileSystem): MetaStore => {
    const store = open(fs);
    for (let i = 0; i < 20; i++) {
      store.apply(i + 1, createMeters(Array.from({ length: 10 }, (_, j) => i * 10 + j + 1)));
      store.save(i + 1);
    }
    return store;
  };
  const whole = new FaultyFileSystem(newDisk());
  prepare(whole);
  for (let stop = 0; stop <= whole.operations; stop++) {
    const memory = newDisk();
    const fs = new FaultyFileSystem(memory);
    fs.stopAfter(stop);
    let saved = 0;
    try {
      saved = prepare(fs).version;
    } catch (error) {
      if (!fs.crashed) throw error;
    }
    for (const fate of ['drop', 'random'] as const) {
      const after = open(memory.crash({ data: fate, names: fate, random: seededRandom(stop) }));
      expect(after.version).toBeGreaterThanOrEqual(saved);
      expect(after.meta.tables.size).toBe(after.version * 10);
      after.close();
    }
  }
});

/** Returns the change that creates `count` child tables at `version`. */
const tablesOf = (version: number, count: number): Uint8Array =>
  createMeters(Array.from({ length: count }, (_, i) => 1 + version * count + i));

test('a checkpoint that runs out of space leaves no files and does not block saves', () => {
  const disk = newDisk();
  const fs = new FaultyFileSystem(disk);
  const store = open(fs);
  const bytes = (): number =>
    disk.list('/meta').reduce((sum, name) => sum + disk.readFile(`/meta/${name}`).length, 0);
  store.apply(1, tablesOf(1, 4000));
  fs.fail({ operation: 'write', code: 'ENOSPC', pathPart: '.new', times: Infinity, after: 1 });
  store.save(1);
  const before = bytes();
  for (let version = 2; version < 10; version++) {
    store.apply(version, tablesOf(version, 100));
    store.save(version);
  }
  expect(bytes() - before).toBeLessThan(8 * tablesOf(1, 100).length * 2);
  fs.heal();
  store.apply(10, tablesOf(10, 100));
  store.save(10);
  expect(disk.list('/meta')).toHaveLength(1);
  store.close();
  const after = open(disk);
  expect([after.version, after.meta.tables.size]).toEqual([10, 4900]);
  after.close();
  assertNothingOpen(disk);
});

test('kills during two consecutive checkpoints duplicate no table', () => {
  const base = newDisk();
  const first = open(base);
  first.apply(1, tablesOf(1, 100));
  first.save(1);
  first.close();
  /** Saves, killing the process after `operations` operations. Returns whether it was killed. */
  const killed = (disk: MemoryFileSystem, operations: number): boolean => {
    const fs = new FaultyFileSystem(disk);
    const store = open(fs);
    store.apply(2, tablesOf(2, 100));
    fs.stopAfter(operations);
    try {
      store.save(2);
      return false;
    } catch (error) {
      if (!fs.crashed) throw error;
      return true;
    }
  };
  const copy = (disk: MemoryFileSystem): MemoryFileSystem =>
    disk.crash({ data: 'keep', names: 'keep' });
  for (let once = 0, isFirst = true; isFirst; once++) {
    const one = copy(base);
    isFirst = killed(one, once);
    for (let again = 0, isSecond = true; isSecond; again++) {
      const two = copy(one);
      isSecond = killed(two, again);
      const { meta } = open(copy(two));
      const tids = [...meta.schema(METERS)!.tids];
      expect(tids.length, `killed at ${once}, then at ${again}`).toBe(new Set(tids).size);
      expect([100, 200]).toContain(tids.length);
    }
  }
});

test('the pieces of an interrupted checkpoint from an older release are ignored', () => {
  const disk = newDisk();
  const store = open(disk);
  store.apply(1, tablesOf(1, 40_000));
  store.save(1);
  store.close();
  const [name] = disk.list('/meta');
  const log = Log.open(disk, '/meta', {
    clock: new ManualClock(),
    logger: silentLogger,
    flushedVersion: Number(name!.slice(0, -4)) - 1,
  });
  const pieces: LogRecord[] = [];
  log.read(0, (record) => void pieces.push(record));
  expect(pieces.map(({ type }) => type)).toEqual([1, 2]);
  log.roll();
  // One checkpoint was interrupted after a piece. The next is complete, and the earlier segment
  // still exists.
  for (const { type, payload } of [pieces[0]!, ...pieces]) log.append(type, payload);
  log.close();
  const { meta } = open(disk);
  expect(meta.schema(METERS)!.tids.size).toBe(40_000);
  expect(meta.tables.size).toBe(40_000);
});

test('the example in docs/internals/formats/meta.md opens', () => {
  const page = readFileSync(
    new URL('../../../../docs/internals/formats/meta.md', import.meta.url),
    'utf8',
  );
  const bytes: number[] = [];
  for (const [, hex] of page.matchAll(/^[0-9a-f]{8} {2}((?:[0-9a-f]{2} +)+)/gm)) {
    for (const byte of hex!.trim().split(/ +/)) bytes.push(parseInt(byte, 16));
  }
  const fs = newDisk();
  const handle = fs.open('/meta/0000000000000002.log', 'create');
  handle.write(Uint8Array.from(bytes), 0);
  handle.close();
  const store = open(fs);
  expect(store.version).toBe(3);
  expect(store.meta.tables.end).toBe(3);
  expect(store.meta.tables.find(12)).toBe(2);
  expect(store.meta.name(2)).toBe('b');
  expect(store.meta.tagsOf(12)).toEqual([new TextEncoder().encode('Oslo')]);
  expect(store.meta.schema(10)!.name).toBe('st');
});

test('after a failed sync, the next save reopens the meta log without duplicates', () => {
  const disk = newDisk();
  const fs = new FaultyFileSystem(disk);
  const store = open(fs);
  store.apply(1, createMeters([5, 6]));
  store.save(1);
  store.apply(2, drop(5));
  store.apply(3, createMeters([7, 8]));
  fs.fail({ operation: 'sync', code: 'EIO' });
  expect(() => store.save(3)).toThrow('wal');
  expect(store.version).toBe(1);
  fs.fail({ operation: 'open', code: 'EMFILE' });
  expect(() => store.save(3)).toThrow('EMFILE');
  store.save(3);
  store.apply(4, drop(8));
  store.save(4);
  const saved = dump(store.meta);
  store.close();
  assertNothingOpen(disk);
  const again = open(disk.crash({ data: 'drop', names: 'drop' }));
  expect([again.version, dump(again.meta)]).toEqual([4, saved]);
  const log = Log.open(disk, '/meta', { clock: new ManualClock(), logger: silentLogger });
  expect(log.lastVersion).toBe(3); // one record per save
  log.close();
});

test('a meta log that is shorter after a failed sync rejects further saves', () => {
  const disk = newDisk();
  const fs = new FaultyFileSystem(disk);
  const store = open(fs);
  store.apply(1, createMeters([5]));
  store.save(1);
  store.apply(2, createMeters([6]));
  fs.fail({ operation: 'sync', code: 'EIO' });
  expect(() => store.save(2)).toThrow('wal');
  const [name] = disk.list('/meta');
  const file = disk.open(`/meta/${name!}`, 'write');
  file.truncate(64);
  file.close();
  for (let attempt = 0; attempt < 2; attempt++)
    expect(() => store.save(2)).toThrow(expect.objectContaining({ name: 'CorruptionError' }));
  store.close();
  assertNothingOpen(disk);
});

const LARGE_UID = 1000;

/** A store that has just begun a checkpoint of 6 MB, at version 2. */
function beginLargeCheckpoint(fs: FileSystem): MetaStore {
  const store = open(fs);
  store.apply(1, createMeters([1]));
  const tables = Array.from({ length: 600 }, (_, i) => ({
    uid: LARGE_UID + i,
    name: `t${i}`,
    tags: [new Uint8Array(10_000).fill(i)],
  }));
  store.apply(2, encodeChanges([{ kind: 'createTables', schemaUid: METERS, tables }]));
  store.save(2);
  expect(store.isCheckpointing).toBe(true);
  return store;
}

const namesOf = ({ meta }: MetaStore): string[] =>
  [...meta.schema(METERS)!.tids].filter((tid) => meta.tables.has(tid)).map((tid) => meta.name(tid));

test('a large checkpoint is written in slices, and has no change from after its start', () => {
  const fs = newDisk();
  const store = beginLargeCheckpoint(fs);
  const before = namesOf(store);
  store.apply(3, drop(...Array.from({ length: 500 }, (_, i) => LARGE_UID + 100 + i)));
  store.apply(4, encodeChanges([{ kind: 'hide', isComplete: false, uids: [LARGE_UID] }]));
  let slices = 1;
  while (store.runSlice(0)) slices++;
  store.close();
  const reopened = open(fs);
  expect([slices > 1, reopened.version, reopened.meta.marks.isEmpty]).toEqual([true, 2, true]);
  expect(namesOf(reopened)).toEqual(before);
  expect(fs.list('/meta')).toEqual(['0000000000000002.log']);
});

test.each(['save', 'close'] as const)('a %s during a checkpoint loses no table', (call) => {
  const fs = newDisk();
  const store = beginLargeCheckpoint(fs);
  if (call === 'save') {
    store.apply(3, drop(LARGE_UID));
    store.save(3);
  }
  store.close();
  assertNothingOpen(fs);
  expect(fs.list('/meta')).toHaveLength(1);
  expect(namesOf(open(fs))).toEqual(namesOf(store));
});
