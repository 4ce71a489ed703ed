/** An insert whose response a failover has lost. */
import { startCluster } from '@tdnode/testcluster';
import { expectEqualReplicas, sql, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';

const T = 1_700_000_000_000;
const SILENT = { isSilent: true, delayMs: 0 };

async function openCluster(update: number) {
  const settings = { numOfMnodes: 3, adjustMaster: 0, balance: 0 };
  const cluster = await startCluster({ dnodes: 3, settings });
  const { first, dnodes } = cluster;
  await sql(first, `create database d keep 36500 replica 3 quorum 2 vgroups 1 update ${update}`);
  await sql(first, 'create table d.t (ts timestamp, v int)');
  await until(async () => (await sql(first, 'show cluster alive'))[0]![0] === 1);
  for (const dnode of dnodes) await sql(dnode, `insert into d.t values (${T}, 0)`);
  const vgroup = (await sql(first, 'show d.vgroups'))[0]!;
  const leader = dnodes[Number(vgroup[vgroup.indexOf('master') - 1]) - 1]!;
  // The first dnode leads the mnodes, and must stay in contact with the leader.
  const [other, sender] = dnodes.filter((dnode) => dnode !== leader);
  return { cluster, leader, sender: sender!, other: other! };
}

test.each([0, 1, 2])(
  'under update %i, its retry undoes no later write or delete',
  async (update) => {
    const { cluster, leader, sender, other } = await openCluster(update);
    const values = () => sql(other, `select v from d.t where ts > ${T}`);
    cluster.setLink(leader, sender, SILENT);
    const retried = sql(sender, `insert into d.t values (${T + 1}, 1) (${T + 2}, 1) (${T + 3}, 1)`);
    await until(async () => (await sql(leader, 'select * from d.t')).length === 4);
    await sql(leader, `insert or replace into d.t values (${T + 1}, 2)`);
    await sql(leader, `delete from d.t where ts = ${T + 2}`);
    await leader.kill();
    expect(await retried).toEqual([[3]]);
    expect(await values()).toEqual([[2], [1]]);
  },
);

test('its retry is stored if the first attempt is rolled back', async () => {
  const { cluster, leader, sender, other } = await openCluster(2);
  for (const follower of [sender, other]) cluster.setLink(leader, follower, SILENT);
  expect(await sql(sender, `insert into d.t values (${T}, 1)`)).toEqual([[1]]);
  for (const follower of [sender, other])
    cluster.setLink(leader, follower, { ...SILENT, isSilent: false });
  await until(async () => (await sql(sender, 'show cluster alive'))[0]![0] === 1);
  expect(await sql(leader, 'select v from d.t')).toEqual([[1]]);
  await expectEqualReplicas(sender, 'd');
});
