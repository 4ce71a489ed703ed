/** Cluster membership and offline reasons, tested with SQL and fake dnodes in virtual time. */
import { ErrorCode, TaosError, dnodeOf } from '@tdnode/common';
import { DNODES_MAX } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { ClusterHarness, oneTableEach } from '../testing/cluster-harness.ts';
import { defaultParameters } from './parameters.ts';

test('a configured arbitrator is listed after the dnodes, whether or not it is connected', async () => {
  const cluster = { ...defaultParameters, arbitrator: 'h9:6042' };
  const harness = await ClusterHarness.open(1, { cluster });
  const arb = async (): Promise<unknown> => (await harness.sql('show dnodes'))[1];
  const never = '2120-12-31 16:00:00.000';
  expect(await arb()).toEqual([0, 'h9:6042', 0, 0, 'offline', 'arb', never, '-']);
  harness.arbitratorSince = Date.UTC(2024, 0, 2);
  const since = '2024-01-02 00:00:00.000';
  expect(await arb()).toEqual([0, 'h9:6042', 0, 0, 'ready', 'arb', since, '-']);
});

test('mnodes are added automatically up to numOfMnodes, and move off a dropped dnode', async () => {
  const harness = await ClusterHarness.open(9, oneTableEach);
  harness.cluster.replicateMnode(harness.first);
  await harness.fill('d', 10);
  const second = await harness.join('h2:6030');
  await harness.run(6);
  expect((await harness.sql('show mnodes')).map((row) => [row[0], row[2]])).toEqual([
    [1, 'master'],
    [2, 'slave'],
  ]);
  await harness.run(4);
  expect(harness.copies()).toEqual({ 1: 5, 2: 5 });
  await harness.join('h3:6030', (dnode) => (dnode.role = 2));
  await harness.join('h4:6030');
  await harness.join('h5:6030');
  await harness.run(3);
  const ids = async (): Promise<unknown[]> => (await harness.sql('show mnodes')).map(([id]) => id);
  expect(await ids()).toEqual([1, 2, 4]);
  await harness.sql('drop dnode 2');
  await harness.run(8);
  expect(await ids()).toEqual([1, 4, 5]);
  expect(harness.cluster.vgroups.get(1)!.members.voters.map(dnodeOf)).toEqual([1, 4, 5]);
  expect(second.hasExited).toBe(true);
});

test('drop dnode drains and removes the dnode and refuses its old data; a new one gets a new id', async () => {
  const harness = await ClusterHarness.open(2, oneTableEach);
  await harness.fill('d', 4);
  const second = await harness.join('h2:6030');
  await harness.run(5);
  expect(second.replicas.size).toBeGreaterThan(0);
  await harness.sql('drop dnode "h2:6030"');
  expect((await harness.sql('show dnodes'))[1]![4]).toBe('dropping');
  await harness.run(6);
  expect(await harness.vnodes()).toEqual({ 1: 4 });
  expect(second.hasExited).toBe(true);
  await harness.sql("create dnode 'h2:6030'");
  second.isUp = true;
  await harness.run(2);
  expect(second.lastResponse?.kind).toBe('dropped');
  expect((await harness.sql('show dnodes'))[1]!.at(-1)).toBe('dnodeId not match');
  const fresh = harness.cluster.add('h2:6030');
  await harness.run(2);
  expect(fresh.dnodeId).toBe(3);
});

test('refuses duplicate or invalid endpoints, unknown dnodes, dropping the mnode leader, and too few dnodes', async () => {
  const harness = await ClusterHarness.open(3, oneTableEach);
  await harness.join('h2:6030');
  await harness.fill('d', 2, 'replica 2');
  await harness.run(2);
  const codes: [string, number][] = [
    ["create dnode 'h2:6030'", 816],
    ["create dnode 'h 2:6030'", 512],
    ["create dnode 'localhost:6030'", 518],
    ["create dnode 'h2:99999'", 512],
    ['drop dnode 1', 819],
    ['drop dnode 2', 820],
    ['drop dnode 7', 817],
    ['alter database d replica 3', 820],
    ['create database e replica 3', 898],
    ['alter dnode 1 balance "vnode:2-dnode:2"', 823],
  ];
  for (const [sql, code] of codes)
    expect([sql, (await harness.responseTo(sql)).code]).toEqual([sql, code]);
});

test('the number of dnodes is limited to what a status response can list', async () => {
  const harness = await ClusterHarness.open();
  for (let i = 2; i <= DNODES_MAX; i++) await harness.sql(`create dnode 'h${i}:6030'`);
  expect(await harness.responseTo("create dnode 'late:6030'")).toMatchObject({ code: 256 });
  await harness.sql("drop dnode 'h7:6030'");
  await harness.sql("create dnode 'late:6030'");
});

test('a silent dnode is offline after three intervals, and back with its next report', async () => {
  const harness = await ClusterHarness.open();
  const second = await harness.join('h2:6030');
  second.isUp = false;
  await harness.run(2.5);
  expect((await harness.sql('show dnodes'))[1]![4]).toBe('ready');
  await harness.run(2);
  expect((await harness.sql('show dnodes'))[1]!.slice(4)).toEqual([
    'offline',
    'any',
    expect.any(String),
    'status msg timeout',
  ]);
  second.isUp = true;
  await harness.run(1);
  expect((await harness.sql('show dnodes'))[1]![4]).toBe('ready');
});

test('refuses an unknown dnode, a foreign cluster and another version', async () => {
  const harness = await ClusterHarness.open(4, oneTableEach);
  const unknownDnode = harness.cluster.add('h9:6030');
  await harness.run(2);
  expect(unknownDnode.lastResponse?.kind).toBe('unknown');
  await harness.join('h2:6030', (dnode) => {
    dnode.dnodeId = 1;
    dnode.clusterId = 'another';
  });
  await harness.join('h3:6030', (dnode) => (dnode.version = '2.0.20.0'));
  const reasons = (await harness.sql('show dnodes')).map((row) => row[7]);
  expect(reasons).toEqual(['', 'clusterId not match', 'version not match']);
});

test('an emptied dnode gets its replicas back, but no sole copies while one of its own is lost', async () => {
  const harness = await ClusterHarness.open(4, oneTableEach);
  await harness.join('h2:6030');
  const third = await harness.join('h3:6030');
  await harness.fill('sole', 1);
  await harness.fill('d', 1, 'replica 3');
  const emptied = harness.cluster.add('h3:6030');
  await harness.run(4);
  expect([...third.replicas.keys()]).toEqual([2, 3]);
  expect(emptied.lastResponse).toMatchObject({ detail: 'dnode 3 of that name is online' });

  third.isUp = false;
  await harness.run(15);
  await harness.fill('later', 12);
  await harness.run(5);
  expect([...emptied.replicas.keys()]).toEqual([3]);
  expect((await harness.sql('show dnodes'))[2]!.at(-1)).toBe('vgroup 2 is lost');
  expect((await harness.sql('show cluster vnodes'))[0]!.join()).toContain('drop vgroup 2');

  await harness.sql('drop vgroup 2');
  await harness.run(10);
  expect(emptied.replicas.size).toBeGreaterThan(1);
  expect(await harness.sql('show cluster alive')).toEqual([[1]]);
});

test('a dnode can change its endpoint once the old one is offline', async () => {
  const harness = await ClusterHarness.open(16, oneTableEach);
  const second = await harness.join('h2:6030');
  await harness.fill('d', 2);
  await harness.run(4);
  const renamed = harness.cluster.add('new2:6030');
  second.isUp = false;
  renamed.dnodeId = second.dnodeId;
  renamed.clusterId = second.clusterId;
  for (const [vgId, replica] of second.replicas) renamed.replicas.set(vgId, replica);
  await harness.report(renamed);
  expect(renamed.lastResponse?.kind).toBe('refused');
  await harness.run(6);
  const rows = await harness.sql('show dnodes');
  expect(rows.map((row) => [row[0], row[1], row[4]])).toEqual([
    [1, 'h1:6030', 'ready'],
    [2, 'new2:6030', 'ready'],
  ]);
});

test('a dataDir that was copied to another host is refused', async () => {
  const harness = await ClusterHarness.open();
  const second = await harness.join('H2:6030');
  const copy = harness.cluster.add('h8:6030');
  copy.dnodeId = second.dnodeId;
  copy.clusterId = second.clusterId;
  await harness.report(copy);
  const answer = copy.lastResponse;
  expect(answer?.kind === 'refused' ? answer.detail : '').toMatch(/dnode 2 is h2:6030 here/);
  expect((await harness.sql('show dnodes'))[1]![4]).toBe('ready');
});

test('without dnode operations, show connections is empty and kill finds nothing', async () => {
  const harness = await ClusterHarness.open();
  expect(await harness.sql('show connections')).toEqual([]);
  expect((await harness.responseTo('kill connection 7')).code).toBe(782);
});

test('a new leader waits the usual timeout before it reports a dnode as silent', async () => {
  const harness = await ClusterHarness.open();
  const second = await harness.join('h2:6030');
  second.isUp = false;
  await harness.restartMnode();
  const reason = async (): Promise<unknown> => (await harness.sql('show dnodes'))[1]![7];
  await harness.run(1);
  expect(await reason()).toBe('status reset by mnode');
  await harness.run(4);
  expect(await reason()).toBe('status msg timeout');
});

test('show dnodes reports a wrong clock and an unreachable replication port while they last', async () => {
  const harness = await ClusterHarness.open();
  const second = await harness.join('h2:6030');
  const state = async (): Promise<unknown[]> => {
    const row = (await harness.sql('show dnodes'))[1]!;
    return [row[4], row[7]];
  };
  harness.cutOff.add(2);
  await harness.run(7);
  expect(await state()).toEqual(['ready', 'port 6040 unreachable']);
  harness.cutOff.clear();
  await harness.run(1);
  expect(await state()).toEqual(['ready', '']);
  second.isUp = false;
  harness.ping = async () => {
    throw new TaosError(ErrorCode.RPC_INVALID_TIME_STAMP, undefined, { detail: '3600 s ahead' });
  };
  await harness.run(6);
  expect(await state()).toEqual(['offline', 'clock not match']);
  harness.ping = undefined; // It stops responding, so its clock is no longer known to be wrong.
  await harness.run(11);
  expect(await state()).toEqual(['offline', 'status msg timeout']);
});
