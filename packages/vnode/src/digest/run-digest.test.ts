/**
 * Digests of real vnodes in one thread: equal for equal contents regardless of flushes, and
 * different otherwise.
 */
import { decode } from '@tdnode/codec';
import {
  ErrorCode,
  SqlType,
  seededRandom,
  type DbOptions,
  type Random,
  type VgId,
} from '@tdnode/common';
import {
  encodeChanges,
  replicaDigest,
  type Change,
  type ReplicaDigest,
  type WriteKind,
} from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { TestCluster, type TestNode } from '../../test/test-cluster.ts';
import {
  METERS,
  createMeters,
  metersConfig,
  metersSchema,
  submitMeters,
} from '../fixtures/meters.ts';

const VGROUP = 2 as VgId;
const START = 1_600_000_000_000;
const DAY = 86_400_000;

type Write = readonly [WriteKind, Uint8Array];

const change = (one: Change): Write => ['change', encodeChanges([one])];
const row = (uid: number, ts: number, value: number): Write => [
  'submit',
  submitMeters([{ uid, rows: [[ts, value]] }]),
];

/** A vgroup with tables 7, 8 and 9. */
async function openVgroup(replica: 1 | 3, options: Partial<DbOptions> = {}) {
  const cluster = new TestCluster();
  const replicas = [1, 2, 3]
    .slice(0, replica)
    .map((dnodeId) => ({ dnodeId, endPoint: `h${dnodeId}:6030` }));
  for (const { dnodeId } of replicas) {
    const { client } = await cluster.start(dnodeId);
    await cluster.wait(client.create({ ...metersConfig({ replica, ...options }), replicas }));
  }
  const leader = replica === 1 ? cluster.node(1) : await cluster.leader(VGROUP);
  const write = async ([kind, payload]: Write): Promise<number> =>
    (await cluster.wait(leader.client.vnodes.write(VGROUP, kind, payload))).version;
  const read = async ({ id, client }: TestNode, version: number): Promise<ReplicaDigest> => {
    for await (const batch of client.vnodes.digest({ vgId: VGROUP, dnodeId: id, version }))
      if (batch.length > 0) return decode(replicaDigest, batch);
    throw new Error('the stream ended without a digest');
  };
  await write(['change', createMeters([7, 8, 9])]);
  return {
    cluster,
    leader,
    write,
    mark: () => write(['digest', new Uint8Array(0)]),
    digest: (version: number, node = leader) => cluster.wait(read(node, version)),
  };
}

/**
 * Returns a row (in one of several partitions, often with a duplicate timestamp), a delete or a tag
 * change.
 */
function randomWrite(random: Random): Write {
  const below = (limit: number): number => Math.floor(random.next() * limit);
  const uid = 7 + below(2);
  const ts = START - below(40) * DAY;
  const kind = below(10);
  if (kind === 0)
    return change({ kind: 'deleteRows', uid, isStable: false, from: ts, to: ts + 5 * DAY });
  if (kind === 1) return change({ kind: 'setTag', uid, colId: 2, value: below(1000) });
  return row(uid, ts, below(1000));
}

test.each([0, 1, 2] as const)(
  'update %i: replicas agree at a version while writes and flushes continue',
  async (update) => {
    const { cluster, leader, write, mark, digest } = await openVgroup(3, { update });
    const random = seededRandom(update + 1);
    const run = async (count: number): Promise<void> => {
      for (let i = 0; i < count; i++) {
        await write(randomWrite(random));
        await cluster.advance(20);
        for (const node of cluster.nodes.values())
          if (random.next() < 0.1 * (node.id - 1)) await cluster.wait(node.client.flush(VGROUP));
      }
    };
    for (let round = 0; round < 5; round++) {
      await run(20);
      const version = await mark();
      const atOnce = await digest(version);
      expect(atOnce.rows).toBeGreaterThan(0);
      await run(20);
      if (round === 4) await write(change({ kind: 'dropStable', uid: METERS }));
      await cluster.advance(500);
      for (const node of cluster.nodes.values())
        if (node !== leader) expect(await digest(version, node)).toEqual(atOnce);
    }
  },
);

test('a view in memory ignores later rows, deletes and drops', async () => {
  const { write, mark, digest } = await openVgroup(1);
  for (const uid of [7, 8, 9]) await write(row(uid, START, 1));
  const before = await digest(await mark());
  const version = await mark();
  await write(row(7, START + 1, 2));
  await write(change({ kind: 'deleteRows', uid: 8, isStable: false, from: START, to: START }));
  await write(change({ kind: 'dropTables', uids: [9] }));
  expect(await digest(version)).toEqual({ ...before, tables: 3, rows: 3 });
});

const newTag = { name: 'site', type: SqlType.INT, bytes: 4, colId: 3 };
const widerSchema = { ...metersSchema, version: 2, tags: [...metersSchema.tags, newTag] };

test.each<[string, Write, string[]]>([
  ['a value', row(7, START, 2), ['rowHash']],
  ['a row', row(8, START, 1), ['rows', 'rowHash']],
  ['a tag', change({ kind: 'setTag', uid: 7, colId: 2, value: 0 }), ['tableHash']],
  ['an empty table', change({ kind: 'dropTables', uids: [9] }), ['tables', 'tableHash']],
  [
    'a schema',
    change({ kind: 'putSchema', uid: METERS, name: 'meters', isStable: true, schema: widerSchema }),
    ['schemaHash', 'tableHash'],
  ],
])('%s changes its part of the digest', async (_, difference, parts) => {
  const { write, mark, digest } = await openVgroup(1, { update: 1 });
  await write(row(7, START, 1));
  const before = new Map(Object.entries(await digest(await mark())));
  await write(difference);
  const after = Object.entries(await digest(await mark()));
  expect(after.filter(([part, value]) => before.get(part) !== value).map(([part]) => part)).toEqual(
    parts,
  );
});

test('a damaged segment file is an error', async () => {
  const { cluster, leader, write, mark, digest } = await openVgroup(1);
  const rows = Array.from({ length: 1000 }, (_, i) => [START + i, i] as const);
  await write(['submit', submitMeters([{ uid: 7, rows }])]);
  await cluster.wait(leader.client.flush(VGROUP));
  const folder = '/data/vnode/vnode2/tsdb';
  const file = leader.fs.list(folder).find((name) => name.endsWith('.seg'))!;
  leader.fs.damage(`${folder}/${file}`, (bytes) => void (bytes[bytes.length >> 2]! ^= 1));
  await expect(digest(await mark())).rejects.toMatchObject({ code: ErrorCode.TDB_FILE_CORRUPTED });
});

test('unrequested views are limited in number and expire', async () => {
  const { cluster, mark, digest } = await openVgroup(1);
  const versions: number[] = [];
  for (let i = 0; i < 5; i++) versions.push(await mark());
  const gone = { code: ErrorCode.VND_NOT_SYNCED };
  await expect(digest(versions[0]!)).rejects.toMatchObject(gone);
  expect(await digest(versions[1]!)).toMatchObject({ tables: 3 });
  await cluster.advance(62_000);
  await expect(digest(versions[4]!)).rejects.toMatchObject(gone);
});

test('a WAL with digest records is replayed', async () => {
  const { cluster, write, mark, digest } = await openVgroup(1);
  await mark();
  await write(row(7, START, 1));
  const before = await digest(await mark());
  cluster.kill(1);
  const node = await cluster.start(1);
  const { version } = await cluster.wait(
    node.client.vnodes.write(VGROUP, 'digest', new Uint8Array(0)),
  );
  expect(await digest(version, node)).toEqual(before);
});
