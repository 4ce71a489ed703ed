/** A vnode that is built from files and WAL has the rows of the original, and none that it has lost. */
import { crc32 } from 'node:zlib';
import { MS_PER_DAY as DAY, silentLogger } from '@tdnode/common';
import { encodeChanges, optionsHash } from '@tdnode/contracts';
import { expect, onTestFinished, test } from 'vitest';
import { A, B, METERS, PLAIN, PUMP, SoleVnode, creationOf } from '../../test/sole-vnode.ts';
import { replicationWithoutTransport } from '../replication/open-replica.ts';
import { VnodeScan } from '../vnode-scan.ts';
import { Vnode } from '../vnode.ts';
import { Seed } from './seed.ts';

function seedOf({ fs, clock, vnode }: SoleVnode): Seed {
  const seed = new Seed({ fs, clock, logger: silentLogger, pause: async () => {} }, '/s', {
    options: vnode.options,
  });
  onTestFinished(() => seed.discard());
  return seed;
}

/** Flushes, and gives a new seed the files. */
async function seedWithFiles(host: SoleVnode): Promise<Seed> {
  const seed = seedOf(host);
  host.vnode.flush();
  for (const folder of ['meta', 'tsdb'])
    for (const file of host.fs.list(`/v/${folder}`).filter((name) => name !== 'removed')) {
      const name = `${folder}/${file}`;
      const bytes = host.fs.readFile(`/v/${name}`);
      await seed.write({ name, size: bytes.length, crc: crc32(bytes) }, 0, bytes);
    }
  return seed;
}

function walOf({ vnode }: SoleVnode): Uint8Array {
  vnode.sync();
  vnode.replica.persist();
  return vnode.log.copy(vnode.store.flushedVersion + 1, Infinity)!.bytes;
}

/** Returns the seed as a vnode with the tables `A`, `B` and `PLAIN`. */
async function finish({ fs, clock, vnode: { config } }: SoleVnode, seed: Seed): Promise<Vnode> {
  const catalog = encodeChanges([...creationOf(A, B), ...creationOf(PLAIN)]);
  await seed.finish({ config, catalog, uidShift: 0, isReleased: false });
  const services = { fs, clock, logger: silentLogger, replication: replicationWithoutTransport(1) };
  const vnode = Vnode.open(services, seed.folder, config);
  onTestFinished(() => vnode.close());
  return vnode;
}

test('deletes, corrections and removals in the WAL apply, and unwanted tables lose their rows', async () => {
  const host = new SoleVnode();
  for (const at of [-50 * DAY, 0, 1])
    host.insert(...[A, B, PUMP, PLAIN].map((uid) => ({ uid, at, v: 1 })));
  const seed = await seedWithFiles(host);
  host.change({ kind: 'deleteRows', uid: B, isStable: false, from: host.start, to: host.start });
  host.run(host.submitOf({ mode: 'erase' }, [{ at: 1 }]));
  host.run(host.submitOf({ mode: 'replace' }, [{ at: 0, v: 2 }]));
  host.configure({ stableKeeps: [{ uid: METERS, days: 10 }] });
  const hash = optionsHash(host.vnode.options, host.vnode.config.stableKeeps);
  host.vnode.remover.order({ optionsHash: hash, nowMs: host.start, graceMs: 0, holds: [] });
  host.vnode.remover.runSlice(Infinity);
  await seed.replay(walOf(host), false);

  const copy = await finish(host, seed);
  const scan = new VnodeScan(copy, 0, true);
  expect([host.rows(A, scan), host.rows(B, scan)]).toEqual([[[0, 2, null]], [[1, 1, null]]]);
  expect(host.rows(PLAIN, scan)).toHaveLength(3);
  expect(copy.retention.removedBefore(METERS)).toBe(host.vnode.retention.removedBefore(METERS));
  const spec = { colIds: [], types: [], from: -Infinity, to: Infinity, descending: false };
  expect(copy.store.cursor(host.vnode.meta.tables.find(PUMP), spec).next()).toBeUndefined();
});

test('records that arrive twice bring back no deleted row', async () => {
  const host = new SoleVnode();
  const seed = await seedWithFiles(host);
  host.insert({ at: 0, v: 1 }, { at: 1, v: 1 });
  const inserts = walOf(host);
  host.change({ kind: 'deleteRows', uid: A, isStable: false, from: 0, to: host.start });
  for (const records of [walOf(host), inserts]) await seed.replay(records, false);
  expect(host.rows(A, new VnodeScan(await finish(host, seed)))).toEqual([[1, 1, null]]);
});

const BYTES = Uint8Array.of(1, 2, 3);

test.each([
  [{ crc: 0 }, 'wrong file checksum'],
  [{ size: 2 }, 'wrong file checksum'],
  [{ name: 'wal/1.log' }, 'not a file of a vnode'],
  [{ name: 'tsdb/../config.json' }, 'not a file of a vnode'],
])('a file with %j is refused', async (wrong, reason) => {
  const file = { name: 'tsdb/1.seg', size: BYTES.length, crc: crc32(BYTES), ...wrong };
  await expect(seedOf(new SoleVnode()).write(file, 0, BYTES)).rejects.toThrow(reason);
});
