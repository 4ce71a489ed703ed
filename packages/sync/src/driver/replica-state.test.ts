/** The state file: the documented example, corruption, and power failures during a save. */
import { expect, test } from 'vitest';
import { CorruptionError, silentLogger } from '@tdnode/common';
import { CrashError, FaultyFileSystem, ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { openLog } from './open-log.ts';
import { encodeState, loadState, saveState, type ReplicaState } from './replica-state.ts';

const config = { version: 0, config: { voters: [1, 2], learners: [], arbitrator: false } };
const example: ReplicaState = {
  owner: 65_538,
  hardState: { term: 7, votedFor: 2 },
  snapshotMetas: [{ version: 5, term: 3, config }],
};

test('the example of docs/internals/formats/replica.md', () => {
  const copy = encodeState(example, 3);
  const hex = Array.from(copy.subarray(0, 72), (byte) => byte.toString(16).padStart(2, '0'));
  expect(hex.join(' ')).toBe(
    '54 4e 44 52 02 00 00 00 76 8c e4 8b 02 00 01 00 00 00 00 00 00 00 08 40 ' +
      '00 00 00 00 00 00 1c 40 02 00 00 00 01 ' +
      '00 00 00 00 00 00 14 40 00 00 00 00 00 00 08 40 ' +
      '00 00 00 00 00 00 00 00 02 01 00 00 00 02 00 00 00 00 00',
  );
  expect(copy.subarray(72).every((byte) => byte === 0)).toBe(true);
});

/** The same state in format 1, which predates incarnations and has no owner. */
const FIRST_FORMAT =
  '544e4452010000004c95d8f7000000000000000000001c40020000000100000000000014400000000000000840' +
  '00000000000000000201000000020000000000';

test('a state without an owner belongs to incarnation 0 of its dnode', () => {
  const fs = diskWith(Buffer.from(FIRST_FORMAT, 'hex'));
  expect(loadState(fs, '/r')).toEqual({ ...example, owner: 0 });
  expect(openOn(fs, 2).state.owner).toBe(2);
});

test('refuses a state copied from another dnode, and keeps the incarnation of its own', () => {
  const fs = diskWith(encodeState(example, 1));
  expect(() => openOn(fs, 3)).toThrow('this is the copy of dnode 2, and this is dnode 3');
  expect(openOn(fs, 2).state.owner).toBe(example.owner);
});

function diskWith(state: Uint8Array): MemoryFileSystem {
  const fs = new MemoryFileSystem();
  fs.makeFolder('/r/wal');
  const handle = fs.open('/r/replica', 'create');
  handle.write(state, 0);
  handle.close();
  return fs;
}

function openOn(fs: MemoryFileSystem, id: number): ReturnType<typeof openLog> {
  const common = { fs, clock: new ManualClock(), logger: silentLogger, folder: '/r' };
  return openLog({ ...common, id, config: config.config, machine: { filesVersion: 5 } });
}

test('loads what was saved, and returns undefined without a file', () => {
  const fs = new MemoryFileSystem();
  expect(loadState(fs, '/')).toBeUndefined();
  saveState(fs, '/', example);
  expect(loadState(fs, '/')).toEqual(example);
});

test('tolerates any corruption of one copy, and detects corruption of both', () => {
  const fs = new MemoryFileSystem();
  saveState(fs, '/', example);
  const whole = fs.readFile('/replica');
  const copyBytes = whole.length / 2;
  for (let at = 0; at < 128; at++) {
    const flip = (bytes: Uint8Array, offset: number): void =>
      void (bytes[offset]! ^= 1 << (at % 8));
    for (const first of [0, copyBytes]) {
      fs.damage('/replica', () => whole.slice());
      fs.damage('/replica', (all) => flip(all, first + at));
      expect(loadState(fs, '/'), `byte ${first + at}`).toEqual(example);
      fs.damage('/replica', (all) => flip(all, copyBytes - first + at));
      expect(() => loadState(fs, '/'), `bytes at ${at} of both`).toThrow(CorruptionError);
    }
  }
  for (const length of [0, 11, 100, copyBytes - 1]) {
    fs.damage('/replica', () => whole.slice(0, length));
    expect(() => loadState(fs, '/'), `cut at ${length}`).toThrow(CorruptionError);
  }
});

test('saves a term and vote on a full disk', () => {
  const disk = new MemoryFileSystem();
  saveState(disk, '/', example);
  const fs = new FaultyFileSystem(disk);
  fs.fail({ operation: 'create', code: 'ENOSPC', times: Infinity });
  const next: ReplicaState = { ...example, hardState: { term: 8, votedFor: 1 } };
  saveState(fs, '/', next);
  expect(loadState(disk.crash({ data: 'drop', names: 'drop' }), '/')).toEqual(next);
});

test('consecutive torn saves never revert to an older term', () => {
  const disk = new MemoryFileSystem();
  saveState(disk, '/', example);
  const fs = new FaultyFileSystem(disk);
  let { term } = example.hardState;
  // Each save makes two writes; vary which of them fails.
  for (const after of [1, 0, 1, 1, 0, 0, 1]) {
    fs.fail({ operation: 'write', code: 'EIO', after, shortBytes: 30 });
    const next: ReplicaState = { ...example, hardState: { term: term + 1, votedFor: 2 } };
    expect(() => saveState(fs, '/', next)).toThrow('EIO');
    const found = loadState(disk, '/')!.hardState.term;
    expect(found).toBe(after === 1 ? term + 1 : term);
    term = found;
  }
});

test('the next save upgrades a file of format 1', () => {
  const fs = diskWith(Buffer.from(FIRST_FORMAT, 'hex'));
  const next: ReplicaState = { ...example, hardState: { term: 8, votedFor: 1 } };
  saveState(fs, '/r', next);
  expect(fs.readFile('/r/replica')[4]).toBe(2);
  expect(loadState(fs, '/r')).toEqual(next);
});

test('a power cut at any operation leaves the old state or the new one', () => {
  const next: ReplicaState = { ...example, hardState: { term: 8, votedFor: -1 } };
  for (let operations = 0; ; operations++) {
    const disk = new MemoryFileSystem();
    saveState(disk, '/', example);
    const faulty = new FaultyFileSystem(disk);
    faulty.stopAfter(operations);
    let isSaved = false;
    try {
      saveState(faulty, '/', next);
      isSaved = true;
    } catch (error) {
      expect(error).toBeInstanceOf(CrashError);
    }
    for (const fate of ['drop', 'keep'] as const) {
      const found = loadState(disk.crash({ data: fate, names: fate }), '/');
      if (isSaved) expect(found).toEqual(next);
      else expect([example, next]).toContainEqual(found);
    }
    if (isSaved) return;
  }
});

test('opening a replica syncs a state that a killed process left unsynced', () => {
  const next: ReplicaState = { ...example, hardState: { term: 8, votedFor: 1 } };
  const disk = new MemoryFileSystem();
  disk.makeFolder('/r/wal');
  saveState(disk, '/r', example);
  disk.syncAll();
  const dying = new FaultyFileSystem(disk);
  // The first copy is written and not synced.
  dying.stopAfter(1);
  expect(() => saveState(dying, '/r', next)).toThrow(CrashError);
  const { state } = openLog({
    fs: disk,
    clock: new ManualClock(),
    logger: silentLogger,
    folder: '/r',
    id: 2,
    config: config.config,
    machine: { filesVersion: 5 },
  });
  expect(state).toEqual(next);
  expect(loadState(disk.crash({ data: 'drop', names: 'drop' }), '/r')).toEqual(next);
});

test.each([0, 1])(
  'a state that is opened is durable, even if the sync of copy %i had failed',
  (after) => {
    const next: ReplicaState = { ...example, hardState: { term: 8, votedFor: 1 } };
    const disk = diskWith(new Uint8Array(0));
    saveState(disk, '/r', example);
    disk.syncAll();
    const failing = new FaultyFileSystem(disk);
    failing.fail({ operation: 'sync', code: 'EIO', after });
    expect(() => saveState(failing, '/r', next)).toThrow('EIO');
    disk.capacity = disk.usedBytes + 32; // room for the header of a new WAL only
    expect(openOn(disk, 2).state).toEqual(next);
    expect(loadState(disk.crash({ data: 'drop', names: 'drop' }), '/r')).toEqual(next);
  },
);
