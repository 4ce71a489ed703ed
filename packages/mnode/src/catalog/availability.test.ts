/** An offline dnode, or DDL on one supertable, must not affect the availability of other tables. */
import type { CatalogChange } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { ClusterHarness, oneTableEach } from '../testing/cluster-harness.ts';

/** A database with three replicas and one full vgroup, on three dnodes of which one is down. */
async function withDnodeDown(maxTablesPerVnode: number) {
  const placement = { ...oneTableEach.placement, maxTablesPerVnode };
  const harness = await ClusterHarness.open(1, { placement });
  await harness.join('h2:6030');
  const third = await harness.join('h3:6030');
  await harness.fill('d', 1, 'replica 3');
  await harness.run(2);
  third.isUp = false;
  await harness.run(5);
  const tableCounts = async (): Promise<unknown[]> =>
    (await harness.sql('show d.vgroups')).map(([, tables]) => tables);
  return { harness, third, tableCounts };
}

test('while a dnode is down, new tables go to the existing vgroup; afterwards to a new one', async () => {
  const { harness, third, tableCounts } = await withDnodeDown(100);
  await harness.sql('create table t1 using s tags (1) t2 using s tags (2)', 'd');
  await harness.sql('create table n (ts timestamp, v int)', 'd');
  expect(await tableCounts()).toEqual([4]);
  third.isUp = true;
  await harness.run(3);
  await harness.sql('create table t3 using s tags (3)', 'd');
  expect(await tableCounts()).toEqual([4, 1]);
});

test('maxTablesPerVnode still holds while a dnode is down', async () => {
  const { harness, tableCounts } = await withDnodeDown(2);
  await harness.sql('create table t1 using s tags (1)', 'd');
  await harness.sql('create table t2 using s tags (2)', 'd');
  expect(await tableCounts()).toEqual([2, 1]);
});

test.each(['alter table s add column w int', 'alter table s add tag h int', 'drop table s'])(
  '%s invalidates the supertable, not its database',
  async (statement) => {
    const harness = await ClusterHarness.open();
    await harness.fill('d', 1);
    const changes: CatalogChange[] = [];
    harness.mnode.onChange((change) => changes.push(change));
    await harness.sql(statement, 'd');
    expect(changes).toEqual([{ db: 'd', table: 's' }]);
  },
);
