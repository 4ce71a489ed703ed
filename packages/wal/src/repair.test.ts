/**
 * Checks that `checkLog` predicts what `Log.open` does with a damaged log, and that `repairLog`
 * makes it open with every record before the damage while saving the rest. The log has several
 * segments and is synced after each record. The tests flip every byte, truncate at every length and
 * remove every segment, with and without flushed versions.
 */
import { CorruptionError, silentLogger } from '@tdnode/common';
import { ManualClock, MemoryFileSystem, assertNothingOpen } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { checkLog } from './check.ts';
import { logFindings } from './findings.ts';
import { Log } from './log.ts';
import { createEmptyLog, repairLog, repairLogWithoutLoss } from './repair.ts';

const VERSIONS = 9;

function open(fs: MemoryFileSystem, flushedVersion: number): Log {
  const options = {
    clock: new ManualClock(0),
    logger: silentLogger,
    segmentBytes: 200,
    flushedVersion,
  };
  return Log.open(fs, '/wal', options);
}

/** Versions 1 to 9, payload i repeated; three segments. */
function makeLog(): MemoryFileSystem {
  const fs = new MemoryFileSystem();
  fs.makeFolder('/wal');
  const log = open(fs, 0);
  for (let version = 1; version <= VERSIONS; version++) {
    log.append(1, new Uint8Array(10 + version).fill(version));
    log.sync();
  }
  log.close();
  return fs;
}

const disk = makeLog();
const files = disk.list('/wal').map((name) => `/wal/${name}`);
const copyOf = (fs: MemoryFileSystem): MemoryFileSystem =>
  fs.crash({ data: 'keep', names: 'keep' });

/**
 * The versions above `flushed` that the log returns, with their payloads checked, or 'corrupt' if
 * it does not open.
 */
function versionsOf(fs: MemoryFileSystem, flushed: number): number[] | 'corrupt' {
  try {
    const log = open(fs, flushed);
    const versions: number[] = [];
    log.read(flushed + 1, ({ version, payload }) => {
      expect([...payload]).toEqual(Array.from({ length: 10 + version }, () => version));
      versions.push(version);
    });
    log.close();
    return versions;
  } catch (error) {
    if (error instanceof CorruptionError) return 'corrupt';
    throw error;
  }
}

const range = (from: number, to: number): number[] =>
  Array.from({ length: to - from + 1 }, (_, i) => from + i);

/** The total size of all files, which a repair must not reduce. */
function bytesIn(fs: MemoryFileSystem): number {
  return fs.list('/wal').reduce((sum, name) => sum + fs.readFile(`/wal/${name}`).length, 0);
}

/** Checks, opens, repairs and reopens a damaged log. */
function expectOutcome(fs: MemoryFileSystem, flushed: number, where: string): void {
  const { damage } = checkLog(fs, '/wal', flushed);
  const opened = copyOf(fs);
  const versions = versionsOf(opened, flushed);
  expect(versions === 'corrupt', where).toBe(damage !== undefined && !damage.isTorn);
  const before = bytesIn(fs);
  const repair = repairLog(fs, '/wal', flushed);
  if (versions !== 'corrupt') {
    expect(repair, where).toBeUndefined();
    // Truncating the last segment between two records leaves a shorter but valid log.
    const last =
      damage === undefined ? Math.max(flushed, versions.at(-1) ?? 0) : damage.firstVersion - 1;
    expect(
      last === VERSIONS || damage !== undefined || where.startsWith(files.at(-1)!),
      where,
    ).toBe(true);
    expect(versions, where).toEqual(range(flushed + 1, last));
    expect(
      opened.list('/wal').some((name) => name.endsWith('.cut')),
      where,
    ).toBe(damage !== undefined);
    return;
  }
  expect(bytesIn(fs), where).toBeGreaterThanOrEqual(before);
  const kept = versionsOf(fs, flushed);
  const lost = repair!.lost;
  expect(kept, where).toEqual(
    range(flushed + 1, lost === undefined ? VERSIONS : lost.firstVersion - 1),
  );
  if (lost !== undefined) expect(lost.lastVersion, where).toBeGreaterThanOrEqual(lost.firstVersion);
  expect(checkLog(fs, '/wal', flushed).damage, where).toBeUndefined();
  assertNothingOpen(fs);
}

test('the log has several segments, and no damage', () => {
  expect(files.length).toBeGreaterThanOrEqual(3);
  expect(checkLog(disk, '/wal', 0)).toMatchObject({ damage: undefined });
  expect(repairLog(copyOf(disk), '/wal', 0)).toBeUndefined();
});

test.each([0, 4])('handles any flipped bit, with versions up to %i flushed', (flushed) => {
  for (const file of files) {
    for (let at = 0; at < disk.readFile(file).length; at++) {
      const fs = copyOf(disk);
      fs.damage(file, (bytes) => void (bytes[at]! ^= 1 << (at % 8)));
      expectOutcome(fs, flushed, `${file}, bit of byte ${at}`);
    }
  }
});

test.each([0, 4])('handles truncation at any length, with versions up to %i flushed', (flushed) => {
  for (const file of files) {
    for (let at = 0; at < disk.readFile(file).length; at++) {
      const fs = copyOf(disk);
      fs.damage(file, (bytes) => bytes.slice(0, at));
      expectOutcome(fs, flushed, `${file}, cut at ${at}`);
    }
  }
});

test.each([0, 4])(
  'handles any missing segment but the last, with versions up to %i flushed',
  (flushed) => {
    for (const file of files.slice(0, -1)) {
      const fs = copyOf(disk);
      fs.unlink(file);
      expectOutcome(fs, flushed, `${file} missing`);
    }
  },
);

test('reports the position and lost versions of a corrupt middle record, and the log continues', () => {
  const fs = copyOf(disk);
  const second = files[1]!;
  const at = 32 + 32;
  fs.damage(second, (bytes) => void (bytes[at]! ^= 1));
  const first = Number(second.slice(5, 21));
  const check = checkLog(fs, '/wal', 0);
  expect(check.damage).toMatchObject({
    file: second,
    offset: 32,
    firstVersion: first,
    lastVersion: VERSIONS,
  });
  expect(logFindings(check, 'log')[1]).toMatchObject({
    state: 'damaged',
    offset: 32,
    what: 'record checksum mismatch',
    affected: `versions ${first} to ${VERSIONS}`,
  });
  expect(repairLog(fs, '/wal', 0)!.lost).toEqual({ firstVersion: first, lastVersion: VERSIONS });
  const log = open(fs, 0);
  expect(log.append(1, new Uint8Array(3))).toBe(first);
  log.close();
});

test('creates an empty log after the flushed version', () => {
  const fs = new MemoryFileSystem();
  fs.makeFolder('/wal');
  createEmptyLog(fs, '/wal', 41);
  const log = open(fs, 41);
  expect(log.append(1, new Uint8Array(3))).toBe(42);
  log.close();
});

test.each([0, 2, 4])(
  'with versions up to %i flushed, a repair without loss keeps every later one or changes nothing',
  (flushed) => {
    const harms = files.flatMap((file) =>
      range(0, disk.readFile(file).length / 8 - 1).flatMap((word) => [
        { file, change: (bytes: Uint8Array) => bytes.with(word * 8, bytes[word * 8]! ^ 1) },
        { file, change: (bytes: Uint8Array) => bytes.subarray(0, word * 8) },
      ]),
    );
    const outcomes = new Set<boolean>();
    for (const { file, change } of harms) {
      const fs = copyOf(disk);
      fs.damage(file, change);
      const names = fs.list('/wal');
      const isRepaired = repairLogWithoutLoss(fs, '/wal', flushed) !== undefined;
      outcomes.add(isRepaired);
      if (isRepaired) expect(versionsOf(fs, flushed)).toEqual(range(flushed + 1, VERSIONS));
      else expect(fs.list('/wal')).toEqual(names);
    }
    expect(outcomes.size).toBe(2);
  },
);
