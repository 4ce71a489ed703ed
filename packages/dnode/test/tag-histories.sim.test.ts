/** A select by tag finds its table, whatever has happened to the vnode's history. */
import { encodeChanges } from '@tdnode/contracts';
import { copyFiles, putVnodeBack, startCluster } from '@tdnode/testcluster';
import { endPoint, objectsOf, sql, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { prepareTakeOver, scheduleTakeOver } from '../src/take-over/take-over.ts';

const SETTINGS = { sqlDialect: 3, numOfMnodes: 1, balance: 0 };

/** The tables `t0` to `t7` have the tag `k` of their number. `t0` is in vgroup 2. */
async function createTables(dnode, options = '') {
  await sql(dnode, `create database d vgroups 2 ${options}`);
  await sql(dnode, 'create stable d.s (ts timestamp, v int) tags (k int, f float)');
  const tables = Array.from({ length: 8 }, (_, k) => `d.t${k} using d.s tags (${k}, ${k}.1)`);
  await sql(dnode, `create table ${tables.join(' ')}`);
}

const tablesWith = async (dnode, k) =>
  (await sql(dnode, `select tags tbname from d.s where k = ${k}`)).flat();

async function vgroupsAsked(dnode, k) {
  const plan = await sql(dnode, `explain select v from d.s where k = ${k}`);
  return plan.filter(([line]) => /vgroup \d+:/.test(line)).length;
}

/** Waits until every vgroup has a set, so that none is asked for a value that no table ever had. */
const untilAllKnown = (dnode) => until(async () => (await vgroupsAsked(dnode, -1)) === 0);

/** Sets the tag `k` of `t0` in its vnode alone. */
async function writeTag({ core }, value, proof) {
  const [{ uid, vgId, schema }] = await core.dnode.mnode.tables('d', ['t0']);
  const change = { kind: 'setTag', uid, colId: schema.tags[0].colId, value };
  await core.coordinatorOptions.vnodes.write(vgId, 'change', encodeChanges([change, ...proof]));
}

test('a vnode whose vgroup has a set refuses a value that was not announced', async () => {
  const { first } = await startCluster({ settings: SETTINGS });
  await createTables(first);
  await expect(writeTag(first, 1000, [])).rejects.toMatchObject({
    detail: expect.stringContaining('was not announced'),
  });
  // The guard outlasts a split, in both parts, and a restart.
  await sql(first, 'split vgroup 2');
  await sql(first, 'flush database d');
  await first.stop();
  await first.startServing();
  const stats = await first.core.dnode.vnodeStats();
  const guards = stats.map(({ vgId }) => first.core.coordinatorOptions.vnodes.stats({ vgId }));
  expect((await Promise.all(guards)).map(({ guardsTags }) => guardsTags)).toEqual([
    true,
    true,
    true,
  ]);
});

test('a follower that has missed a new tag and a split takes over with the old value', async () => {
  const cluster = await startCluster({ dnodes: 0, settings: SETTINGS });
  const first = await cluster.join({ role: 1 });
  for (let i = 0; i < 3; i++) await cluster.join();
  await createTables(first, 'replica 2 quorum 1');
  const withRole = async (role) => {
    const [vgroup] = await objectsOf(first, 'show d.vgroups');
    const column = [1, 2].find((n) => vgroup[`v${n}_status`] === role);
    return cluster.dnodes[vgroup[`v${column}_dnode`] - 1];
  };
  await until(async () => (await withRole('slave')) !== undefined);
  const [leader, follower] = [await withRole('master'), await withRole('slave')];
  await sql(first, 'flush database d');
  await follower.stop();
  await cluster.advanceUntil(
    1000,
    async () => (await cluster.stateOf(follower))?.status === 'offline',
  );
  await sql(first, 'alter table d.t0 set tag k = 100');
  await sql(first, 'split vgroup 2');
  for (let round = 0; round < 20; round++) await cluster.advance(1000);
  // The set is not narrowed while a replica that could take over lacks the guard.
  expect(await vgroupsAsked(first, 0)).toBeGreaterThan(0);
  await leader.kill();
  scheduleTakeOver(follower.fs, prepareTakeOver(follower.fs, '/data', [], endPoint(leader)));
  await follower.startServing();
  await until(async () => expect(await sql(first, 'select tags k from d.t0')).toEqual([[0]]));
  expect(await tablesWith(first, 0)).toEqual(['t0']);
});

test('the set of a vnode that is put back to a time before its rebuild is read again', async () => {
  const { first } = await startCluster({ settings: SETTINGS });
  await createTables(first);
  await sql(first, 'flush database d');
  const earlier = copyFiles(first.fs);
  await sql(first, 'alter table d.t0 set tag k = 100');
  await sql(first, 'drop database d');
  await sql(first, 'undrop database d');
  await untilAllKnown(first);
  expect(await vgroupsAsked(first, 0)).toBe(0);
  await first.stop();
  putVnodeBack(first.fs, earlier);
  await first.startServing();
  await until(async () => expect(await tablesWith(first, 0)).toEqual(['t0']));
  await untilAllKnown(first);
  expect(await tablesWith(first, 0)).toEqual(['t0']);
});

test('check database finds a value that a set lacks, and the set is corrected', async () => {
  const { first } = await startCluster({ settings: SETTINGS });
  await createTables(first);
  await sql(first, 'alter table d.t1 set tag k = 50');
  const verdicts = async () =>
    (await objectsOf(first, 'check database d')).map(({ status, detail }) =>
      [status, detail].join(' '),
    );
  expect(await verdicts()).toEqual(['ok ', 'ok ']);
  await writeTag(first, 1000, [{ kind: 'announced' }]);
  expect(await tablesWith(first, 1000)).toEqual([]);
  expect(await verdicts()).toEqual([
    expect.stringMatching(/^differs selects by the tag k could miss the table t0/),
    'ok ',
  ]);
  expect(await tablesWith(first, 1000)).toEqual(['t0']);
  await untilAllKnown(first);
  expect([await tablesWith(first, 1000), await verdicts()]).toEqual([['t0'], ['ok ', 'ok ']]);
});
