/** A vnode's side of the mnode's change stream. */
import { silentLogger, type VgId } from '@tdnode/common';
import { encodeChanges, joinChanges, type Change } from '@tdnode/contracts';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { TestCluster } from '../../test/test-cluster.ts';
import { METERS, createMeters, metersConfig } from '../fixtures/meters.ts';
import { MetaStore } from '../meta/meta-store.ts';

const two = 2 as VgId;
const numbered = (after: number, last: number, uid: number) =>
  joinChanges([encodeChanges([{ kind: 'sequence', after, last }]), createMeters([uid])]);

async function group(ids: number[]) {
  const cluster = new TestCluster();
  const replicas = ids.map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));
  const config = {
    ...metersConfig({ replica: ids.length, walLevel: 1, fsync: 180_000 }),
    replicas,
  };
  for (const id of ids) await cluster.wait((await cluster.start(id)).client.create(config));
  await cluster.advance(1000);
  return cluster;
}

test.each([[[1]], [[1, 2, 3]]])(
  'changes acknowledged by replicas %j survive a power failure of all of them',
  async (ids) => {
    const cluster = await group(ids);
    await cluster.wait(cluster.node(1).client.vnodes.write(two, 'change', numbered(0, 4, 7)));
    for (const id of ids) {
      cluster.kill(id);
      cluster.node(id).fs = cluster.node(id).fs.crash({ data: 'drop', names: 'drop' });
    }
    for (const id of ids) await cluster.start(id);
    const { client } = await cluster.leader(two);
    const { lastChange, tableUids } = await cluster.wait(
      client.vnodes.catalog({ vgId: two, withTables: true }),
    );
    expect([lastChange, ...tableUids]).toEqual([4, 7]);
  },
);

test('a gap, a duplicate and values without tags are rejected and not logged', async () => {
  const cluster = await group([1]);
  const { client } = cluster.node(1);
  const write = (payload: Uint8Array) => cluster.wait(client.vnodes.write(two, 'change', payload));
  const { version } = await write(numbered(0, 1, 7));
  await expect(write(numbered(2, 3, 8))).rejects.toMatchObject({ code: 0x060d });
  await expect(write(numbered(0, 1, 8))).rejects.toMatchObject({ code: 0x060d });
  const tables = [{ uid: 8, name: 'x', tags: [null, 1, 2] }];
  const surplus = encodeChanges([{ kind: 'createTables', schemaUid: METERS, tables }]);
  await expect(write(surplus)).rejects.toMatchObject({ code: 1536 });
  expect((await cluster.wait(client.vnodes.stats({ vgId: two }))).replication.lastVersion).toBe(
    version,
  );
});

test.each([1, Infinity])(
  'a record that release 0.1.0 failed on loads with the same tids (checkpoint after %d bytes)',
  (changesBytesMin) => {
    const fs = new MemoryFileSystem();
    fs.makeFolder('/meta');
    const open = () =>
      MetaStore.open(fs, '/meta', {
        clock: new ManualClock(),
        logger: silentLogger,
        changesBytesMin,
      });
    const creation = (uid: number, tags: (number | null)[]): Change => {
      return { kind: 'createTables', schemaUid: METERS, tables: [{ uid, name: `t${uid}`, tags }] };
    };
    const first = open();
    first.apply(1, numbered(0, 3, 7));
    first.apply(
      2,
      encodeChanges([creation(8, [null, 1]), creation(9, [null, 1, 2]), creation(10, [null, 1])]),
    );
    first.apply(3, encodeChanges([creation(11, [null, 1])]));
    first.save(3);
    first.close();
    const { meta } = open();
    expect([7, 8, 9, 10, 11].map((uid) => meta.tables.find(uid))).toEqual([1, 2, 0, 0, 3]);
    expect(meta.lastChange).toBe(3);
  },
);
