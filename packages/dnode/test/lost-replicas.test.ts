/**
 * Lost replicas are rebuilt automatically from the others: a whole dataDir, one vnode's folder, or
 * a damaged vnode.
 */
import { replaceFile } from '@tdnode/common';
import { startCluster, waitForLog, type LocalDnode } from '@tdnode/testcluster';
import { until, endPoint, sql, expectEqualReplicas, MemoryFileSystem } from '@tdnode/testkit';
import { beforeAll, expect, test } from 'vitest';

/** With a secret in taos.cfg an emptied host comes back without another `create dnode`. */
const cluster = await startCluster({ dnodes: 3, settings: { clusterSecret: 'of-this-test' } });
const [, second, third] = cluster.dnodes as [LocalDnode, LocalDnode, LocalDnode];
const GARBAGE = Buffer.from('not what was written');

beforeAll(async () => {
  await sql(cluster.first, 'create database d replica 3 quorum 2');
  await sql(cluster.first, 'create table d.t (ts timestamp, v int)');
});

/** Resolves when all three replicas are in sync, including that of dnode 2. */
async function untilFilled(): Promise<void> {
  await until(async () => {
    const [row = []] = await sql(cluster.first, 'show d.vgroups');
    const roles = [5, 7, 9].map((i) => row[i]).toSorted();
    const isThere = second.fs.exists(`/data/vnode/vnode${String(row[0])}`);
    return isThere && roles.join() === 'master,slave,slave';
  });
}

test.each([
  ['a dataDir', 1, '/data'],
  ['a vnode directory', 2, '/data/vnode/vnode2'],
])('%s that is lost is rebuilt under the same name', async (_, rows, lost) => {
  await sql(cluster.first, `insert into d.t values (${1_600_000_000_000 + rows}, ${rows})`);
  await untilFilled();
  await second.kill();
  second.fs.removeFolder(lost);
  await second.startServing();
  await untilFilled();
  expect((await cluster.stateOf(second))?.id).toBe(2);
  expect(await sql(second, 'select count(*) from d.t')).toEqual([[rows]]);
});

/** Resolves when all three mnodes are in sync. */
async function untilMnodesFollow(): Promise<void> {
  await until(async () => {
    const roles = (await sql(second, 'show mnodes')).map(([, , role]) => role);
    return roles.toSorted().join() === 'master,slave,slave';
  });
}

test('damaged replicas of a vnode and of the mnode are rebuilt from the others', async () => {
  await sql(cluster.first, 'insert into d.t values (1600000000003, 3)');
  await untilFilled();
  await untilMnodesFollow();
  await second.kill();
  for (const copy of ['vnode/vnode2', 'mnode'])
    second.fs.damage(`/data/${copy}/replica`, () => GARBAGE);
  await second.startServing();
  await waitForLog(second, 'vgId:2, not opened and out of service');
  await untilFilled();
  await untilMnodesFollow();
  expect(second.fs.exists('/data/mnode_bak')).toBe(true);
  expect(await sql(second, 'select count(*) from d.t')).toEqual([[3]]);
});

test('two dnodes of three that start with a corrupt config.json and checkpoint heal', async () => {
  const damaged = [second, third];
  await Promise.all([cluster.first, ...damaged].map((dnode) => dnode.kill()));
  for (const { fs } of damaged)
    for (const file of ['vnode/vnode2/config.json', 'mnode/checkpoint'])
      replaceFile(fs, `/data/${file}`, GARBAGE);
  await Promise.all([cluster.first, ...damaged].map((dnode) => dnode.startServing()));
  for (const dnode of damaged) {
    await waitForLog(dnode, 'config.json was rewritten');
    await until(async () => {
      const metrics = await (await fetch(`${dnode.rest}/metrics`)).text();
      return metrics.match(/^tdnode_[vm]node_damaged_files\S* 0$/gmu)?.length === 2;
    });
  }
  await untilMnodesFollow();
  await untilFilled();
  expect(third.fs.exists('/data/mnode_bak')).toBe(false);
  await expectEqualReplicas(second, 'd');
});

test('a host that lost a sole copy is refilled, and the copy serves again when its disk returns', async () => {
  await sql(second, 'create database sole replica 1');
  await sql(second, 'create table sole.t (ts timestamp, v int)');
  await sql(second, 'insert into sole.t values (now, 7)');
  await sql(second, 'create table d.later (ts timestamp, v int)');
  const [vgId, , , , dnodeId] = (await sql(second, 'show sole.vgroups'))[0]!;
  const host = [cluster.first, second, third][Number(dnodeId) - 1]!;
  const untilRefilled = async () => {
    await untilFilled();
    await untilMnodesFollow();
  };
  await host.kill();
  const away = host.fs;
  host.fs = new MemoryFileSystem();
  await host.startServing();
  const reasons = async () => (await host.sql('show dnodes')).data?.flat() ?? [];
  await until(async () => (await reasons()).includes(`vgroup ${String(vgId)} is lost`));
  await untilRefilled();
  await sql(host, 'insert into d.later values (now, 8)');
  for (const statement of ['select * from sole.t', 'insert into sole.t values (now, 9)'])
    expect((await host.sql(statement)).status).toBe('error');

  await host.kill();
  host.fs = away;
  await host.startServing();
  expect(await sql(host, 'select v from d.later')).toEqual([[8]]);
  expect(await sql(host, 'select v from sole.t')).toEqual([[7]]);
  await until(async () => !(await reasons()).includes(`vgroup ${String(vgId)} is lost`));
  await untilRefilled();
  await expectEqualReplicas(host, 'd');
  await sql(host, 'drop database sole');
});

test('a host with a new name replaces a dead one and receives its replicas', async () => {
  await third.kill();
  const replacement = await cluster.add();
  const rename = `alter dnode 3 endpoint '${endPoint(replacement)}'`;
  await until(async () => (await second.sql(rename)).status === 'succ');
  await replacement.startServing();
  await cluster.untilReady(replacement);
  await untilFilled();
  expect((await cluster.stateOf(replacement))?.id).toBe(3);
  expect(await sql(replacement, 'select count(*) from d.t')).toEqual([[3]]);
});

test('a first host that lost its disk rejoins its cluster through secondEp', async () => {
  const { first } = cluster;
  await untilMnodesFollow();
  await first.kill();
  first.fs = new MemoryFileSystem();
  first.change({ secondEp: endPoint(second) });
  await first.startServing();
  await untilFilled();
  expect(await sql(first, 'select count(*) from d.t')).toEqual([[3]]);
  expect((await cluster.stateOf(first))?.id).toBe(1);
  await expectEqualReplicas(first, 'd');
});
