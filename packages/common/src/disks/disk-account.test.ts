/** The thresholds of a disk's account, on a disk of 1,000 MiB. */
import { expect, test } from 'vitest';
import { DiskAccount } from './disk-account.ts';
import { DiskLedger } from './disk-ledger.ts';
import { LATE_SPACE_MS } from './late-space.ts';
import { NoRoomError } from './reservation.ts';
import { SPACE_LIMIT_MS } from './space-limit.ts';

const MIB = 1024 ** 2;
type Entries = Partial<Record<Parameters<DiskAccount['total']>[0], number>>;

function open(free: number, entries: Entries = {}, minimal = 10) {
  const disk = { free };
  const ledger = new DiskLedger(DiskLedger.allocate(2));
  const gauge = { freeBytes: () => disk.free * MIB, totalBytes: () => 1000 * MIB };
  const account = new DiskAccount(ledger, 0, gauge);
  account.setMinimum({ bytes: minimal * MIB });
  for (const [entry, size] of Object.entries(entries))
    account.newShare().set(entry as keyof Entries, size * MIB);
  return { disk, ledger, account, other: new DiskAccount(ledger, 1, gauge) };
}

test.each<[string, number, Entries, number, { rewrite: number; copy: number }]>([
  ['leaves the headroom', 600, {}, 10, { rewrite: 500, copy: 500 }],
  ['leaves room for flushes', 600, { unflushed: 150 }, 10, { rewrite: 450, copy: 450 }],
  ['takes a share of a crowded disk', 80, {}, 10, { rewrite: 40, copy: 8 }],
  ['takes most of it to remove garbage', 80, { garbage: 400 }, 10, { rewrite: 70, copy: 8 }],
  ['never copies at the cost of an undo', 600, { kept: 1 }, 400, { rewrite: 500, copy: 200 }],
  ['goes on below the minimum if nothing is kept', 600, {}, 2000, { rewrite: 500, copy: 500 }],
])('work %s', (_, free, entries, minimal, { rewrite, copy }) => {
  const { account } = open(free, entries, minimal);
  expect(account.roomFor('rewrite') / MIB).toBeCloseTo(rewrite);
  expect(account.roomFor('copy') / MIB).toBeCloseTo(copy);
});

test.each<[string, number, Entries, number, number]>([
  ['at the minimum', 200, {}, 200, 0],
  ['below the minimum', 170, {}, 200, 30],
  ['because of a compaction', 170, { written: 30 }, 200, 0],
  ['because of a query', 170, { lent: 30 }, 200, 0],
  ['with a query that endangers writes', 20, { lent: 300 }, 200, 30],
  ['without room to flush', 60, { unflushed: 30 }, 10, 20],
  ['without room to remove dropped rows', 100, { keptInSegments: 300 }, 10, 50],
  ['with a compaction that waits', 100, { garbage: 300 }, 10, 0],
])('the shortfall %s', (_, free, entries, minimal, shortfall) => {
  expect(open(free, entries, minimal).account.shortfall()).toBe(shortfall * MIB);
});

test('threads do not get the same space', () => {
  const { account, other } = open(600);
  const first = account.reserve('copy', 300 * MIB);
  expect(() => other.reserve('rewrite', 300 * MIB)).toThrow(
    'needs 300 MiB more, and the disk can spare 200 MiB',
  );
  first.release();
  first.release();
  expect(other.roomFor('rewrite')).toBe(500 * MIB);
});

test('a reservation that is too small grows up to the limit', () => {
  const { disk, account } = open(600);
  const reservation = account.reserve('rewrite', MIB);
  expect(() => {
    for (; disk.free > 0; disk.free--) reservation.spend(MIB);
  }).toThrow(NoRoomError);
  expect(disk.free).toBe(100);
});

test('only as much work gives way to writes as must', () => {
  const { disk, account, other } = open(600);
  const [first, second] = [account.reserve('copy', 200 * MIB), other.reserve('copy', 200 * MIB)];
  disk.free = 400;
  expect(() => first.spend(MIB)).toThrow(NoRoomError);
  expect(() => second.spend(MIB)).not.toThrow();
});

test('a compaction that ends during a reading causes no shortage', () => {
  const { ledger, account } = open(600, {}, 500);
  const reservation = account.reserve('rewrite', 300 * MIB);
  reservation.spend(300 * MIB);
  const note = ledger.beginReading();
  reservation.release();
  note(300 * MIB);
  expect(account.lastShortfall).toBe(0);
});

test('a removal counts once, whether its space shows at once or later', () => {
  const { disk, account, other } = open(150, {}, 200);
  account.countRemoval(
    () => 10 * MIB,
    () => (disk.free += 10),
  );
  expect(other.shortfall()).toBe(40 * MIB);
  account.countRemoval(
    () => 30 * MIB,
    () => {},
  );
  expect(other.shortfall()).toBe(10 * MIB);
  disk.free -= 5;
  expect(other.shortfall()).toBe(15 * MIB);
  disk.free += 30;
  expect(other.shortfall()).toBe(15 * MIB);
  disk.free += 1;
  expect(other.shortfall()).toBe(14 * MIB);
});

test('space that does not show is awaited only for a while', () => {
  const { ledger, account } = open(150, {}, 200);
  account.countRemoval(
    () => 30 * MIB,
    () => {},
  );
  ledger.expire(0);
  account.countRemoval(
    () => 5 * MIB,
    () => {},
  );
  ledger.expire(LATE_SPACE_MS - 1);
  expect(account.shortfall()).toBe(15 * MIB);
  ledger.expire(LATE_SPACE_MS);
  expect(account.shortfall()).toBe(45 * MIB);
});

test('a removal from a disk with space to spare does not hide a later shortage', () => {
  const { disk, account } = open(300, {}, 200);
  account.countRemoval(
    () => 30 * MIB,
    () => {},
  );
  disk.free = 190;
  expect(account.shortfall()).toBe(10 * MIB);
});

test('after a refusal only what is removed counts as free, for a while', () => {
  const { disk, ledger, account } = open(900, {}, 200);
  ledger.limit.noteRefusal();
  ledger.expire(1);
  expect([account.shortfall(), account.roomFor('rewrite')]).toEqual([200 * MIB, 0]);
  account.countRemoval(
    () => 30 * MIB,
    () => (disk.free += 30),
  );
  ledger.expire(SPACE_LIMIT_MS);
  expect(account.shortfall()).toBe(170 * MIB);
  ledger.expire(SPACE_LIMIT_MS + 1);
  expect(account.shortfall()).toBe(0);
});

test('under a quota, the working room follows what the dnode may have, and not the file system', () => {
  const { ledger, account } = open(900, {}, 1);
  account.noteUsed(50 * MIB);
  expect(account.headroomBytes).toBe(100 * MIB);
  ledger.limit.noteRefusal();
  expect(account.shortfall()).toBe(5 * MIB);
});
