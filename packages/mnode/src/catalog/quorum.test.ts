/** The quorum of a statement that gives none, by dialect and by the defaults of taos.cfg. */
import type { SqlDialect } from '@tdnode/common';
import { expect, test } from 'vitest';
import { defaultMnodeConfig } from '../config.ts';
import { ClusterHarness } from '../testing/cluster-harness.ts';
import { responseOf, rootSession } from '../testing/harness.ts';

type Replication = readonly [replica: number, quorum: number];

async function threeDnodes([replica, quorum]: Replication) {
  const dbDefaults = { ...defaultMnodeConfig.dbDefaults, replica, quorum };
  const harness = await ClusterHarness.open(1, { dbDefaults });
  await harness.join('h2:6030');
  await harness.join('h3:6030');
  return {
    run: (sql: string, dialect: SqlDialect) =>
      harness.mnode.execute(sql, { ...rootSession, dialect }),
    replication: async () => (await harness.sql('show databases'))[0]!.slice(4, 6),
    mnode: harness.mnode,
  };
}

test.each<[Replication, SqlDialect, create: string, alter: string, Replication]>([
  [[1, 1], 2, 'replica 3', '', [3, 1]],
  [[1, 1], 2, '', 'replica 3', [3, 1]],
  [[1, 1], 2, 'replica 2 quorum 2', 'replica 3', [3, 2]],
  [[1, 1], 3, '', '', [1, 1]],
  [[1, 1], 3, 'replica 2', '', [2, 1]],
  [[1, 1], 3, 'replica 3', '', [3, 2]],
  [[1, 1], 3, 'quorum 1 replica 3', '', [3, 1]],
  [[1, 1], 3, 'replica 3 replica 1', '', [1, 1]],
  [[1, 1], 3, '', 'replica 3', [3, 2]],
  [[1, 1], 3, '', 'replica 3 quorum 1', [3, 1]],
  [[1, 1], 3, 'replica 3 quorum 1', 'keep 100', [3, 1]],
  [[1, 1], 3, 'replica 3', 'replica 2', [2, 2]],
  [[1, 1], 3, 'replica 3', 'replica 1', [1, 1]],
  [[3, 1], 3, '', '', [3, 2]],
  [[3, 2], 2, '', '', [3, 2]],
  [[3, 2], 2, 'quorum 1', 'blocks 4', [3, 1]],
  [[3, 2], 2, 'replica 1', '', [1, 1]],
  [[3, 2], 3, 'replica 1', '', [1, 1]],
  [[3, 2], 2, 'replica 2', '', [2, 2]],
  [[3, 2], 2, '', 'replica 1', [1, 1]],
  [[3, 2], 2, 'replica 1', 'replica 2', [2, 1]],
  [[3, 2], 2, 'replica 1', 'replica 3', [3, 2]],
])(
  'taos.cfg %j, dialect %i: create "%s", alter "%s" gives %j',
  async (configured, dialect, create, alter, wanted) => {
    const { run, replication } = await threeDnodes(configured);
    await run(`create database d ${create}`, dialect);
    if (alter !== '') await run(`alter database d ${alter}`, dialect);
    expect(await replication()).toEqual(wanted);
  },
);

test('a quorum that is given and exceeds the replicas is refused', async () => {
  const { run } = await threeDnodes([3, 2]);
  const refusal = { detail: 'quorum 2 with replica 1' };
  await expect(run('create database d replica 1 quorum 2', 3)).rejects.toMatchObject(refusal);
  await run('create database d', 3);
  await expect(run('alter database d replica 1 quorum 2', 3)).rejects.toMatchObject(refusal);
});

test.each([2, 3] as const)('show create database of dialect %i keeps quorum 1', async (dialect) => {
  const { run, replication, mnode } = await threeDnodes([3, 2]);
  await run('create database d quorum 1', dialect);
  const shown = await responseOf(mnode, 'show create database d', { ...rootSession, dialect });
  await run('drop database d', dialect);
  await run(String(shown.data?.[0]?.[1]), 3);
  expect(await replication()).toEqual([3, 1]);
});
