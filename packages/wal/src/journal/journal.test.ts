import { seededRandom, silentLogger, TaosError, type Random } from '@tdnode/common';
import { CrashError, FaultyFileSystem, ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { Log } from '../log.ts';
import { Journal } from './journal.ts';
import { JournalMemory, allocateJournal } from './memory.ts';
import { recoverJournal } from './replay.ts';
import { JournalWriter } from './writer.ts';

const DATA = '/data';
const BLOCKS_PER_FILE = 4;
const THREADS = 2;

/** A process with two threads, whose writer and background syncs run when the test says so. */
class Host {
  readonly disk: MemoryFileSystem;
  readonly fs: FaultyFileSystem;
  readonly clock = new ManualClock();
  readonly memory = new JournalMemory(allocateJournal(DATA, THREADS, BLOCKS_PER_FILE * 4096));
  readonly journals: Journal[] = [];
  readonly writer: JournalWriter;
  readonly backgroundSyncs: (() => void)[] = [];
  readonly syncedPaths: string[] = [];

  constructor(disk = new MemoryFileSystem()) {
    this.disk = disk;
    disk.makeFolder(DATA);
    disk.syncAll();
    disk.later = (work) => void this.backgroundSyncs.push(work);
    this.fs = new FaultyFileSystem(disk);
    this.fs.onOperation = (operation, path) => {
      if (operation === 'sync' || operation === 'syncLater') this.syncedPaths.push(path);
    };
    this.memory.changeState('dormant', 'wanted');
    this.writer = new JournalWriter(this.memory, { ...this, logger: silentLogger });
    for (let thread = 0; thread < THREADS; thread++) this.startThread(thread);
    // WAL n belongs to thread n modulo their number.
    const journalOf = (folder: string) => this.journals[Number(/\d+/.exec(folder)) % THREADS];
    Object.assign(this.fs, { journalOf });
  }

  startThread(thread: number): void {
    const onAdded = () => this.journals[thread]!.publish();
    const host = { ...this, logger: silentLogger, thread, mayStart: () => true, onAdded };
    this.journals[thread] = new Journal(this.memory, host);
  }

  open(n: number): Log {
    const folder = folderOf(n);
    if (!this.disk.exists(folder)) {
      this.fs.makeFolder(folder);
      this.fs.syncFolder(DATA);
    }
    const log = Log.open(this.fs, folder, { ...this, logger: silentLogger, segmentBytes: 2000 });
    log.isAwaited = true;
    return log;
  }

  writeBlock(): void {
    this.writer.store(this.writer.take());
    for (const journal of this.journals) journal.onSignal();
  }

  tick(): void {
    this.writer.tick();
    for (const journal of this.journals) journal.onSignal();
  }

  endBackgroundSyncs(): void {
    for (const end of this.backgroundSyncs.splice(0)) end();
  }

  cutPower(): MemoryFileSystem {
    return this.disk.crash({ data: 'drop', names: 'drop' });
  }
}

function folderOf(n: number): string {
  return `${DATA}/wal${n}`;
}

/** Appends a record that is filled with `mark`. */
function append(log: Log, mark: number, bytes = 8): void {
  log.append(1, new Uint8Array(bytes).fill(mark));
}

function marksOf(log: Log): number[] {
  const marks: number[] = [];
  log.read(1, ({ payload }) => marks.push(payload[0]!));
  return marks;
}

/** What a new process finds in WAL `n`. */
function recovered(disk: MemoryFileSystem, n: number): number[] {
  recoverJournal(disk, DATA);
  if (!disk.exists(folderOf(n))) return [];
  return marksOf(Log.open(disk, folderOf(n), { clock: new ManualClock(), logger: silentLogger }));
}

test('one sync stores the batches of all WALs of both threads', () => {
  const host = new Host();
  const logs = [0, 1, 2, 3, 4].map((n) => host.open(n));
  host.syncedPaths.length = 0;
  for (const [n, log] of logs.entries()) append(log, n + 1);
  expect(logs.map((log) => [log.syncedVersion, log.isSyncing])).toEqual(logs.map(() => [0, true]));
  host.writeBlock();
  expect(logs.map((log) => [log.syncedVersion, log.isSyncing])).toEqual(logs.map(() => [1, false]));
  expect(host.syncedPaths).toEqual([expect.stringContaining('/journal/')]);
  const left = host.cutPower();
  expect(logs.map((_, n) => recovered(left, n))).toEqual([[1], [2], [3], [4], [5]]);
  expect(left.exists(`${DATA}/journal`)).toBe(false);
});

test('not even the first batch blocks its thread for a sync', () => {
  const host = new Host();
  const log = host.open(0);
  const operations: string[] = [];
  host.fs.onOperation = (operation) => void operations.push(operation);
  append(log, 1);
  expect([operations, log.isSyncing]).toEqual([['write'], true]);
});

test('a batch that arrives during a write waits for the next one', () => {
  const host = new Host();
  const log = host.open(0);
  append(log, 1);
  const taken = host.writer.take();
  append(log, 2);
  host.writer.store(taken);
  host.journals[0]!.onSignal();
  expect([log.syncedVersion, log.isSyncing]).toEqual([1, true]);
});

test('a batch after one that bypasses the journal is synced only when that is', () => {
  const host = new Host();
  const log = host.open(0);
  append(log, 1, 70_000);
  expect(log.isSyncing).toBe(false);
  log.syncLater();
  append(log, 2);
  host.writeBlock();
  expect(log.syncedVersion).toBe(0);
  expect(recovered(host.cutPower(), 0)).toEqual([]);
  host.endBackgroundSyncs();
  expect(log.syncedVersion).toBe(2);
  expect(recovered(host.cutPower(), 0)).toEqual([1, 2]);
});

test('truncated records do not return, and those before them stay', () => {
  const host = new Host();
  const log = host.open(0);
  for (const mark of [1, 2, 3]) append(log, mark);
  host.writeBlock();
  log.truncateAfter(1);
  expect(recovered(host.cutPower(), 0)).toEqual([1]);
  append(log, 4);
  expect(log.syncedVersion).toBe(1);
  host.writeBlock();
  expect(recovered(host.cutPower(), 0)).toEqual([1, 4]);
});

test('a new WAL in the place of a removed one gets none of its records', () => {
  const host = new Host();
  const old = host.open(0);
  append(old, 1);
  host.writeBlock();
  old.close();
  host.disk.removeFolder(folderOf(0));
  host.open(0);
  expect(recovered(host.cutPower(), 0)).toEqual([]);
});

test('a file is overwritten only after an idle WAL has synced its entries', () => {
  const host = new Host();
  const [idle, busy] = [host.open(0), host.open(1)];
  append(idle, 1);
  for (let i = 0; i < 2 * BLOCKS_PER_FILE; i++) {
    append(busy, 2);
    host.writeBlock();
  }
  append(busy, 3);
  host.writeBlock();
  expect([host.memory.lap, busy.syncedVersion, busy.isSyncing]).toEqual([2, 8, false]);
  expect(recovered(host.cutPower(), 0)).toEqual([1]);

  busy.syncLater();
  host.endBackgroundSyncs();
  for (const journal of host.journals) journal.onSignal();
  append(busy, 4);
  host.writeBlock();
  expect([host.memory.lap, busy.syncedVersion]).toEqual([3, 10]);
  expect(recovered(host.cutPower(), 0)).toEqual([1]);
});

test('a quiet journal forgets its records within a minute, once their WAL has synced them', () => {
  const host = new Host();
  const log = host.open(0);
  for (let mark = 1; mark <= 6; mark++) {
    append(log, mark);
    host.writeBlock();
  }
  for (let second = 0; second < 60 && host.writer.hasBlocks; second++) {
    host.clock.advance(1000);
    host.tick();
    expect(recovered(host.cutPower(), 0)).toHaveLength(6);
    host.endBackgroundSyncs();
  }
  const names = host.disk.list(`${DATA}/journal`);
  expect(names.map((name) => host.disk.readFile(`${DATA}/journal/${name}`).length)).toEqual([0, 0]);
  expect(host.writer.hasBlocks).toBe(false);
});

test.each([
  ['write', 'ENOSPC'],
  ['sync', 'EIO'],
] as const)('after a failed %s of the journal, the WAL syncs itself', (operation, code) => {
  const host = new Host();
  const log = host.open(0);
  host.fs.fail({ operation, code, pathPart: '/journal/' });
  append(log, 1);
  host.writeBlock();
  expect([log.syncedVersion, log.isSyncing, log.failure]).toEqual([0, false, undefined]);
  log.syncLater();
  host.endBackgroundSyncs();
  host.clock.advance(1000);
  append(log, 2);
  host.writeBlock();
  expect(log.syncedVersion).toBe(2);
  expect(recovered(host.cutPower(), 0)).toEqual([1, 2]);
});

test('a WAL whose own sync has failed is completed from the journal when it is reopened', () => {
  const host = new Host();
  const log = host.open(0);
  for (const mark of [1, 2]) {
    append(log, mark);
    host.writeBlock();
  }
  host.fs.fail({ operation: 'sync', code: 'EIO', pathPart: '.log' });
  expect(() => log.close()).toThrow(TaosError);
  expect(host.memory.isNeeded).toBe(true);
  host.open(0).close();
  expect(host.memory.isNeeded).toBe(false);
  const left = host.cutPower();
  left.removeFolder(`${DATA}/journal`);
  expect(recovered(left, 0)).toEqual([1, 2]);
});

test('a WAL that cannot be completed keeps only itself closed', () => {
  const host = new Host();
  for (const n of [0, 2]) append(host.open(n), 1);
  host.writeBlock();
  host.startThread(0);
  host.fs.fail({ operation: 'write', code: 'EIO', pathPart: folderOf(0), times: 2 });
  expect(marksOf(host.open(2))).toEqual([1]);
  expect(() => host.open(0)).toThrow('EIO');
  expect(marksOf(host.open(0))).toEqual([1]);
});

test('a damaged block does not hide the later ones', () => {
  const host = new Host();
  for (const n of [0, 1]) {
    append(host.open(n), 7);
    host.writeBlock();
  }
  const left = host.cutPower();
  const file = `${DATA}/journal/${left.list(`${DATA}/journal`)[0]!}`;
  left.damage(file, (bytes) => void (bytes[100]! ^= 1));
  expect([recovered(left, 0), recovered(left, 1)]).toEqual([[], [7]]);
});

/** A WAL, with all that it was given and the number of those that it has reported as synced. */
interface Modelled {
  log: Log | undefined;
  marks: number[];
  synced: number;
}

const LOGS = 4;
const FAULT_PATHS = ['/journal', '.log', 'journal-', ''];

function pick<T>(random: Random, all: readonly T[]): T {
  return all[Math.floor(random.next() * all.length)]!;
}

function randomStep(host: Host, logs: Modelled[], random: Random): void {
  const n = Math.floor(random.next() * LOGS);
  const one = logs[n]!;
  const { log } = one;
  const roll = random.next() * 100;
  if (log === undefined) {
    one.log = host.open(n);
    const found = marksOf(one.log);
    expect(found.slice(0, one.synced)).toEqual(one.marks.slice(0, one.synced));
    one.marks = found;
  } else if (log.failure !== undefined || roll < 1) {
    one.log = undefined;
    log.close();
  } else if (roll < 45) {
    const mark = 1 + Math.floor(random.next() * 255);
    one.marks.length = log.lastVersion;
    one.marks.push(mark);
    append(log, mark, pick(random, [8, 8, 8, 200, 1500, 5000]));
    if (!log.isSyncing) log.syncLater();
  } else if (roll < 75) {
    host.writeBlock();
  } else if (roll < 92) {
    host.backgroundSyncs.shift()?.();
  } else if (roll < 95) {
    const version = Math.max(0, log.lastVersion - 3);
    one.synced = Math.min(one.synced, version);
    log.truncateAfter(version);
    one.marks.length = version;
  } else if (roll < 96) {
    // Its WALs are left open, and their syncs are never reported.
    for (let i = n % THREADS; i < LOGS; i += THREADS) logs[i]!.log = undefined;
    host.endBackgroundSyncs();
    host.startThread(n % THREADS);
  } else if (roll < 98) {
    const operation = pick(random, [
      'write',
      'sync',
      'truncate',
      'create',
      'unlink',
      'syncFolder',
    ] as const);
    host.fs.fail({ operation, code: 'EIO', pathPart: pick(random, FAULT_PATHS) });
  } else {
    host.clock.advance(10_000);
    host.tick();
  }
}

function isDiskError(error: unknown): boolean {
  return error instanceof TaosError || (error as { code?: string }).code === 'EIO';
}

test.each(Array.from({ length: 60 }, (_, seed) => seed))(
  'seed %i: power failures, crashed threads and disk errors lose no synced record, and revive none',
  (seed) => {
    const random = seededRandom(seed);
    const host = new Host();
    const logs = Array.from({ length: LOGS }, (): Modelled => ({
      log: undefined,
      marks: [],
      synced: 0,
    }));
    host.fs.stopAfter(100 + Math.floor(random.next() * 500));
    for (let step = 1; !host.fs.crashed; step++) {
      try {
        randomStep(host, logs, random);
      } catch (error) {
        if (!(error instanceof CrashError) && !isDiskError(error)) throw error;
      }
      for (const one of logs)
        if (one.log !== undefined && one.log.failure === undefined && !host.fs.crashed)
          one.synced = one.log.syncedVersion;
      if (step % 10 !== 0 && !host.fs.crashed) continue;
      const fate = pick(random, ['drop', 'random'] as const);
      const left = host.disk.crash({ data: fate, names: fate, random });
      for (const [n, { marks, synced }] of logs.entries()) {
        const found = recovered(left, n);
        expect(found.length, `step ${step}, WAL ${n}`).toBeGreaterThanOrEqual(synced);
        expect(found, `step ${step}, WAL ${n}`).toEqual(marks.slice(0, found.length));
      }
    }
  },
);
