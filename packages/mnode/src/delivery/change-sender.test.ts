/**
 * The change stream against fake vnodes: gaps, lost changes, resyncs, and tag values across schema
 * changes.
 */
import { TaosError, type VgId } from '@tdnode/common';
import { encodeChanges, taggedSupertable, versionWithLevel } from '@tdnode/contracts';
import { MemoryFileSystem } from '@tdnode/testkit';
import { expect, test, vi } from 'vitest';
import { defaultMnodeConfig } from '../config.ts';
import { responseOf, openHarness, rootSession, type Harness } from '../testing/harness.ts';
import { expectAgreement } from '../testing/visible.ts';

const session = { ...rootSession, db: 'd' };

async function run({ mnode }: Harness, ...statements: string[]) {
  for (const sql of statements)
    expect(await responseOf(mnode, sql, session), sql).toMatchObject({ status: 'succ' });
}

async function withTables() {
  const harness = await openHarness({ fs: new MemoryFileSystem() });
  await run(
    harness,
    'create database d',
    'create table s (ts timestamp, v int) tags (a int, b int)',
    'create table t0 using s tags (1, 2) old using s tags (3, 4)',
  );
  return harness;
}

async function tagsOf({ mnode }: Harness, name: string) {
  const { data } = await responseOf(mnode, `show create table ${name}`, session);
  return /TAGS \((.*)\)/.exec(String(data![0]![1]))![1];
}

/** The first status report raises the feature level. */
async function raiseLevel({ mnode }: Harness) {
  await mnode.onStatus({
    dnodeId: 1,
    clusterId: mnode.clusterId,
    endPoint: 'localhost:6030',
    version: versionWithLevel('2.1.2.0'),
    cores: 2,
    role: 0,
    load: { cpu: 0, memory: 0, disk: 0, bandwidth: 0 },
    parameters: defaultMnodeConfig.cluster,
    vnodes: [],
  });
}

async function reopened(harness: Harness) {
  await harness.mnode.close();
  return openHarness(harness);
}

test('queued changes reach a vgroup in order, even from another leader', async () => {
  const first = await withTables();
  first.vnodes.failure = new Error('its host is away');
  await run(first, 'create table t1 using s tags (10, 20)', 'alter table s drop tag b');
  await run(first, 'alter table s add tag c int');
  await first.mnode.close();
  first.vnodes.failure = undefined;
  expect(await tagsOf(await openHarness(first), 't1')).toBe('10,NULL');
});

test('tag values parsed under an older schema go to the intended tags', async () => {
  const harness = await withTables();
  const [before] = await harness.mnode.tables('d', ['s']);
  const supertable = taggedSupertable('s', before!.uid, before!.schema);
  await run(harness, 'alter table s drop tag a', 'alter table s add tag c int');
  await harness.mnode.ensureChildTables('d', supertable, [{ name: 't1', tags: [10, 20] }], session);
  expect(await tagsOf(harness, 't1')).toBe('20,NULL');
  await run(harness, 'drop table s', 'create table s (ts timestamp, v int) tags (z binary(4))');
  const late = harness.mnode.ensureChildTables(
    'd',
    supertable,
    [{ name: 't2', tags: [1] }],
    session,
  );
  await expect(late).rejects.toMatchObject({ code: 1536 });
});

test.each([
  ['are still queued: they are sent again', false, '5,6'],
  ['have left the queue: its catalog is resynchronized', true, 'NULL,NULL'],
])('a vnode has lost confirmed changes that %s', async (_, isTrimmed, tags) => {
  let harness = await withTables();
  const { vnodes } = harness;
  const earlier = structuredClone(vnodes.vnodes.get(2)!);
  await run(harness, 'create table t1 using s tags (5, 6)', 'drop table old');
  await run(harness, 'alter table s add column w int', 'create table n (ts timestamp, v int)');
  if (isTrimmed) harness = await reopened(harness);
  vnodes.vnodes.set(2, earlier);
  await run(harness, 'create table t2 using s tags (7, 8)');
  await expectAgreement(harness.mnode, vnodes);
  expect(await tagsOf(harness, 't1')).toBe(tags);
  expect([await tagsOf(harness, 't0'), await tagsOf(harness, 't2')]).toEqual(['1,2', '7,8']);
});

test('a resync repeats lost renames, and those of tables that it creates', async () => {
  const first = await withTables();
  const { vnodes } = first;
  await raiseLevel(first);
  const earlier = structuredClone(vnodes.vnodes.get(2)!);
  await run(first, 'alter table t0 rename to t1', 'alter table old rename to t0');
  const harness = await reopened(first);
  vnodes.failure = new Error('its host is away');
  await run(harness, 'create table t2 using s tags (5, 6)', 'alter table t2 rename to t3');
  vnodes.failure = undefined;
  vnodes.vnodes.set(2, earlier);
  await run(harness, 'alter table s add column w int');
  const names = Array.from(vnodes.vnodes.get(2)!.tables.values(), ({ name }) => name);
  expect(names).toEqual(['t1', 't0', 't3']);
});

test('a vnode that is ahead of the metadata gets later changes and keeps its unknown tables', async () => {
  const harness = await withTables();
  const { vnodes, mnode } = harness;
  const [supertable] = await mnode.tables('d', ['s']);
  const tables = [{ uid: 1e9, name: 'unknown', tags: [] }];
  const changes = encodeChanges([
    { kind: 'sequence', after: vnodes.vnodes.get(2)!.lastChange, last: 1000 },
    { kind: 'createTables', schemaUid: supertable!.uid, tables },
  ]);
  await vnodes.write(2 as VgId, 'change', changes);
  await run(harness, 'create table t1 using s tags (5, 6)');
  expect(await tagsOf(harness, 't1')).toBe('5,6');
  expect(vnodes.vnodes.get(2)!.tables.has(1e9)).toBe(true);
});

test('a change whose response is lost is applied once', async () => {
  const harness = await withTables();
  const { vnodes } = harness;
  const write = vnodes.write.bind(vnodes);
  vnodes.write = async (...call) => {
    vnodes.write = write;
    await write(...call);
    throw new TaosError(11);
  };
  await run(harness, 'create table t1 using s tags (5, 6)', 'drop table t1');
  const kinds = vnodes.log.map(({ change }) => change.kind).filter((kind) => kind !== 'sequence');
  expect(kinds).toEqual(['guardTags', 'putSchema', 'createTables', 'createTables', 'dropTables']);
});

test('an unreachable vgroup has only one request in flight, however long it takes', async () => {
  const first = await withTables();
  first.vnodes.failure = new Error('its host is away');
  await run(first, 'create table u (ts timestamp, v int)');
  const { mnode, vnodes, clock } = await reopened(first);
  let asked = 0;
  vnodes.catalog = () => {
    asked++;
    return new Promise(() => {});
  };
  for (let i = 0; i < 4; i++) {
    clock.advance(5000);
    await mnode.tick();
    await new Promise((resolve) => setImmediate(resolve));
  }
  expect(asked).toBe(1);
});

/** Opens the mnode again without a checkpoint, so that it does not know which changes were confirmed. */
async function failedOver(first: Harness): Promise<Harness> {
  // As in a vgroup without a quorum, reads are answered, and writes fail or wait.
  const write = vi.spyOn(first.vnodes, 'write').mockRejectedValue(new Error('no quorum'));
  const harness = await openHarness(first);
  expect(write).toHaveBeenCalled();
  write.mockReturnValue(new Promise(() => {}));
  return harness;
}

test('lookups at a new leader do not wait for a write to a vgroup that has all changes', async () => {
  const { mnode } = await failedOver(await withTables());
  for (const name of ['t0', 's']) expect(await mnode.tables('d', [name])).toMatchObject([{ name }]);
});

test('a lookup at a new leader waits for a vgroup that lacks a change', async () => {
  const first = await withTables();
  first.vnodes.failure = new Error('its host is away');
  await run(first, 'create table t1 using s tags (5, 6)');
  first.vnodes.failure = undefined;
  const { mnode } = await failedOver(first);
  const nextIteration = new Promise((resolve) => setImmediate(resolve, 'waiting'));
  expect(await Promise.race([mnode.tables('d', ['t1']), nextIteration])).toBe('waiting');
});

/** Creates a table as a write does, in a vnode that loses what it holds and confirms when told to. */
async function withLostTable() {
  const harness = await withTables();
  const { mnode, vnodes } = harness;
  await raiseLevel(harness);
  const [meta] = await mnode.tables('d', ['s']);
  const supertable = taggedSupertable('s', meta!.uid, meta!.schema);
  const confirmation = Promise.withResolvers<number>();
  vi.spyOn(vnodes, 'holdChanges').mockResolvedValue();
  vi.spyOn(vnodes, 'confirmChanges').mockReturnValue(confirmation.promise);
  const ensure = () =>
    mnode.ensureChildTables('d', supertable, [{ name: 't1', tags: [5, 6] }], session, true);
  const [table] = await ensure();
  const hasTable = (): boolean => vnodes.vnodes.get(2)!.tables.has(table!.uid);
  expect(hasTable()).toBe(false);
  return { mnode, ensure, hasTable, confirmation };
}

test('a lost held change is sent again when its writer returns', async () => {
  const { ensure, hasTable } = await withLostTable();
  await ensure();
  expect(hasTable()).toBe(true);
});

test('a lost held change is sent again before a lookup finds its table', async () => {
  const { mnode, hasTable } = await withLostTable();
  expect(mnode.peekTable?.('d', 't1')).toBeUndefined();
  await mnode.tables('d', ['t1']);
  expect(hasTable()).toBe(true);
});

test.each(['is too low', 'fails'])(
  'a lost held change is sent again if its confirmation %s',
  async (outcome) => {
    const { hasTable, confirmation } = await withLostTable();
    if (outcome === 'fails') confirmation.reject(new Error('its host is away'));
    else confirmation.resolve(0);
    await new Promise((resolve) => setImmediate(resolve));
    expect(hasTable()).toBe(true);
  },
);
