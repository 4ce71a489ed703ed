/**
 * Replicas are spread, moved and recreated as dnodes come and go. Tested with SQL and fake dnodes
 * in virtual time.
 */
import { ErrorCode, dnodeOf, replicaIdOf } from '@tdnode/common';
import { expect, test } from 'vitest';
import { defaultMnodeConfig } from '../config.ts';
import { ClusterHarness, oneTableEach } from '../testing/cluster-harness.ts';
import { ensureChildren } from '../testing/harness.ts';
import { defaultParameters } from './parameters.ts';

test('a second host is offline until it reports, and gets its share of vnodes within 5 s', async () => {
  const harness = await ClusterHarness.open(1, oneTableEach);
  await harness.fill('d', 10);
  expect(await harness.vnodes()).toEqual({ 1: 10 });
  await harness.sql("create dnode 'h2:6030'");
  expect((await harness.sql('show dnodes'))[1]).toEqual([
    2,
    'h2:6030',
    0,
    0,
    'offline',
    'any',
    expect.any(String),
    'status not received',
  ]);
  const second = harness.cluster.add('h2:6030');
  // Vgroup 1 is not reported here, so there is one mnode, and its dnode counts four extra vnodes.
  await harness.run(5);
  expect(second.dnodeId).toBe(2);
  expect(await harness.vnodes()).toEqual({ 1: 3, 2: 7 });
  expect(harness.copies()).toEqual({ 1: 3, 2: 7 });
  const [first] = await harness.sql('show scores');
  expect(first).toEqual([1, 0, 0, 1, 0.75, 1.75, 3, 4, 'ready']);
});

test('with mnodeEqualVnodeNum 0, ten vnodes are split five and five', async () => {
  const cluster = { ...defaultParameters, mnodeEqualVnodeNum: 0 };
  const harness = await ClusterHarness.open(1, { ...oneTableEach, cluster });
  await harness.fill('d', 10);
  await harness.join('h2:6030');
  await harness.run(3);
  expect(harness.copies()).toEqual({ 1: 5, 2: 5 });
  const vgroups = await harness.sql('show vgroups', 'd');
  expect(vgroups.map(([, , , , dnode]) => dnode).sort()).toEqual([1, 1, 1, 1, 1, 2, 2, 2, 2, 2]);
  expect(new Set(vgroups.map((row) => row[5]))).toEqual(new Set(['master']));
});

/** Dnodes of the vgroups of `d`, in the order of `show vgroups`. */
async function placesIn(harness: ClusterHarness): Promise<unknown[][]> {
  const rows = await harness.sql('show vgroups', 'd');
  return rows.map((row) => [row[4], row[6], row[8]]);
}

test('a dead dnode is replaced by a host of another name: alter dnode … endpoint', async () => {
  const harness = await ClusterHarness.open(18, oneTableEach);
  await harness.join('h2:6030');
  const third = await harness.join('h3:6030');
  await harness.fill('d', 1, 'replica 3');
  await harness.run(4);
  const rename = "alter dnode 3 endpoint 'h4'";
  expect(await harness.responseTo(rename)).toMatchObject({
    code: ErrorCode.MND_INVALID_DNODE_CFG_OPTION,
  });
  third.isUp = false;
  await harness.run(6);
  expect(await harness.responseTo("alter dnode 3 endpoint 'h2:6030'")).toMatchObject({
    code: ErrorCode.MND_DNODE_ALREADY_EXIST,
  });
  await harness.sql(rename);
  const replacement = harness.cluster.add('h4:6030');
  await harness.run(20);
  expect(replacement.dnodeId).toBe(3);
  for (const [vgId, { members, committed }] of harness.cluster.vgroups) {
    expect(members.voters.map(dnodeOf).toSorted()).toEqual([1, 2, 3]);
    expect(replacement.replicas.get(vgId)?.version).toBe(committed);
  }
});

test('an emptied host rejoins under its name and is refilled from the other replicas', async () => {
  const harness = await ClusterHarness.open(15, oneTableEach);
  await harness.join('h2:6030');
  const third = await harness.join('h3:6030');
  await harness.fill('d', 3, 'replica 3');
  await harness.run(4);
  const places = await placesIn(harness);
  third.isUp = false;
  const emptied = harness.cluster.add('h3:6030');
  await harness.run(20);
  expect(emptied.dnodeId).toBe(third.dnodeId);
  expect(await placesIn(harness)).toEqual(places);
  for (const [vgId, { members, committed }] of harness.cluster.vgroups) {
    expect(members.voters.map(dnodeOf).toSorted()).toEqual([1, 2, 3]);
    expect(emptied.replicas.get(vgId)?.version).toBe(committed);
    expect(members.voters).toContain(emptied.replicas.get(vgId)!.id);
    expect(emptied.replicas.get(vgId)!.id).not.toBe(third.replicas.get(vgId)!.id);
  }
});

test('three replicas are placed apart with leaders spread, and keep serving from replica 3 to 1 and back', async () => {
  const harness = await ClusterHarness.open(5, oneTableEach);
  await harness.join('h2:6030');
  await harness.join('h3:6030');
  await harness.fill('d', 3, 'replica 3');
  await harness.run(14); // The fakes initially elect the first dnode for all vgroups.
  const rows = await harness.sql('show vgroups', 'd');
  expect(rows.map((row) => row[3])).toEqual([3, 3, 3]);
  const leaders = rows.map((row) => row[[5, 7, 9].find((i) => row[i] === 'master')! - 1]);
  expect(leaders.sort()).toEqual([1, 2, 3]);
  const served = (): void => {
    for (const { leader } of harness.cluster.vgroups.values()) expect(leader).toBeDefined();
  };
  await harness.sql('alter database d replica 1');
  await harness.run(5, served);
  expect(Object.values(harness.copies()).reduce((a, b) => a + b)).toBe(3);
  await harness.sql('alter database d replica 3');
  await harness.run(6, served);
  expect(harness.copies()).toEqual({ 1: 3, 2: 3, 3: 3 });
});

test('a returning host regains its initial leaderships after ten seconds in sync', async () => {
  const harness = await ClusterHarness.open(5, oneTableEach);
  const second = await harness.join('h2:6030');
  await harness.join('h3:6030');
  await harness.fill('d', 3, 'replica 3');
  await harness.run(14);
  const leaders = (): unknown[] =>
    Array.from(harness.cluster.vgroups.values(), ({ leader }) => leader);
  const placed = leaders();
  expect(placed.toSorted()).toEqual([1, 2, 3]);
  second.isUp = false;
  await harness.run(5);
  const meanwhile = leaders();
  expect(meanwhile).not.toContain(2);
  second.isUp = true;
  await harness.run(8);
  expect(leaders()).toEqual(meanwhile);
  await harness.run(6);
  expect(leaders()).toEqual(placed);
});

test('a killed host shows as offline, and receives the alter and drop that it missed when it returns', async () => {
  const harness = await ClusterHarness.open(6, oneTableEach);
  const second = await harness.join('h2:6030');
  await harness.join('h3:6030');
  await harness.fill('d', 1, 'replica 3');
  await harness.fill('e', 1, 'replica 3');
  await harness.run(2);
  second.isUp = false;
  await harness.run(5);
  const [vgroup] = await harness.sql('show vgroups', 'd');
  expect(vgroup![3]).toBe(2);
  expect(vgroup).toContain('offline');
  await harness.sql('alter database d fsync 7');
  for (const { vgId } of (await harness.mnode.database('e'))!.vgroups)
    harness.cluster.dropping.add(vgId);
  await harness.sql('drop database e');
  second.isUp = true;
  await harness.run(3);
  expect([...second.replicas.values()].map(({ config }) => config.options.fsync)).toEqual([7]);
});

test('1200 tables on three dnodes: 1000 and the rest, or 300 each, first replicas spread', async () => {
  const places = async (minTablesPerVnode: number): Promise<unknown[][]> => {
    const placement = { ...defaultMnodeConfig.placement, minTablesPerVnode };
    const harness = await ClusterHarness.open(10, { placement });
    await harness.join('h2:6030');
    await harness.join('h3:6030');
    await harness.sql('create database d');
    await harness.sql('create table s (ts timestamp, v int) tags (g int)', 'd');
    const tables = Array.from({ length: 1200 }, (_, i) => ({ name: `t${i}`, tags: [i] }));
    await ensureChildren(harness.mnode, ['d', 's'], tables);
    return (await harness.sql('show vgroups', 'd')).map((row) => [row[1], row[4]]);
  };
  expect((await places(1000)).map(([tables]) => tables)).toEqual([1000, 200]);
  expect(await places(300)).toEqual([
    [300, 3],
    [300, 2],
    [300, 3],
    [300, 2],
  ]);
});

test('a lost replica is recreated as a learner, never as an empty voter', async () => {
  const harness = await ClusterHarness.open(11, oneTableEach);
  const second = await harness.join('h2:6030');
  await harness.join('h3:6030');
  await harness.fill('d', 1, 'replica 3');
  await harness.run(2);
  const [vgId] = [...second.replicas.keys()];
  second.replicas.delete(vgId!);
  await harness.run(4);
  expect(second.replicas.has(vgId!)).toBe(false);
  await harness.run(6);
  const vgroup = harness.cluster.vgroups.get(vgId!)!;
  expect(vgroup.members.voters).toEqual([1, 3, replicaIdOf(1, 2)]);
  expect(second.replicas.get(vgId!)!.version).toBe(vgroup.committed);
});

test('a learner left by a late request is removed', async () => {
  const harness = await ClusterHarness.open(12, oneTableEach);
  await harness.join('h2:6030');
  await harness.join('h3:6030');
  await harness.fill('d', 1, 'replica 2');
  await harness.run(2);
  const [vgId, vgroup] = [...harness.cluster.vgroups][0]!;
  const outsider = harness.cluster.dnodes.find(({ replicas }) => !replicas.has(vgId))!;
  await harness.cluster.changeMembers(vgroup.leader!, vgId, {
    kind: 'addLearner',
    replicaId: outsider.dnodeId,
  });
  expect(vgroup.members.learners).toHaveLength(1);
  await harness.run(3);
  expect(vgroup.members.learners).toEqual([]);
  expect(vgroup.members.voters).toHaveLength(2);
});

test('manual moves work when balancing is off', async () => {
  const cluster = { ...defaultParameters, balance: 0 };
  const harness = await ClusterHarness.open(7, { ...oneTableEach, cluster });
  await harness.fill('d', 2);
  await harness.join('h2:6030');
  expect(harness.copies()).toEqual({ 1: 2, 2: 0 });
  const codes: [string, number][] = [
    ['alter dnode 1 balance "vnode:9-dnode:2"', 818],
    ['alter dnode 1 balance "vnode:2-dnode:9"', 817],
    ['alter dnode 2 balance "vnode:2-dnode:1"', 824],
    ['alter dnode 1 balance "vnode:2-dnode:1"', 825],
    ['alter dnode 1 balance "2-2"', 512],
  ];
  for (const [sql, code] of codes)
    expect([sql, (await harness.responseTo(sql)).code]).toEqual([sql, code]);
  await harness.sql('alter dnode 1 balance "vnode:2-dnode:2"');
  await harness.run(3);
  expect(harness.copies()).toEqual({ 1: 1, 2: 1 });
  expect(await harness.sql('show vnodes 2')).toEqual([[2, 'master']]);
});

test('a new leader does not abandon a manual move whose target has not reported yet', async () => {
  const cluster = { ...defaultParameters, balance: 0 };
  const harness = await ClusterHarness.open(9, { ...oneTableEach, cluster });
  await harness.fill('d', 2);
  const second = await harness.join('h2:6030');
  await harness.sql('alter dnode 1 balance "vnode:2-dnode:2"');
  await harness.restartMnode();
  second.isUp = false;
  await harness.run(1.5);
  second.isUp = true;
  await harness.run(3);
  expect(harness.copies()).toEqual({ 1: 1, 2: 1 });
});

test('a dnode that is offline for offlineThreshold is dropped, and its vgroups move elsewhere', async () => {
  const cluster = { ...defaultParameters, offlineThreshold: 20 };
  const harness = await ClusterHarness.open(8, { ...oneTableEach, cluster });
  const second = await harness.join('h2:6030');
  await harness.join('h3:6030');
  await harness.join('h4:6030');
  await harness.fill('d', 4, 'replica 3');
  await harness.run(3);
  second.isUp = false;
  await harness.run(30);
  expect(await harness.vnodes()).toEqual({ 1: 4, 3: 4, 4: 4 });
});

test('a dnode whose reports are refused, or that has the only copy of a vgroup, never expires', async () => {
  const cluster = { ...defaultParameters, offlineThreshold: 20 };
  const harness = await ClusterHarness.open(8, { ...oneTableEach, cluster });
  const second = await harness.join('h2:6030');
  await harness.join('h3:6030');
  await harness.join('h4:6030');
  await harness.fill('d', 4, 'replica 3');
  await harness.run(3);
  const report = harness.cluster.reportOf(second);
  second.isUp = false;
  for (let seconds = 0; seconds < 40; seconds++) {
    await harness.run(1);
    await harness.mnode.onStatus({ ...report, version: '2.0.20.0' }).catch(() => undefined);
  }
  const members = async (): Promise<unknown[]> =>
    (await harness.sql('show dnodes')).map(
      ([id, , , , status]) => `${String(id)} ${String(status)}`,
    );
  expect(await members()).toContain('2 offline');
  await harness.run(30);
  expect(await members()).not.toContain('2 offline');

  const third = harness.cluster.dnodes[2]!;
  await harness.fill('e', 4, 'replica 1');
  third.isUp = false;
  await harness.run(60);
  expect(await members()).toContain('3 offline');
});

test('onlines counts in-sync replicas, and a replica is offline as soon as its connection closes', async () => {
  const harness = await ClusterHarness.open(13, oneTableEach);
  const second = await harness.join('h2:6030');
  const third = await harness.join('h3:6030');
  await harness.fill('d', 1, 'replica 3');
  await harness.run(2);
  const shown = async (): Promise<unknown> => {
    const [row = []] = await harness.sql('show vgroups', 'd');
    const roles = [4, 6, 8].map((i) => [row[i], row[i + 1]] as const);
    return { onlines: row[3], ...Object.fromEntries(roles) };
  };
  const vgroup = [...harness.cluster.vgroups.values()][0]!;
  await harness.cluster.changeMembers(vgroup.leader!, [...harness.cluster.vgroups.keys()][0]!, {
    kind: 'transfer',
    replicaId: 2,
  });
  await harness.run(1.5);
  expect(await shown()).toEqual({ onlines: 3, 1: 'slave', 2: 'master', 3: 'slave' });
  const report = harness.cluster.reportOf(third);
  const vnodes = report.vnodes.map((vnode) => ({ ...vnode, role: 'syncing' as const }));
  await harness.mnode.onStatus({ ...report, vnodes });
  expect(await shown()).toEqual({ onlines: 2, 1: 'slave', 2: 'master', 3: 'syncing' });
  second.isUp = false;
  harness.mnode.dnodeLost(2);
  expect(await shown()).toEqual({ onlines: 1, 1: 'slave', 2: 'offline', 3: 'syncing' });
  // If only the connection broke, the next report restores the status.
  second.isUp = true;
  await harness.run(1.5);
  expect(await shown()).toMatchObject({ onlines: 3 });
});

test('of two replicas that claim leadership, only the one with the higher term is shown as leader', async () => {
  const harness = await ClusterHarness.open(14, oneTableEach);
  const second = await harness.join('h2:6030');
  await harness.join('h3:6030');
  await harness.fill('d', 1, 'replica 3');
  await harness.run(2);
  const vgId = [...harness.cluster.vgroups.keys()][0]!;
  const { leader } = harness.cluster.vgroups.get(vgId)!;
  await harness.cluster.changeMembers(leader!, vgId, { kind: 'transfer', replicaId: 2 });
  await harness.report(second);
  const [row = []] = await harness.sql('show vgroups', 'd');
  expect(row[3]).toBe(2);
  expect(row.filter((cell) => cell === 'master')).toHaveLength(1);
  expect(row[row.indexOf('master') - 1]).toBe(2);
});

test('DDL succeeds while a dnode is offline, and reaches it when it returns', async () => {
  const harness = await ClusterHarness.open(15, oneTableEach);
  const second = await harness.join('h2:6030');
  await harness.fill('d', 6);
  await harness.fill('e', 4);
  await harness.run(6);
  expect(second.replicas.size).toBeGreaterThan(2);
  for (const { vgId } of (await harness.mnode.database('e'))!.vgroups)
    harness.cluster.dropping.add(vgId);
  second.isUp = false; // The mnode has not noticed yet.
  await harness.sql('alter database d fsync 7');
  await harness.sql('drop database e');
  expect(await harness.sql('show databases')).toHaveLength(1);
  second.isUp = true;
  await harness.run(2);
  const { vgroups } = (await harness.mnode.database('d'))!;
  const kept = vgroups.filter(({ replicas }) => replicas.includes(2)).map(({ vgId }) => vgId);
  expect([...second.replicas.keys()].toSorted()).toEqual(kept.map(Number).toSorted());
  for (const { config } of second.replicas.values()) expect(config.options.fsync).toBe(7);
});
