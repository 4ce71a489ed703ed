/** Duplicate timestamps through every dnode of a cluster, and in the copies of its vgroups. */
import { startCluster } from '@tdnode/testcluster';
import { expectEqualReplicas, sql, temporaryFolder, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';

const T = Date.now();

test('what a write has resolved stays so in replicas, splits and restores', async () => {
  const folder = temporaryFolder('duplicates');
  const { first, dnodes } = await startCluster({
    dnodes: 2,
    settings: { backupTarget: `file://${folder}` },
  });
  const rows = (ts: number, v: number) =>
    `into d.a using d.s tags (1) values (${ts}, ${v}) d.b using d.s tags (2) values (${ts}, ${v})`;
  await sql(first, 'create database d replica 2 quorum 2 update 0');
  await sql(first, 'create table d.s (ts timestamp, v int) tags (g int)');
  for (const ts of [T, T + 1]) await sql(first, `insert ${rows(ts, 1)}`);
  await sql(first, 'flush database d');
  for (const dnode of dnodes) {
    expect(await sql(dnode, `insert ${rows(T, 2)}`)).toEqual([[2]]);
    expect(await sql(dnode, `insert or ignore ${rows(T, 3)}`)).toEqual([[0]]);
  }
  await until(async () => {
    const headers = { authorization: `Basic ${btoa('root:taosdata')}` };
    const pages = await Promise.all(
      dnodes.map(async ({ rest }) => (await fetch(`${rest}/metrics`, { headers })).text()),
    );
    const counts = pages
      .join('\n')
      .matchAll(/^tdnode_vnode_(?:discarded|unchecked)_rows\{vgroup="\d+",db="d"\} (\d+)/gm);
    expect([...counts].reduce((sum, [, count]) => sum + Number(count), 0)).toBe(8);
  });

  await sql(first, 'alter database d update 1');
  await sql(dnodes[1]!, `insert ${rows(T + 1, 4)}`);
  await expectEqualReplicas(first, 'd');
  await sql(first, 'backup database d');
  await sql(first, 'restore database d as e');
  await sql(first, 'alter database d vgroups 2');
  for (const db of ['d', 'e']) {
    await sql(first, `insert into ${db}.b values (${T + 1}, 5)`);
    expect(await sql(first, `select v from ${db}.s order by g, ts`)).toEqual([[1], [4], [1], [5]]);
  }
});
