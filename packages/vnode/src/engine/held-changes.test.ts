/** Changes that wait in their engine for the rows of their tables. */
import { ByteWriter, ErrorCode, type VgId } from '@tdnode/common';
import { encodeChanges, joinChanges, tagHashOf, tagValues } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { TestCluster } from '../../test/test-cluster.ts';
import {
  METERS,
  createMeters,
  metersConfig,
  metersSchema,
  submitMeters,
} from '../fixtures/meters.ts';

const vgId = 2 as VgId;

function numbered(after: number, uid: number): Uint8Array {
  const head = encodeChanges([{ kind: 'sequence', after, last: after + 1 }]);
  return joinChanges([head, createMeters([uid])]);
}

/** A vgroup that dnode 1 leads. */
async function openGroup(ids: number[]) {
  const cluster = new TestCluster();
  const replicas = ids.map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));
  const options = { replica: ids.length, quorum: Math.min(ids.length, 2), fsync: 180_000 };
  const config = { ...metersConfig(options), replicas };
  for (const id of ids) await cluster.wait((await cluster.start(id)).client.create(config));
  await cluster.advance(1000);
  const { vnodes } = cluster.node(1).client;
  const rowOf = (uid: number) => submitMeters([{ uid, rows: [[cluster.clock.now(), uid]] }]);
  return {
    cluster,
    vnodes,
    hold: (payload: Uint8Array) => cluster.wait(vnodes.holdChanges({ vgId, payload })),
    insert: (uid: number) => vnodes.write(vgId, 'submit', rowOf(uid)),
    /** Searches for the tags that `createMeters` gives this table. */
    async find(uid: number): Promise<number> {
      const tags = [new TextEncoder().encode(`city${uid % 3}`), uid];
      const values = new ByteWriter();
      tagValues.write(values, tags, 0);
      const search = vnodes.findSeries({
        vgId,
        lastSplit: 0,
        schemaUids: Float64Array.of(METERS),
        tagHashes: Uint32Array.of(tagHashOf(metersSchema.tags, tags)),
        preferredUids: Float64Array.of(0),
        offsets: Uint32Array.of(0),
        values: values.copy(),
      });
      return (await cluster.wait(search))[0]!;
    },
  };
}

test.each([[[1]], [[1, 2, 3]]])(
  'replicas %j log held changes with the next rows, and keep them once they are confirmed',
  async (ids) => {
    const { cluster, vnodes, hold, insert, find } = await openGroup(ids);
    await hold(numbered(0, 7));
    await hold(numbered(1, 8));
    const confirming = vnodes.confirmChanges({ vgId });
    expect(await find(7)).toBe(0);
    await cluster.wait(insert(8));
    expect(await find(7)).toBe(7);
    expect(await cluster.wait(confirming)).toBe(2);

    for (const id of ids) {
      cluster.kill(id);
      cluster.node(id).fs = cluster.node(id).fs.crash({ data: 'drop', names: 'drop' });
    }
    for (const id of ids) await cluster.start(id);
    const { client } = await cluster.leader(vgId);
    const { tableUids } = await cluster.wait(client.vnodes.catalog({ vgId, withTables: true }));
    expect([...tableUids]).toEqual([7, 8]);
  },
);

test('a call or a read sees held changes at once, and without either they are logged later', async () => {
  const { cluster, vnodes, hold, find } = await openGroup([1]);
  await hold(numbered(0, 7));
  expect(await cluster.values(cluster.node(1), vgId)).toEqual([]);
  expect(await find(7)).toBe(7);
  await hold(numbered(1, 8));
  expect((await cluster.wait(vnodes.catalog({ vgId, withTables: false }))).lastChange).toBe(2);
  await hold(numbered(2, 9));
  expect(await cluster.wait(vnodes.confirmChanges({ vgId }))).toBe(3);
  expect(await find(9)).toBe(9);
});

test('a gap, a repeat and changes without numbers are not held', async () => {
  const { hold } = await openGroup([1]);
  await hold(numbered(0, 7));
  for (const after of [0, 2])
    await expect(hold(numbered(after, 8))).rejects.toMatchObject({
      code: ErrorCode.TDB_INVALID_ACTION,
    });
  for (const payload of [createMeters([8]), encodeChanges([]), numbered(1, 8).subarray(0, 5)])
    await expect(hold(payload)).rejects.toMatchObject({ code: ErrorCode.TDB_MESSED_MSG });
});

test('changes that fail when they are logged are not confirmed', async () => {
  const { cluster, vnodes, hold } = await openGroup([1]);
  const tables = [{ uid: 8, name: 'x', tags: [] }];
  await hold(
    encodeChanges([
      { kind: 'sequence', after: 0, last: 1 },
      { kind: 'createTables', schemaUid: METERS, tables },
    ]),
  );
  await expect(cluster.wait(vnodes.confirmChanges({ vgId }))).rejects.toMatchObject({
    code: ErrorCode.TDB_INVALID_TABLE_ID,
  });
});

test('the next leader confirms nothing that the last one held', async () => {
  const { cluster, hold } = await openGroup([1, 2, 3]);
  await hold(numbered(0, 7));
  cluster.kill(1);
  const { client } = await cluster.leader(vgId);
  expect(await cluster.wait(client.vnodes.confirmChanges({ vgId }))).toBe(0);
});

test('a search waits for an uncommitted change of a tag, but not for uncommitted rows', async () => {
  const { cluster, vnodes, insert, find } = await openGroup([1, 2, 3]);
  await cluster.wait(vnodes.write(vgId, 'change', numbered(0, 7)));
  cluster.cut(1, 2);
  cluster.cut(1, 3);
  const inserting = Promise.allSettled([insert(7)]);
  expect(await find(7)).toBe(7);
  const { colId } = metersSchema.tags[1]!;
  const payload = encodeChanges([{ kind: 'setTag', uid: 7, colId, value: 99 }]);
  const setting = Promise.allSettled([vnodes.write(vgId, 'change', payload)]);
  await expect(find(7)).rejects.toMatchObject({ code: ErrorCode.VND_NOT_SYNCED });
  await cluster.wait(Promise.all([inserting, setting]));
});
