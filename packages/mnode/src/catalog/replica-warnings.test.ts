import type { DbOptions, SqlDialect } from '@tdnode/common';
import { versionWithLevel } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { defaultMnodeConfig } from '../config.ts';
import { ClusterHarness } from '../testing/cluster-harness.ts';
import { rootSession } from '../testing/harness.ts';

const REPLICATE = 'alter database d replica 3 quorum 2';
const RAISE_QUORUM = 'alter database d quorum 2';

async function clusterOf(dnodes: number, defaults: Partial<DbOptions> = {}) {
  const dbDefaults = { ...defaultMnodeConfig.dbDefaults, ...defaults };
  const harness = await ClusterHarness.open(1, { dbDefaults });
  for (let id = 2; id <= dnodes; id++) await harness.join(`h${id}:6030`);
  /** Runs a statement, and returns the statements that its warning names. */
  const remediesOf = async (sql: string, dialect: SqlDialect = 2): Promise<string[]> => {
    const { warning } = await harness.mnode.execute(sql, { ...rootSession, dialect });
    return warning?.split('run: ')[1]!.split('; ') ?? [];
  };
  return { harness, remediesOf };
}

test.each<[number, Partial<DbOptions>, string, string[]]>([
  [2, {}, '', []],
  [3, {}, '', [REPLICATE]],
  [3, {}, 'keep 100 quorum 1', [REPLICATE]],
  [3, {}, 'REPLICA 1', []],
  [3, {}, 'replica 2', []],
  [3, {}, 'replica 3', [RAISE_QUORUM]],
  [3, {}, 'replica 3 quorum 1', []],
  [3, { quorum: 2 }, '', [REPLICATE]],
  [3, { replica: 3 }, '', [RAISE_QUORUM]],
  [3, { replica: 3, quorum: 2 }, '', []],
])('%i dnodes, defaults %j: create "%s" advises %j', async (dnodes, defaults, options, wanted) => {
  const { remediesOf } = await clusterOf(dnodes, defaults);
  expect(await remediesOf(`create database d ${options}`)).toEqual(wanted);
  expect(await remediesOf('create database if not exists d')).toEqual([]);
});

test('alter database warns if it sets three replicas and leaves quorum 1', async () => {
  const { harness, remediesOf } = await clusterOf(3);
  await harness.sql('create database d');
  expect(await remediesOf('alter database d keep 100')).toEqual([]);
  expect(await remediesOf('alter database d replica 3')).toEqual([RAISE_QUORUM]);
  expect(await remediesOf('alter database d keep 200')).toEqual([]);
  expect(await remediesOf('alter database d replica 3 quorum 1')).toEqual([]);
  expect(await remediesOf('alter database d replica 3', 3)).toEqual([]);
  expect(await remediesOf('alter database d replica 1')).toEqual([]);
});

test("create dnode warns from the third on, until its advice is taken, and not of the monitor's database", async () => {
  const { harness, remediesOf } = await clusterOf(1);
  harness.first.version = versionWithLevel(harness.first.version);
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
