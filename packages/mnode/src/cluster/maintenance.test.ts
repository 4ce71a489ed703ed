/** Zones, drained dnodes, chosen leaders and repairs, through SQL on fake dnodes. */
import { ErrorCode, dnodeOf } from '@tdnode/common';
import { expect, test } from 'vitest';
import { defaultMnodeConfig, type MnodeConfig } from '../config.ts';
import { ClusterHarness, oneTableEach } from '../testing/cluster-harness.ts';

const COLUMN = {
  zone: 2,
  drained: 3,
  leaders: 4,
  chosenFor: 5,
  repair: 6,
  safeToStop: 7,
  mayLead: 9,
};

/** Dnodes 1 to 3 have three vgroups, and the others none. Only dnode 1 has an mnode. */
async function clusterOf(size: number, config: Partial<MnodeConfig> = {}): Promise<ClusterHarness> {
  const cluster = { ...defaultMnodeConfig.cluster, balance: 0 };
  const harness = await ClusterHarness.open(1, {
    ...oneTableEach,
    cluster,
    repairDelayMs: 30_000,
    ...config,
  });
  for (let id = 2; id <= size; id++) {
    await harness.join(`h${id}:6030`);
    if (id === 3) await harness.fill('d', 3, 'replica 3 quorum 2');
  }
  await harness.run(3);
  return harness;
}

async function shown(harness: ClusterHarness, name: keyof typeof COLUMN): Promise<unknown[]> {
  return (await harness.sql('show cluster maintenance')).map((row) => row[COLUMN[name]]);
}

function leaders({ cluster }: ClusterHarness): number[] {
  return Array.from(cluster.vgroups.values(), ({ leader }) => dnodeOf(leader!));
}

async function codeOf(harness: ClusterHarness, sql: string): Promise<unknown> {
  return (await harness.responseTo(sql)).code;
}

test('replicas that share a zone are named, and move apart also with balance 0', async () => {
  const harness = await clusterOf(3);
  for (const id of [2, 3]) harness.cluster.byId(id)!.zone = 'b';
  await harness.run(3);
  expect(await harness.sql('show cluster zones')).toEqual([
    ['', '1', 'no', 1, '', 'the mnode has no replica elsewhere'],
    ...[2, 3, 4].map((id) => ['b', '2,3', 'no', id, 'd', `vgroup ${id} needs 2 of its 3 replicas`]),
  ]);

  await harness.join('h4:6030', (dnode) => void Object.assign(dnode, { zone: 'b' }));
  await harness.run(5);
  expect(harness.copies()[4]).toBe(0);
  harness.cluster.byId(4)!.zone = 'c';
  await harness.run(10);
  expect((await harness.sql('show cluster zones')).slice(1)).toEqual([
    ['b', '2,3', 'yes', 0, '', ''],
    ['c', '4', 'yes', 0, '', ''],
  ]);
  const free = harness.cluster.byId(2)!.replicas.has(2) ? 3 : 2;
  expect(await codeOf(harness, `alter dnode 4 balance 'vnode:2-dnode:${free}'`)).toBe(
    ErrorCode.MND_DNODE_NOT_FREE,
  );

  harness.cluster.byId(2)!.zone = '';
  await harness.run(2);
  await harness.restartMnode();
  expect(await shown(harness, 'zone')).toEqual(['', '', 'b', 'c']);
});

test('a drained dnode leads nothing and gets no vnodes, until it is undrained', async () => {
  const harness = await clusterOf(3);
  await harness.sql('alter dnode 1 drain');
  await harness.sql("alter dnode 'h1:6030' DRAIN");
  await harness.mnode.close();
  await harness.restartMnode();
  await harness.run(15);
  expect(leaders(harness)).not.toContain(1);
  expect((await harness.sql('show dnodes'))[0]!.at(-1)).toBe('drained');
  await harness.fill('e', 12);
  expect(harness.copies()[1]).toBe(3);
  await harness.sql('alter dnode 1 undrain');
  await harness.sql('alter dnode 1 undrain');
  await harness.run(15);
  expect(leaders(harness)).toContain(1);
});

test('with all dnodes drained, leaders stay, and only new vgroups are refused', async () => {
  const harness = await clusterOf(3);
  const before = leaders(harness);
  for (const id of [1, 2, 3]) await harness.sql(`alter dnode ${id} drain`);
  await harness.run(15);
  expect(leaders(harness)).toEqual(before);
  await harness.sql('create table d.more using d.s tags (9)');
  await harness.sql('create database e');
  expect(await codeOf(harness, 'create table e.t (ts timestamp, v int)')).toBe(
    ErrorCode.MND_NO_ENOUGH_DNODES,
  );
});

test('a chosen leader stays against the balance, until the choice is withdrawn', async () => {
  const harness = await clusterOf(4);
  await harness.sql('alter dnode 2 lead 2');
  for (const vgId of [2, 3, 4, 4]) await harness.sql(`alter dnode 3 lead ${vgId}`);
  await harness.run(30);
  expect(leaders(harness)).toEqual([3, 3, 3]);
  expect(await shown(harness, 'chosenFor')).toEqual(['', '', '2,3,4', '']);
  await harness.sql('alter dnode 3 lead auto');
  await harness.run(15);
  expect(new Set(leaders(harness)).size).toBe(3);

  await harness.sql('alter dnode 2 drain');
  for (const [rest, code] of [
    ['2 lead 2', ErrorCode.MND_DNODE_NOT_FREE],
    ['4 lead 2', ErrorCode.MND_VGROUP_NOT_IN_DNODE],
    ['3 lead 99', ErrorCode.MND_VGROUP_NOT_EXIST],
    ['3 lead', ErrorCode.TSC_INVALID_OPERATION],
    ['3 drain 0', ErrorCode.TSC_INVALID_OPERATION],
    ['9 drain', ErrorCode.MND_DNODE_NOT_EXIST],
  ] as const)
    expect(await codeOf(harness, `alter dnode ${rest}`), rest).toBe(code);
});

test('the repair delay outlasts the mnode, but does not run while the cluster is off', async () => {
  const harness = await clusterOf(4);
  expect(await shown(harness, 'safeToStop')).toEqual(['no', 'yes', 'yes', 'yes']);
  const lost = harness.cluster.byId(3)!;
  lost.isUp = false;
  await harness.run(22);
  harness.clock.advance(86_400_000);
  await harness.restartMnode();
  await harness.run(8);
  expect(harness.copies()[4]).toBe(0);
  expect(await shown(harness, 'safeToStop')).toEqual(['wait', 'wait', 'yes', 'yes']);
  await harness.run(14);
  expect(await shown(harness, 'repair')).toEqual(['', '', 'done', '']);
  lost.isUp = true;
  await harness.run(3);
  expect(harness.copies()).toEqual({ 1: 3, 2: 3, 3: 0, 4: 3 });
});

test('a pause of the mnode leader does not count towards the repair delay', async () => {
  const harness = await clusterOf(4);
  harness.cluster.byId(3)!.isUp = false;
  await harness.run(10);
  harness.clock.advance(3_600_000);
  await harness.run(10);
  expect(harness.copies()[4]).toBe(0);
  await harness.run(25);
  expect(harness.copies()[4]).toBe(3);
});

test('each outage has the whole delay, which does not run for a drained dnode', async () => {
  const harness = await clusterOf(4);
  const flapping = harness.cluster.byId(3)!;
  for (const isUp of [false, true, false]) {
    flapping.isUp = isUp;
    await harness.run(isUp ? 1 : 25);
  }
  await harness.sql('alter dnode 3 drain');
  await harness.run(40);
  await harness.sql('alter dnode 3 undrain');
  expect((await shown(harness, 'repair'))[2]).toBe('in 30 s');
  expect(harness.copies()[4]).toBe(0);
});

test('a host that returns during its repair leaves three copies of each vgroup', async () => {
  const harness = await clusterOf(4, { repairDelayMs: 1000 });
  const lost = harness.cluster.byId(3)!;
  await harness.run(20, () => void (lost.isUp = harness.copies()[4]! > 0));
  expect(harness.copies()).toEqual({ 1: 3, 2: 3, 3: 0, 4: 3 });
});

test.for([
  ['failed', 1000, 3],
  ['failed', 0, 0],
  ['full', 1000, 0],
] as const)(
  'a %s disk with a delay of %i ms has %i replicas rebuilt',
  async ([state, repairDelayMs, rebuilt]) => {
    const harness = await clusterOf(4, { repairDelayMs });
    harness.cluster.byId(3)!.disks = [
      { folder: '/', state, reason: '', totalBytes: 9, freeBytes: 0, errors: 1, probeMs: 0 },
    ];
    await harness.run(10);
    expect(harness.copies()[4]).toBe(rebuilt);
  },
);

test('the only dnode cannot stop safely', async () => {
  const harness = await ClusterHarness.open();
  await harness.run(2);
  expect(await harness.sql("show cluster maintenance 'h1:6030'")).toEqual([
    [1, 'h1:6030', '', 'no', 1, '', '', 'no', 'the mnode has no replica elsewhere', 'yes'],
  ]);
});

/** Breaks exactly these links. */
function cut({ cluster }: ClusterHarness, ...links: (readonly [number, number])[]): void {
  for (const dnode of cluster.dnodes) {
    const own = links.filter((link) => link.includes(dnode.dnodeId));
    dnode.unreachable = own.flat().filter((id) => id !== dnode.dnodeId);
  }
}

async function unready({ cluster, mnode }: ClusterHarness): Promise<number[]> {
  const ids: number[] = [];
  for (const dnode of cluster.dnodes.filter(({ isUp }) => isUp)) {
    const response = await mnode.onStatus(cluster.reportOf(dnode));
    if ('unreadiness' in response) ids.push(dnode.dnodeId);
  }
  return ids;
}

test('leaders leave both ends of a broken link, and return a minute after its repair', async () => {
  const harness = await clusterOf(3);
  await harness.sql('alter dnode 3 lead 2');
  await harness.run(15);
  const before = leaders(harness);
  cut(harness, [2, 3]);
  await harness.run(3);
  expect(leaders(harness)).toEqual(before);
  await harness.run(7);
  expect(leaders(harness)).toEqual([1, 1, 1]);
  expect(await unready(harness)).toEqual([]);
  expect(await shown(harness, 'mayLead')).toEqual([
    'yes',
    'no: it has no connection to dnode 3',
    'no: it has no connection to dnode 2',
  ]);
  cut(harness);
  await harness.run(55);
  expect(leaders(harness)).toEqual([1, 1, 1]);
  expect((await shown(harness, 'mayLead'))[1]).toMatch(/may lead again in \d s/);
  await harness.run(15);
  expect(new Set(leaders(harness)).size).toBe(3);
});

test('a link that a starved dnode loses does not count against its peer', async () => {
  const harness = await clusterOf(3);
  harness.cluster.byId(3)!.stalledShare = 0.8;
  cut(harness, [2, 3]);
  await harness.run(10);
  expect(await shown(harness, 'mayLead')).toEqual(['yes', 'yes', expect.stringMatching(/^no/)]);
});

test('a dnode that has just recovered leads if the others cannot', async () => {
  const harness = await clusterOf(3);
  cut(harness, [2, 3]);
  await harness.run(10);
  cut(harness, [1, 2]);
  await harness.run(10);
  expect(leaders(harness)).toEqual([3, 3, 3]);
});

test('a dnode is not ready while it misses a sole copy that others reach', async () => {
  const harness = await clusterOf(3);
  await harness.fill('sole', 12);
  cut(harness, [2, 3]);
  await harness.run(10);
  expect(await unready(harness)).toEqual([2, 3]);
  cut(harness, [1, 3], [2, 3]);
  await harness.run(10);
  expect(await unready(harness)).toEqual([3]);
  harness.cluster.byId(3)!.isUp = false;
  await harness.run(10);
  expect(await unready(harness)).toEqual([]);
  expect((await shown(harness, 'mayLead'))[2]).toBe('no: it is offline');
  expect((await shown(harness, 'repair'))[2]).toMatch(/^no source for \d; no target for 3$/);
});

test.each([
  [
    [0, 0.05, 0.7],
    [1, 2],
  ],
  [
    [0, 0, 0.2],
    [1, 2, 3],
  ],
  [
    [0.3, 0.5, 0.9],
    [1, 2, 3],
  ],
])('with stalled shares of %j, dnodes %j lead', async (shares, expected) => {
  const harness = await clusterOf(3);
  await harness.run(15);
  harness.cluster.dnodes.forEach((dnode, i) => (dnode.stalledShare = shares[i]!));
  await harness.run(10);
  expect(new Set(leaders(harness))).toEqual(new Set(expected));
});
