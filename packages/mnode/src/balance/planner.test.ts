/** The planner with its measurements and statements, on fake dnodes in virtual time. */
import { ErrorCode, errorMessageOf, stateSupertableName, stateTableName } from '@tdnode/common';
import { expect, test } from 'vitest';
import { defaultMnodeConfig, type MnodeConfig } from '../config.ts';
import { withDisk } from '../testing/balance-input.ts';
import { ClusterHarness } from '../testing/cluster-harness.ts';
import { ensureChildren, rootSession } from '../testing/harness.ts';

const MIB = 2 ** 20;
const withoutBalance = { cluster: { ...defaultMnodeConfig.cluster, balance: 0 } };

/** Only dnode 1 has an mnode. */
async function clusterOf(size: number, config: Partial<MnodeConfig> = {}): Promise<ClusterHarness> {
  const harness = await ClusterHarness.open(1, config);
  await growTo(harness, size);
  await harness.run(3);
  return harness;
}

async function growTo(harness: ClusterHarness, size: number): Promise<void> {
  for (let id = harness.cluster.dnodes.length + 1; id <= size; id++)
    await harness.join(`h${id}:6030`);
}

async function balanceOf(harness: ClusterHarness) {
  const rows = await harness.sql('show cluster balance');
  return {
    vnodes: rows.map(([, , vnodes]) => vnodes),
    leaders: rows.map(([, , , leaders]) => leaders),
    status: rows[0]!.at(-1),
  };
}

async function writeFor(harness: ClusterHarness, seconds: number, rowsPerSecond: number) {
  const { loads } = harness.cluster;
  await harness.run(seconds, () => {
    const writtenRows = (loads.get(2)?.usage?.writtenRows ?? 0) + rowsPerSecond / 10;
    loads.set(2, { usage: { writtenRows, memoryRows: 0, memoryBytes: 0 } });
  });
}

test('replicas and leaders of a database with vgroups follow a cluster from three dnodes to six', async () => {
  const harness = await clusterOf(3);
  await harness.fill('d', 6, 'replica 3 vgroups 6');
  await growTo(harness, 6);
  const planned = await harness.sql('show cluster moves');
  expect(planned).toHaveLength(9);
  expect(planned[0]!.slice(-3)).toEqual([
    'planned',
    expect.stringContaining('has 2.00 times its share of d'),
    'a dnode has just come online',
  ]);
  await harness.run(40);
  expect(await balanceOf(harness)).toEqual({
    vnodes: Array(6).fill(3),
    leaders: Array(6).fill(1),
    status: 'even',
  });
});

test('the moves that are shown for several databases are the ones that are made', async () => {
  const harness = await clusterOf(1);
  for (const db of ['a', 'b', 'c']) await harness.fill(db, 2, 'vgroups 2');
  await growTo(harness, 3);
  const movesIn = async (state: string): Promise<string[]> =>
    (await harness.sql('show cluster moves'))
      .filter((row) => row[6] === state)
      .map((row) => row.slice(0, 5).join());
  const planned = await movesIn('planned');
  const made = new Set<string>();
  await harness.run(20, async () => {
    for (const move of await movesIn('running')) made.add(move);
  });
  expect(planned).toHaveLength(4);
  expect([...made].toSorted()).toEqual(planned.toSorted());
  expect(harness.copies()).toEqual({ 1: 2, 2: 2, 3: 2 });
});

test('a database whose moves come after hundreds of others is waiting', async () => {
  const harness = await clusterOf(1);
  await harness.fill('large', 420, 'vgroups 420');
  await harness.fill('small', 2, 'vgroups 2');
  await growTo(harness, 2);
  const rows = await harness.sql('show cluster balance');
  expect(rows.findLast(([db]) => db === 'small')!.at(-1)).toMatch(/^waiting: /);
});

async function createAndDropRollup(harness: ClusterHarness): Promise<void> {
  await harness.sql('create tsma r on d.s function(avg(v)) interval(1h)');
  const [source, states] = await harness.mnode.tables('d', ['t0', stateSupertableName('r')]);
  const stateTable = {
    name: stateTableName(states!.uid, source!.uid),
    tags: [BigInt(source!.uid)],
  };
  await ensureChildren(harness.mnode, ['d', states!.name], [stateTable]);
  await harness.sql('drop tsma d.r');
}

test('a dropped rollup keeps its vgroups whole until it is purged, and the status says so', async () => {
  const harness = await clusterOf(2, { dropGraceMs: 3_600_000 });
  await harness.fill('d', 8);
  await createAndDropRollup(harness);
  harness.cluster.loads.set(2, { storage: 300 * MIB });
  await harness.run(5);
  expect(await harness.sql('show cluster moves')).toEqual([]);
  expect(String(await harness.sql('explain balance database d'))).not.toContain('split');
  expect((await balanceOf(harness)).status).toMatch(/^uneven: vgroup 2 .* purge tsma d\.r$/);
  await harness.sql('purge tsma d.r');
  await harness.run(15);
  expect((await balanceOf(harness)).status).toBe('waiting: it is about to be split');
});

test('a database leaves the scores once it is large, and stays spread after it shrinks and a restart', async () => {
  const placement = { ...defaultMnodeConfig.placement, minTablesPerVnode: 1 };
  const harness = await clusterOf(2, { placement });
  await harness.fill('d', 2);
  for (const vgId of [2, 3]) harness.cluster.loads.set(vgId, { storage: 127 * MIB });
  await harness.run(5);
  expect(await balanceOf(harness)).toMatchObject({
    vnodes: [0, 2],
    status: expect.stringContaining('below 256 MiB'),
  });
  harness.cluster.loads.set(2, { storage: 129 * MIB });
  await harness.run(8);
  expect(await balanceOf(harness)).toMatchObject({ vnodes: [1, 1], status: 'even' });
  harness.cluster.loads.clear();
  await harness.restartMnode();
  await harness.run(10);
  expect(await balanceOf(harness)).toMatchObject({ vnodes: [1, 1], status: 'even' });
});

test('sustained writes make a split due, but a burst does not', async () => {
  const harness = await clusterOf(2);
  await harness.fill('d', 8);
  await writeFor(harness, 20, 1e6);
  await writeFor(harness, 45, 0);
  expect(await harness.sql('show cluster moves')).toEqual([]);
  await writeFor(harness, 80, 1500);
  expect((await harness.sql('show cluster moves')).map((row) => row.slice(1, 5))).toEqual([
    [2, 'split', '', '1'],
  ]);
  expect((await balanceOf(harness)).status).toBe('waiting: it is about to be split');
});

test.each([
  ['autoSplit is 0', { autoSplit: false }, ''],
  ['balance is 0', withoutBalance, ''],
  ['it has the option vgroups 1', {}, 'vgroups 1'],
  [
    'maxVgroupsPerDb allows 1',
    { placement: { ...defaultMnodeConfig.placement, maxVgroupsPerDb: 1 } },
    '',
  ],
])('a large database is not split, and says that %s', async (why, config, options) => {
  const harness = await clusterOf(2, config);
  await harness.fill('d', 8, options);
  harness.cluster.loads.set(2, { storage: 1000 * MIB });
  await harness.run(5);
  expect(await harness.sql('show cluster moves')).toEqual([]);
  expect((await balanceOf(harness)).status).toContain(why);
});

test('no statement copies a vnode to a disk without room, and each says so', async () => {
  const harness = await clusterOf(2, withoutBalance);
  await harness.fill('d', 2);
  harness.cluster.loads.set(2, { storage: 30 * MIB });
  Object.assign(harness.first, withDisk(100 * MIB, 70 * MIB));
  await harness.run(2);
  expect((await balanceOf(harness)).status).toMatch(
    /^uneven: dnode 1 has no room for 30 MiB within 80 %/,
  );
  expect(await harness.responseTo('drop dnode 2')).toMatchObject({
    code: ErrorCode.MND_NO_ENOUGH_DNODES,
  });
  expect(await harness.responseTo('alter dnode 2 balance "vnode:2-dnode:1"')).toMatchObject({
    code: ErrorCode.MND_DNODE_NOT_FREE,
  });
  await harness.sql('alter database d replica 2');
  await harness.run(3);
  expect(await harness.sql('show cluster moves')).toEqual([
    [
      'd',
      2,
      'add',
      '',
      '',
      30 * MIB,
      'blocked',
      'd has replica 2',
      expect.stringContaining('room for 30 MiB within 90 %'),
    ],
  ]);
  Object.assign(harness.first, withDisk(100 * MIB, 55 * MIB));
  await harness.run(5);
  expect(await balanceOf(harness)).toMatchObject({ vnodes: [1, 1], status: 'even' });
});

/** One dnode with four engine threads, and a database that is large enough for them. */
async function largeOnOneHost(usedMib: number): Promise<ClusterHarness> {
  const placement = { ...defaultMnodeConfig.placement, maxVgroupsPerDb: 4 };
  const harness = await clusterOf(1, { placement, dropGraceMs: 3_600_000 });
  await harness.fill('d', 8);
  harness.cluster.loads.set(2, { storage: 528 * MIB });
  harness.first.capacity = { engines: 4, reserveBytes: 0 };
  Object.assign(harness.first, withDisk(2200 * MIB, usedMib * MIB));
  await harness.run(5);
  return harness;
}

test.each([
  [528, ['132 planned', '132 planned', '132 planned'], /^waiting: /],
  [1400, ['264 planned', '132 blocked'], /^waiting: /],
  [1600, ['264 blocked'], /^blocked: vgroup 2 should be split.* dnode 1 has no room for 264 MiB/],
])('with %i of 2,200 MiB used, the splits are %j', async (used, splits, status) => {
  const harness = await largeOnOneHost(used);
  const rows = await harness.sql('show cluster moves');
  expect(rows.map((row) => `${Number(row[5]) / MIB} ${String(row[6])}`)).toEqual(splits);
  expect((await balanceOf(harness)).status).toMatch(status);
});

test('a split for the cores that is held back for another reason than space is blocked too', async () => {
  const harness = await largeOnOneHost(528);
  await createAndDropRollup(harness);
  expect((await balanceOf(harness)).status).toMatch(/^blocked: vgroup 2 .* purge tsma d\.r$/);
});

test('a disk whose report lags behind a move is not filled twice', async () => {
  const harness = await clusterOf(1);
  await harness.fill('d', 8, 'vgroups 8');
  for (let vgId = 2; vgId < 10; vgId++) harness.cluster.loads.set(vgId, { storage: 10 * MIB });
  await harness.join('h2:6030', (dnode) => Object.assign(dnode, withDisk(100 * MIB, 65 * MIB)));
  await harness.run(6);
  expect(harness.copies()).toEqual({ 1: 7, 2: 1 });
});

test('with one of three dnodes down, a first table gets two replicas, and the third later', async () => {
  const harness = await clusterOf(3);
  harness.cluster.dnodes[2]!.isUp = false;
  await harness.run(5);
  await harness.fill('d', 2, 'replica 3 quorum 2 vgroups 2');
  expect(harness.copies()).toEqual({ 1: 2, 2: 2, 3: 0 });
  harness.cluster.dnodes[2]!.isUp = true;
  await harness.run(8);
  expect(harness.copies()).toEqual({ 1: 2, 2: 2, 3: 2 });
});

test('a drop that waits for a damaged sole copy says so, and goes on after its repair', async () => {
  const harness = await clusterOf(2, withoutBalance);
  await harness.fill('d', 1);
  const holder = harness.cluster.byId(2)!;
  await harness.sql('drop dnode 2');
  holder.damage = 'corrupt meta log';
  await harness.report(holder);
  await harness.run(3);
  expect((await harness.sql('show cluster moves')).map((row) => row.slice(6))).toEqual([
    ['blocked', 'dnode 2 is being dropped', expect.stringContaining('has no master')],
  ]);
  expect((await harness.sql('show dnodes'))[1]!.at(-1)).toBe('no master of vgroup 2');
  const refusal = await harness.mnode.execute('drop dnode 2', rootSession).catch(errorMessageOf);
  expect(refusal).toMatch(/vgroup 2 of d .*vnode_bak.*--repair/);
  holder.damage = undefined;
  await harness.run(10);
  expect(await harness.sql('show dnodes')).toHaveLength(1);
});
