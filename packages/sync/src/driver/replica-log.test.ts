import { silentLogger } from '@tdnode/common';
import { FaultyFileSystem, ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { Log, RECORD_HEADER_BYTES, recordBytes } from '@tdnode/wal';
import { expect, test } from 'vitest';
import { InternalEntryWriter } from './internal-entry-writer.ts';
import { ReplicaLog } from './replica-log.ts';

const config = { voters: [1, 2, 3], learners: [], arbitrator: false };
const baseAt = (version: number): ReplicaLog['base'] => ({
  version,
  term: 0,
  config: { version: 0, config },
});

function open(
  fs = new FaultyFileSystem(new MemoryFileSystem()),
  clock = new ManualClock(),
): ReplicaLog {
  return new ReplicaLog(Log.open(fs, '/', { clock, logger: silentLogger }), baseAt(0));
}

function write(log: ReplicaLog, ...values: number[]): void {
  log.log.beginBatch();
  for (const value of values)
    log.log.add(new Uint8Array(recordBytes(8)).with(RECORD_HEADER_BYTES, value), 0, 8, 1);
  log.writeBatch();
}

test('after a snapshot has replaced a longer log, its records are not read from the cache', () => {
  const log = open();
  write(log, 7, 7, 7);
  log.reset(baseAt(1));
  write(log, 8, 9);
  expect(Array.from(log.read(2, 3), ({ payload }) => payload[0])).toEqual([8, 9]);
});

test.each([
  { term: 1, lastVersion: 1 },
  { term: 2, lastVersion: 0 },
])(
  'a config that waits for space since term 1 is written only in that term: $term',
  ({ term, lastVersion }) => {
    const fs = new FaultyFileSystem(new MemoryFileSystem());
    const clock = new ManualClock();
    const log = open(fs, clock);
    const writer = new InternalEntryWriter(log);
    fs.fail({ operation: 'write', code: 'ENOSPC' });
    expect(writer.write({ entries: [{ kind: 'config', config }], term: 1 })).toBeUndefined();
    clock.advance(1000);
    writer.retry(term);
    expect([log.lastVersion, writer.isWaiting]).toEqual([lastVersion, false]);
  },
);
