/** `restore vgroup` on the first of two dnodes, after the second has died with the only copy. */
import { until, sql, refusal, createMeters } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { clusterWith, newTarget } from './backup-setup.ts';
import { before } from './direct-setup.ts';

/** The lost vgroup has `t0` to `t2` in its backup. `changes` run between the backup and the loss. */
async function loseVgroup(...changes: string[]) {
  const cluster = await clusterWith(0, newTarget(), { numOfMnodes: 1, balance: 0 });
  const first = await cluster.join();
  const host = await cluster.join();
  await sql(first, 'create database d');
  await createMeters(first, 'd', 3);
  for (const i of [0, 1, 2]) await sql(first, `insert into d.t${i} values (now, ${i})`);
  for (const text of ['backup database d', ...changes]) await sql(first, text);
  await host.kill();
  await cluster.advanceUntil(1000, async () => (await cluster.stateOf(host))?.status === 'offline');
  const rows = () => sql(first, 'select tbname, v from d.meters order by v');
  return { cluster, first, host, rows };
}

test('tables keep their current names, dropped ones stay away, and losses are named', async () => {
  const { first, rows } = await loseVgroup(
    'drop table d.t0',
    'alter table d.t1 rename to one',
    'create table d.late using d.meters tags (9)',
  );
  expect(String(await sql(first, 'restore vgroup 2'))).toMatch(
    /created later are gone \(late\).*cannot be undropped \(t0\)/u,
  );
  expect(await rows()).toEqual([
    ['one', 1],
    ['t2', 2],
  ]);
});

test('a column that was dropped after the backup can still be brought back', async () => {
  const { first, rows } = await loseVgroup(
    'alter stable d.meters add column w int',
    'alter stable d.meters drop column v',
  );
  await sql(first, 'restore vgroup 2');
  await sql(first, 'compact database d');
  const id = (await sql(first, 'show dropped'))[0]![6];
  await sql(first, `undo ${String(id)}`);
  expect(await rows()).toEqual([0, 1, 2].map((i) => [`t${i}`, i]));
});

test('after drop vgroup, a table that was dropped before stays away', async () => {
  const { first, rows } = await loseVgroup('drop table d.t0');
  await sql(first, 'drop vgroup 2');
  await sql(first, 'restore vgroup 2');
  expect(await rows()).toEqual([
    ['t1', 1],
    ['t2', 2],
  ]);
});

test('a copy that returns during the restore keeps its newer rows', async () => {
  const { cluster, first, host, rows } = await loseVgroup('insert into d.t2 values (now + 1s, 3)');
  before('finish', async () => {
    await host.startServing();
    await until(async () => (await cluster.stateOf(host))?.status === 'ready');
  });
  expect(await refusal(first, 'restore vgroup 2')).toContain('which is online');
  await until(async () => expect(await rows()).toHaveLength(4));
});

test('a later database of the same name does not get the tables', async () => {
  const { first } = await loseVgroup();
  for (const text of ['drop database d', 'create database d']) await sql(first, text);
  expect(await refusal(first, 'restore vgroup 2')).toContain('its database d was dropped');
});
