/**
 * Dropping online and offline dnodes, and the errors that warn of data loss. Tested with SQL and
 * fake dnodes in virtual time.
 */
import type { TaosError } from '@tdnode/common';
import { expect, test } from 'vitest';
import { ClusterHarness, oneTableEach } from '../testing/cluster-harness.ts';
import { rootSession } from '../testing/harness.ts';
import { defaultParameters } from './parameters.ts';

const config = {
  ...oneTableEach,
  cluster: { ...defaultParameters, mnodeEqualVnodeNum: 0 },
};

/** Returns the error code and detail of a statement. */
async function refusal({ mnode }: ClusterHarness, sql: string): Promise<[number, string]> {
  const error = await mnode.execute(sql, rootSession).then(
    () => undefined,
    (reason: unknown) => reason as TaosError,
  );
  return [error?.code ?? 0, error?.detail ?? ''];
}

async function stateOf(harness: ClusterHarness, dnodeId: number): Promise<unknown> {
  const row = (await harness.sql('show dnodes')).find(([id]) => id === dnodeId);
  return row === undefined ? undefined : [row[4], row[7]];
}

test('an offline host whose vgroups have other replicas is dropped, and the next host to join takes its place', async () => {
  const harness = await ClusterHarness.open(1, config);
  const second = await harness.join('h2:6030');
  await harness.join('h3:6030');
  await harness.fill('d', 3, 'replica 3');
  await harness.run(2);
  second.isUp = false;
  await harness.run(5);
  await harness.sql('drop dnode 2');
  await harness.run(4);
  expect(harness.copies()).toMatchObject({ 1: 3, 3: 3 });
  expect(await stateOf(harness, 2)).toBeUndefined();
  await harness.join('h4:6030');
  await harness.run(6);
  expect(harness.copies()).toMatchObject({ 1: 3, 3: 3, 4: 3 });
});

test('drop dnode names the only copies on an offline host; after drop vgroup the rest keeps serving', async () => {
  const harness = await ClusterHarness.open(2, config);
  const second = await harness.join('h2:6030');
  await harness.fill('d', 4);
  await harness.run(4);
  const lost = [...second.replicas.keys()].toSorted();
  expect(lost.length).toBeGreaterThan(0);
  expect(await refusal(harness, `drop vgroup ${lost[0]}`)).toEqual([
    769,
    expect.stringContaining('has a copy on dnode 2 (h2:6030), which is online'),
  ]);
  const report = harness.cluster.reportOf(second);
  const vnodes = report.vnodes.map((vnode) => ({ ...vnode, damage: 'a byte is wrong' }));
  await harness.mnode.onStatus({ ...report, vnodes });
  expect(await refusal(harness, `drop vgroup ${lost[0]}`)).toEqual([
    769,
    expect.stringContaining(
      'has a damaged copy on dnode 2 (h2:6030), which is online: taosd --repair',
    ),
  ]);
  second.isUp = false;
  await harness.run(5);
  const named = `${lost.length === 1 ? 'vgroup' : 'vgroups'} ${lost.join(', ')} of d`;
  expect(await refusal(harness, 'drop dnode 2')).toEqual([820, expect.stringContaining(named)]);
  expect(await stateOf(harness, 2)).toEqual(['offline', 'status msg timeout']);
  const tables = (await harness.sql('show tables', 'd')).length;
  for (const vgId of lost) await harness.sql(`drop vgroup ${vgId}`);
  expect(await harness.sql('show tables', 'd')).toHaveLength(tables - lost.length);
  expect(await harness.sql('show vgroups', 'd')).toHaveLength(4 - lost.length);
  await harness.sql('drop dnode 2');
  expect(await stateOf(harness, 2)).toBeUndefined();
  await harness.sql('create table again using s tags (1)', 'd');
  await harness.restartMnode();
  expect(await harness.sql('show tables', 'd')).toHaveLength(tables - lost.length + 1);
});

test('new tables go to reachable vgroups while a host is offline', async () => {
  const placement = { ...config.placement, minTablesPerVnode: 4, maxVgroupsPerDb: 4 };
  const harness = await ClusterHarness.open(5, { ...config, placement });
  const second = await harness.join('h2:6030');
  await harness.fill('d', 6);
  await harness.run(4);
  const away = [...second.replicas.keys()];
  second.isUp = false;
  await harness.run(5);
  for (let i = 0; i < 12; i++) await harness.sql(`create table n${i} using s tags (1)`, 'd');
  const tables = (await harness.sql('show tables', 'd')).filter(([name]) =>
    /^n/.test(String(name)),
  );
  expect(tables).toHaveLength(12);
  for (const row of tables) expect(away).not.toContain(row[6]);
});

test('a dropping dnode shows what it waits for, and create dnode cancels the drop', async () => {
  const harness = await ClusterHarness.open(3, config);
  const second = await harness.join('h2:6030');
  await harness.fill('d', 4);
  await harness.run(4);
  await harness.sql('drop dnode 2');
  expect(await stateOf(harness, 2)).toEqual(['dropping', '2 vnodes to move']);
  second.isUp = false;
  await harness.run(5);
  const [vgId] = [...second.replicas.keys()].toSorted();
  expect(await stateOf(harness, 2)).toEqual(['dropping', `only copy of vgroup ${vgId}`]);
  expect(await refusal(harness, 'drop dnode 2')).toEqual([
    820,
    expect.stringContaining('start it, or discard its data'),
  ]);
  await harness.sql("create dnode 'h2:6030'");
  second.isUp = true;
  await harness.run(6);
  expect(await stateOf(harness, 2)).toEqual(['ready', '']);
  expect(harness.copies()).toEqual({ 1: 2, 2: 2 });
  expect(await refusal(harness, "create dnode 'h2:6030'")).toEqual([816, 'h2:6030 is dnode 2']);
});

test('a created dnode that has never reported does not expire', async () => {
  const cluster = { ...config.cluster, offlineThreshold: 3 };
  const harness = await ClusterHarness.open(6, { ...config, cluster });
  await harness.sql("create dnode 'h2:6030'");
  await harness.run(10);
  expect(await stateOf(harness, 2)).toEqual(['offline', 'status not received']);
});

test('a new dnode that is refused for offlineThreshold is dropped, and can be created again', async () => {
  const cluster = { ...config.cluster, offlineThreshold: 8 };
  const harness = await ClusterHarness.open(6, { ...config, cluster });
  const second = await harness.join('h2:6030', (dnode) => {
    dnode.version = '2.0.20.0';
  });
  await harness.run(4);
  expect(await stateOf(harness, 2)).toEqual(['offline', 'version not match']);
  await harness.run(8);
  expect(await stateOf(harness, 2)).toBeUndefined();
  second.version = harness.first.version;
  await harness.sql("create dnode 'h2:6030'");
  await harness.run(12);
  expect(await stateOf(harness, 3)).toEqual(['ready', '']);
});

test.each(['returns', 'is replaced', 'is dropped in SQL'])(
  'an expired dnode with one of two copies stays until it %s',
  async (end) => {
    const cluster = { ...config.cluster, offlineThreshold: 8, numOfMnodes: 1 };
    const harness = await ClusterHarness.open(6, { ...config, cluster });
    harness.cluster.hasArbitrator = true;
    const second = await harness.join('h2:6030');
    await harness.fill('d', 1, 'replica 2');
    await harness.run(3);
    second.isUp = false;
    await harness.run(30);
    expect(await stateOf(harness, 2)).toEqual(['dropping', 'no dnode for vgroup 2']);
    if (end === 'returns') second.isUp = true;
    else if (end === 'is replaced') await harness.join('h3:6030');
    else await harness.sql('drop dnode 2');
    await harness.run(10);
    expect(await stateOf(harness, 2)).toEqual(end === 'returns' ? ['ready', ''] : undefined);
    const [vgroup] = await harness.sql('show vgroups', 'd');
    expect(vgroup![3]).toBe(end === 'is dropped in SQL' ? 1 : 2);
  },
);

test('a disconnected dnode gets no new vgroup until it reports again, unless there is no alternative', async () => {
  const harness = await ClusterHarness.open(3, config);
  const second = await harness.join('h2:6030');
  const dnodesOf = async (db: string): Promise<unknown[]> =>
    (await harness.sql('show vgroups', db)).map((row) => row[4]);
  harness.mnode.dnodeLost(2);
  await harness.fill('gone', 1);
  expect(await dnodesOf('gone')).toEqual([1]);
  harness.mnode.dnodeLost(2);
  await harness.fill('both', 1, 'replica 2');
  expect(await dnodesOf('both')).toHaveLength(1);
  await harness.report(second);
  await harness.fill('back', 1);
  expect(await dnodesOf('back')).toEqual([2]);
});
