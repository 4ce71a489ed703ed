/** A dataDir that is lost is rebuilt from the other replicas, and can be put back. */
import { startCluster } from '@tdnode/testcluster';
import { until, sql, expectEqualReplicas } from '@tdnode/testkit';
import { beforeAll, expect, test } from 'vitest';

/** With a secret in taos.cfg an emptied host comes back without another `create dnode`. */
const cluster = await startCluster({ dnodes: 3, settings: { clusterSecret: 'of-this-test' } });
const second = cluster.dnodes[1]!;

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

/** Resolves when all three mnodes are in sync. */
async function untilMnodesFollow(): Promise<void> {
  await until(async () => {
    const roles = (await sql(second, 'show mnodes')).map(([, , role]) => role);
    return roles.toSorted().join() === 'master,slave,slave';
  });
}

test('a host that lost a sole copy is refilled, and the copy serves again when its disk returns', async () => {
  await sql(second, 'create database sole replica 1');
  await sql(second, 'create table sole.t (ts timestamp, v int)');
  await sql(second, 'insert into sole.t values (now, 7)');
  await sql(second, 'create table d.later (ts timestamp, v int)');
  const [vgId, , , , dnodeId] = (await sql(second, 'show sole.vgroups'))[0]!;
  const host = cluster.dnodes[Number(dnodeId) - 1]!;
  const untilRefilled = async () => {
    await untilFilled();
    await untilMnodesFollow();
  };
  await host.kill();
  host.fs.rename('/data', '/away');
  await host.startServing();
  const reasons = async () => (await host.sql('show dnodes')).data?.flat() ?? [];
  await until(async () => (await reasons()).includes(`vgroup ${String(vgId)} is lost`));
  await untilRefilled();
  await sql(host, 'insert into d.later values (now, 8)');
  for (const statement of ['select * from sole.t', 'insert into sole.t values (now, 9)'])
    expect((await host.sql(statement)).status).toBe('error');

  await host.kill();
  host.fs.removeFolder('/data');
  host.fs.rename('/away', '/data');
  await host.startServing();
  expect(await sql(host, 'select v from d.later')).toEqual([[8]]);
  expect(await sql(host, 'select v from sole.t')).toEqual([[7]]);
  await until(async () => !(await reasons()).includes(`vgroup ${String(vgId)} is lost`));
  await untilRefilled();
  await expectEqualReplicas(host, 'd');
  await sql(host, 'drop database sole');
});
