/**
 * Opens a vnode on a disk that fails any single operation. The open is retried in the same process,
 * so no file may stay open and no data may be lost.
 */
import { silentLogger, type FileSystem } from '@tdnode/common';
import {
  FaultyFileSystem,
  ManualClock,
  MemoryFileSystem,
  assertNothingOpen,
  type FileOperation,
} from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { asWrite, createMeters, metersConfig, submitMeters } from './fixtures/meters.ts';
import { rowsOf } from './fixtures/read-rows.ts';
import { replicationWithoutTransport } from './replication/open-replica.ts';
import { runWrites } from './run-writes.ts';
import { Vnode } from './vnode.ts';

const NOW = 1_600_000_000_000;
const ROWS = 12;
/** The first bytes of a record. */
const TORN = [64, 0, 0, 0, 0, 0, 0, 0];
/** Upper bound on the operations of each kind that opening takes. */
const OPERATIONS_MAX = 30;

function open(fs: FileSystem): Vnode {
  const clock = new ManualClock(NOW);
  const replication = replicationWithoutTransport(1);
  const services = { fs, clock, logger: silentLogger, segmentBytes: 600, replication };
  return Vnode.open(services, '/v', metersConfig({ walLevel: 1 }));
}

/**
 * Returns a disk after a power failure during a write: the vnode has segments, a torn WAL, and a
 * table in its meta log that the WAL lacks.
 */
function usedDisk(): MemoryFileSystem {
  const disk = new MemoryFileSystem();
  disk.makeFolder('/v');
  disk.syncAll();
  const vnode = open(disk);
  const write = (kind: 'submit' | 'change', payload: Uint8Array): void =>
    runWrites(vnode, [asWrite(kind, payload)]);
  write('change', createMeters([7]));
  for (let i = 0; i < ROWS; i++) {
    write('submit', submitMeters([{ uid: 7, rows: [[NOW + i, i]] }]));
    if (i === ROWS / 2) vnode.flush();
  }
  vnode.sync();
  write('change', createMeters([8]));
  vnode.metaStore.save(vnode.appliedVersion);
  const after = disk.crash({ data: 'drop', names: 'drop' });
  const log = after.list('/v/wal').at(-1)!;
  after.damage(`/v/wal/${log}`, (bytes) => Uint8Array.from([...bytes, ...TORN]));
  return after;
}

test.each<FileOperation>(['open', 'create', 'write', 'truncate', 'sync', 'syncFolder'])(
  'a failure of any single %s leaves nothing open, and a retry finds all rows',
  (operation) => {
    const disk = usedDisk();
    let refused = 0;
    for (let after = 0; after < OPERATIONS_MAX; after++) {
      const memory = disk.crash({ data: 'keep', names: 'keep' });
      const fs = new FaultyFileSystem(memory);
      fs.fail({ operation, code: 'EMFILE', after });
      let vnode: Vnode;
      try {
        vnode = open(fs);
      } catch {
        refused++;
        expect(memory.openPaths, `${operation} number ${after + 1}`).toEqual([]);
        vnode = open(memory);
      }
      fs.heal();
      expect(rowsOf(vnode, 7)).toHaveLength(ROWS);
      vnode.close();
      assertNothingOpen(memory);
    }
    expect(refused).toBeGreaterThan(0);
    expect(refused).toBeLessThan(OPERATIONS_MAX);
  },
);
