/**
 * Acknowledged changes survive any restart, vnodes agree with the mnode, and a replay gives the
 * same state. Tested with seeded random DDL on file systems that tear and lose writes.
 */
import {
  TaosError,
  seededRandom,
  silentLogger,
  type FileSystem,
  type Random,
} from '@tdnode/common';
import {
  CrashError,
  FaultyFileSystem,
  ManualClock,
  MemoryFileSystem,
  until,
} from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { FakeVnodes } from './testing/fake-vnodes.ts';
import { responseOf, ensureChildren, openHarness, rootSession } from './testing/harness.ts';
import { expectAgreement, visible } from './testing/visible.ts';
import { defaultMnodeConfig } from './config.ts';
import { readCheckpoint } from './sdb/checkpoint.ts';
import { Sdb } from './sdb/sdb.ts';

const config = {
  ...defaultMnodeConfig,
  placement: {
    maxVgroupsPerDb: 3,
    minTablesPerVnode: 4,
    tableIncStepPerVnode: 4,
    maxTablesPerVnode: 1000,
  },
};
const session = { ...rootSession, db: 'd1' };

function pick<T>(random: Random, items: readonly T[]): T {
  return items[Math.floor(random.next() * items.length)]!;
}

/** Returns a random DDL statement. There are few names, so that statements conflict. */
function randomStatement(random: Random): string {
  const db = pick(random, ['d1', 'd1', 'd1', 'd2']);
  const table = () => `${db}.${pick(random, ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'])}`;
  const supertable = `${db}.${pick(random, ['s1', 's2'])}`;
  const kinds: (() => string)[] = [
    () => `create database if not exists ${db}`,
    () => `create stable ${supertable} (ts timestamp, v int) tags (t int, n binary(8))`,
    () => `create table ${table()} (ts timestamp, v int)`,
    () => `create table ${table()} using ${supertable} tags (1, 'x')`,
    () =>
      `create table ${table()} using ${supertable} tags (1, 'x') ${table()} using ${supertable} tags (2, null)`,
    () => `drop table ${table()}`,
    () => `alter table ${supertable} add column ${pick(random, ['x', 'y', 'z'])} int`,
    () => `alter table ${supertable} drop column ${pick(random, ['x', 'y', 'z'])}`,
    () => `alter table ${table()} set tag t = ${Math.floor(random.next() * 100)}`,
    () => `alter database ${db} blocks ${3 + Math.floor(random.next() * 9)}`,
  ];
  const rare = random.next();
  if (rare < 0.02) return `drop database ${db}`;
  if (rare < 0.05) return `drop stable ${supertable}`;
  return pick(random, kinds)();
}

test.each([1, 2, 3, 4, 5, 6])('a restart preserves the state (seed %i)', async (seed) => {
  const random = seededRandom(seed);
  const fs = new MemoryFileSystem();
  const vnodes = new FakeVnodes();
  let { mnode } = await openHarness({ fs, vnodes, config });
  for (let i = 0; i < 150; i++) {
    await responseOf(mnode, randomStatement(random), session);
    if (random.next() > 0.05) continue;
    const before = await visible(mnode);
    const clean = random.next() < 0.5;
    if (clean) await mnode.close();
    ({ mnode } = await openHarness({
      fs: clean ? fs : fs.crash({ data: 'keep', names: 'keep' }),
      vnodes,
      config,
    }));
    expect(await visible(mnode)).toBe(before);
    await mnode.close();
    ({ mnode } = await openHarness({ fs, vnodes, config }));
  }
  await expectAgreement(mnode, vnodes);
});

/**
 * Runs 60 statements, with restarts in between, until the file system crashes. Returns the state
 * after each one that got a response.
 */
async function statesUntilCrash(
  fs: FaultyFileSystem,
  vnodes: FakeVnodes,
  seed: number,
): Promise<string[]> {
  const random = seededRandom(seed);
  const states: string[] = [];
  try {
    let { mnode } = await openHarness({ fs, vnodes, config });
    for (let i = 0; i < 60; i++) {
      await responseOf(mnode, randomStatement(random), session);
      if (fs.crashed) break;
      states.push(await visible(mnode));
      if (i % 20 !== 12) continue;
      await mnode.close();
      ({ mnode } = await openHarness({ fs, vnodes, config }));
    }
  } catch (error) {
    if (!fs.crashed) throw error;
  }
  return states;
}

test('a power cut at any file operation loses nothing that was acknowledged, and vnodes agree', async () => {
  const probe = new FaultyFileSystem(new MemoryFileSystem());
  const states = await statesUntilCrash(probe, new FakeVnodes(), 9);
  expect(probe.operations).toBeGreaterThan(80);
  const step = process.env['TDNODE_FULL'] === '1' ? 1 : 3;
  for (let stop = 0; stop < probe.operations; stop += step) {
    const memory = new MemoryFileSystem();
    memory.makeFolder('/data');
    memory.syncAll();
    const fs = new FaultyFileSystem(memory);
    fs.stopAfter(stop);
    const vnodes = new FakeVnodes();
    const answered = (await statesUntilCrash(fs, vnodes, 9)).length;
    const after = memory.crash({ data: 'random', names: 'random', random: seededRandom(stop) });
    const { mnode } = await openHarness({ fs: after, vnodes, config });
    // The interrupted statement is applied completely or not at all.
    const allowed = [answered === 0 ? '' : states[answered - 1], states[answered]];
    expect(allowed, `stopped at operation ${stop}`).toContain(await visible(mnode));
    // The command of an interrupted drop is repeated in the response to the next status report.
    if ((await visible(mnode)) !== allowed[0])
      for (const vgId of vnodes.vnodes.keys())
        if (mnode.replicasOf(vgId) === undefined) vnodes.vnodes.delete(vgId);
    // A vgroup that an interrupted drop has left hidden is removed in the background.
    await mnode.tick();
    await until(() => expectAgreement(mnode, vnodes));
    await mnode.close();
  }
});

/** Opens only the metadata store, in `/data/mnode`. */
function openSdb(fs: FileSystem): Sdb {
  return new Sdb({
    fs,
    dir: '/data/mnode',
    clock: new ManualClock(),
    logger: silentLogger,
    dnodeId: 1,
  });
}

test('a change acknowledged after an interrupted first start survives a power cut', async () => {
  const cluster = { kind: 'cluster', id: 'c', created: 1 } as const;
  let kills = 0;
  for (let isKilled = true; isKilled; kills++) {
    const memory = new MemoryFileSystem();
    memory.makeFolder('/data');
    memory.syncAll();
    const faulty = new FaultyFileSystem(memory);
    faulty.stopAfter(kills);
    isKilled = false;
    try {
      openSdb(faulty);
    } catch (error) {
      if (!(error instanceof CrashError)) throw error;
      isKilled = true;
    }
    const sdb = openSdb(memory);
    await sdb.propose([cluster]);
    const after = openSdb(memory.crash({ data: 'drop', names: 'drop' }));
    expect(after.state.clusterId, `killed at operation ${kills}`).toBe(cluster.id);
    after.close();
    sdb.close();
  }
  expect(kills).toBeGreaterThan(4);
});

test('a failed delivery is retried by the next lookup, or after a restart', async () => {
  const fs: FileSystem = new MemoryFileSystem();
  const vnodes = new FakeVnodes();
  const { mnode } = await openHarness({ fs, vnodes, config });
  await responseOf(mnode, 'create database d1');
  await responseOf(mnode, 'create table s (ts timestamp, v int) tags (t int)', session);
  vnodes.failure = new TaosError(1285);
  expect(await responseOf(mnode, 'create table a using s tags (7)', session)).toMatchObject({
    status: 'succ',
  });
  const again = 'create table a using s tags (7)';
  expect(await responseOf(mnode, again, session)).toMatchObject({ code: 864 });
  vnodes.failure = undefined;
  expect((await mnode.tables('d1', ['a']))[0]).toMatchObject({ name: 'a', stableName: 's' });
  await expectAgreement(mnode, vnodes);

  vnodes.failure = new TaosError(1285);
  await responseOf(mnode, 'create table b using s tags (8)', session);
  await mnode.close();
  vnodes.failure = undefined;
  const reopened = await openHarness({ fs, vnodes, config });
  await expectAgreement(reopened.mnode, vnodes);
  expect((await responseOf(reopened.mnode, 'show create table b', session)).data).toEqual([
    ['b', 'CREATE TABLE b USING s TAGS (8)'],
  ]);
});

test('a set tag that the vnode refuses fails and blocks nothing', async () => {
  const { mnode, vnodes } = await openHarness();
  await responseOf(mnode, 'create database d1');
  await responseOf(mnode, 'create table s (ts timestamp, v int) tags (t int)', session);
  await responseOf(mnode, 'create table a using s tags (7)', session);
  vnodes.failure = new TaosError(1285);
  const setTag = 'alter table a set tag t = 8';
  expect(await responseOf(mnode, setTag, session)).toMatchObject({ code: 1285 });
  vnodes.failure = undefined;
  expect((await responseOf(mnode, 'show create table a', session)).data).toEqual([
    ['a', 'CREATE TABLE a USING s TAGS (7)'],
  ]);
});

test('with vnodes out of service, the mnode starts, lists their tables and can drop their database', async () => {
  const fs = new MemoryFileSystem();
  const vnodes = new FakeVnodes();
  const first = await openHarness({ fs, vnodes });
  await responseOf(first.mnode, 'create database d1');
  await responseOf(first.mnode, 'create table a (ts timestamp, v int)', session);
  vnodes.damaged = true;
  const { mnode } = await openHarness({
    fs: fs.crash({ data: 'keep', names: 'keep' }),
    vnodes,
  });
  expect((await responseOf(mnode, 'show tables', session)).data).toHaveLength(1);
  expect(await responseOf(mnode, 'alter table a add column x int', session)).toMatchObject({
    status: 'succ',
  });
  expect((await mnode.tables('d1', ['a']))[0]!.schema.columns).toHaveLength(3);
  await responseOf(mnode, 'create database d2');
  expect(await mnode.database('d2')).toBeDefined();
  expect(await responseOf(mnode, 'drop database d1')).toMatchObject({ status: 'succ' });
  expect(vnodes.vnodes.size).toBe(0);
});

test('a statement fails on a full disk and changes nothing', async () => {
  const fs = new FaultyFileSystem(new MemoryFileSystem());
  const { mnode } = await openHarness({ fs });
  await responseOf(mnode, 'create database d1');
  fs.fail({ operation: 'write', code: 'ENOSPC' });
  expect((await responseOf(mnode, 'create database d2')).status).toBe('error');
  expect(await mnode.database('d2')).toBeUndefined();
  expect(await mnode.database('d1')).toBeDefined();
});

test('dropped objects do not make the checkpoint grow', async () => {
  const fs = new MemoryFileSystem();
  const vnodes = new FakeVnodes();
  let sizes: number[] = [];
  for (let round = 0; round < 3; round++) {
    const { mnode } = await openHarness({ fs, vnodes });
    await responseOf(mnode, 'create database d1');
    await responseOf(mnode, 'create table s (ts timestamp, v int) tags (t int)', session);
    const many = Array.from({ length: 500 }, (_, i) => `t${i} using s tags (${i})`).join(' ');
    await responseOf(mnode, `create table ${many}`, session);
    await responseOf(mnode, 'drop database d1');
    await mnode.close();
    sizes = [...sizes, readCheckpoint(fs, '/data/mnode').bytes];
  }
  expect(sizes[2]).toBe(sizes[0]);
  expect(fs.list('/data/mnode/wal')).toHaveLength(1);
});

test('statements that arrive together share one fsync', async () => {
  const fs = new FaultyFileSystem(new MemoryFileSystem());
  const { mnode } = await openHarness({ fs });
  const before = fs.operations;
  await Promise.all(
    Array.from({ length: 20 }, (_, i) => mnode.execute(`create database d${i}`, rootSession)),
  );
  expect(fs.operations - before).toBe(20 + 1);
});

test('concurrent child table requests share one change, and an invalid one fails alone', async () => {
  const fs = new FaultyFileSystem(new MemoryFileSystem());
  const { mnode, vnodes } = await openHarness({ fs });
  await responseOf(mnode, 'create database d1');
  const supertables = Array.from({ length: 5 }, (_, i) => `s${i}`);
  for (const name of supertables)
    await responseOf(mnode, `create table ${name} (ts timestamp, v int) tags (t int)`, session);
  await ensureChildren(mnode, ['d1', 's0'], [{ name: 'a', tags: [1] }]);
  const metas = await mnode.tables('d1', supertables);
  const before = fs.operations;
  const made = await Promise.allSettled(
    [...supertables, 'none', 's0'].map((supertable, i) =>
      mnode.ensureChildTables(
        'd1',
        { name: supertable, uid: metas[i % 6]?.uid ?? 0, tagIds: [1] },
        [{ name: `t${i % 6}`, tags: [i] }],
        session,
      ),
    ),
  );
  expect(fs.operations - before).toBe(1 + 1);
  expect(made.map(({ status }) => status)).toEqual([
    ...supertables.map(() => 'fulfilled'),
    'rejected',
    'fulfilled',
  ]);
  const tables = made.flatMap((one) => (one.status === 'fulfilled' ? one.value : []));
  expect(tables.map(({ stableName: supertableName }) => supertableName)).toEqual([
    ...supertables,
    's0',
  ]);
  const known = [...vnodes.vnodes.values()].flatMap((vnode) => [...vnode.tables.keys()]);
  expect(known).toEqual(expect.arrayContaining(tables.map(({ uid }) => uid)));
});

test('an unreachable vgroup does not block checkpoints, which preserve its pending changes', async () => {
  const fs = new MemoryFileSystem();
  const first = await openHarness({ fs });
  const { vnodes } = first;
  await responseOf(first.mnode, 'create database d1');
  await responseOf(first.mnode, 'create table s (ts timestamp, v int) tags (t int)', session);
  await responseOf(first.mnode, 'create table a using s tags (1)', session);
  vnodes.failure = new Error('its host is away');
  await responseOf(first.mnode, 'create table b using s tags (2)', session);
  await first.mnode.close();
  const second = await openHarness({ fs, vnodes });
  await responseOf(second.mnode, 'drop table a', session);
  await responseOf(second.mnode, 'create database d2');
  await second.mnode.close();
  expect(fs.list('/data/mnode/wal')).toHaveLength(1);
  expect(readCheckpoint(fs, '/data/mnode').state.dbs.size).toBe(2);

  vnodes.failure = undefined;
  const { mnode } = await openHarness({ fs, vnodes });
  const [table] = await mnode.tables('d1', ['b']);
  const known = [...vnodes.vnodes.values()].flatMap(({ tables }) => [...tables.keys()]);
  expect(known).toEqual([table!.uid]);
  await mnode.close();
  const [vgroup] = readCheckpoint(fs, '/data/mnode').state.dbs.get('d1')!.vgroups;
  expect(vgroup!.changes.payloads).toEqual([]);
});

test.each(["using d.s tags (1, 'x')", '(ts timestamp, v int)'])(
  'a name that begins with a byte order mark survives a restart: create table %s',
  async (definition) => {
    const [fs, vnodes] = [new MemoryFileSystem(), new FakeVnodes()];
    const { mnode } = await openHarness({ fs, vnodes });
    const names = ['t', '\uFEFFt'];
    await mnode.execute('create database d', session);
    await mnode.execute(
      'create table d.s (ts timestamp, v int) tags (g int, h binary(4))',
      session,
    );
    for (const name of names)
      await mnode.execute(`create table d.\`${name}\` ${definition}`, session);
    const uids = (await mnode.tables('d', names)).map((table) => table.uid);
    expect(new Set(uids).size).toBe(2);
    const restarted = await openHarness({ fs: fs.crash({ data: 'keep', names: 'keep' }), vnodes });
    expect((await restarted.mnode.tables('d', names)).map((table) => table.uid)).toEqual(uids);
  },
);
