/** How much flushed WAL a vnode keeps, and records that are copied from a replica that has more. */
import { silentLogger } from '@tdnode/common';
import type { FeedKeep } from '@tdnode/contracts';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { Log, recordsIn } from '@tdnode/wal';
import { expect, test } from 'vitest';
import { SoleVnode } from '../../test/sole-vnode.ts';
import { RetainedLog, firstWithin } from './retained-log.ts';

const KEEP = { ms: 3_600_000, bytes: 1e6 };

/** Builds a replica with versions 1 to 100, whose own WAL starts at about `from`. */
function replicaOf(from: number, config: { feedKeep?: FeedKeep } = { feedKeep: KEEP }) {
  const [fs, clock] = [new MemoryFileSystem(), new ManualClock()];
  fs.makeFolder('/v/wal');
  const log = Log.open(fs, '/v/wal', { clock, logger: silentLogger, segmentBytes: 1000 });
  for (let version = 1; version <= 100; version++) log.append(1, new Uint8Array(68).fill(version));
  log.dropBefore(from);
  const replica = {
    get firstRetainedVersion() {
      return log.firstVersion;
    },
    logTimes: log,
    logPieces: () => log.pieces(),
    copyFinal: (at: number, bytes: number) => {
      if (at < log.firstVersion) return undefined;
      const last = log.take(at, bytes).to;
      return { bytes: log.readRecords(at, last)[0]!, last };
    },
    copyFinalUpTo: (to: number, bytes: number) =>
      to < log.firstVersion ? undefined : log.readRecords(log.takeUpTo(to, bytes), to)[0],
  };
  const host = { config, pins: { logFrom: Infinity }, replica };
  const open = () => new RetainedLog({ fs, clock }, '/v', host);
  return { fs, clock, log, open, retained: open() };
}

function fill(target: RetainedLog, source: RetainedLog, bytes: number): void {
  while (target.range.wantsEarlier) target.prepend(source.copyBefore(target.first, bytes)!);
}

function versionsOf(retained: RetainedLog): number[] {
  const versions: number[] = [];
  for (let at = retained.first; at <= 100; at = versions.at(-1)! + 1)
    for (const { version, payload } of recordsIn(retained.copy(at, 300)!.bytes, 'test'))
      versions.push(payload[0] === version ? version : NaN);
  return versions;
}

const ALL = Array.from({ length: 100 }, (_, i) => i + 1);

test.each([1, 250, 1e6])(
  'records copied %i bytes at a time extend a WAL backwards, also after a restart',
  (bytes) => {
    const [source, target, third] = [replicaOf(1), replicaOf(75), replicaOf(45)];
    target.retained.prepend(source.retained.copyBefore(50, bytes)!);
    expect(target.retained.first).toBe(71);
    fill(target.retained, source.retained, bytes);
    expect(versionsOf(target.open())).toEqual(ALL);
    fill(third.retained, target.retained, bytes);
    expect(versionsOf(third.retained)).toEqual(ALL);
  },
);

test('copied records are removed when expired or no longer contiguous, and expired ones are not fetched again', () => {
  const source = replicaOf(1);
  const [expired, replaced] = [replicaOf(75), replicaOf(75)];
  for (const { retained } of [expired, replaced]) fill(retained, source.retained, 1e6);
  expired.clock.advance(KEEP.ms + 1);
  replaced.log.reset(200);
  for (const { retained, fs } of [expired, replaced]) {
    retained.trimCopiedRecords();
    expect(fs.list('/v/wal_earlier')).toEqual([]);
  }
  expect(expired.retained.range).toEqual({ first: 71, wantsEarlier: false });
  expect(replaced.retained.range).toEqual({ first: 201, wantsEarlier: true });
});

test('a truncated or corrupt copied file is an error, not a gap', () => {
  const { retained, fs } = replicaOf(75);
  fill(retained, replicaOf(1).retained, 1e6);
  const [first, second] = fs
    .list('/v/wal_earlier')
    .toSorted((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10));
  fs.damage(`/v/wal_earlier/${first}`, (bytes) => bytes.subarray(0, 104));
  fs.damage(`/v/wal_earlier/${second}`, (bytes) => void (bytes[50]! ^= 1));
  expect(() => retained.copy(5, 1e6)).toThrow(/ends before version 10/);
  expect(() => retained.copy(11, 1e6)).toThrow(/wal_earlier/);
});

test('without a topic, only a recent read retains the WAL', () => {
  const { clock, open } = replicaOf(1, {});
  const retained = open();
  expect(retained.heldFrom()).toBe(Infinity);
  retained.lease(40);
  clock.advance(31_000);
  retained.lease(60);
  expect(retained.heldFrom()).toBe(40);
  clock.advance(31_000);
  expect(retained.isTrimDue(clock.monotonic(), 100)).toBe(true);
  expect(retained.heldFrom()).toBe(60);
});

test('the limits keep whole pieces, newest first', () => {
  const pieces = [1, 11, 21].map((first) => ({
    firstVersion: first,
    lastVersion: first + 9,
    bytes: 100,
    lastTime: first,
  }));
  expect([1, 100, 101, 300, 301].map((bytes) => firstWithin(pieces, bytes, 0))).toEqual([
    21, 21, 11, 1, 0,
  ]);
  expect([1, 2, 21, 22].map((since) => firstWithin(pieces, 1000, since))).toEqual([0, 11, 21, 31]);
});

test('a WAL is reported as incomplete until the earlier records are copied, expired or lost', () => {
  const [copied, expired, lost] = [replicaOf(75), replicaOf(75), replicaOf(75)];
  expect(copied.retained.report).toEqual({ first: 71, isIncomplete: true });
  fill(copied.retained, replicaOf(1).retained, 1e6);
  expired.clock.advance(KEEP.ms + 1);
  expired.log.append(1, new Uint8Array(8));
  lost.retained.prepend(new Uint8Array());
  for (const { retained } of [copied, expired, lost])
    expect(retained.report.isIncomplete).toBe(false);
});

test.each([
  ['the feed', { feedKeep: KEEP }, {}],
  ['the archive', {}, { archiveBytes: () => 1e6 }],
])('a power failure after a flush leaves the records that %s needs', (_, config, services) => {
  const host = new SoleVnode({}, services);
  host.configure(config);
  host.disk.syncAll();
  for (let at = 0; at < 3; at++) {
    host.insert({ at, v: 1 });
    host.vnode.flush();
  }
  const { log, appliedVersion } = host.afterPowerFailure();
  expect([log.first, appliedVersion]).toEqual([1, host.vnode.appliedVersion]);
});
