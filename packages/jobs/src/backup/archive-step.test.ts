import { ErrorCode } from '@tdnode/common';
import { expect, test, vi } from 'vitest';
import { ArchiveStep, newArchive } from './archive-step.ts';

// Each read of the mnode's WAL gives the next of these, and no vgroup has a replica.
const catalog = vi.hoisted(() => [] as object[]);
vi.mock('@tdnode/wal', async (original) => ({
  ...(await original<object>()),
  recordsIn: () => [{ version: 0, type: 0, payload: new Uint8Array(0), offset: 0 }],
}));
vi.mock('@tdnode/mnode', async (original) => ({
  ...(await original<object>()),
  decodeBatch: () => [catalog.shift()],
  isHidden: () => false,
  levelInForce: () => 0,
  replicasLeaderFirst: () => [],
}));

/** Returns a function that logs a record, and takes a step. */
function archiveWithUnreadableVgroup() {
  const replica = {
    copyFinal: (last: number) => ({ last, bytes: new Uint8Array(0) }),
    logTimes: { lastTime: 0 },
  };
  const sdb = { version: 0, replica, settled: async () => {} };
  const db = {
    name: 'd',
    vgroups: [{ vgId: 4, hasBegun: true, marks: { parent: 2, parentVersion: 9 } }],
  };
  const archive = newArchive({ id: 'a', takenAt: 0, catalogVersion: 0, vgroups: [] });
  const context = { sdb, clock: { now: () => 1 } };
  const repository = { putIndex: async () => {} };
  return (record: object) => {
    catalog.push({ ...record, db: 'd' });
    sdb.version++;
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
  await expect(step({ kind: 'undrop' })).rejects.toMatchObject(waits);
});

test('it ends one that has never seen the vgroup', async () => {
  await expect(archiveWithUnreadableVgroup()({ kind: 'undrop' })).rejects.toThrow('was reopened');
});
