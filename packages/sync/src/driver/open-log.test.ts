/** What opening a replica's log makes of the remains of a crash. */
import { silentLogger, type FileSystem } from '@tdnode/common';
import { CrashError, FaultyFileSystem, ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { bootstrapReplica } from './bootstrap-replica.ts';
import { openLog, type OpenedLog } from './open-log.ts';
import { loadState, saveState } from './replica-state.ts';

const config = { voters: [1, 2, 3], learners: [], arbitrator: false };
const SEGMENT = '/r/wal/0000000000000001.log';
const RECORD_BYTES = 40;

function open(fs: FileSystem, filesVersion = 0): OpenedLog {
  const services = { fs, clock: new ManualClock(), logger: silentLogger };
  return openLog({ ...services, folder: '/r', id: 1, config, machine: { filesVersion } });
}

/** A replica with a synced record of each of these terms. */
function diskWith(terms: readonly number[]): MemoryFileSystem {
  const disk = new MemoryFileSystem();
  disk.makeFolder('/r/wal');
  bootstrapReplica(disk, '/r', { owner: 1, config });
  const { log } = open(disk).log;
  for (const term of terms) {
    log.term = term;
    log.append(1, new Uint8Array(8).fill(1));
    log.sync();
  }
  log.close();
  disk.syncAll();
  return disk;
}

function addSnapshotMeta(disk: MemoryFileSystem, version: number, term: number): void {
  const state = loadState(disk, '/r')!;
  const added = { version, term, config: { version: 0, config } };
  saveState(disk, '/r', { ...state, snapshotMetas: [...state.snapshotMetas, added] });
}

test('an intact log has no cut tail', () => {
  expect(open(diskWith([1, 1, 1])).state.hasCutTail).toBeUndefined();
});

test.each<[string, (bytes: Uint8Array) => Uint8Array]>([
  ['zeros over whole records', (bytes) => bytes.fill(0, -2 * RECORD_BYTES)],
  ['zeros over the whole file', (bytes) => bytes.fill(0)],
  ['a flipped bit', (bytes) => bytes.with(bytes.length - 1, 0)],
  ['a shorter file', (bytes) => bytes.subarray(0, -3)],
])('a tail with %s is remembered as cut, wherever the power fails while opening', (_, damage) => {
  for (let operations = 0, isOpen = false; !isOpen; operations++) {
    const disk = diskWith([1, 1, 1]);
    disk.damage(SEGMENT, damage);
    const dying = new FaultyFileSystem(disk);
    dying.stopAfter(operations);
    try {
      expect(open(dying).state.hasCutTail).toBe(true);
      isOpen = true;
    } catch (error) {
      expect(error).toBeInstanceOf(CrashError);
    }
    const { state, log } = open(disk.crash({ data: 'drop', names: 'keep' }));
    expect([state.hasCutTail, log.lastVersion < 3]).toEqual([true, true]);
  }
});

test.each([false, true])('the repair of a flushed record has cut the tail: %s', (isTailDamaged) => {
  const disk = diskWith([1, 1, 1, 1]);
  addSnapshotMeta(disk, 2, 1);
  disk.damage(SEGMENT, (bytes) => bytes.fill(9, 40, 44).subarray(0, isTailDamaged ? -3 : Infinity));
  const { state, log } = open(disk, 2);
  expect([log.lastVersion, state.hasCutTail]).toEqual(isTailDamaged ? [3, true] : [4, undefined]);
});

test('the metadata of a flush that was never installed is dropped for good', () => {
  const disk = diskWith([1, 1]);
  addSnapshotMeta(disk, 3, 1);
  open(disk);
  const { snapshotMetas } = loadState(disk.crash({ data: 'drop', names: 'drop' }), '/r')!;
  expect(snapshotMetas.map(({ version }) => version)).toEqual([0]);
});

test.each([
  { term: 1, lastVersion: 4 },
  { term: 2, lastVersion: 2 },
])(
  'after files of term $term were installed, the log ends at $lastVersion',
  ({ term, lastVersion }) => {
    const disk = diskWith([1, 1, 1, 1]);
    addSnapshotMeta(disk, 2, term);
    const { log } = open(disk, 2);
    expect([log.lastVersion, log.termOf(2)]).toEqual([lastVersion, term]);
  },
);

test('a log that begins after installed files, but with an earlier term, is discarded', () => {
  const disk = diskWith([1, 1]);
  const { log } = open(disk).log;
  log.dropBefore(3);
  log.term = 1;
  log.append(1, new Uint8Array(8));
  addSnapshotMeta(disk, 2, 2);
  expect(open(disk, 2).log.lastVersion).toBe(2);
});

test('a state file whose creator was killed before it synced the name is made durable', () => {
  const disk = new MemoryFileSystem();
  disk.makeFolder('/r/wal');
  disk.syncAll();
  const fs = new FaultyFileSystem(disk);
  fs.fail({ operation: 'syncFolder', code: 'EIO' });
  expect(() => bootstrapReplica(fs, '/r', { owner: 1, config })).toThrow('EIO');
  const { state } = open(disk);
  expect(loadState(disk.crash({ data: 'drop', names: 'drop' }), '/r')).toEqual(state);
});
