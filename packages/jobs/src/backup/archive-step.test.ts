import { ErrorCode, silentLogger } from '@tdnode/common';
import { encodeBatch } from '@tdnode/mnode';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { Log } from '@tdnode/wal';
import { expect, test } from 'vitest';
import { ArchiveStep, newArchive } from './archive-step.ts';

const UNDROP = { kind: 'undrop', id: 1, name: 't' };

/** Returns a function that logs a record, and takes a step. No vgroup has a replica. */
function archiveWithUnreadableVgroup() {
  const clock = new ManualClock();
  const fs = new MemoryFileSystem();
  fs.makeFolder('/wal');
  const log = Log.open(fs, '/wal', { clock, logger: silentLogger });
  const replica = {
    copyFinal: (last: number) => ({ last, bytes: log.readRecords(last, last)[0] }),
    logTimes: { lastTime: 0 },
  };
  const sdb = { version: 0, replica, state: {}, settled: async () => {} };
  const db = {
    name: 'd',
    vgroups: [{ vgId: 4, hasBegun: true, replicas: [], marks: { parent: 2, parentVersion: 9 } }],
  };
  const archive = newArchive({ id: 'a', takenAt: 0, catalogVersion: 0, vgroups: [] });
  const context = { sdb, clock };
  const repository = { putIndex: async () => {}, stepPrefix: () => '', putBytes: async () => ({}) };
  return (record: object) => {
    sdb.version = log.append(0, encodeBatch([{ ...record, db: 'd' }]));
    return new ArchiveStep(
      context as never,
      repository as never,
      { db, archive } as never,
      async () => {},
    ).run('regular');
  };
}

test('an undrop does not end an archive that waits for a new vgroup', async () => {
  const step = archiveWithUnreadableVgroup();
  const waits = { code: ErrorCode.MND_VGROUP_NOT_READY };
  await expect(step({ kind: 'beginVgroup', vgId: 4 })).rejects.toMatchObject(waits);
  await expect(step(UNDROP)).rejects.toMatchObject(waits);
});

test('it ends one that has never seen the vgroup', async () => {
  await expect(archiveWithUnreadableVgroup()(UNDROP)).rejects.toThrow('was reopened');
});
