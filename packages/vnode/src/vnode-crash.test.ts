/**
 * Power failures: a vnode at walLevel 2, fsync 0 loses power before its n-th disk operation, for
 * every n. Acknowledged writes must survive exactly once, and others completely or not at all.
 */
import {
  seededRandom,
  silentLogger,
  type DbOptions,
  type FileSystem,
  type Random,
} from '@tdnode/common';
import { encodeChanges } from '@tdnode/contracts';
import {
  FaultyFileSystem,
  ManualClock,
  MemoryFileSystem,
  assertNothingOpen,
} from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { asWrite, createMeters, metersConfig, submitMeters } from './fixtures/meters.ts';
import { rowsOf } from './fixtures/read-rows.ts';
import { replicationWithoutTransport } from './replication/open-replica.ts';
import { runWrites } from './run-writes.ts';
import { Vnode } from './vnode.ts';

const NOW = 1_600_000_000_000;
const DAY = 86_400_000;

function open(fs: FileSystem, options: Partial<DbOptions> = { walLevel: 2, fsync: 0 }): Vnode {
  const services = {
    fs,
    clock: new ManualClock(NOW),
    logger: silentLogger,
    segmentBytes: 600,
    replication: replicationWithoutTransport(1),
  };
  return Vnode.open(services, '/v', metersConfig({ ...options, days: 1 }));
}

/** The writes that were sent, and those that were acknowledged. */
class Ledger {
  readonly acknowledged = new Map<number, [number, number][]>();
  readonly sent = new Map<number, [number, number][]>();
  readonly tables = new Set<number>();
  readonly tablesSent = new Set<number>();
  readonly dropped = new Set<number>();
}

/**
 * Runs writes, drops and flushes that exercise every kind of disk operation. Throws when the power
 * fails.
 */
function run(vnode: Vnode, ledger: Ledger, random: Random): void {
  let value = 0;
  for (let round = 0; round < 14; round++) {
    const uid = 7 + (round % 3);
    if (round < 3) {
      ledger.tablesSent.add(uid);
      write(vnode, 'change', createMeters([uid]));
      ledger.tables.add(uid);
    }
    const rows: [number, number][] = [];
    const from = NOW - 2 * DAY + 3_000_000 * Math.floor(random.next() * 60);
    for (let i = 0; i < 4; i++) rows.push([from + i, value++]);
    ledger.sent.set(uid, [...(ledger.sent.get(uid) ?? []), ...rows]);
    write(vnode, 'submit', submitMeters([{ uid, rows }]));
    ledger.acknowledged.set(uid, [...(ledger.acknowledged.get(uid) ?? []), ...rows]);
    if (round % 5 === 4) vnode.flush();
  }
  ledger.dropped.add(9);
  write(vnode, 'change', encodeChanges([{ kind: 'dropTables', uids: [9] }]));
  vnode.flush();
}

function write(vnode: Vnode, kind: 'submit' | 'change', payload: Uint8Array): void {
  const one = asWrite(kind, payload);
  runWrites(vnode, [one]);
  if (one.error !== undefined) throw one.error;
}

function newDisk(): MemoryFileSystem {
  const fs = new MemoryFileSystem();
  fs.makeFolder('/v');
  fs.syncAll();
  return fs;
}

/** Checks that all acknowledged rows are present, and that none is duplicated or was never sent. */
function checkRows(vnode: Vnode, ledger: Ledger, where: string): void {
  for (const uid of ledger.tables) {
    if (ledger.dropped.has(uid)) continue;
    const found = rowsOf(vnode, uid).map(String);
    expect(new Set(found).size, where).toBe(found.length);
    const sent = firstOfEachTime(ledger.sent.get(uid) ?? []);
    for (const row of found) expect(sent, where).toContain(row);
    for (const row of firstOfEachTime(ledger.acknowledged.get(uid) ?? []))
      expect(found, where).toContain(row);
  }
  for (const uid of [7, 8, 9]) {
    if (!ledger.tablesSent.has(uid)) expect(vnode.meta.tables.find(uid), where).toBe(0);
  }
}

/** With `update 0`, the first row of a timestamp wins. */
function firstOfEachTime(rows: readonly [number, number][]): string[] {
  const first = new Map<number, string>();
  for (const row of rows) if (!first.has(row[0])) first.set(row[0], String(row));
  return [...first.values()];
}

test('a power failure at any operation loses no acknowledged write', () => {
  const whole = new FaultyFileSystem(newDisk());
  run(open(whole), new Ledger(), seededRandom(1));
  const total = whole.operations;
  expect(total).toBeGreaterThan(100);
  for (let stop = 0; stop <= total; stop++) {
    const memory = newDisk();
    const fs = new FaultyFileSystem(memory);
    fs.stopAfter(stop);
    const ledger = new Ledger();
    try {
      run(open(fs), ledger, seededRandom(1));
    } catch (error) {
      if (!fs.crashed) throw error;
    }
    for (const fate of ['drop', 'random'] as const) {
      const after = memory.crash({ data: fate, names: fate, random: seededRandom(stop) });
      let vnode = open(after);
      checkRows(vnode, ledger, `stopped after ${stop} of ${total} operations, ${fate}`);
      // The vnode accepts more writes, and has all rows after a flush and a reopen.
      write(vnode, 'change', createMeters([70]));
      write(vnode, 'submit', submitMeters([{ uid: 70, rows: [[NOW, 1]] }]));
      vnode.flush();
      vnode.close();
      vnode = open(after);
      checkRows(vnode, ledger, `stopped after ${stop}, ${fate}, reopened`);
      expect(rowsOf(vnode, 70)).toEqual([[NOW, 1]]);
      vnode.close();
      assertNothingOpen(after);
    }
  }
});

test('an EIO in any single operation loses no acknowledged write', () => {
  const operations = [
    'create',
    'write',
    'truncate',
    'sync',
    'rename',
    'unlink',
    'syncFolder',
  ] as const;
  for (const operation of operations) {
    for (let after = 0; after < 60; after++) {
      const memory = newDisk();
      const fs = new FaultyFileSystem(memory);
      const ledger = new Ledger();
      fs.fail({ operation, code: 'EIO', after });
      try {
        run(open(fs), ledger, seededRandom(2));
        break;
      } catch {
        // Reopen as after a process restart, with the page cache intact.
      }
      const vnode = open(memory);
      checkRows(vnode, ledger, `${operation} number ${after + 1} failed`);
      vnode.close();
    }
  }
});

test('a power failure during a flush leaves no table that is missing from the WAL, which other replicas copy', () => {
  const disk = newDisk();
  const before = open(disk, { walLevel: 1 });
  write(before, 'change', createMeters([7]));
  before.replica.sync();
  write(before, 'change', createMeters([8]));
  before.metaStore.save(before.appliedVersion);
  const after = open(disk.crash({ data: 'drop', names: 'drop' }), { walLevel: 1 });
  expect(after.appliedVersion).toBe(1);
  expect([7, 8].map((uid) => after.meta.tables.find(uid) > 0)).toEqual([true, false]);
  after.close();
});

test('a flush lost in a power failure does not affect a later write with the same version', () => {
  const disk = newDisk();
  const before = open(disk, { walLevel: 1 });
  write(before, 'change', createMeters([7]));
  before.replica.sync();
  write(before, 'submit', submitMeters([{ uid: 7, rows: [[NOW, 1]] }]));
  before.replica.prepareFlush(before.appliedVersion);
  const after = disk.crash({ data: 'drop', names: 'drop' });
  const faulty = new FaultyFileSystem(after);
  const vnode = open(faulty, { walLevel: 1 });
  write(vnode, 'submit', submitMeters([{ uid: 7, rows: [[NOW, 2]] }]));
  // The row is flushed, and is still in the WAL when the process is killed.
  faulty.fail({ operation: 'create', code: 'EIO', pathPart: '/wal/', times: Infinity });
  expect(() => vnode.flush()).toThrow('EIO');
  write(vnode, 'submit', submitMeters([{ uid: 7, rows: [[NOW + 1, 3]] }]));
  const rows = [
    [NOW, 2],
    [NOW + 1, 3],
  ];
  expect(rowsOf(vnode, 7)).toEqual(rows);
  expect(rowsOf(open(after.crash({ data: 'keep', names: 'keep' })), 7)).toEqual(rows);
});
