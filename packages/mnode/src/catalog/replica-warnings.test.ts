import { expect, test } from 'vitest';
import { ClusterHarness } from '../testing/cluster-harness.ts';
import { rootSession } from '../testing/harness.ts';

const REPLICATE = 'alter database d replica 3 quorum 2';

async function clusterOf(dnodes: number) {
  const harness = await ClusterHarness.open(1);
  for (let id = 2; id <= dnodes; id++) await harness.join(`h${id}:6030`);
  /** Runs a statement, and returns the statements that its warning names. */
  const remediesOf = async (sql: string): Promise<string[]> => {
    const { warning } = await harness.mnode.execute(sql, rootSession);
    return warning?.split('run: ')[1]!.split('; ') ?? [];
  };
  return { harness, remediesOf };
}

test("create dnode warns from the third on, until its advice is taken, and not of the monitor's database", async () => {
  const { harness, remediesOf } = await clusterOf(1);
  await harness.run(2);
  for (const name of ['d', '`My db`', 'log']) await harness.sql(`create database ${name}`);
  await harness.sql('create table log.dn (ts timestamp, v int) tags (id int)');
  expect(await remediesOf("create dnode 'h2:6030'")).toEqual([]);
  const remedies = await remediesOf("create dnode 'h3:6030'");
  expect(remedies).toEqual([REPLICATE, 'alter database `My db` replica 3 quorum 2']);
  for (const remedy of remedies) expect(await remediesOf(remedy)).toEqual([]);
  expect(await remediesOf("create dnode 'h4:6030'")).toEqual([]);
});

test('of many databases, the warning counts all and names the first', async () => {
  const { harness } = await clusterOf(2);
  for (let i = 0; i < 20; i++) await harness.sql(`create database d${i}`);
  const { warning } = await harness.mnode.execute("create dnode 'h3:6030'", rootSession);
  expect(warning).toMatch(/^20 databases have one copy/);
  expect(warning?.match(/alter database/g)).toHaveLength(8);
});
