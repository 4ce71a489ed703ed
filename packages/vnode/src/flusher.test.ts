import { expect, test } from 'vitest';
import { METERS, SoleVnode } from '../test/sole-vnode.ts';

const MIB = 1024 ** 2;

/** Creates tables until a flush begins, and returns the MiB of changes that were pending by then. */
function changesBeforeFlush(host: SoleVnode): number {
  const { vnode } = host;
  for (let first = 1000; ; first += 1000) {
    const tables = Array.from({ length: 1000 }, (_, i) => ({
      uid: first + i,
      name: String(first + i).padEnd(180, 'x'),
      tags: [1],
    }));
    host.change({ kind: 'createTables', schemaUid: METERS, tables });
    const { pendingBytes } = vnode.metaStore;
    expect(vnode.activeBytes).toBeGreaterThanOrEqual(pendingBytes);
    vnode.tick();
    if (vnode.metaStore.pendingBytes === 0) return Math.floor(pendingBytes / MIB);
  }
}

test('new tables are saved early without rows, and otherwise fill the budget of the memtable', () => {
  const options = { cache: 6, blocks: 3 };
  expect(changesBeforeFlush(new SoleVnode(options))).toBe(4);
  const host = new SoleVnode(options);
  host.insert({ at: 0, v: 1 });
  expect(changesBeforeFlush(host)).toBe(6);
  const { size } = host.vnode.meta.tables;
  host.inEveryState(() => expect(host.vnode.meta.tables.size).toBe(size));
});

test('a sole replica that retains its WAL installs no files that are ahead of the synced WAL', () => {
  const host = new SoleVnode({ walLevel: 1, fsync: 180_000 });
  const syncs: (() => void)[] = [];
  host.disk.later = (work) => void syncs.push(work);
  host.restart();
  host.configure({ feedKeep: { ms: 3_600_000, bytes: MIB } });
  host.insert({ at: 0, v: 1 });
  const { vnode } = host;
  vnode.flushUpTo(vnode.appliedVersion);
  const work = (): void => {
    vnode.tick();
    vnode.runSlice(Infinity);
  };
  work();
  // The sync of the WAL comes first, and stays pending while all later ones end.
  const endWalSync = syncs.shift()!;
  const finish = (): number => {
    for (let round = 0; round < 10; round++) {
      for (const end of syncs.splice(0)) end();
      work();
    }
    return vnode.store.flushedVersion;
  };
  expect(finish()).toBe(0);
  endWalSync();
  expect(finish()).toBe(vnode.appliedVersion);
});
