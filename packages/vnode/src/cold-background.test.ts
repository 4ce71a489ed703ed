/** A vnode's background work on files that are not cached. */
import { crc32 } from 'node:zlib';
import { MS_PER_DAY as DAY } from '@tdnode/common';
import { optionsHash } from '@tdnode/contracts';
import { MemoryFileSystem, SlowDisk } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { A, B, METERS, SoleVnode } from '../test/sole-vnode.ts';
import { measureDiskUsage } from './disk-usage.ts';

const ROWS = 5000;

/** A vnode with a file of old rows and one of new rows. It gets slices as from an engine. */
class ColdVnode {
  readonly memory = new MemoryFileSystem();
  readonly disk: SlowDisk;
  readonly host: SoleVnode;

  constructor(isAutomatic = false) {
    this.memory.makeFolder('/v');
    this.disk = new SlowDisk(this.memory, { isAutomatic });
    const services = { fs: this.disk.fs, undoCopiedValues: 0 };
    const host = new SoleVnode({ keep: [30, 30, 30], days: 1 }, services);
    this.host = host;
    for (const from of [-20 * DAY, -ROWS])
      for (const uid of [A, B]) {
        const rows = Array.from({ length: ROWS }, (_, i) => ({
          uid,
          at: from + i,
          v: crc32(`${i}`),
        }));
        host.run(host.submitOf(undefined, rows));
      }
    host.vnode.flush();
    host.restart();
    this.disk.evictAll();
  }

  get blockedPaths(): string[] {
    return this.disk.blockingReads.map(({ path }) => path);
  }

  work(): void {
    const { vnode } = this.host;
    vnode.tick();
    vnode.hasWork = true;
    do {
      for (let slices = 0; vnode.hasWork; slices++) {
        expect(slices).toBeLessThan(1000);
        vnode.runSlice(-Infinity);
      }
    } while (this.disk.finishLoads());
  }
}

test('a verification waits for the disk without blocking, and finds damage', () => {
  const cold = new ColdVnode();
  const name = cold.memory.list('/v/tsdb').find((one) => one.endsWith('.seg'))!;
  const handle = cold.memory.open(`/v/tsdb/${name}`, 'write');
  handle.write(new Uint8Array(8).fill(0xa5), 100);
  handle.close();
  const { healer } = cold.host.vnode;
  healer.verify(true);
  cold.work();
  expect(healer.verify(false)).toMatchObject({
    percent: 100,
    damaged: { files: [`tsdb/${name}`] },
  });
  expect(cold.blockedPaths).toEqual([]);
});

test('a scrub goes on after each wait, and may be parked when the vnode closes', () => {
  const cold = new ColdVnode();
  const { vnode, clock } = cold.host;
  const grant = (): void => {
    clock.advance(30_000);
    vnode.healer.scrub.grant(1 << 20);
  };
  grant();
  cold.work();
  expect(vnode.healer.scrub.isDue).toBe(false);
  expect(cold.blockedPaths).toEqual([]);
  grant();
  while (vnode.runSlice(Infinity) === 'more');
  expect(vnode.healer.scrub.isDue).toBe(true);
  vnode.close();
  while (cold.disk.finishLoads());
  expect(cold.memory.openPaths).toEqual([]);
});

test('the survey for a removal loads the indexes that it reads', () => {
  const cold = new ColdVnode();
  const { host } = cold;
  host.configure({ options: { ...host.vnode.options, keep: [10, 10, 10] } });
  const { vgId, options } = host.vnode.config;
  const order = { vgId, optionsHash: optionsHash(options, undefined), graceMs: 0, holds: [] };
  host.vnode.remover.order({ ...order, nowMs: host.clock.now() });
  cold.work();
  expect(cold.blockedPaths).toEqual([]);
  expect(host.times()).toHaveLength(ROWS);
});

test('a link of the undo log is replaced without blocking', () => {
  const cold = new ColdVnode();
  const { host, memory } = cold;
  const range = { from: host.start - 100, to: host.start };
  const deletion = { kind: 'deleteRows', uid: METERS, isStable: true, ...range } as const;
  host.change(deletion, { kind: 'keepDeleted', undoId: 1, rollups: [] });
  host.vnode.flush();
  const linksOf = (): readonly string[] => [...host.vnode.undo.files.linksOf(1)];
  expect(linksOf()).toHaveLength(1);
  cold.disk.evictAll();
  cold.work();
  cold.work();
  expect(linksOf()).toEqual([]);
  expect(memory.misuses).toEqual([]);
  expect(cold.blockedPaths).toEqual([]);
});

test('a report of disk usage awaits its loads', async () => {
  const cold = new ColdVnode(true);
  cold.host.change({ kind: 'dropTables', uids: [B] });
  const usages = await measureDiskUsage(() => cold.host.vnode, 0);
  expect(usages.map(({ rows }) => rows)).toEqual([2 * ROWS, 2 * ROWS]);
  expect(cold.disk.requests).not.toEqual([]);
  expect(cold.blockedPaths).toEqual([]);
});
