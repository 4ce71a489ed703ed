/** Data folders that start under other endpoints: copies, and the procedures of cluster.md. */
import { startCluster, copyFiles, type LocalCluster, type LocalDnode } from '@tdnode/testcluster';
import { until, endPoint, sql, expectEqualReplicas } from '@tdnode/testkit';
import { expect, test } from 'vitest';

/** Adds a dnode with a copy of the stopped dnode's folder to `cluster`, without starting it. */
async function copyOf(dnode: LocalDnode, cluster: LocalCluster): Promise<LocalDnode> {
  const copy = await cluster.add();
  copy.fs = copyFiles(dnode.fs);
  return copy;
}

test('a copy of a folder does not start while the original runs, and takes its place afterwards', async () => {
  const cluster = await startCluster();
  const { first } = cluster;
  await sql(first, 'create database d');
  await first.stop();
  const copy = await copyOf(first, cluster);
  copy.change({ firstEp: endPoint(copy) });
  await first.startServing();
  const refusal = (where: string): RegExp =>
    new RegExp(`is a copy of dnode 1 of cluster \\S+, which is running at ${where}`);
  await expect(copy.start()).rejects.toHaveProperty(
    'detail',
    expect.stringMatching(refusal(endPoint(first))),
  );
  await first.stop();
  await copy.startServing();
  await until(async () => (await sql(copy, 'show dnodes'))[0]?.[1] === endPoint(copy));
  expect((await sql(copy, 'show databases')).map(([name]) => name)).toEqual(['d']);
  first.change({ firstEp: endPoint(copy) });
  await expect(first.start()).rejects.toHaveProperty(
    'detail',
    expect.stringMatching(refusal(endPoint(copy))),
  );
});

test('all dnodes get new names at once', async () => {
  const old = await startCluster({ dnodes: 3 });
  await sql(old.first, 'create database d replica 3 quorum 2');
  await sql(old.first, 'create table d.t (ts timestamp, v int)');
  await sql(old.first, 'insert into d.t values (now, 1)');
  await until(async () => {
    const mnodes = await sql(old.first, 'show mnodes');
    return mnodes.filter(([, , role]) => role === 'master' || role === 'slave').length === 3;
  });
  await Promise.all(old.dnodes.map((dnode) => dnode.kill()));

  const renamed = await startCluster({ dnodes: 0, clock: old.clock });
  for (const dnode of old.dnodes) await copyOf(dnode, renamed);
  await Promise.all(renamed.dnodes.map((dnode) => dnode.startServing()));
  for (const dnode of renamed.dnodes) await renamed.untilReady(dnode);
  for (const dnode of renamed.dnodes)
    await until(async () => (await dnode.sql('select v from d.t')).data?.join() === '1');
  await sql(renamed.first, 'insert into d.t values (now + 1s, 2)');
  expect(await sql(renamed.first, 'select sum(v) from d.t')).toEqual([[3]]);
  await expectEqualReplicas(renamed.first, 'd');
  await renamed.first.stop();
  const log = renamed.first.log.text;
  expect(log).toContain(`dnode 1 was ${endPoint(old.first)} and is renamed`);
  expect(log).not.toContain('empty dataDir');
});
