/** The checkpoint of format 2 and its files of pages, through the state machine that writes them. */
import { crc32 } from 'node:zlib';
import { CorruptionError, seededRandom, silentLogger } from '@tdnode/common';
import { OLDEST_LEVEL, decodeChanges, encodeChanges } from '@tdnode/contracts';
import { FaultyFileSystem, ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { defaultMnodeConfig } from '../config.ts';
import { PAGE_ROWS } from '../pages/page.ts';
import { putTablesRecords } from './bounded-records.ts';
import { Format } from './checkpoint-format.ts';
import { readCheckpoint } from './checkpoint.ts';
import { encodeCheckpoint } from '../testing/encode-checkpoint.ts';
import { SdbMachine } from './sdb-machine.ts';

const DIR = '/mnode';
const schema = { version: 1, columns: [], tags: [] };

class Bench {
  tasks = [];
  version = 0;
  nextUid = 100;
  clock = new ManualClock();

  constructor(fs = new MemoryFileSystem()) {
    this.fs = fs;
    fs.makeFolder(DIR);
    fs.syncFolder('/');
    const soon = (task) => void this.tasks.push(task);
    const services = { fs, dir: DIR, clock: this.clock, logger: silentLogger, soon };
    this.machine = new SdbMachine({ ...services, inlinePageBytes: 1000 });
  }

  static withTables(count, { fs, level = OLDEST_LEVEL } = {}) {
    const bench = new Bench(fs);
    bench.take({ kind: 'setFeatureLevel', level });
    bench.createDatabase('d', 2);
    bench.create('d', count);
    return bench;
  }

  take(...records) {
    this.machine.applyBatch(++this.version, 100, records);
  }

  /** Its supertables `s` and `r` have the uids `vgId` and `vgId` + 1. */
  createDatabase(db, vgId) {
    const fields = { db, isStable: true, created: 1, nextColId: 1, nextTagId: 1, schema };
    this.take(
      { kind: 'putDb', name: db, created: 1, options: defaultMnodeConfig.dbDefaults },
      { kind: 'addVgroup', db, vgId, replicas: [1] },
      { kind: 'setChanges', db, vgId, trimmed: 0, payloads: [] },
      { kind: 'putSchema', uid: vgId, name: 's', ...fields },
      { kind: 'putSchema', uid: vgId + 1, name: 'r', ...fields },
    );
  }

  create(db, count, supertable = 's') {
    const { supertables, vgroups } = this.machine.state.dbs.get(db);
    const fields = {
      vgId: vgroups[0].vgId,
      schemaUid: supertables.get(supertable).uid,
      created: 5,
    };
    const tables = Array.from({ length: count }, () => {
      const uid = this.nextUid++;
      return { name: Buffer.from(`t${uid}`), uid, ...fields };
    });
    this.take(...putTablesRecords(db, tables));
  }

  /** Throws the error of the checkpoint. */
  checkpoint() {
    this.take({ kind: 'told' });
    let failure;
    this.machine.writeDue((error) => (failure = error));
    while (this.tasks.length > 0) this.tasks.shift()();
    if (failure !== undefined) throw failure;
  }

  /** Writes the checkpoint as a cluster below feature level 40 did. */
  checkpointFlat() {
    const handle = this.fs.open(`${DIR}/checkpoint`, 'create');
    handle.write(encodeCheckpoint(this.machine.state, this.version), 0);
    handle.close();
  }

  get pageFiles() {
    return this.fs.list(DIR).filter((name) => name.startsWith('pages-'));
  }
}

const digestOf = (state) => crc32(encodeCheckpoint(state, 0));
const digestOn = (fs) => digestOf(readCheckpoint(fs, DIR).state);
const sizeOf = (fs, name) => fs.readFile(`${DIR}/${name}`).length;

/** Leaves a dropped table, supertable and database, and tables that nobody owns. */
function dropOfEachKind(bench) {
  bench.create('d', 20, 'r');
  bench.createDatabase('gone', 10);
  bench.create('gone', 20);
  bench.create('gone', 20, 'r');
  const plain = {
    db: 'gone',
    uid: 50,
    name: 'plain',
    created: 1,
    nextColId: 1,
    nextTagId: 1,
    schema,
  };
  const child = { db: 'gone', uid: bench.nextUid - 1 };
  bench.take(
    { kind: 'putSchema', isStable: false, ...plain },
    { kind: 'putNormal', db: 'gone', uid: 50, vgId: 10, fill: { room: 0, current: 0 } },
    { kind: 'setComment', comment: 'c', ...child },
    { kind: 'setTtl', days: 3, setAt: 1, ...child },
    { kind: 'setCreator', db: 'gone', user: 'ann', runs: [{ firstUid: child.uid, count: 1 }] },
  );
  const drop = (db, name, id) => ({ kind: 'softDrop', db, name, id, droppedAt: 7 });
  bench.take(drop('d', 't100', 100), drop('d', 'r', 3), drop('gone', 'r', 11), drop('gone', '', 1));
  const table = { name: Buffer.from('staged'), uid: 99, vgId: 2, schemaUid: 2, created: 1 };
  bench.take({ ...putTablesRecords('d', [table])[0], kind: 'stageTables', stage: 1 });
}

test('no checkpoint is written until the state is migrated', () => {
  const bench = Bench.withTables(10, { level: OLDEST_LEVEL - 1 });
  bench.take({ kind: 'told' });
  expect([bench.machine.isCheckpointing, bench.machine.hasUncheckpointedRecords]).toEqual([
    false,
    true,
  ]);
  bench.take({ kind: 'setFeatureLevel', level: OLDEST_LEVEL });
  bench.checkpoint();
  expect(digestOn(bench.fs)).toBe(digestOf(bench.machine.state));
});

test.each([
  [Format.flat, 0],
  [Format.paged, 1],
])('from format %d, all that was dropped can come back', (format, files) => {
  const bench = Bench.withTables(2 * PAGE_ROWS);
  dropOfEachKind(bench);
  if (format === Format.flat) bench.checkpointFlat();
  else bench.checkpoint();
  expect([bench.fs.readFile(`${DIR}/checkpoint`)[4], bench.pageFiles.length]).toEqual([
    format,
    files,
  ]);
  const reopened = new Bench(bench.fs);
  expect(digestOf(reopened.machine.state)).toBe(digestOf(bench.machine.state));
  const undrop = (db, id, name) => ({ kind: 'undrop', db, id, name });
  reopened.take(
    undrop('d', 100, 't100'),
    undrop('d', 3, 'r2'),
    undrop('', 1, 'back'),
    undrop('back', 11, 'r'),
  );
  const counts = Array.from(reopened.machine.state.dbs.values(), (db) => [
    db.tables.size,
    db.vgroups[0].tables,
    ...Array.from(db.supertables.values(), ({ tables }) => tables),
  ]);
  const all = 2 * PAGE_ROWS + 20;
  expect(counts).toEqual([
    [all, all, 2 * PAGE_ROWS, 20],
    [41, 41, 20, 20],
  ]);
  const { comments, ttls, creators, schemaByUid } = reopened.machine.state.dbs.get('back');
  const sizes = () => [
    comments.size,
    ttls.size,
    creators.countOf('ann'),
    schemaByUid.get(50).tables,
  ];
  expect(sizes()).toEqual([1, 1, 1, 1]);
  reopened.take({ kind: 'softDrop', db: 'back', name: 'r', id: 11, droppedAt: 8 });
  expect(sizes()).toEqual([1, 1, 0, 1]);
  reopened.take({ kind: 'purge', db: 'back', ids: [11] });
  expect(sizes()).toEqual([0, 0, 0, 1]);
});

test('a checkpoint writes only the changed pages, and removes the files that are mostly outdated', () => {
  const bench = Bench.withTables(10 * PAGE_ROWS);
  bench.checkpoint();
  const [first] = bench.pageFiles;
  bench.create('d', 100, 'r');
  bench.take({ kind: 'dropTables', db: 'd', tables: [{ name: 't100', uid: 100, vgId: 2 }] });
  bench.checkpoint();
  const second = bench.pageFiles.find((name) => name !== first);
  expect(bench.pageFiles).toHaveLength(2);
  expect(sizeOf(bench.fs, second) / sizeOf(bench.fs, first)).toBeLessThan(0.11);
  expect(digestOn(bench.fs)).toBe(digestOf(bench.machine.state));

  bench.take({ kind: 'dropStable', db: 'd', uid: 2 });
  for (let calls = 0; calls < 3; calls++) bench.machine.tidy();
  bench.checkpoint();
  expect(bench.pageFiles.map((name) => sizeOf(bench.fs, name) < 10_000)).toEqual([true]);
  expect(readCheckpoint(bench.fs, DIR).state.dbs.get('d').tables.size).toBe(100);
});

/** A bench with one checkpoint, whose next one keeps a file, gives one up and writes one. */
function beforeSecondCheckpoint(fs) {
  const bench = Bench.withTables(PAGE_ROWS, { fs });
  bench.checkpoint();
  bench.create('d', 100);
  bench.checkpoint();
  const old = digestOf(bench.machine.state);
  bench.create('d', 100);
  return { bench, old };
}

test('a power failure at any step leaves the old checkpoint or the new one', () => {
  const outcomes = new Set();
  for (let steps = 0, hasCrashed = true; hasCrashed; steps++) {
    const disk = new MemoryFileSystem();
    const fs = new FaultyFileSystem(disk);
    const { bench, old } = beforeSecondCheckpoint(fs);
    fs.stopAfter(steps);
    try {
      bench.checkpoint();
    } catch (error) {
      expect(fs.crashed, String(error)).toBe(true);
    }
    hasCrashed = fs.crashed;
    for (let seed = 0; seed < 4; seed++) {
      const after = new Bench(
        disk.crash({ data: 'random', names: 'random', random: seededRandom(seed) }),
      );
      const digest = digestOf(after.machine.state);
      expect([old, digestOf(bench.machine.state)]).toContain(digest);
      expect(after.pageFiles).toHaveLength(2);
      outcomes.add(digest === old);
    }
  }
  expect(outcomes.size).toBe(2);
});

test('after a failed step, the checkpoint on disk stays readable through the next attempt', () => {
  const operations = ['write', 'sync', 'rename', 'syncFolder', 'unlink'];
  for (const fault of operations.flatMap((operation) =>
    [0, 1].map((after) => ({ operation, after })),
  )) {
    const disk = new MemoryFileSystem();
    const fs = new FaultyFileSystem(disk);
    const { bench, old } = beforeSecondCheckpoint(fs);
    fs.fail({
      ...fault,
      code: 'EIO',
      times: Infinity,
      after: fault.operation === 'unlink' ? 0 : fault.after,
    });
    expect(() => bench.checkpoint(), fault.operation).toThrow('EIO');
    const allowed = [old, digestOf(bench.machine.state)];
    fs.heal();
    fs.onOperation = () => expect(allowed).toContain(digestOn(disk));
    bench.checkpoint();
    expect([bench.pageFiles.length, disk.openPaths]).toEqual([2, []]);
  }
});

test.each([
  ['changed', (fs, path) => fs.damage(path, (bytes) => bytes.with(900, bytes[900] ^ 1))],
  ['cut', (fs, path) => fs.damage(path, (bytes) => bytes.subarray(0, 900))],
  ['missing', (fs, path) => fs.unlink(path)],
])('a %s file of pages is found in the background, and written again', (_, damage) => {
  const bench = Bench.withTables(PAGE_ROWS);
  bench.checkpoint();
  const path = `${DIR}/${bench.pageFiles[0]}`;
  damage(bench.fs, path);
  expect(() => readCheckpoint(bench.fs, DIR)).toThrow(CorruptionError);
  expect(() => readCheckpoint(bench.fs, DIR)).toThrow(path);
  for (let checks = 0; checks < 2; checks++) {
    bench.clock.advance(60_000);
    bench.machine.verify('if due');
  }
  expect(bench.machine.isCorrupt).toBe(true);
  bench.checkpoint();
  expect([bench.machine.isCorrupt, digestOn(bench.fs)]).toEqual([
    false,
    digestOf(bench.machine.state),
  ]);
});

/** Copies the files of a snapshot to another mnode's disk. */
function stage(snapshot, fs) {
  fs.makeFolder('/staging');
  return snapshot.files.map(({ name, size, crc }, at) => {
    const bytes = snapshot.read(at, 0, size);
    expect(crc32(bytes)).toBe(crc);
    const handle = fs.open(`/staging/${at}`, 'create');
    handle.write(bytes, 0);
    handle.close();
    return { name, path: `/staging/${at}` };
  });
}

/** An mnode with 50 tables, which has begun to read another's large checkpoint. */
function receivingLargeSnapshot(format = Format.paged, change = () => {}) {
  const sender = Bench.withTables(20 * PAGE_ROWS);
  if (format === Format.flat) sender.checkpointFlat();
  else sender.checkpoint();
  const snapshot = new Bench(sender.fs).machine.openSnapshot();
  const bench = Bench.withTables(50);
  bench.checkpoint();
  const staged = stage(snapshot, bench.fs);
  change(bench.fs, staged);
  const prepared = bench.machine.prepareInstall(staged, snapshot.version);
  const runTasks = () => {
    while (bench.tasks.length > 0) bench.tasks.shift()();
  };
  return { sender, bench, prepared, runTasks };
}

test.each([Format.paged, Format.flat])(
  'a large snapshot of format %d is read in slices, and changes nothing until it is installed',
  (format) => {
    const { sender, bench, prepared, runTasks } = receivingLargeSnapshot(format);
    expect(prepared.isReady).toBe(false);
    runTasks();
    expect([prepared.isReady, bench.machine.state.dbs.get('d').tables.size]).toEqual([true, 50]);
    prepared.cancel();
    prepared.install();
    const digest = digestOf(sender.machine.state);
    expect([digestOf(bench.machine.state), digestOn(bench.fs)]).toEqual([digest, digest]);
  },
);

test("a power failure while another mnode's checkpoint is installed leaves one of the two", () => {
  const sender = Bench.withTables(100);
  sender.checkpoint();
  const snapshot = sender.machine.openSnapshot();
  const disk = new MemoryFileSystem();
  const bench = Bench.withTables(50, { fs: new FaultyFileSystem(disk) });
  bench.checkpoint();
  const allowed = [digestOf(bench.machine.state), digestOf(sender.machine.state)];
  const staged = stage(snapshot, disk);
  disk.syncAll();
  const found = new Set();
  bench.fs.onOperation = () => {
    for (let seed = 0; seed < 12; seed++)
      found.add(
        digestOn(disk.crash({ data: 'drop', names: 'random', random: seededRandom(seed) })),
      );
  };
  bench.machine.install(staged, snapshot.version);
  expect([...found]).toEqual(allowed);
});

test('a checkpoint whose sync fails in the background is not installed', () => {
  const disk = new MemoryFileSystem();
  const bench = Bench.withTables(20 * PAGE_ROWS, { fs: new FaultyFileSystem(disk) });
  disk.later = (work) => void bench.tasks.push(work);
  bench.fs.fail({ operation: 'sync', code: 'EIO' });
  expect(() => bench.checkpoint()).toThrow('EIO: syncLater');
  expect(bench.machine.filesVersion).toBe(0);
  bench.checkpoint();
  expect(digestOn(disk.crash({ data: 'drop', names: 'drop' }))).toBe(digestOf(bench.machine.state));
});

test('a rollback discards a checkpoint that is due, and one that is being written', () => {
  const bench = Bench.withTables(20 * PAGE_ROWS);
  bench.take({ kind: 'told' });
  bench.machine.writeDue(() => expect.unreachable('it was rolled back'));
  bench.take({ kind: 'told' });
  bench.machine.rollback(0, []);
  while (bench.tasks.length > 0) bench.tasks.shift()();
  expect([bench.machine.isCheckpointing, bench.fs.exists(`${DIR}/checkpoint`)]).toEqual([
    false,
    false,
  ]);
});

test('a cancelled reading closes its file, and stops', () => {
  const { bench, prepared } = receivingLargeSnapshot();
  expect(bench.fs.openPaths).toHaveLength(1);
  prepared.cancel();
  bench.tasks.shift()();
  expect([bench.fs.openPaths, bench.tasks]).toEqual([[], []]);
});

test('a snapshot that was damaged after its transfer does not replace the checkpoint', () => {
  const { bench, prepared, runTasks } = receivingLargeSnapshot(undefined, (fs, [pages]) =>
    fs.damage(pages.path, (bytes) => bytes.with(900_000, bytes[900_000] ^ 1)),
  );
  runTasks();
  expect(() => prepared.install()).toThrow(CorruptionError);
  expect(readCheckpoint(bench.fs, DIR).state.dbs.get('d').tables.size).toBe(50);
});

test('a snapshot keeps its files while later checkpoints are written, and another mnode installs it', () => {
  const bench = Bench.withTables(100);
  bench.checkpoint();
  const digest = digestOf(bench.machine.state);
  const snapshot = bench.machine.openSnapshot();
  bench.create('d', 100);
  bench.checkpoint();
  const other = Bench.withTables(50);
  other.checkpoint();
  other.machine.install(stage(snapshot, other.fs), snapshot.version);
  expect([digestOf(other.machine.state), other.pageFiles.length]).toEqual([digest, 1]);
  snapshot.release();
  bench.checkpoint();
  expect(bench.pageFiles).toHaveLength(1);
});

test.each([0, 1, 100])('%d stageUndrop records do not change what an undrop does', (steps) => {
  const bench = Bench.withTables(19_999);
  bench.take({ kind: 'softDrop', db: 'd', name: 's', id: 2, droppedAt: 7 });
  const { tables, vgroups } = bench.machine.state.dbs.get('d');
  const { payloads } = vgroups[0].changes;
  const queued = payloads.length;
  bench.take({ kind: 'stageUndrop', db: 'd', id: 2, name: 'failed' });
  for (let step = 0; step < steps; step++)
    bench.take({ kind: 'stageUndrop', db: 'd', id: 2, name: 'n' });
  expect([tables.size, tables.findText('n_t100')]).toEqual([0, -1]);
  bench.take({ kind: 'undrop', db: 'd', id: 2, name: 'n' });
  expect([tables.size, tables.uid(tables.findText('n_t100'))]).toEqual([19_999, 100]);
  expect(['t100', 'failed_t100'].map((name) => tables.findText(name))).toEqual([-1, -1]);
  expect(payloads.length - queued).toBe(21);
  expect(payloads.at(-1)).toEqual(encodeChanges([{ kind: 'reveal', uid: 2, name: 'n' }]));
  expect(bench.machine.state.stages.size).toBe(0);
});

test('the replay of an undrop below level 40 divides its changes as that release did', () => {
  const bench = Bench.withTables(19_999, { level: 39 });
  bench.take({ kind: 'softDrop', db: 'd', name: 's', id: 2, droppedAt: 7 });
  const { payloads } = bench.machine.state.dbs.get('d').vgroups[0].changes;
  const queued = payloads.length;
  bench.take({ kind: 'undrop', db: 'd', id: 2, name: 'n' });
  const lengths = payloads.slice(queued).map((one) => decodeChanges(one).length);
  expect(lengths).toEqual([10_000, 10_000, 1]);
});
